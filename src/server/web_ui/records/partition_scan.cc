// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/web_ui/records/partition_scan.h"

#include <ranges>
#include <set>

namespace castellan::web_ui {
namespace {

constexpr size_t min_fetch_bytes = 16 << 10, max_fetch_bytes = 1 << 20, fetches_per_budget = 8;
constexpr size_t min_fetch_cost = 4 << 10;  // bounds the number of fetches
constexpr int64_t first_search_step = 1000, step_growth = 4;

}  // namespace

PartitionScan::PartitionScan(Options options)
    : options_(std::move(options)),
      start_(options_.start),
      end_(options_.end),
      step_(options_.search.empty() ? static_cast<int64_t>(options_.limits.rows) : first_search_step) {}

bool PartitionScan::is_finished() const {
  const bool has_moved = start_ != options_.start || end_ != options_.end;
  return start_ >= end_ || rows_.size() == options_.limits.rows || (has_moved && cost_ >= options_.budget);
}

std::optional<PartitionScan::Fetch> PartitionScan::next_fetch() const {
  if (is_finished()) return std::nullopt;
  const int64_t stable = options_.last_stable_offset;
  int64_t offset = options_.is_backward ? std::max(start_, end_ - step_) : start_;
  // A read_committed response ends at the last stable offset, so a backward step must not cross it.
  if (options_.is_backward && end_ > stable) offset = std::max(offset, stable);
  const size_t bytes = std::clamp(options_.budget / fetches_per_budget, min_fetch_bytes, max_fetch_bytes);
  return Fetch{offset, static_cast<int32_t>(bytes), offset < stable};
}

Result<std::vector<PartitionScan::Batch>> PartitionScan::batches_in(BytesView bytes, Aborted aborted) const {
  std::vector<Batch> batches;
  std::set<int64_t> aborting;  // producer ids
  record::BatchScanner scanner(bytes);
  while (true) {
    const auto scanned = scanner.next();
    if (!scanned && batches.empty()) return unexpected(scanned.error());
    const auto batch = scanned.value_or(std::nullopt);
    if (!batch) return batches;
    for (; !aborted.empty() && aborted.begin()->first <= batch->last_offset(); aborted.erase(aborted.begin()))
      aborting.insert(aborted.begin()->second);
    auto transaction = TransactionState::committed;
    if (aborting.contains(batch->producer_id())) transaction = TransactionState::aborted;
    // DeleteRecords can move the last stable offset into a batch of an open transaction.
    if (batch->last_offset() >= options_.last_stable_offset) transaction = TransactionState::undecided;
    if (!batch->is_transactional() || batch->is_control()) transaction = TransactionState::none;
    // A producer has one transaction at a time, so its next marker ends that one.
    if (batch->is_control()) aborting.erase(batch->producer_id());
    batches.push_back({*batch, transaction});
  }
}

Result<void> PartitionScan::take(BytesView bytes, Aborted aborted) {
  const auto fetch = next_fetch();
  if (!fetch) return {};
  TRY(const auto batches, batches_in(bytes, std::move(aborted)));
  if (batches.empty() || batches.back().view.next_offset() <= fetch->offset)
    return fail(ErrorCode::OFFSET_NOT_AVAILABLE, "its leader returned no records at offset {}", fetch->offset);
  if (options_.is_backward) {
    take_backward(batches, *fetch);
  } else {
    for (const Batch& batch : batches) {
      if (!is_finished()) read(batch);
    }
  }
  cost_ += std::max(bytes.size(), min_fetch_cost);
  return {};
}

void PartitionScan::take_backward(const std::vector<Batch>& batches, const Fetch& fetch) {
  const int64_t step = end_ - fetch.offset;
  if (const int64_t reached = batches.back().view.next_offset(); reached < end_) {
    step_ = std::min(reached - fetch.offset, step / 2);  // at least 1, because fetch.offset < reached < end_
    return;
  }
  size_t useful_bytes = 0;
  for (const Batch& batch : batches | std::views::reverse) {
    if (is_finished()) return;
    if (batch.view.base_offset() >= end_) continue;
    useful_bytes += batch.view.size();
    read(batch);
  }
  // Compaction may have removed the offsets before the first batch.
  if (rows_.size() < options_.limits.rows) end_ = std::min(end_, fetch.offset);
  if (useful_bytes * step_growth < static_cast<size_t>(fetch.max_bytes))
    step_ = std::min(step, std::numeric_limits<int64_t>::max() / step_growth) * step_growth;
}

void PartitionScan::read(const Batch& batch) {
  const bool is_backward = options_.is_backward;
  const size_t wanted = options_.limits.rows - rows_.size();
  BatchRows found =
      rows_of(batch.view, batch.transaction, {start_, end_, wanted, is_backward, options_.search, options_.limits});
  cost_ += found.cost;
  examined_ += found.examined;
  if (is_backward) std::ranges::reverse(found.rows);
  std::ranges::move(found.rows, std::back_inserter(rows_));
  const bool is_full = rows_.size() == options_.limits.rows;
  if (is_backward) end_ = is_full ? rows_.back().offset : std::clamp(batch.view.base_offset(), start_, end_);
  else start_ = is_full ? rows_.back().last_offset + 1 : std::clamp(batch.view.next_offset(), start_, end_);
}

int64_t PartitionScan::examined(size_t used) const {
  if (used >= rows_.size()) return examined_;
  return std::min(examined_, options_.is_backward ? options_.end - position(used) : position(used) - options_.start);
}

int64_t PartitionScan::position(size_t used) const {
  if (used == rows_.size()) return options_.is_backward ? end_ : start_;
  return options_.is_backward ? rows_[used].last_offset + 1 : rows_[used].offset;
}

}  // namespace castellan::web_ui
