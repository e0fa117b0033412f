// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A partition's log, from its start to its end, into its shard.

#include "common/logging/logger.h"
#include "coordinator/service/runtime.h"
#include "protocol/record/control.h"
#include "protocol/record/log_reader.h"
#include "replica/manager/context.h"
#include "replica/manager/partitions/cold_reads.h"
#include "replica/manager/replica_manager.h"

namespace castellan::coordinator {

namespace {

// A shard loads this many bytes of its log at a time.
constexpr uint32_t load_slice_bytes = 1 << 20;
constexpr std::chrono::milliseconds load_retry_backoff{200};

Result<Bytes> read_slice(log::Log& log, int64_t offset, WallTime now) {
  log.segments().prepare_append();  // what the shard writes next goes there
  TRY(auto data, log.read(offset, load_slice_bytes, log.log_end_offset(), true, now));
  return load_confirmed(log, data);
}

Result<void> take_in(const Result<Bytes>& slice, int64_t end, WallTime now, int64_t& next_offset,
                     runtime::Loadable& shard) {
  if (!slice) return unexpected(slice.error());
  const int64_t before = next_offset;
  if (slice->empty()) next_offset = end;  // older cleaners left no batch at the end of a segment (KAFKA-17076)
  record::LogReader reader(*slice);
  while (true) {
    TRY(const bool some, reader.next_batch());
    if (!some) break;
    const auto batch = reader.batch();
    if (batch.next_offset() <= next_offset) continue;
    record::Record record;
    while (true) {
      TRY(const bool more, reader.next(record));
      if (!more) break;
      if (batch.is_control()) {
        TRY(const auto type, record::parse_control_key(record.key));
        if (type == record::ControlType::commit || type == record::ControlType::abort) {
          shard.load_marker(batch.producer_id(), type == record::ControlType::commit);
        }
        continue;
      }
      if (!record.key) continue;
      TRY_VOID(shard.load({.offset = record.offset,
                           .producer_id = batch.is_transactional() ? batch.producer_id() : -1,
                           .key = *record.key,
                           .value = record.value},
                          now));
    }
    next_offset = batch.next_offset();
  }
  if (next_offset == before && before < end)
    return fail(ErrorCode::CORRUPT_MESSAGE, "it ends at {} but cannot be read from {} on", end, before);
  return {};
}

}  // namespace

Partition* Runtime::loading(int32_t index) {
  const auto load = loading_.find(index);
  if (load == loading_.end() || load->second.all_read || !loading_shard(index)) return nullptr;
  auto* partition = partitions_.find(options_.topic, index).partition;
  return partition && !partition->offline() && partition->leader_epoch() == load->second.leader_epoch ? partition
                                                                                                      : nullptr;
}

void Runtime::load_slice(int32_t index) {
  const auto slice = std::make_shared<Result<Bytes>>();
  store::look_up_without_waiting(
      context_,
      [this, index, slice] {
        if (auto* partition = loading(index))
          *slice = read_slice(*partition->log(), loading_.at(index).next_offset, context_.now().wall);
      },
      [this, index, slice] { take_slice(index, *slice); });
}

void Runtime::take_slice(int32_t index, const Result<Bytes>& slice) {
  auto* partition = loading(index);
  if (!partition) return;
  Load& load = loading_.at(index);
  const int64_t end = partition->log()->log_end_offset();
  auto taken = take_in(slice, end, context_.now().wall, load.next_offset, *loading_shard(index));
  // Reads pass over missing offsets. A group would seem to have committed nothing.
  const auto damage = partition->damage();
  const auto lost =
      std::ranges::find_if(damage, [](const auto& range) { return range.first_offset < range.end_offset; });
  if (taken && load.next_offset >= end && lost != damage.end())
    taken = fail(ErrorCode::CORRUPT_MESSAGE, "{}", lost->text());
  if (!taken) {
    const auto retry = [&] {
      context_.deadlines.add(context_.now().monotonic + load_retry_backoff, [this, index] { load_slice(index); });
    };
    if (!slice && slice.error().code == ErrorCode::KAFKA_STORAGE_ERROR) {
      // The disk's error either ends this leadership, or is a lack of descriptors that passes.
      partitions_.on_storage_error(*partition, slice.error());
      return retry();
    }
    if (partition->log()->cleaner().is_swapping()) return retry();  // the swap may replace the damaged segment
    if (!slice && slice.error().code == ErrorCode::CORRUPT_MESSAGE && damage.empty()) {
      // The check either confirms the damage, or finds that a compaction has just replaced that segment.
      // Each suspicion starts it again, so there is one per offset.
      if (std::exchange(load.suspected_offset, load.next_offset) != load.next_offset) {
        logging::server.warn("{} is checked before its load continues: {}", partition->name(), slice.error().message);
        partitions_.suspect_damage(*partition);
      }
      return retry();
    }
    logging::server.error(
        "the coordinator state in {} is unavailable: {}. Another replica takes over if one is in sync and intact; "
        "without one, see `castellan salvage`",
        partition->name(), taken.error().message);
    partitions_.suspect_damage(*partition);
    loading_.erase(index);
    return dispatch(runtime::LoadFailed{index});
  }
  if (load.next_offset < end) return context_.loop.post([this, index] { load_slice(index); });
  load.all_read = true;
  on_committed(*partition);
}

}  // namespace castellan::coordinator
