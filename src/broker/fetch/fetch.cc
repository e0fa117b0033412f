// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/fetch/fetch.h"

#include "broker/fetch/fetch_memory.h"
#include "broker/membership/handover.h"
#include "common/base/planted_fault.h"
#include "broker/processor.h"
#include "log/segment_scan.h"
#include "replica/fetcher/closest_replica.h"
#include "replica/fetcher/replication.h"
#include "replica/manager/partitions/cold_reads.h"
#include "replica/manager/recovery/failed_sends.h"
#include "replica/manager/recovery/gap_copying.h"
#include "replica/manager/replica_manager.h"
#include "replica/manager/partitions/sendable.h"
#include "replica/manager/topic_names.h"

namespace castellan::broker {

namespace {

using PartitionData = wire::FetchResponse::PartitionData;

// So much is read of a place whose records are wanted.
constexpr int64_t read_on_bytes = 1 << 20;

PartitionData empty_answer(int32_t index) {
  PartitionData data;
  data.partition_index = index;
  data.high_watermark = -1;
  data.records = wire::Records::empty();
  return data;
}

// Of a partition that this broker has not found: Kafka says "no aborted transactions" there, null elsewhere.
PartitionData not_found(int32_t index, ErrorCode error) {
  auto data = empty_answer(index);
  data.error_code = static_cast<int16_t>(error);
  return data;
}

PartitionData refused(int32_t index, ErrorCode error) {
  auto data = not_found(index, error);
  data.aborted_transactions.reset();
  return data;
}

// `recent` has the same bytes in memory.
Result<wire::Records> records_of(const log::FetchData& data, const FetchLimits& limits, FetchResult& result, std::optional<wire::Records> recent = std::nullopt) {
  const bool may_copy = (recent || data.length < store::copy_below_bytes) && (!limits.memory || limits.memory->take(data.length));
  if (recent && may_copy) return std::move(*recent);
  TRY(auto records, store::sendable(data, may_copy));
  if (!records.slices.empty() && !limits.may_block && !store::is_cached(*data.file, data.position, data.length))
    result.cold.push_back({data.file, data.position, data.length});
  return records;
}

ErrorCode check(const Partition& partition, const FetchTarget& target, const FetchLimits& limits) {
  if (partition.offline() || store::awaits_archive(partition)) return partition.check_leader(-1);
  if (const auto error = partition.check_leader_epoch(target.leader_epoch); error != ErrorCode::NONE) return error;
  // Consumers that know that there are others to read from (KIP-392) may read from any replica, as far as it knows that all have it.
  constexpr int16_t first_version_with_racks = 11;
  if (!partition.leads() && (limits.replica_id >= 0 || limits.version < first_version_with_racks)) return ErrorCode::NOT_LEADER_OR_FOLLOWER;
  // A follower that the metadata does not know (yet).
  return limits.replica_id >= 0 ? partition.state().check_replica(NodeId{limits.replica_id}, target.leader_epoch) : ErrorCode::NONE;
}

// Whether the reader's log parts from ours before the offset it asks for.
struct Divergence {
  ErrorCode error = ErrorCode::NONE;
  std::optional<Partition::EpochEnd> at;
};
Divergence find_divergence(const Partition& partition, const FetchTarget& target) {
  if (target.last_fetched_epoch < 0) return {};
  if (planted(Fault::fetch_epoch_unchecked) && target.leader_epoch != partition.leader_epoch()) return {};
  const auto end = partition.end_offset_for_epoch(target.last_fetched_epoch);
  if (end.epoch < 0) return {ErrorCode::OFFSET_OUT_OF_RANGE, {}};
  if (end.epoch < target.last_fetched_epoch || end.end_offset < target.offset) return {ErrorCode::NONE, end};
  return {};
}

// The reader gets the records below this offset.
int64_t visible_end(const log::Log& log, const FetchLimits& limits) {
  if (limits.replica_id >= 0 || planted(Fault::consumers_see_everything)) return log.log_end_offset();
  return limits.read_committed ? log.last_stable_offset() : log.high_watermark();
}

// The reader's log is a prefix of this one.
bool matches_log(const Partition& partition, const FetchTarget& target) {
  const auto divergence = find_divergence(partition, target);
  return divergence.error == ErrorCode::NONE && !divergence.at;
}

bool can_read(const Partition& partition, const FetchTarget& target, const FetchLimits& limits) {
  if (limits.version >= 13 && partition.id().topic != target.topic_id) return false;
  if (check(partition, target, limits) != ErrorCode::NONE) return false;
  return target.offset >= partition.log()->log_start_offset() && target.offset <= partition.log()->log_end_offset();
}

bool must_wait_at_gap(Processor& processor, const Partition& partition, int64_t offset, const log::FetchData& data, bool read_committed) {
  const auto may_read = store::check_gap_consuming(partition, processor.image().cluster, processor.context().node_id, offset, data, read_committed);
  if (!may_read && processor.gap_lines.is_news(processor.now().monotonic, may_read.error().message)) processor.context().lines.complain(may_read.error().message);
  return !may_read;
}

// A failure does not end the wait of a fetch, because the client would only ask again at once.
PartitionData read_remote(Processor& processor, Partition& partition, const store::RemoteFetch& fetch, const FetchLimits& limits, PartitionData data, FetchResult& result) {
  auto read = processor.broker().partitions().remote_tier()->read(partition, fetch);
  if (read && read->is_local && must_wait_at_gap(processor, partition, fetch.offset, read->data, fetch.read_committed))
    read = fail(ErrorCode::KAFKA_STORAGE_ERROR, "another replica may have the missing offsets");
  auto records = read ? records_of(read->data, limits, result) : unexpected(read.error());
  if (!records) {
    const ErrorCode error = records.error().code;
    result.throttled |= error == ErrorCode::THROTTLING_QUOTA_EXCEEDED;
    if (error == ErrorCode::THROTTLING_QUOTA_EXCEEDED || error == ErrorCode::OPERATION_NOT_ATTEMPTED) return data;
    if (error == ErrorCode::CORRUPT_MESSAGE) return refused(data.partition_index, error);
    return refused(data.partition_index, limits.version <= 5 ? ErrorCode::NOT_LEADER_OR_FOLLOWER : ErrorCode::KAFKA_STORAGE_ERROR);
  }
  for (const auto& transaction : read->aborted) data.aborted_transactions->push_back({.producer_id = transaction.producer_id, .first_offset = transaction.first_offset});
  data.records = std::move(*records);
  result.bytes += read->data.length;
  result.at_once |= read->data.length > 0;
  return data;
}

// A follower that has deleted its uploaded segments cannot repair its leader before it has copied them again. So it gets the remote copy of a damaged batch.
// OPERATION_NOT_ATTEMPTED means that the download is running. Without a usable copy, the result is `damage`.
Result<log::FetchData> read_remote_copy(store::RemoteTier& tier, Partition& partition, const store::RemoteFetch& fetch, const Error& damage) {
  auto read = tier.read_copy(partition, fetch);
  if (!read) return unexpected(read.error().code == ErrorCode::OPERATION_NOT_ATTEMPTED ? read.error() : damage);
  log::FetchData& data = read->data;
  if (data.first_batch_too_large) return data;
  const auto is_skipped = [&](const log::DamagedRange& range) {
    return fetch.offset == range.first_offset && fetch.offset < range.end_offset && range.end_offset <= data.first_offset;
  };
  if (data.length == 0 || (!partition.log()->integrity().was_compacted() && std::ranges::any_of(partition.damage(), is_skipped))) return unexpected(damage);
  // The batch may have been uploaded with a damaged leader epoch.
  data.length = data.first_size;
  std::array<uint8_t, record::batch_header_size> header{};
  if (const auto got = data.file->read_at(data.position, header); !got) return unexpected(got.error().code == ErrorCode::OPERATION_NOT_ATTEMPTED ? got.error() : damage);
  const record::BatchView batch(header);
  if (batch.magic() == record::current_magic && batch.leader_epoch() != record::no_leader_epoch)
    data.corrected_epoch = partition.log()->leader_epochs().epoch_for_offset(data.first_end_offset - 1);
  return data;
}

// A broker that reads the remote log metadata stops at a damaged batch and asks for it again. Its tiered partitions cannot wait for the scrub.
Result<void> check_first_checksum(log::Log& log, const log::FetchData& data) {
  if (data.length == 0) return {};
  const auto segment = log.segments().find(data.segment_base_offset);
  log::SegmentScanner scanner(*data.file, data.position, data.position + data.first_size, data.segment_base_offset, data.first_offset, data.segment_end_offset,
                              log::ScanDepth::checksums);
  TRY_VOID(scanner.next());
  if (scanner.bad().empty()) return {};
  log::BadBytes bad = scanner.bad().front();
  bad.good_follows = data.first_end_offset < data.segment_end_offset;
  bad.resumed_offset = data.first_end_offset;
  log.integrity().add(segment, bad);
  return fail(ErrorCode::CORRUPT_MESSAGE, "{} has a damaged batch at byte {}", data.file->path(), data.position);
}

// Whether the offset is in a lost local segment that has a remote copy, or may have one.
bool is_offloaded_gap(store::RemoteTier& tier, Partition& partition, const store::RemoteFetch& fetch) {
  const auto has_offset = [&](const log::DamagedRange& range) { return range.is_gap() && range.overlaps(fetch.offset, fetch.offset + 1); };
  if (std::ranges::none_of(partition.damage(), has_offset)) return false;
  const auto copy = tier.read_copy(partition, fetch);
  if (copy) return copy->data.length > 0 || copy->data.first_batch_too_large;
  return copy.error().code != ErrorCode::RESOURCE_NOT_FOUND && copy.error().code != ErrorCode::CORRUPT_MESSAGE;
}

// `data` has its default value.
void read_one(Processor& processor, FetchTarget& target, const FetchLimits& limits, int64_t room, bool first, FetchResult& result, PartitionData& data) {
  target.is_at_end = false;
  if (target.denied || has_unknown_id(target, limits)) {
    result.at_once = true;
    data = not_found(target.index, target.denied ? ErrorCode::TOPIC_AUTHORIZATION_FAILED : ErrorCode::UNKNOWN_TOPIC_ID);
    return;
  }
  if (!target.partition) {
    result.at_once = true;
    data = limits.has_waited ? refused(target.index, target.why_none) : not_found(target.index, target.why_none);
    return;
  }
  Broker& broker = processor.broker();
  const auto locked = processor.partitions().lock(target.partition);
  Partition& partition = *locked;
  target.changes_seen = partition.waiting.changes();
  target.is_throttled = partition.is_throttled_as_leader();
  const auto refuse = [&](ErrorCode error) {
    result.at_once = true;
    if (error == ErrorCode::KAFKA_STORAGE_ERROR && limits.version <= 5) error = ErrorCode::NOT_LEADER_OR_FOLLOWER;
    data = refused(target.index, error);
    // librdkafka reads uninitialized memory for a CurrentLeader without a leader id.
    const bool names_leader = limits.version >= 16 && partition.leader() != no_node;
    if (names_leader && (error == ErrorCode::NOT_LEADER_OR_FOLLOWER || error == ErrorCode::FENCED_LEADER_EPOCH)) {
      data.current_leader.leader_id = partition.leader().value;
      data.current_leader.leader_epoch = partition.leader_epoch();
    }
  };
  if (limits.version >= 13 && partition.id().topic != target.topic_id) return refuse(ErrorCode::INCONSISTENT_TOPIC_ID);
  if (const auto error = check(partition, target, limits); error != ErrorCode::NONE) return refuse(error);
  log::Log& log = *partition.log();
  if (target.offset < log.log_start_offset()) return refuse(ErrorCode::OFFSET_OUT_OF_RANGE);
  // Before its end is looked at: who has more than we do learns where the two part.
  const auto divergence = find_divergence(partition, target);
  if (divergence.error != ErrorCode::NONE) return refuse(divergence.error);
  if (!divergence.at && target.offset > log.log_end_offset()) return refuse(ErrorCode::OFFSET_OUT_OF_RANGE);

  data.partition_index = target.index;
  data.records.is_null = false;
  data.high_watermark = log.high_watermark();
  data.last_stable_offset = log.last_stable_offset();
  data.log_start_offset = log.log_start_offset();
  if (!limits.read_committed) data.aborted_transactions.reset();
  if (divergence.at) {
    result.at_once = true;
    data.aborted_transactions.reset();
    data.diverging_epoch.epoch = divergence.at->epoch;
    data.diverging_epoch.end_offset = divergence.at->end_offset;
    return;
  }
  if (target.max_bytes < 0) return refuse(ErrorCode::INVALID_REQUEST);
  if (!limits.rack.empty() && partition.leads()) {
    if (const auto closer = fetcher::closest_replica(partition, processor.image().cluster, limits.listener, limits.rack, target.offset)) {
      result.at_once = true;
      data.preferred_read_replica = closer->value;
      return;
    }
  }
  const bool from_follower = limits.replica_id >= 0;
  const bool is_remote = target.offset < (from_follower ? log.local().start_offset() : store::remote_read_end(log));
  if (is_remote && from_follower) {
    result.at_once = true;
    data.error_code = static_cast<int16_t>(ErrorCode::OFFSET_MOVED_TO_TIERED_STORAGE);
    return;
  }
  const int64_t limit = visible_end(log, limits);
  target.is_at_end = target.offset >= limit;
  if (target.is_at_end || limits.without_records) return;
  const auto most = static_cast<uint32_t>(std::min<int64_t>(target.max_bytes, room));
  if (is_remote) {
    data = read_remote(processor, partition, {target.offset, most, limit, first, limits.read_committed}, limits, std::move(data), result);
    return;
  }
  const bool copies = from_follower && !limits.compares;
  if (copies && !partition.damage().empty()) partition.repairs().note_follower_end(NodeId{limits.replica_id}, target.offset);
  if (from_follower && broker.replication().holds_back(processor.context(), partition, NodeId{limits.replica_id})) {
    result.throttled = true;
    return;
  }
  auto read = log.read(target.offset, most, limit, first, processor.context().clock.wall());
  // A segment can exceed segment.bytes (Log::maybe_roll). A follower of Apache Kafka stops at a response of that size.
  if (read && copies) read->length = std::min(read->length, std::max<uint32_t>(log.config().segment_bytes, read->first_size));
  if (read && !from_follower && partition.topic() == store::remote_log_metadata_topic) {
    if (auto checked = check_first_checksum(log, *read); !checked) read = unexpected(std::move(checked).error());
  }
  const bool follows_end = limits.continues_session || limits.has_waited;
  auto recent = read && follows_end ? store::find_recent(partition, processor.context().clock.monotonic(), *read) : std::nullopt;
  if (read && from_follower && !recent) {
    if (auto checked = check_first_batch(log, *read); !checked) read = unexpected(std::move(checked).error());
    else if (read->corrected_epoch) {
      processor.context().lines.warn(fmt::format("{}: the batch at offset {} has a damaged leader epoch. It is copied with epoch {}", partition.name(),
                                                 read->first_offset, *read->corrected_epoch));
    }
  }
  if (read && copies) {
    if (auto shortened = end_at_next_epoch(log, *read)) result.at_once |= *shortened;
    else read = unexpected(std::move(shortened).error());
  }
  if (read && from_follower) {
    auto may_copy = store::check_gap_copying(partition, processor.image().cluster, NodeId{limits.replica_id}, target.offset, *read, !copies);
    if (!may_copy) read = unexpected(std::move(may_copy).error());
  }
  const bool fills_gap = copies && log.config().is_tiered && is_offloaded_gap(*broker.partitions().remote_tier(), partition, {target.offset, most, limit, first});
  if (fills_gap) read = fail(ErrorCode::CORRUPT_MESSAGE, "its segment is lost, and the remote copy cannot be read");
  if (fills_gap || (!read && read.error().code == ErrorCode::CORRUPT_MESSAGE && copies && log.config().is_tiered && !log.integrity().check_readable(target.offset, target.offset + 1))) {
    broker.partitions().on_read_error(partition, read.error());
    read = read_remote_copy(*broker.partitions().remote_tier(), partition, {target.offset, most, limit, first}, read.error());
    result.at_once |= read && read->length > 0;
  }
  if (!read) {
    if (read.error().code == ErrorCode::OPERATION_NOT_ATTEMPTED) return;  // not in memory
    broker.partitions().on_read_error(partition, read.error());
    processor.context().lines.complain(fmt::format("{} cannot be read at {}: {}", partition.name(), target.offset, read.error().message));
    return refuse(read.error().code);
  }
  if (!from_follower && must_wait_at_gap(processor, partition, target.offset, *read, limits.read_committed))
    return refuse(ErrorCode::KAFKA_STORAGE_ERROR);  // Every client retries after this error.
  // An answer holds records of one segment only, and no more will come to this one. Where it has none, the reader would only spin.
  if (read->segment_base_offset >= 0 && log.segments().is_in_earlier_segment(target.offset, limit)) result.at_once = true;
  if (limits.read_committed && read->length > 0) {
    auto aborted = log.aborted_transactions(target.offset, *read);
    if (!aborted) {
      if (aborted.error().code == ErrorCode::CORRUPT_MESSAGE) processor.context().lines.complain(aborted.error().message);
      if (io::is_not_found(aborted.error())) broker.partitions().on_read_error(partition, aborted.error());
      return refuse(aborted.error().code);
    }
    for (const auto& transaction : *aborted) {
      data.aborted_transactions->push_back({.producer_id = transaction.producer_id, .first_offset = transaction.first_offset});
    }
  }
  auto records = records_of(*read, limits, result, std::move(recent));
  if (!records) {
    const Error& error = records.error();
    // An error of the remote tier's cache says nothing about the partition's disk.
    const bool is_local = read->file->path().starts_with(log.folder().directory());
    const bool is_disk_error = error.code == ErrorCode::KAFKA_STORAGE_ERROR && !io::is_shortage(error);
    if (io::is_not_found(error) || (is_local && is_disk_error)) broker.partitions().on_read_error(partition, error);
    return refuse(error.code);
  }
  store::watch_sends(broker.context(), broker.partitions(), partition, read->segment_base_offset, *records);
  data.records = std::move(*records);
  result.bytes += read->length;
}

}  // namespace

partition::FollowerFetch follower_fetch_of(const FetchTarget& target, const FetchLimits& limits) {
  return {.replica = NodeId{limits.replica_id},
          .fetch_offset = target.offset,
          .log_start_offset = target.log_start,
          .broker_epoch = limits.replica_epoch,
          .max_wait = limits.max_wait};
}

bool has_no_news(const Partition& partition, const FetchTarget& target, const FetchLimits& limits, const partition::FetchResult& told) {
  if (!can_read(partition, target, limits) || !matches_log(partition, target)) return false;
  const log::Log& log = *partition.log();
  return target.offset >= visible_end(log, limits) && log.high_watermark() == told.high_watermark && log.log_start_offset() == told.log_start_offset;
}

void note_follower(Processor& processor, const std::vector<FetchTarget>& targets, const FetchLimits& limits) {
  const bool waits_for_each = !processor.has_lease(processor.now()) || processor.broker().handover().is_expected();
  for (const auto& target : targets) {
    if (!target.partition) continue;
    const auto partition = processor.partitions().lock(target.partition);
    if (!can_read(*partition, target, limits)) continue;
    if (!matches_log(*partition, target) && !planted(Fault::fetch_diverging_counted)) continue;
    // Without the lease or before a handover, Produce requests also wait for followers that do not move the high watermark.
    if (waits_for_each && partition->state().follower(NodeId{limits.replica_id})->log_end < target.offset) partition->waiting.look();
    processor.broker().replication().on_follower_fetch(*partition, follower_fetch_of(target, limits));
  }
}

FetchResult read_targets(Processor& processor, std::vector<FetchTarget>& targets, const FetchLimits& limits, std::vector<PartitionData> earlier) {
  FetchResult result{.partitions = std::move(earlier)};
  result.partitions.reserve(targets.capacity());
  int64_t room = limits.max_bytes;
  for (size_t i = 0; i < targets.size(); ++i) {
    FetchTarget& target = targets[i];
    if (i == result.partitions.size()) result.partitions.emplace_back();
    else if (target.is_at_end && target.partition && !target.denied) continue;
    else result.partitions[i] = {};
    PartitionData& data = result.partitions[i];
    const int64_t before = result.bytes;
    const bool was_at_once = result.at_once;
    std::optional<io::CachedReads> reads;
    if (!limits.may_block) reads.emplace();
    // The first records come whole however large they are, or a reader with small limits would stand still (KIP-74).
    read_one(processor, target, limits, room, result.bytes == 0, result, data);
    if (limits.skips_cold && reads && (!reads->missing().empty() || !result.cold.empty())) {
      result.cold.clear();
      result.bytes = before;
      result.at_once = was_at_once;
      FetchLimits positions_only = limits;
      positions_only.without_records = true;
      data = {};
      read_one(processor, target, positions_only, room, false, result, data);
    } else if (reads && !reads->missing().empty()) {
      // Most likely it is where the records begin, or an index on the way there.
      io::FileRange missing = reads->missing().front();
      const int64_t wanted = std::clamp<int64_t>(target.max_bytes, 0, std::min(room, read_on_bytes));
      missing.length = std::max(missing.length, static_cast<uint64_t>(wanted));
      result.cold.push_back(std::move(missing));
      room -= wanted;
      if (room <= 0) break;
    }
    room = std::max<int64_t>(0, room - (result.bytes - before));
  }
  return result;
}

}  // namespace castellan::broker
