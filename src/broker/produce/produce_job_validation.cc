// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Validates the batches of a ProduceJob, in slices or on a worker.

#include "broker/processor.h"
#include "broker/produce/produce_append.h"
#include "broker/produce/produce_job.h"
#include "broker/produce/validation_slots.h"

namespace castellan::broker {
namespace {

using record::ProduceValidator;

constexpr size_t validation_step_cost = 64 << 10;
// A larger batch is likely to need more than one slice.
constexpr size_t small_batch_bytes = 16 << 10;
// This limits the bytes of recompressed batches that wait for a verification.
constexpr size_t max_rebuilt_bytes = 64 << 20;
constexpr size_t record_error_bytes = 512;

}  // namespace

// What follows the verification cannot yield, and runs on reactor 0. So the other batches are validated first.
ProduceJob::Wait ProduceJob::validate_before_verification() {
  for (; ahead_ < state_.batches.size() && rebuilt_bytes_ < max_rebuilt_bytes; ++ahead_) {
    ProducedBatch& batch = state_.batches[ahead_];
    if (!batch.records.empty() && !batch.validated) {
      if (should_yield()) return NextTurn{};
      const AppendStep step = try_append(*processor_, state_, batch, nullptr, rules_);
      if (auto wait = step == AppendStep::needs_validation ? begin_validation(ahead_) : std::nullopt) return *wait;
    }
    if (batch.validated && *batch.validated) rebuilt_bytes_ += (*batch.validated)->rebuilt.size();
  }
  if (!processor_->is_reactor_0()) return Reactor0{};
  stage_ = Stage::append;
  return Verification{};
}

std::optional<ProduceJob::Wait> ProduceJob::begin_validation(size_t index) {
  Validation& validation = validation_.emplace(index);
  const std::span<uint8_t> records = state_.batches[index].records;
  // The slots bound the memory of decompressors and of rebuilt batches.
  validation.needs_slot = records.size() >= record::batch_header_size &&
                          (record::BatchView(records).codec_number() != 0 ||
                           rules_->compression.value_or(record::Compression::none) != record::Compression::none);
  if (may_yield_ && validation.needs_slot && records.size() > small_batch_bytes && !slots().has_room()) return Slot{};
  return continue_validation();
}

void ProduceJob::make_validator() {
  auto& validator = validation_->validator.emplace(state_.batches[validation_->batch].records, *rules_, clock().wall(),
                                                   true, &processor_->broker().validations_cancelled());
  if (may_yield_ && validation_->needs_slot) validator.set_cost_limit(validation_tiers[validation_->tier].max_cost);
}

std::optional<ProduceJob::Wait> ProduceJob::continue_validation() {
  Validation& validation = *validation_;
  if (!validation.validator) make_validator();
  ProduceValidator& validator = *validation.validator;
  for (;;) {
    const auto progress = validator.step(may_yield_ ? validation_step_cost : ProduceValidator::unlimited);
    if (progress == ProduceValidator::Progress::done) break;
    if (progress == ProduceValidator::Progress::over_limit) {
      release_slot();
      while (validation_tiers[validation.tier].max_cost < validator.needed_cost()) ++validation.tier;
      validator.set_cost_limit(validation_tiers[validation.tier].max_cost);
      continue;
    }
    if (progress == ProduceValidator::Progress::more && !should_yield()) continue;
    validation.has_slot = validation.has_slot || (validation.needs_slot && slots().try_take());
    if (validation.needs_slot && !validation.has_slot) return Slot{};
    return progress == ProduceValidator::Progress::more ? Wait(NextTurn{}) : Wait(Worker{});
  }
  auto& result = state_.batches[validation.batch].validated.emplace(validator.take_result());
  if (!result) limit_record_errors(result.error());
  release_slot();
  validation_.reset();
  return std::nullopt;
}

// A compressed batch of a few kilobytes can have thousands of errors. Each batch keeps at least its first.
void ProduceJob::limit_record_errors(record::ProduceFailure& failure) {
  auto& errors = failure.record_errors;
  size_t kept = std::min(errors.size(), record_errors_left_);
  MemoryClaim* claim = state_.request->memory();
  if (claim && !claim->grow_to(claim->size() + (kept * record_error_bytes))) kept = 0;
  record_errors_left_ -= kept;
  errors.resize(std::min(errors.size(), std::max<size_t>(kept, 1)));
  errors.shrink_to_fit();
}

ValidationSlots& ProduceJob::slots() { return processor_->validation_slots(validation_->tier); }

void ProduceJob::release_slot() {
  if (std::exchange(validation_->has_slot, false)) slots().release();
}

}  // namespace castellan::broker
