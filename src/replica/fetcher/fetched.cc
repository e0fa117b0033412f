// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What a follower does with the leader's responses.

#include "common/base/backoff.h"
#include "common/base/planted_fault.h"
#include "common/logging/logger.h"
#include "metadata/image/image.h"
#include "protocol/record/batch.h"
#include "replica/fetcher/fetcher.h"
#include "replica/fetcher/metrics.h"
#include "replica/fetcher/throttle.h"
#include "replica/fetcher/truncation.h"
#include "replica/manager/context.h"
#include "replica/manager/lifecycle/log_reopener.h"
#include "replica/manager/lifecycle/resignations.h"
#include "replica/manager/replica_manager.h"

namespace castellan::fetcher {

namespace {

constexpr std::chrono::milliseconds partition_pause_first{10};
constexpr std::chrono::milliseconds throttle_pause{200};
// After so many attempts without a descriptor the replica resigns, as with a full disk.
constexpr int attempts_without_descriptors = 4;

// One of the two brokers has yet to hear of a change.
bool is_stale_metadata(ErrorCode error) {
  return error == ErrorCode::UNKNOWN_LEADER_EPOCH || error == ErrorCode::FENCED_LEADER_EPOCH ||
         error == ErrorCode::NOT_LEADER_OR_FOLLOWER || error == ErrorCode::UNKNOWN_TOPIC_ID ||
         error == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION || error == ErrorCode::INCONSISTENT_TOPIC_ID;
}

// Where the leader's log starts in the middle of a batch (DeleteRecords), the whole batch comes. A log that has no
// records from that start on has to start with the batch.
Result<void> make_room_for_first_batch(log::Log& log, BytesView records, int64_t leader_log_start) {
  if (log.log_end_offset() > std::max(log.log_start_offset(), leader_log_start)) return {};
  if (log.cleaner().is_swapping() || records.size() < record::batch_header_size) return {};
  const record::BatchView first(records);
  if (first.base_offset() >= log.log_end_offset() || first.last_offset() < log.log_end_offset()) return {};
  return log.truncate_fully_and_start_at(first.base_offset());
}

// The leader has deleted its own records of these offsets, so it cannot show where the logs diverge.
bool has_unverifiable_tail(Partition& partition, int64_t leader_log_start) {
  const log::Log& log = *partition.log();
  return !partition.replica().matches_leader_in(partition.leader_epoch()) &&
         log.high_watermark() < log.log_end_offset() && log.log_end_offset() <= leader_log_start;
}

// The leader sends each high watermark and log start offset once per session. It repeats them only in a new session.
bool has_only_new_offsets(const wire::FetchResponse::PartitionData& data, Partition* follower) {
  if (!follower || follower->offline() || data.error_code != 0 || !data.records.view.empty()) return false;
  const log::Log& log = *follower->log();
  return std::min(data.high_watermark, log.log_end_offset()) > log.high_watermark() ||
         data.log_start_offset > log.log_start_offset();
}

}  // namespace

Partition* Fetcher::still_followed(const TopicIdPartition& id, int32_t leader_epoch) {
  auto* partition = followed(id) ? partitions_.hosted(id) : nullptr;
  return partition && !partition->offline() && !partition->leads() && partition->leader_epoch() == leader_epoch
             ? partition
             : nullptr;
}

// The offset alone is not enough: a record may have been truncated, and another have come in its place.
bool Fetcher::ends_as_in(const Partition& partition, const partition::FetchPosition& asked) {
  return partition.log()->log_end_offset() == asked.offset && last_fetched_epoch(partition) == asked.last_fetched_epoch;
}

void Fetcher::take(const Response& response, const Asked& asked, const EarlyAppends& early) {
  for (const auto& topic : response.responses) {
    for (const auto& data : topic.partitions) {
      const TopicIdPartition id{TopicId{topic.topic_id}, data.partition_index};
      const auto* position = asked(id);
      const auto appended = early.ends.find(id);
      const EarlyAppends::End* end = appended == early.ends.end() ? nullptr : &appended->second;
      // Since then it may have been paused, or have left this fetcher and come back.
      if (end ? !session_.position(id) : !position) {
        // If it comes back before the next request, the leader's session never learns that it has left.
        if (has_only_new_offsets(data, partitions_.hosted(id))) session_.restart();
        continue;
      }
      auto* partition = still_followed(id, end ? end->leader_epoch : position->leader_epoch);
      if (!partition) continue;
      const bool is_current =
          end ? partition->log_id().number == end->log_number && partition->log()->log_end_offset() == end->offset
              : ends_as_in(*partition, *position);
      // Otherwise the response is late, or the log was replaced by a move. The session needs the new position then too.
      if (is_current) take(*partition, *followed(id), data, end != nullptr);
      else force_response_if_unhealthy(*partition);
      if (!session_.position(id)) continue;  // It is paused or offline.
      session_.set(id, position_of(*partition));
      if (!partition->awaits_disk()) continue;
      flushing_.insert(id);
      partition->note_flush_waiter();
    }
  }
}

void Fetcher::take(Partition& partition, Followed& followed, const PartitionData& data, bool is_appended) {
  const TopicIdPartition id = partition.id();
  const auto error = static_cast<ErrorCode>(data.error_code);
  if (error == ErrorCode::OFFSET_OUT_OF_RANGE) return find_place(id);
  if (error == ErrorCode::OFFSET_MOVED_TO_TIERED_STORAGE)
    return start_from_remote_tier(partition, data.log_start_offset);
  if (error != ErrorCode::NONE) return pause(id, followed, {error, std::string(error_name(error))});
  const bool diverges = data.diverging_epoch.epoch >= 0 || data.diverging_epoch.end_offset >= 0;
  if (const auto gap = find_epoch_gap(*partition.log(), data.records.view); gap && !diverges && gap != followed.gap) {
    throttle_.count(partition, static_cast<int64_t>(data.records.view.size()));
    return learn_epoch_starts(partition, *gap);
  }
  const auto taken = diverges ? cut(partition, {data.diverging_epoch.epoch, data.diverging_epoch.end_offset})
                              : append(partition, data, is_appended);
  if (partition.offline()) return;  // its truncation runs on a worker, and `followed` is gone
  if (taken) {
    if (diverges) force_response_if_unhealthy(partition);
    const bool diverges_again = diverges && divergence_backoff(partition) > Duration{};
    followed.attempts = 0;
    followed.lag = std::max<int64_t>(0, data.high_watermark - partition.log()->log_end_offset());
    partition.set_fetch_lag(followed.lag);
    throttle_.count(partition, static_cast<int64_t>(data.records.view.size()));
    // The flush of a whole copy must not hold up the fetcher's other partitions.
    const bool flushes_copy = partition.depends_on_flush() && partition.is_being_added(context_.node_id);
    const bool may_be_at_end = !diverges && data.records.view.empty() && followed.lag == 0;
    if (may_be_at_end && may_lack_committed(partition)) compare_with_leaders_end(partition);
    else if (throttle_.holds_back(context_, partition, followed.lag == 0)) pause_for(id, followed, throttle_pause);
    else if (diverges_again || partition.replica().awaits_checkpoints() || partition.has_flush_failed() || flushes_copy)
      fetch_again(partition);
    else if (partition.awaits_disk()) flushing_.insert(id);
    if (partition.awaits_disk()) partition.note_flush_waiter();
    return;
  }
  if (taken.error().code == ErrorCode::KAFKA_STORAGE_ERROR) {
    if (followed.attempts >= attempts_without_descriptors) partition.step(store::Replica::WriteRefused{});
    partitions_.on_append_error(partition, taken.error());
    if (partition.offline()) return;
  }
  pause(id, followed, taken.error());
}

Result<void> Fetcher::append(Partition& partition, const PartitionData& data, bool is_appended) {
  log::Log& log = *partition.log();
  // Its producer states could acknowledge a retry as the duplicate of a batch that was never committed.
  if (has_unverifiable_tail(partition, data.log_start_offset)) {
    TRY_VOID(log.truncate_fully_and_start_at(log.log_end_offset()));
    partitions_.after_truncation(partition);
    if (partition.offline()) return {};
  }
  partition.step(store::Replica::MatchedLeader{partition.leader_epoch()});
  auto appended = [&]() -> Result<void> {
    if (data.records.view.empty() || is_appended) return {};
    TRY_VOID(partitions_.seal(partition));
    const int64_t end = log.log_end_offset();
    TRY_VOID(make_room_for_first_batch(log, data.records.view, data.log_start_offset));
    if (log.log_end_offset() < end) partitions_.after_truncation(partition);
    const auto gap = find_epoch_gap(log, data.records.view);
    TRY(const auto result, append_fetched(context_, partition, data));
    if (result.bytes == 0)
      return fail(ErrorCode::CORRUPT_MESSAGE, "the batch at offset {} has an impossible length or leader epoch", end);
    if (const Followed* entry = gap ? followed(partition.id()) : nullptr; entry && entry->gap == gap)
      TRY_VOID(apply_epoch_starts(log, entry->epoch_starts));
    metrics_.bytes_in.add(static_cast<uint64_t>(result.bytes));
    return {};
  }();
  // A full disk needs both of these most: they let retention and DeleteRecords free it.
  if (!appended && !(io::is_shortage(appended.error()) && !log.failed())) return appended;
  if (log.log_end_offset() >= data.high_watermark && partition.is_being_added(context_.node_id))
    partitions_.flusher().flush_copy(partition);
  partitions_.after_fetch(partition, data.high_watermark);
  TRY_VOID(advance_log_start(partition, data.log_start_offset));
  if (!appended || log.log_end_offset() < data.high_watermark) return appended;
  if (may_lack_committed(partition)) force_response_if_unhealthy(partition);
  else partitions_.resignations().on_caught_up(partition, !data.records.view.empty());
  return appended;
}

Result<void> Fetcher::advance_log_start(Partition& partition, int64_t leader_log_start) {
  log::Log& log = *partition.log();
  const int64_t start = std::min(leader_log_start, log.high_watermark());
  if (start <= log.log_start_offset()) return {};
  TRY_VOID(log.advance_log_start(start));
  partition.waiting.look();
  partitions_.update_resignation(partition);  // its damage may lie before the new start
  partitions_.store_log_start(partition, [](const Result<void>& /*stored*/) {}, store::Checkpoints::Wait::until_stored);
  return {};
}

// The leader learns the log start only now, so that deleted records stay deleted if this replica leads after a crash.
void Fetcher::on_log_start_stored(const TopicIdPartition& id) {
  // A partition that is not being fetched reports its start when it resumes.
  if (!session_.position(id) && !apart_.contains(id)) return;
  fresh_.insert(id);
  send_soon();
}

Result<void> Fetcher::cut(Partition& partition, log::EpochEndOffset leader) {
  if (leader.end_offset < 0)
    return fail(ErrorCode::UNKNOWN_SERVER_ERROR, "it reports a diverging epoch without an offset");
  log::Log& log = *partition.log();
  const int64_t end = log.log_end_offset();
  const int64_t to = truncation_offset(log.leader_epochs(), end, leader);
  logging::server.info("{}: the log diverges from leader {} after epoch {}. Truncating to offset {} removes {} offsets",
                       partition.name(), leader_, leader.epoch, to, std::max<int64_t>(end - to, 0));
  // A wrong leader epoch in the files of an Apache Kafka leader makes the same batches diverge each time.
  Divergence& last = divergences_[partition.id()];
  if (last.leader_epoch == partition.leader_epoch() && last.offset == to)
    last.backoff_end = context_.now().monotonic + context_.server().milliseconds("replica.fetch.backoff.ms");
  else last = {partition.leader_epoch(), to, context_.now().monotonic};
  return truncate(partition, to);
}

Result<void> Fetcher::truncate(Partition& partition, int64_t offset) {
  if (const int64_t committed_end = partition.log()->high_watermark(); offset < committed_end) {
    logging::server.error(
        "{}: offsets {} to {} were committed here and are not in the log of leader {}. They are kept in the "
        ".truncated files of {}. castellan resend reads them, and produces them again",
        partition.name(), offset, committed_end - 1, leader_, partition.log()->folder().directory());
    metrics_.committed_truncations.add();
  }
  const int64_t first = std::max(offset, partition.log()->high_watermark());
  if (const int64_t end = partition.log()->maybe_committed_end(); first < end) {
    // This raises no critical alert, because these are often the uncommitted records of a power failure.
    logging::server.warn(
        "{}: offsets {} to {} may have been committed here and are not in the log of leader {}. They are kept in the "
        ".truncated files of {}: see doc/operations/runbooks/truncated-records.md",
        partition.name(), first, end - 1, leader_, partition.log()->folder().directory());
  }
  return partitions_.reopener().truncate(partition, offset);
}

void Fetcher::pause(const TopicIdPartition& id, Followed& followed, const Error& error) {
  const auto longest = context_.server().milliseconds("replica.fetch.backoff.ms");
  const auto delay = exponential_backoff(std::min(followed.attempts, 10), partition_pause_first, longest);
  // Right after an election the leader may not know that it is one; that is over before anybody reads of it.
  if (++followed.attempts == 6) {
    const auto* partition = partitions_.hosted(id);
    auto line = fmt::format("{} is not copied from broker {}: {}", partition ? partition->name() : "a partition",
                            leader_, error.message);
    const bool may_pass = is_stale_metadata(error.code) || error.code == ErrorCode::OPERATION_NOT_ATTEMPTED;
    if (may_pass) context_.lines.warn(std::move(line));
    else context_.lines.complain(std::move(line));
  }
  pause_for(id, followed, delay);
}

void Fetcher::pause_for(const TopicIdPartition& id, Followed& followed, Duration time) {
  followed.paused = true;
  stop_asking(id);
  context_.deadlines.add(context_.now().monotonic + time, completions_.bind([this, id] { resume(id); }));
}

void Fetcher::resume(const TopicIdPartition& id) {
  auto* entry = followed(id);
  auto* partition = partitions_.hosted(id);
  if (!entry || !entry->paused || !partition) return;
  if (throttle_.holds_back(context_, *partition, entry->lag == 0)) return pause_for(id, *entry, throttle_pause);
  entry->paused = false;
  fetch_again(*partition);
}

// The leader does not have the offset behind our log. Its log may end before it, after an unclean election, or begin
// behind it, since it has deleted what we lack.
void Fetcher::find_place(const TopicIdPartition& id) {
  auto* partition = partitions_.hosted(id);
  stop_asking(id);
  ask_offset(*partition, LeaderClient::Position::latest, [this, id](Partition& there, int64_t leader_end) {
    log::Log& log = *there.log();
    if (leader_end >= log.log_end_offset()) return begin_at_leaders_start(id);
    logging::server.warn("{}: the log of leader {} ends at {}, before ours at {}: truncated to that offset",
                         there.name(), leader_, leader_end, log.log_end_offset());
    if (auto done = truncate(there, leader_end); !done) partitions_.on_storage_error(there, done.error());
    fetch_again(there);
  });
}

void Fetcher::begin_at_leaders_start(const TopicIdPartition& id) {
  ask_offset(
      *partitions_.hosted(id), LeaderClient::Position::earliest, [this, id](Partition& there, int64_t leader_start) {
        log::Log& log = *there.log();
        // No leader has had that epoch yet: a batch's epoch lies outside its checksum, and was damaged.
        const auto last = log.leader_epochs().latest();
        const bool counted_on = image::contains(there.metadata().isr(), context_.node_id) ||
                                image::contains(there.metadata().elr(), context_.node_id);
        if (last && last->epoch > there.leader_epoch() && !counted_on) {
          logging::server.warn("{}: offset {} has the impossible leader epoch {}; it is fetched again from there",
                               there.name(), last->start_offset, last->epoch);
          if (auto done = partitions_.reopener().truncate(there, last->start_offset); !done)
            partitions_.on_storage_error(there, done.error());
          return fetch_again(there);
        }
        // The same fetch may get the same response.
        if (leader_start <= log.log_end_offset())
          return pause(id, *followed(id), {ErrorCode::OFFSET_OUT_OF_RANGE, "it refuses an offset that its log has"});
        if (log.cleaner().is_swapping()) return pause_for(id, *followed(id), partition_pause_first);
        logging::server.info(
            "{}: the log of leader {} begins at {}, after the local log end {}: the log restarts there", there.name(),
            leader_, leader_start, log.log_end_offset());
        if (auto done = log.truncate_fully_and_start_at(leader_start); !done)
          partitions_.on_storage_error(there, done.error());
        else partitions_.after_truncation(there);
        fetch_again(there);
      });
}

}  // namespace castellan::fetcher
