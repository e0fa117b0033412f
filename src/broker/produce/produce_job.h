// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Validates and appends the batches of a Produce request, one after another. A small request is done in one call.
//
// Validation runs without a lock, and in slices, so that a large request holds up no small one. A record that is too
// large for a slice is validated on a worker. Whatever is rare moves the request to reactor 0: the first append to a
// partition, a transaction that must be verified, a missing lease. A batch that needs a checkpoint write waits for it
// after the others are appended, for at most the request's timeout.
//
//   run --> advance --> no wait --> finish
//    ^         |
//    |         +------> a Wait ---> suspend --> resume --+
//    +---------------------------------------------------+
//
// advance() decides and posts nothing. Only suspend() schedules.
//
// Owner: the task that continues it. One reactor at a time.
#pragma once

#include <map>
#include <memory>
#include <variant>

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

  // What the job can wait for.
  struct NextTurn {};
  struct Slot {};
  struct Worker {};
  struct Reactor0 {};
  struct Verification {};
  struct Disks {};
  struct EarlierResponse {
    ReleasedRequest* request;
  };
  using Wait = std::variant<NextTurn, Slot, Worker, Reactor0, Verification, Disks, EarlierResponse>;

  enum class Stage : uint8_t { append, validate_before_verification };

  // The validation of one batch.
  struct Validation {
    explicit Validation(size_t index) : batch(index) {}

    size_t batch;
    size_t tier = 0;
    bool needs_slot = false;
    bool has_slot = false;
    std::optional<record::ProduceValidator> validator;  // none while it waits for a slot
  };

  // --- The stages. Each returns nothing when its work is done.
  std::optional<Wait> advance(const coordinator::Verdicts* verdicts);
  std::optional<Wait> append_remaining(const coordinator::Verdicts* verdicts);
  std::optional<Wait> append_next(const coordinator::Verdicts* verdicts);
  const io::Clock& clock() const;
  bool should_yield() const;
  void count_time();
  void finish();

  // --- produce_job_validation.cc
  Wait validate_before_verification();
  std::optional<Wait> begin_validation(size_t index);
  std::optional<Wait> continue_validation();
  void make_validator();
  void limit_record_errors(record::ProduceFailure& failure);
  ValidationSlots& slots();
  void release_slot();

  // --- produce_job_waits.cc
  void suspend(NextTurn wait);
  void suspend(Slot wait);
  void suspend(Worker wait);
  void suspend(Reactor0 wait);
  void suspend(Verification wait);
  void suspend(Disks wait);
  void suspend(EarlierResponse wait);
  void end_disk_wait();
  void resume(const coordinator::Verdicts* verdicts = nullptr);

  Processor* processor_;
  ProduceState state_;
  Stage stage_ = Stage::append;
  size_t next_ = 0;   // the batch to append
  size_t ahead_ = 0;  // the batch to validate before a verification
  size_t rebuilt_bytes_ = 0;
  size_t record_errors_left_ = max_record_errors;
  std::shared_ptr<const record::ProduceRules> rules_;
  std::optional<Validation> validation_;
  std::map<std::string, unsigned> awaited_checkpoints_;  // the files that skipped batches need, by log directory
  std::map<std::string, std::vector<TopicIdPartition>> awaited_ends_;  // likewise
  std::optional<MonotonicTime> disks_due_;
  std::optional<Deadlines::Id> disk_wait_;
  MonotonicTime begun_;  // this slice
  bool may_yield_ = true;
  bool resumed_ = false;
};

}  // namespace castellan::broker
