// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/tier/remote_reads.h"

#include "log/segment.h"

namespace castellan::tier {

namespace {

// Adds the entries that overlap [offset, end_offset). Returns true if no later entry can.
bool take_aborted(std::span<const log::AbortedTransaction> entries, int64_t offset, int64_t end_offset,
                  std::pair<int64_t, int64_t> markers, std::vector<log::AbortedTransaction>& found) {
  for (const log::AbortedTransaction& entry : entries) {
    // Segments overlap, and may end in another history.
    if (entry.last_offset < markers.first || entry.last_offset >= markers.second) continue;
    if (entry.last_offset >= offset && entry.first_offset < end_offset) found.push_back(entry);
    if (entry.last_stable_offset >= end_offset) return true;
  }
  return false;
}

}  // namespace

RemoteReads::RemoteReads(Services& services)
    : services_(services),
      rate_(static_cast<int>(services.context.server().values.integer("remote.log.manager.fetch.quota.window.num")),
            std::chrono::seconds(
                services.context.server().values.integer("remote.log.manager.fetch.quota.window.size.seconds"))),
      lines_(services.context.clock) {}

Result<void> RemoteReads::check_loaded(const Partition& partition) const {
  if (services_.metadata.is_loaded(partition.id())) return {};
  return fail(ErrorCode::OPERATION_NOT_ATTEMPTED, "the metadata of the remote segments is being loaded");
}

Error RemoteReads::report(const Partition& partition, Error error) {
  if (error.code == ErrorCode::OPERATION_NOT_ATTEMPTED) return error;
  services_.metrics.add(partition.topic(), Count::fetch_requests);
  services_.metrics.add(partition.topic(), Count::fetch_errors);
  const std::lock_guard lock(mutex_);
  lines_.complain(fmt::format("{} cannot be read from the remote tier: {}", partition.name(), error.message));
  if (error.code != ErrorCode::CORRUPT_MESSAGE) error.code = ErrorCode::KAFKA_STORAGE_ERROR;
  return error;
}

Result<catalog::Readable> RemoteReads::holding(const Partition& partition, int64_t offset,
                                               const std::set<Uuid>* excluded) {
  catalog::History history = history_of(*partition.log());
  history.excluded = excluded;
  const auto lock = services_.metadata.lock();
  if (auto found = services_.segments_of(partition.id()).holding(history, offset)) return std::move(*found);
  return fail(ErrorCode::KAFKA_STORAGE_ERROR,
              "no remote segment has offset {}. If its records in {} are lost, DeleteRecords lets consumers continue",
              offset, catalog::metadata_topic);
}

std::optional<catalog::Readable> RemoteReads::next_from(const Partition& partition, int64_t offset) {
  if (offset >= store::remote_read_end(*partition.log())) return std::nullopt;
  const auto lock = services_.metadata.lock();
  return services_.segments_of(partition.id()).next_from(history_of(*partition.log()), offset);
}

template <class Use>
std::invoke_result_t<Use> RemoteReads::with_usable_copy(const Partition& partition, int64_t offset,
                                                        catalog::Readable& source, Use use) {
  std::set<Uuid> bad_copies;
  std::optional<Error> first_error;
  for (;;) {
    auto result = use();
    if (result || result.error().code == ErrorCode::OPERATION_NOT_ATTEMPTED) return result;
    bad_copies.insert(source.segment->id);
    first_error = first_error.value_or(result.error());
    const auto other = holding(partition, offset, &bad_copies);
    if (!other) return unexpected(*first_error);
    source = *other;
  }
}

store::FoundOffset RemoteReads::find_time(const Partition& partition, catalog::Readable& source, int64_t timestamp,
                                          int64_t offset, int64_t limit) {
  auto found = with_usable_copy(partition, offset, source, [&]() -> store::FoundOffset {
    if (source.segment->max_timestamp < timestamp) return std::nullopt;
    return services_.reader.find_time(source.segment, timestamp, offset, std::min(limit, source.end_offset));
  });
  return found ? found : unexpected(report(partition, found.error()));
}

Result<store::RemoteRecords> RemoteReads::read(Partition& partition, const store::RemoteFetch& fetch) {
  TRY_VOID(check_loaded(partition));
  if (const std::lock_guard lock(mutex_);
      rate_.per_second(services_.context.clock.monotonic()) > static_cast<double>(max_bytes_per_second_))
    return fail(ErrorCode::THROTTLING_QUOTA_EXCEEDED, "remote.log.manager.fetch.max.bytes.per.second is reached");
  auto records = read_records(partition, fetch);
  if (!records) return unexpected(report(partition, std::move(records).error()));
  count_read(partition, records->data.length);
  return records;
}

Result<store::RemoteCopy> RemoteReads::read_copy(Partition& partition, const store::RemoteFetch& fetch) {
  TRY_VOID(check_loaded(partition));
  auto source = holding(partition, fetch.offset);
  // Local damage without a remote copy is no failure of the remote tier, so it is not reported.
  if (!source) return fail(ErrorCode::RESOURCE_NOT_FOUND, "no remote segment has offset {}", fetch.offset);
  auto read = read_segment(partition, *source, fetch.offset, fetch);
  if (!read) {
    const Error reported = report(partition, read.error());
    return unexpected(read.error().code == ErrorCode::RESOURCE_NOT_FOUND ? read.error() : reported);
  }
  count_read(partition, read->data.length);
  store::RemoteCopy copy{source->segment->id, source->end_offset, std::move(read->data), read->end_offset,
                         partition.log()->leader_epochs()};
  for (const log::EpochEntry& entry : source->segment->epochs) {
    if (entry.start_offset < source->end_offset) copy.epochs.insert(entry);
  }
  return copy;
}

void RemoteReads::count_read(const Partition& partition, uint32_t bytes) {
  services_.metrics.add(partition.topic(), Count::fetch_requests);
  services_.metrics.add(partition.topic(), Count::fetch_bytes, bytes);
  const std::lock_guard lock(mutex_);
  rate_.add(services_.context.clock.monotonic(), bytes);
}

Result<objects::Reader::Read> RemoteReads::read_segment(const Partition& partition, catalog::Readable& source,
                                                        int64_t offset, const store::RemoteFetch& fetch) {
  const auto read_source = [&] {
    const auto next = next_from(partition, source.end_offset);
    return services_.reader.read(source.segment, offset, fetch.max_bytes, std::min(fetch.limit, source.end_offset),
                                 fetch.min_one_batch, next ? next->segment : nullptr);
  };
  return with_usable_copy(partition, offset, source, read_source);
}

Result<store::RemoteRecords> RemoteReads::read_records(Partition& partition, const store::RemoteFetch& fetch) {
  log::Log& log = *partition.log();
  store::RemoteRecords records;
  const int64_t remote_end = store::remote_read_end(log);
  for (int64_t offset = fetch.offset; offset < remote_end;) {
    if (offset >= fetch.limit) return records;
    auto source = holding(partition, offset);
    if (!source && offset >= log.local().start_offset()) break;
    if (!source) return unexpected(std::move(source).error());
    TRY(auto read, read_segment(partition, *source, offset, fetch));
    if (read.data.length == 0 && !read.data.first_batch_too_large) {
      offset = source->end_offset;  // The topic was compacted before it was tiered.
      continue;
    }
    records.data = std::move(read.data);
    if (fetch.read_committed && records.data.length > 0) {
      TRY(records.aborted, collect_aborted(partition, *source, offset, read.end_offset));
    }
    return records;
  }
  const int64_t from = std::max(fetch.offset, log.local().start_offset());
  records.is_local = true;
  TRY(records.data, log.read(from, fetch.max_bytes, fetch.limit, fetch.min_one_batch));
  if (fetch.read_committed) {
    TRY(records.aborted, log.aborted_transactions(from, records.data));
  }
  return records;
}

// An entry is in the segment of its marker. A producer snapshot shows when no transaction is left to look for.
Result<RemoteReads::Aborted> RemoteReads::collect_aborted(Partition& partition, catalog::Readable source,
                                                          int64_t offset, int64_t end_offset) {
  const log::SegmentSet& local = partition.log()->segments();
  Aborted found;
  int64_t searched_end = offset;
  const auto read_indexes = [&] { return services_.reader.indexes(source.segment); };
  for (;;) {
    TRY(const auto indexes, with_usable_copy(partition, searched_end, source, read_indexes));
    if (take_aborted(indexes->aborted, offset, end_offset, {searched_end, source.end_offset}, found)) return found;
    searched_end = source.end_offset;
    if (searched_end == source.segment->end_offset && indexes->stable_end.value_or(-1) >= end_offset) return found;
    if (searched_end >= store::remote_read_end(*partition.log())) break;
    auto next = holding(partition, searched_end);
    if (!next && searched_end >= local.start_offset()) break;
    TRY(source, std::move(next));
  }
  for (auto at = local.holding(searched_end); at != local.end(); ++at) {
    for (const log::DamagedRange& range : partition.damage()) {
      if (range.kind != log::DamagedRange::Kind::headers && range.overlaps(searched_end, local.end_of(at)))
        return fail(ErrorCode::CORRUPT_MESSAGE, "the outcome of a transaction is unknown: {}", range.text());
    }
    TRY(const auto* entries, at->second->aborted());
    if (take_aborted(*entries, offset, end_offset, {searched_end, INT64_MAX}, found)) break;
  }
  return found;
}

store::FoundOffset RemoteReads::offset_for_timestamp(Partition& partition, int64_t timestamp, int64_t limit) {
  TRY_VOID(check_loaded(partition));
  log::Log& log = *partition.log();
  const int64_t local_start = log.local().start_offset();
  // If the first record behind missing offsets is late enough, the wanted one may be among them.
  const auto unless_behind_gap = [&](store::FoundOffset found, int64_t offset, int64_t next) -> store::FoundOffset {
    if (!found || !*found || offset >= next || (*found)->offset > next) return found;
    const auto why = fmt::format("no remote segment has the offsets {} to {}", offset, next - 1);
    return unexpected(report(partition, {ErrorCode::KAFKA_STORAGE_ERROR, why}));
  };
  const int64_t end = std::min(limit, store::remote_read_end(log));
  for (int64_t offset = log.log_start_offset(); offset < end;) {
    auto source = next_from(partition, offset);
    const int64_t from = source ? std::max(offset, source->segment->start_offset) : INT64_MAX;
    if (from > offset && from >= local_start)
      return unless_behind_gap(log::offset_for_timestamp(log, timestamp, limit), offset, local_start);
    const auto found = find_time(partition, *source, timestamp, from, end);
    if (!found || *found) return unless_behind_gap(found, offset, from);
    offset = source->end_offset;
  }
  return std::nullopt;
}

store::FoundOffset RemoteReads::offset_of_max_timestamp(Partition& partition, int64_t at_least) {
  TRY_VOID(check_loaded(partition));
  struct Candidate {
    catalog::Readable source;
    int64_t from = 0;
  };
  std::vector<Candidate> candidates;
  for (int64_t offset = partition.log()->log_start_offset(); const auto source = next_from(partition, offset);) {
    if (source->segment->max_timestamp >= at_least)
      candidates.push_back({*source, std::max(offset, source->segment->start_offset)});
    offset = source->end_offset;
  }
  std::ranges::stable_sort(candidates, std::greater{}, [](auto& one) { return one.source.segment->max_timestamp; });
  // A segment's largest timestamp may be that of a record before the log start, or of another history.
  for (const auto& [whole, from] : candidates) {
    // The copies that replace a bad segment may be shorter than it.
    for (int64_t offset = from; offset < whole.end_offset;) {
      TRY(catalog::Readable source, holding(partition, offset));
      auto found = find_time(partition, source, whole.segment->max_timestamp, offset, whole.end_offset);
      if (!found || *found) return found;
      offset = source.end_offset;
    }
  }
  return std::nullopt;
}

}  // namespace castellan::tier
