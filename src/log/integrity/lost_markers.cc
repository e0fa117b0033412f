// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/integrity/lost_markers.h"

#include <algorithm>

#include "log/segment.h"
#include "protocol/record/builder.h"
#include "protocol/record/control.h"

namespace castellan::log {

namespace {

// A transaction that was open at a damaged range, up to its producer's next batch.
struct Interrupted {
  int64_t producer_id = -1;
  int16_t producer_epoch = -1;
  int64_t last_offset = 0;  // of its last batch before the damage
  int64_t next_batch = INT64_MAX;
  bool next_has_new_epoch = false;
};

class StandInSearch {
 public:
  StandInSearch(const Log& log, std::span<const DamagedRange> damage, WallTime now)
      : log_(log), damage_(damage), now_(now) {}

  Result<StandIns> run() {
    for (const auto& [base, segment] : log_.segments()) TRY_VOID(scan(*segment));
    for (const auto& [id, transaction] : open_) note_if_interrupted(transaction);
    for (const AbortedTransaction& entry : aborted_) {
      const auto range = std::ranges::upper_bound(damage_, entry.last_offset, {}, &DamagedRange::end_offset);
      if (range == damage_.end() || entry.last_offset < range->first_offset) continue;
      const ProducerState* state = log_.producers().find(entry.producer_id);
      put_marker(entry.last_offset, entry.producer_id, state ? std::max<int16_t>(state->epoch, 0) : int16_t{0}, false);
    }
    // In this order each can take its highest free offset, and no other one is left without.
    std::ranges::sort(interrupted_, std::greater{}, &Interrupted::last_offset);
    for (const Interrupted& transaction : interrupted_) decide(transaction);
    for (const DamagedRange& range : damage_) {
      const int64_t last = range.end_offset - 1;
      if (!found_.batches.contains(last)) put(last, record::BatchBuilder({.base_offset = last}).finish(last));
    }
    return std::move(found_);
  }

 private:
  Result<void> scan(Segment& segment) {
    TRY(const auto* aborted, segment.aborted());
    aborted_.insert(aborted_.end(), aborted->begin(), aborted->end());
    TRY(const auto file, segment.file());
    const auto reaches_end = [&](const DamagedRange& range) {
      return range.file == segment.path() && range.position + range.length == segment.size();
    };
    if (std::ranges::any_of(damage_, reaches_end)) lost_indexes_.insert(segment.path());
    SegmentScanner scanner = segment.scan(*file, 0, ScanDepth::transactions);
    for (;;) {
      TRY(const auto batch, scanner.next());
      if (!batch) break;
      // The cleaner keeps a producer's last marker as a batch without records, which ends no transaction.
      if (!batch->is_transactional() || (batch->is_control() && batch->records_count() == 0)) continue;
      if (auto earlier = open_.extract(batch->producer_id())) {
        Interrupted& before = earlier.mapped();
        before.next_batch = batch->base_offset();
        before.next_has_new_epoch = !batch->is_control() && batch->producer_epoch() > before.producer_epoch;
        note_if_interrupted(before);
      }
      if (!batch->is_control())
        open_[batch->producer_id()] = {batch->producer_id(), batch->producer_epoch(), batch->last_offset()};
    }
    segment.let_go();
    return {};
  }

  void note_if_interrupted(const Interrupted& transaction) {
    const auto first = std::ranges::upper_bound(damage_, transaction.last_offset, {}, &DamagedRange::first_offset);
    if (first != damage_.end() && first->first_offset < transaction.next_batch) interrupted_.push_back(transaction);
  }

  void decide(const Interrupted& transaction) {
    using enum UnknownOutcome::Assumed;
    const auto entry = std::ranges::find_if(aborted_, [&](const AbortedTransaction& one) {
      return one.producer_id == transaction.producer_id && one.last_offset > transaction.last_offset;
    });
    const bool is_aborted = entry != aborted_.end() && entry->first_offset <= transaction.last_offset;
    if (is_aborted && entry->last_offset < transaction.next_batch) return;  // Its marker is damaged too, and restored.
    const ProducerState* state = log_.producers().find(transaction.producer_id);
    const bool has_open = state && state->current_transaction_first_offset >= 0;
    const int64_t open_from = has_open ? state->current_transaction_first_offset : log_.log_end_offset();
    // No transaction of the producer spans these offsets.
    int64_t ended_before = transaction.next_has_new_epoch ? transaction.next_batch : INT64_MAX;
    for (const int64_t offset : {entry != aborted_.end() ? entry->first_offset : -1, open_from}) {
      if (transaction.last_offset < offset && offset <= transaction.next_batch)
        ended_before = std::min(ended_before, offset);
    }
    const bool has_ended = ended_before != INT64_MAX;
    const auto report = [&](auto assumed) {
      found_.unknown.push_back({transaction.producer_id, transaction.last_offset, assumed});
    };
    const auto may_lack_aborts = [&](const DamagedRange& range) {
      return lost_indexes_.contains(range.file) && transaction.last_offset < range.first_offset &&
             range.first_offset < transaction.next_batch;
    };
    if (has_ended && !place_commit(transaction, ended_before)) report(is_aborted ? aborted : open);
    else if (!has_ended && is_aborted) report(aborted);
    else if (!has_ended && open_from <= transaction.last_offset) report(open);
    else if (std::ranges::any_of(damage_, may_lack_aborts)) report(committed);
  }

  bool place_commit(const Interrupted& transaction, int64_t ended_before) {
    for (auto range = damage_.rbegin(); range != damage_.rend(); ++range) {
      int64_t offset = std::min(range->end_offset, ended_before) - 1;
      while (found_.batches.contains(offset)) --offset;
      if (offset < range->first_offset || offset <= transaction.last_offset) continue;
      put_marker(offset, transaction.producer_id, transaction.producer_epoch, true);
      return true;
    }
    return false;
  }

  void put_marker(int64_t offset, int64_t producer_id, int16_t producer_epoch, bool commit) {
    const ProducerState* state = log_.producers().find(producer_id);
    const int32_t coordinator_epoch = state ? std::max(state->coordinator_epoch, 0) : 0;
    put(offset,
        record::end_transaction_batch(now_.milliseconds, producer_id, producer_epoch, {commit, coordinator_epoch}));
  }

  void put(int64_t offset, Bytes batch) {
    record::set_base_offset(batch, offset);
    record::set_leader_epoch(batch, log_.leader_epochs().epoch_for_offset(offset).value_or(record::no_leader_epoch));
    found_.batches[offset] = std::move(batch);
  }

  const Log& log_;
  std::span<const DamagedRange> damage_;
  WallTime now_;
  std::vector<AbortedTransaction> aborted_;
  std::set<std::string> lost_indexes_;   // segments whose transaction index may have been lost with their end
  std::map<int64_t, Interrupted> open_;  // by producer id
  std::vector<Interrupted> interrupted_;
  StandIns found_;
};

}  // namespace

std::string UnknownOutcome::text() const {
  const std::string_view result = assumed == Assumed::committed ? "It counts as committed"
                                  : assumed == Assumed::aborted ? "It counts as aborted, by a later marker"
                                                                : "It is open until the producer's next marker";
  return fmt::format("The marker of producer {}'s transaction at offset {} may be lost. {}.", producer_id, offset,
                     result);
}

Result<StandIns> make_stand_ins(const Log& log, std::span<const DamagedRange> damage, WallTime now) {
  return StandInSearch(log, damage, now).run();
}

}  // namespace castellan::log
