// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/integrity/repair_segment.h"
#include "common/base/check.h"

namespace castellan::log {

SegmentRepair::SegmentRepair(Log& log, SegmentSet::Iterator segment, DamagedRange cause, WallTime now,
                             const Options& options)
    : RepairTask(log, std::move(cause), {log.integrity().verify_whole(segment)}, options.roll_bytes, options.max_bytes),
      digest_(options.digest),
      evidence_{.is_compacted = options.is_compacted},
      producers_expire_before_(now.milliseconds - log.config().producer_id_expiration_ms) {
  CHECK(digest_ || !options.is_compacted, "only a digest can prove the copy of {}", file());
  for (const auto& [id, state] : log.producers().all()) last_offsets_[id] = state.last_offset();
}

bool SegmentRepair::has_same_originals(const SegmentSet& segments) const {
  return segments.holding(base_offset())->second == originals_.first().from.segment.lock();
}

Result<void> SegmentRepair::scan() {
  TRY_VOID(copy_.check_fits(originals_.first().size));
  TRY(damage_, originals_.verify(damage_));
  if (digest_ && cause_.kind == DamagedRange::Kind::headers) damage_ = {cause_};
  return begin_copy();
}

// With a wrong digest any original batch may be the changed one, so one that holds `offset` is left to the other
// replica.
bool SegmentRepair::precedes(const record::BatchView& batch, int64_t offset) const {
  return (digest_ ? batch.last_offset() : batch.base_offset()) < offset;
}

void SegmentRepair::on_original_copied(const record::BatchView& batch) {
  const int32_t previous_epoch = std::exchange(last_header_epoch_, batch.leader_epoch());
  if (batch.last_offset() < log_start_offset_) {
    evidence_.has_deleted_batches = true;
    return;
  }
  evidence_.has_unexpected_epoch |= old_epochs_.epoch_for_offset(batch.last_offset()) != batch.leader_epoch();
  // A recovery may have copied the changed epoch of a segment's last batch into the checkpoint.
  evidence_.has_unexpected_epoch |= batch.next_offset() >= end_ && batch.leader_epoch() > previous_epoch;
}

void SegmentRepair::on_fetched_copied(const record::BatchView& batch) {
  const auto expected = old_epochs_.epoch_for_offset(std::max(batch.base_offset(), log_start_offset_));
  evidence_.has_unexpected_epoch |= expected.value_or(record::no_leader_epoch) != batch.leader_epoch();
  last_header_epoch_ = batch.leader_epoch();
  needs_rescan_ |= batch.is_transactional();
  if (batch.has_producer_id() && batch.max_timestamp() > producers_expire_before_)
    needs_rescan_ |= last_offsets_.try_emplace(batch.producer_id(), -1).first->second < batch.last_offset();
}

RepairTask::FetchBounds SegmentRepair::begin_response(int64_t /*committed_end*/) {
  return {.end = next_damage()->end_offset, .max_end = next_damage()->end_offset};
}

Result<void> SegmentRepair::pass(int64_t end_offset, bool was_salvaged) {
  if (next_ >= end_offset) return {};
  const bool is_loss = !digest_ && !was_salvaged;
  const bool stays_damaged = is_loss && !next_damage()->is_gap();
  next_ = end_offset;
  if (stays_damaged) return copy_.append_placeholder();
  accepted_gap_ |= is_loss;
  improved_ = true;
  return {};
}

Result<void> SegmentRepair::add_remote(BytesView batches, int64_t segment_end, int64_t committed_end) {
  if (!batches.empty()) return add(batches, false, committed_end);
  TRY_VOID(pass(std::min(segment_end, next_damage()->end_offset), false));
  return resume_behind_gap();
}

Result<void> SegmentRepair::keep() {
  // Beside a gap, the batch that the other replica cannot send may be in the original with a changed offset.
  const VerifyTask& old = originals_.first();
  evidence_.has_unconfirmed_offset |=
      !old.bad || !old.bad->empty() || old.reading.has_gaps || old.reading.next_offset != old.end_offset;
  return RepairTask::keep();
}

Result<void> SegmentRepair::finish() {
  evidence_.has_recorded_digest = copy_.digest() == digest_;
  evidence_.has_original_size = copy_.size() == originals_.first().size;
  if (digest_) improved_ = proves_copy(evidence_);
  return RepairTask::finish();
}

Result<void> SegmentRepair::install() {
  if (copy_.file_count() > 1) return install_copy(Installation::swap);
  return install_copy(needs_rescan_ ? Installation::rename_and_rescan : Installation::rename);
}

}  // namespace castellan::log
