// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/share_fetch/batch_range.h"

#include "log/segment_scan.h"
#include "protocol/record/old_format.h"
#include "replica/manager/partitions/cold_reads.h"
#include "replica/manager/partitions/sendable.h"

namespace castellan::share_fetch {

namespace {

// `aborted` is sorted, so by producer and then by offset.
bool is_aborted(const record::BatchView& batch, std::span<const log::AbortedTransaction> aborted) {
  if (!batch.is_transactional() || batch.is_control()) return false;
  const auto next =
      std::ranges::lower_bound(aborted, std::pair(batch.producer_id(), batch.base_offset()), {},
                               [](const auto& one) { return std::pair(one.producer_id, one.last_offset); });
  return next != aborted.end() && next->producer_id == batch.producer_id() && next->first_offset <= batch.last_offset();
}

Result<void> find_batches(const share::SharePartition& partition, int64_t offset, int64_t wanted,
                          std::span<const log::AbortedTransaction> aborted, BatchRange& stretch) {
  const log::FetchData& data = stretch.data;
  log::SegmentScanner scanner(*data.file, data.position, data.position + data.length, data.segment_base_offset,
                              data.segment_base_offset, INT64_MAX, log::ScanDepth::headers);
  stretch.positions.push_back(data.position);
  while (stretch.available < wanted) {
    TRY(const auto batch, scanner.next());
    if (!batch || !scanner.bad().empty()) break;  // the byte limit may truncate the last one
    // A compressed message of the old formats records only where it ends.
    const bool hides_start = record::is_old(*batch) && batch->compression() != record::Compression::none;
    stretch.batches.push_back(
        {hides_start ? offset : batch->base_offset(), batch->last_offset(), is_aborted(*batch, aborted)});
    stretch.positions.push_back(scanner.end_position());
    stretch.available += partition.available_in(stretch.batches.back());
    offset = batch->next_offset();
  }
  if (stretch.batches.empty()) return fail(ErrorCode::CORRUPT_MESSAGE, "the batch with offset {} is damaged", offset);
  return {};
}

}  // namespace

Result<BatchRange> read_batch_range(log::Log& log, const share::SharePartition& partition,
                                    const BatchRangeLimits& limits) {
  BatchRange stretch;
  const int64_t end = limits.read_committed ? log.last_stable_offset() : log.high_watermark();
  const int64_t offset = partition.next_offset().value_or(end);
  if (offset >= end) return stretch;
  const bool is_remote = offset < store::remote_read_end(log) && limits.read_remote;
  std::vector<log::AbortedTransaction> aborted;
  if (!is_remote) {
    TRY(stretch.data, log.read(offset, limits.bytes, end, limits.one_batch_at_least));
  } else if (auto read =
                 limits.read_remote({offset, limits.bytes, end, limits.one_batch_at_least, limits.read_committed})) {
    stretch.data = std::move(read->data);
    aborted = std::move(read->aborted);
  } else {
    stretch.remote_error = std::move(read).error();
  }
  stretch.is_final = stretch.data.first_batch_too_large;
  if (stretch.data.length == 0) return stretch;

  if (limits.read_committed && !is_remote) {
    TRY(aborted, log.aborted_transactions(offset, stretch.data));
  }
  std::ranges::sort(aborted);
  TRY_VOID(find_batches(partition, offset, partition.allowance(limits.records), aborted, stretch));
  stretch.is_final = is_remote || log.segments().is_in_earlier_segment(offset, end);

  const io::File& file = *stretch.data.file;
  const auto bytes = static_cast<uint64_t>(stretch.bytes());
  if (io::CachedReads::asked_for() && !store::is_cached(file, stretch.data.position, bytes)) {
    if (auto error = io::CachedReads::miss(file, stretch.data.position, bytes)) return unexpected(std::move(*error));
  }
  return stretch;
}

Result<wire::Records> BatchRange::records_of(std::span<const share::Acquired> acquired) const {
  const auto holding = [&](int64_t offset) {
    return static_cast<size_t>(std::ranges::lower_bound(batches, offset, {}, &share::LogBatch::last_offset) -
                               batches.begin());
  };
  log::FetchData part = data;
  part.position = positions[holding(acquired.front().first_offset)];
  part.length = static_cast<uint32_t>(positions[holding(acquired.back().last_offset) + 1] - part.position);
  return store::sendable(part);
}

}  // namespace castellan::share_fetch
