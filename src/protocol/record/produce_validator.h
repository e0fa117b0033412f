// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// validate_produce in steps, so that an event loop can serve other clients between them (Apache Kafka's LogValidator).
//
//   ProduceValidator validator(records, rules, now);
//   while (validator.step(64 << 10) == Progress::more) ...serve others...
//
// The batch is not changed before the last step. `records` and `rules` outlive it. One thread at a time. The
// functions are in validate.cc.
#pragma once

#include <atomic>

#include "common/base/check.h"
#include "protocol/record/builder.h"
#include "protocol/record/reader.h"
#include "protocol/record/strict.h"
#include "protocol/record/validate.h"

namespace castellan::record {

class ProduceValidator {
 public:
  enum class Progress : uint8_t {
    done,
    more,
    large_record,  // the next step may cost more than max_step_cost: only an unlimited one goes on
    over_limit,    // the next record would pass the cost limit: every step says so until the limit is raised
  };
  // Costs are in bytes to decompress, of which a megabyte takes about a millisecond.
  static constexpr size_t unlimited = SIZE_MAX;
  static constexpr size_t max_step_cost = 1 << 20;

  // Any thread may set `cancelled`, and none may clear it. A step then ends soon, also inside a record, and the result
  // is NOT_LEADER_OR_FOLLOWER.
  ProduceValidator(std::span<uint8_t> records, const ProduceRules& rules, WallTime now, bool from_client = true,
                   const std::atomic<bool>* cancelled = nullptr);

  Progress step(size_t budget);
  // The limit applies to all steps together.
  void set_cost_limit(size_t limit) { cost_limit_ = limit; }
  // After over_limit: the lowest limit that admits the next record.
  size_t needed_cost() const { return needed_cost_; }
  // Once, when it is done.
  std::expected<ValidatedBatch, ProduceFailure> take_result() {
    CHECK(result_.has_value(), "the validation of a batch has not ended");
    return std::move(*result_);
  }

  struct Inspection {
    int32_t records = 0;
    int64_t decompressed = 0;
    int64_t max_timestamp = no_timestamp;
    std::vector<RecordError> errors;
    bool timestamp_error = false;
  };

 private:
  void begin_pass(bool rebuilds);
  Result<Progress> inspect(size_t budget);
  std::expected<ValidatedBatch, ProduceFailure> conclude();

  const ProduceRules& rules_;
  int64_t now_;
  const std::atomic<bool>* cancelled_;
  size_t cost_ = 0;
  size_t cost_limit_ = unlimited;
  size_t needed_cost_ = 0;
  SmallBlocks small_blocks_ = SmallBlocks::limited;
  std::span<uint8_t> batch_;
  std::optional<RecordReader> reader_;
  std::optional<BatchBuilder> builder_;
  Inspection inspection_;
  std::optional<std::expected<ValidatedBatch, ProduceFailure>> result_;
};

}  // namespace castellan::record
