// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Validates and appends the batches of a Produce request, one after another. A small request is done in one call.
//
// Validation runs without a lock, and in slices, so that a large request holds up no small one. A record that is too
// large for a slice is validated on a worker. Whatever is rare moves the request to reactor 0: the first append to a
// partition, a transaction that must be verified, a missing lease. A batch that needs a checkpoint write waits for it
// after the others are appended, for at most the request's timeout.
//
// Owner: the task that continues it. One reactor at a time.
#pragma once

#include <map>
#include <memory>

#include "broker/produce/produce_state.h"
#include "common/base/deadlines.h"
#include "coordinator/service/transaction_verifier.h"
#include "protocol/record/produce_validator.h"
#include "system/io/clock.h"

namespace castellan::broker {

class ValidationSlots;

void run_produce(Processor& processor, ProduceState&& state);

class ProduceJob : public std::enable_shared_from_this<ProduceJob> {
 public:
  ProduceJob(Processor& processor, ProduceState&& state) : processor_(&processor), state_(std::move(state)) {}

  // Appends the remaining batches. With `verdicts` it does not yield: no marker may come between a verification and the
  // append.
  void run(const coordinator::Verdicts* verdicts = nullptr);

 private:
  static constexpr size_t max_record_errors = 10'000;

  const io::Clock& clock() const;
  bool should_yield() const;
  // Returns false if the job continues elsewhere or later.
  bool append_next(const coordinator::Verdicts* verdicts);
  void wait_for_disks();
  void end_disk_wait();
  void move_to_reactor_0();
  void continue_later();
  void await_end_of(ReleasedRequest& earlier);
  void resume(const coordinator::Verdicts* verdicts = nullptr);
  void count_time();
  void finish();

  // --- produce_job_validation.cc. A function that returns bool returns true when the batch has its result.
  bool begin_validation(size_t index);
  void make_validator();
  bool continue_validation();
  void limit_record_errors(record::ProduceFailure& failure);
  ValidationSlots& slots();
  void release_slot();
  bool wait_for_slot();
  void validate_on_worker();
  void validate_ahead_and_verify();

  Processor* processor_;
  ProduceState state_;
  size_t next_ = 0;        // the batch to append
  size_t validating_ = 0;  // the batch of validator_
  size_t tier_ = 0;        // the tier of that validation
  size_t ahead_ = 0;       // the batch to validate before a verification
  size_t rebuilt_bytes_ = 0;
  size_t record_errors_left_ = max_record_errors;
  std::shared_ptr<const record::ProduceRules> rules_;
  std::optional<record::ProduceValidator> validator_;
  std::map<std::string, unsigned> awaited_checkpoints_;  // the files that skipped batches need, by log directory
  std::map<std::string, std::vector<TopicIdPartition>> awaited_ends_;  // likewise
  std::optional<MonotonicTime> disks_due_;
  std::optional<Deadlines::Id> disk_wait_;
  MonotonicTime begun_;  // this slice
  bool may_yield_ = true;
  bool resumed_ = false;
  bool needs_slot_ = false;
  bool has_slot_ = false;
  bool validating_ahead_ = false;
};

}  // namespace castellan::broker
