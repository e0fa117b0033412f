// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/partitions/recent_batches.h"

#include <cstring>

namespace castellan::store {

void RecentBatchMemory::keep(std::shared_ptr<const RecentBatch> batch) {
  const auto size_of = [](const RecentBatch& kept) { return sizeof(RecentBatch) + kept.bytes.size(); };
  const MonotonicTime now = batch->appended_at;
  bytes_ += size_of(*batch);
  batches_.push_back(std::move(batch));
  while (bytes_ > max_bytes || now - batches_.front()->appended_at > RecentBatches::max_age) {
    bytes_ -= size_of(*batches_.front());
    batches_.pop_front();
  }
}

void RecentBatches::add(RecentBatchMemory& memory, MonotonicTime now, const TailRange& range, BytesView bytes) {
  if (!has_readers_ || bytes.size() > max_range_bytes) return last_.reset();
  auto batch = std::make_shared<const RecentBatch>(RecentBatch{range, now, to_bytes(bytes), std::move(last_)});
  last_ = batch;
  memory.keep(std::move(batch));
}

std::optional<wire::Records> RecentBatches::find(MonotonicTime now, const TailRange& range) {
  has_readers_ = true;
  auto batch = last_.lock();
  if (!batch || batch->range.end > range.begin + max_range_bytes) return std::nullopt;
  Bytes joined;
  // The walk goes backwards. The bytes from `missing_end` on have been found.
  for (uint64_t missing_end = range.end; batch; batch = batch->previous.lock()) {
    const TailRange& copied = batch->range;
    if (copied.tail != range.tail || now - batch->appended_at > max_age) break;
    if (copied.begin >= range.end) continue;
    if (copied.end != missing_end || copied.begin < range.begin) break;
    if (copied.begin == range.begin && copied.end == range.end) return wire::Records::of(batch->bytes, batch);
    joined.resize(range.end - range.begin);
    std::memcpy(joined.data() + (copied.begin - range.begin), batch->bytes.data(), batch->bytes.size());
    missing_end = copied.begin;
    if (missing_end == range.begin) return wire::Records::of_bytes(std::move(joined));
  }
  return std::nullopt;
}

}  // namespace castellan::store
