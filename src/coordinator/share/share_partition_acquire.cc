// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Which records a fetch gets.

#include <algorithm>

#include "coordinator/share/share_partition.h"

namespace castellan::share {

namespace {

// The ranges of one fetch, as they are offered in the order of the log.
//
// A record that kills its consumer takes all that came with it a step towards the delivery limit. So from half the
// limit on records come apart from others, half as many each time, and the last time alone.
class Choice {
 public:
  Choice(const Demand& demand, int64_t allowance, int64_t delivery_limit)
      : demand_(demand), delivery_limit_(delivery_limit), max_count_(demand.record_limit ? allowance : INT64_MAX) {}

  void offer(Acquired range, int64_t first_delivery_size) {
    const int64_t halvings = range.delivery_count - std::max<int64_t>(2, (delivery_limit_ + 1) / 2);
    const bool is_alike = !ranges_.empty() && ranges_.back().delivery_count == range.delivery_count;
    if (ranges_.empty() && halvings > 0) {
      suspect_ = true;
      const bool is_last = range.delivery_count >= delivery_limit_;
      max_count_ = std::min(max_count_, is_last ? 1 : std::max<int64_t>(1, first_delivery_size >> halvings));
    } else if (!is_alike && (suspect_ || halvings > 0)) {
      max_count_ = count_;
    }
    if (is_closed()) return;
    range.last_offset = range.first_offset + std::min(range.size(), max_count_ - count_) - 1;
    count_ += range.size();
    if (is_alike && ranges_.back().last_offset + 1 == range.first_offset &&
        (demand_.record_limit || ranges_.back().size() < demand_.batch_size)) {
      ranges_.back().last_offset = range.last_offset;
    } else {
      ranges_.push_back(range);
    }
  }

  bool is_closed() const { return count_ >= max_count_; }
  int64_t count() const { return count_; }
  const std::vector<Acquired>& ranges() const { return ranges_; }

 private:
  const Demand& demand_;
  int64_t delivery_limit_;
  int64_t max_count_;
  int64_t count_ = 0;
  bool suspect_ = false;
  std::vector<Acquired> ranges_;
};

}  // namespace

std::optional<int64_t> SharePartition::next_offset() const {
  for (const auto& [first, run] : runs_) {
    if (run.rests_in(DeliveryState::available)) return first;
  }
  return room() > 0 ? std::optional(end_offset_) : std::nullopt;
}

int64_t SharePartition::allowance(int64_t records_max) const {
  return std::min(records_max, std::max<int64_t>(room(), 0) + available_in({start_offset_, end_offset_ - 1}));
}

int64_t SharePartition::available_in(const LogBatch& batch) const {
  int64_t available = std::max<int64_t>(0, batch.last_offset + 1 - std::max(batch.first_offset, end_offset_));
  for (const auto& [first, run] : touching(batch.first_offset, batch.last_offset)) {
    if (run.rests_in(DeliveryState::available))
      available += std::min(run.last_offset, batch.last_offset) - std::max(first, batch.first_offset) + 1;
  }
  return available;
}

std::vector<Acquired> SharePartition::acquire(MonotonicTime now, const Demand& demand,
                                              std::span<const LogBatch> batches) {
  const int64_t allowed = allowance(demand.records_max);
  const bool may_grow = room() > 0;
  Choice choice(demand, allowed, settings_.delivery_limit);
  int64_t offset = start_offset_;
  for (const LogBatch& batch : batches) {
    if (choice.is_closed() || choice.count() >= allowed) break;
    if (may_grow) extend_to(batch.last_offset + 1);
    archive(offset, batch.aborted ? batch.last_offset : batch.first_offset - 1, DeliveryState::available);
    offset = batch.last_offset + 1;
    for (const auto& [first, run] : touching(batch.first_offset, batch.last_offset)) {
      if (!run.rests_in(DeliveryState::available)) continue;
      choice.offer({std::max(first, batch.first_offset), std::min(run.last_offset, batch.last_offset),
                    static_cast<int16_t>(run.delivery_count + 1)},
                   run.first_delivery_size);
    }
  }
  for (const Acquired& range : choice.ranges()) lock(now, demand.member, range);
  return choice.ranges();
}

void SharePartition::lock(MonotonicTime now, const std::string& member, const Acquired& range) {
  const auto runs = cut(range.first_offset, range.last_offset);
  Run& run = runs.front().second;
  runs_.erase(std::next(runs.begin()), runs.end());
  run.last_offset = range.last_offset;
  run.state = DeliveryState::acquired;
  run.delivery_count = range.delivery_count;
  if (range.delivery_count == 1) run.first_delivery_size = range.size();
  run.member = member;
  run.locked_until = now + settings_.lock_duration;
}

}  // namespace castellan::share
