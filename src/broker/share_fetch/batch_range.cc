// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/share_fetch/batch_range.h"

#include "log/segment.h"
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

// The group skips all offsets that a header claims, and a header can go bad after the log has checked it. So the scan
// compares each batch with the next one, up to `scan_end`, and the last one with the end of its segment.
Result<std::vector<log::BadBytes>> find_batches(const share::SharePartition& partition, int64_t offset, int64_t wanted,
                                                uint64_t scan_end, std::span<const log::AbortedTransaction> aborted,
                                                BatchRange& stretch) {
  const log::FetchData& data = stretch.data;
  const int64_t first_offset = std::max(data.segment_base_offset, data.first_offset);
  log::SegmentScanner scanner(*data.file, data.position, scan_end, data.segment_base_offset, first_offset,
                              data.segment_end_offset, log::ScanDepth::headers);
  stretch.positions.push_back(data.position);
  const uint64_t data_end = data.position + data.length;
  while (stretch.available < wanted && scanner.end_position() < data_end) {
    TRY(const auto batch, scanner.next());
    if (!batch || !scanner.bad().empty() || scanner.end_position() > data_end) break;
    // A compressed message of the old formats records only where it ends.
    const bool hides_start = record::is_old(*batch) && batch->compression() != record::Compression::none;
    stretch.batches.push_back(
        {hides_start ? offset : batch->base_offset(), batch->last_offset(), is_aborted(*batch, aborted)});
    stretch.positions.push_back(scanner.end_position());
    stretch.available += partition.available_in(stretch.batches.back());
    offset = batch->next_offset();
  }
  return scanner.bad();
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
    TRY(stretch.data, log.read(offset, limits.bytes, end, limits.one_batch_at_least, limits.now));
    log::FetchData checked = stretch.data;  // A share consumer needs no corrected leader epoch.
    TRY_VOID(log::check_first_batch(log, checked));
  } else if (auto read =
                 limits.read_remote({offset, limits.bytes, end, limits.one_batch_at_least, limits.read_committed})) {
    stretch.data = std::move(read->data);
    stretch.is_local = read->is_local;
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
  const auto segment = log.segments().find(stretch.data.segment_base_offset);
  const uint64_t scan_end = is_remote ? stretch.data.position + stretch.data.length : segment->second->size();
  TRY(const auto bad, find_batches(partition, offset, partition.allowance(limits.records), scan_end, aborted, stretch));
  if (stretch.batches.empty()) {
    if (!is_remote && !bad.empty()) log.integrity().add(segment, bad.front());
    return fail(ErrorCode::CORRUPT_MESSAGE, "the batch with offset {} is damaged", offset);
  }
  stretch.is_final = is_remote || log.segments().is_in_earlier_segment(offset, end);

  const io::File& file = *stretch.data.file;
  const auto bytes = static_cast<uint64_t>(stretch.bytes());
  if (io::CachedReads::asked_for() && !store::is_cached(file, stretch.data.position, bytes)) {
    if (auto error = io::CachedReads::miss(file, stretch.data.position, bytes)) return unexpected(std::move(*error));
  }
  return stretch;
}

Result<wire::Records> BatchRange::records_of(std::span<const share::Acquired> acquired, bool may_copy) const {
  const auto holding = [&](int64_t offset) {
    return static_cast<size_t>(std::ranges::lower_bound(batches, offset, {}, &share::LogBatch::last_offset) -
                               batches.begin());
  };
  log::FetchData part = data;
  part.position = positions[holding(acquired.front().first_offset)];
  part.length = static_cast<uint32_t>(positions[holding(acquired.back().last_offset) + 1] - part.position);
  return store::sendable(part, may_copy);
}

}  // namespace castellan::share_fetch
