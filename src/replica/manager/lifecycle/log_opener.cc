// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/lifecycle/log_opener.h"

#include "common/base/check.h"
#include "common/base/shell_word.h"
#include "common/logging/logger.h"
#include "replica/manager/context.h"
#include "replica/manager/directories/folder_changes.h"
#include "replica/manager/lifecycle/log_reopener.h"
#include "replica/manager/lifecycle/resignations.h"
#include "replica/manager/partitions/eligibility_of.h"

namespace castellan::store {

namespace {

// Other replicas would truncate their logs to match this one, without a comparison.
bool is_relied_on(NodeId self, const image::Partition& metadata) {
  return metadata.replicas().size() > 1 &&
         (metadata.leader() == self || eligibility_of(self, metadata).counts_as_complete());
}

// Logs that these offsets were on disk at the last stop, and are missing now.
void log_lost_offsets(const Partition& partition, const image::Partition& metadata, int64_t from, int64_t end) {
  if (from >= end || metadata.replicas().size() < 2) return;
  logging::server.error(
      "{}: the records from offset {} to {} are gone here; they are copied again when another replica leads",
      partition.name(), from, end - 1);
}

std::string why_lost(const FoundReplica& found, const image::Partition& metadata) {
  if (found.lost_folder.empty()) return "its folder is lost. Restart this broker, so that no election waits for it";
  return fmt::format("its folder {} is lost. {}", found.lost_folder,
                     metadata.replicas().size() > 1
                         ? "It is copied again when another replica leads, which may take an unclean election"
                         : "Restore it and restart this broker. To continue without its records, run "
                           "kafka-leader-election.sh --election-type unclean. Under a controller of Apache Kafka, "
                           "create an empty folder and restart instead");
}

std::string why_beside_strays(const std::vector<std::string>& strays) {
  const bool is_one = strays.size() == 1;
  return fmt::format(
      "it has no records, but {} {} its topic id. To serve those records, stop this broker and run: castellan storage "
      "adopt --config server.properties {}. To continue without them, move each stray out of the log directories and "
      "restart this broker. See doc/operations/runbooks/stray-replicas.md",
      is_one ? "the stray " + strays.front() : fmt::format("the strays {}", fmt::join(strays, " and ")),
      is_one ? "has" : "have", is_one ? shell_word(strays.front()) : "STRAY");
}

}  // namespace

void LogOpener::open_or_create(Partition& partition, const image::Partition& metadata, bool old) {
  const auto opened = try_open_or_create(partition, metadata, old);
  if (opened) return;
  if (!partition.reopening()) partition.set_reopening(std::make_shared<Reopening>());
  partition.reopening()->old = old;
  partitions_.reopener().on_open_failed(partition, opened.error());
}

// An error is worth another attempt. What is refused stays offline.
Result<void> LogOpener::try_open_or_create(Partition& partition, const image::Partition& metadata, bool old) {
  if (auto reason = why_not_served(partition)) return refuse(partition, std::move(*reason));

  TRY(FoundReplica found, find_replica(context_, logs_, partition, metadata));
  if (!found.refusal.empty()) return refuse(partition, std::move(found.refusal));
  found.facts.is_new = !old;
  if (found.facts.state == FolderState::absent && was_seen_before(partition, metadata, old))
    found.facts.state = FolderState::lost;

  const auto decision = decide_open(eligibility_of(context_.node_id, metadata), found.facts);

  return act(partition, metadata, decision, std::move(found));
}

// The folder of such a replica has gone since a failed attempt to open it. Only a new registration ends its
// eligibility.
bool LogOpener::was_seen_before(const Partition& partition, const image::Partition& metadata, bool old) const {
  const FolderState known = partition.replica().folder();
  return known == FolderState::lost ||
         (has_started() && old && known == FolderState::whole && is_relied_on(context_.node_id, metadata));
}

Result<void> LogOpener::act(Partition& partition, const image::Partition& metadata, partition::OpenDecision decision,
                            FoundReplica found) {
  using Action = partition::OpenDecision::Action;
  if (decision.action == Action::open) return open(partition, std::move(found), metadata);
  if (!has_started()) log_lost_offsets(partition, metadata, 0, found.synced_end);
  if (decision.action == Action::wait && decision.state != FolderState::absent) {
    set_state(partition, metadata, decision.state);
    return refuse(partition,
                  decision.state == FolderState::lost ? why_lost(found, metadata) : why_beside_strays(found.strays));
  }
  const DirectoryId assigned = metadata.directory_of(context_.node_id);
  LogManager::Placement chosen = logs_.choose_directory(partition, assigned, !found.facts.is_new);
  if (!chosen.directory) return refuse(partition, std::move(chosen.refusal));
  set_state(partition, metadata, decision.state);
  if (decision.action == Action::create) return create(partition, *chosen.directory);
  await_leader(partition, *chosen.directory);
  // An assignment to a stray's directory would make the next start take that stray for the replica's last folder.
  if (assigned != chosen.directory->id && found.strays.empty())
    partitions_.resignations().report(partition, chosen.directory->id);
  return {};
}

void LogOpener::set_state(Partition& partition, const image::Partition& metadata, FolderState state) {
  partition.step(Replica::FolderFound{state});
  note_state(metadata, state);
}

void LogOpener::note_state(const image::Partition& metadata, FolderState state) {
  if (!has_started()) eligible_in_error_ |= must_register_as_crashed(eligibility_of(context_.node_id, metadata), state);
}

log::OpenOptions LogOpener::open_options(const LogDirectories::Directory& directory, const Partition& partition,
                                         const image::Partition& metadata) const {
  auto options = directory.state->open_options(partition.topic_partition(), context_.now().wall);
  // The directory's mark covers only a folder that the last stop has closed there, and that has not been open since.
  options.clean_shutdown &=
      partition.log_id().number == 0 && std::ranges::none_of(logs_.directories().all(), [&](const auto& any) {
        return logs_.journals().has_entries_of_crash(partition.id(), *any);
      });
  // Only with no other replica: what a follower lacks at its end it fetches, and a gap there would part it from its
  // leader.
  if (metadata.replicas().size() <= 1) options.known_end = std::max(options.recovery_point, options.high_watermark);
  options.only_replica = metadata.replicas().size() <= 1;
  options.had_records = directory.state->made(partition.id().topic, partition.index());
  // The process that ended may have truncated the log in the page cache only.
  options.has_unsynced_truncation = !options.clean_shutdown && !options.only_replica;
  return options;
}

void LogOpener::place(Partition& partition, LogDirectories::Directory& directory) {
  if (partition.directory() == directory.path) return;
  if (auto* before = logs_.directories().by_path(partition.directory())) --before->partitions;
  ++directory.partitions;
  partition.set_directory(directory.path);
}

void LogOpener::serve(Partition& partition, std::unique_ptr<log::Log> log, LogDirectories::Directory& directory,
                      bool is_clean) {
  partitions_.check_claimed(partition);
  CHECK(partition.offline(), "{} has a log already", partition.name());
  place(partition, directory);
  if (partition.set_log(context_.now().monotonic, std::move(log), directory.path).has_recovered) {
    logging::server.info("{} is online again", partition.name());
    context_.metrics.log_recoveries.add();
  }
  partitions_.flusher().on_opened(partition, is_clean && !has_started());
  partitions_.collect_removals(partition);
  partitions_.note_damage(partition);
  partitions_.lower_checkpoints(partition);
  if (directory.state->needs_purge(partition.topic_partition()))
    logs_.checkpoints().store(directory.path, Checkpoints::purge);
  const auto* metadata = context_.image().topics.partition({partition.id().topic, partition.index()});
  if (metadata && metadata->directory_of(context_.node_id) != directory.id && !partition.replica().has_resigned())
    partitions_.resignations().report(partition, directory.id);
}

Result<void> LogOpener::note_loss(Partition& partition, const image::Partition& metadata, const log::Log& log) {
  const log::LogDirectory& directory = *logs_.directories().by_path(partition.directory())->state;
  const log::OffsetsByPartition& synced = directory.recovery_points;
  const auto entry = synced.find(partition.topic_partition());
  const bool lacks_synced =
      partition.log_id().number == 0 && entry != synced.end() && log.log_end_offset() < entry->second;
  if (lacks_synced && directory.clean_shutdown())
    log_lost_offsets(partition, metadata, log.log_end_offset(), entry->second);
  if (!lacks_synced && log.lost_end() == 0 && !partition.replica().is_incomplete()) return {};
  note_state(metadata, FolderState::records_lost);
  auto recorded = record_loss(context_, partition, log);
  if (recorded || metadata.replicas().size() > 1) return recorded;
  // No election compares an only replica.
  logging::server.warn("{}", recorded.error().message);
  partition.step(FolderEvent::loss_found);
  return {};
}

Result<void> LogOpener::open(Partition& partition, FoundReplica found, const image::Partition& metadata) {
  LogDirectories::Directory& directory = *found.directory;
  place(partition, directory);
  set_state(partition, metadata, found.facts.state);
  partition.set_lost_end(std::max(partition.lost_end(), found.lost_end));
  if (found.listing.empty()) TRY_VOID(logs_.restore_topic_id(partition, directory));
  TRY_VOID(logs_.prepare_to_open(partition, directory));
  const auto options = open_options(directory, partition, metadata);
  // The entry in memory equals the one in the file until the partition has had a log.
  if (partition.log_id().number == 0) partition.raise_stored_log_start(options.log_start_offset);
  if (!partition.reopening()) partition.set_reopening(std::make_shared<Reopening>());
  partition.reopening()->options = options;
  // A running broker does not register again, so a replica that has lost records must resign.
  if (has_started() && is_relied_on(context_.node_id, metadata))
    partition.reopening()->expected_end = options.recovery_point;
  partition.reopening()->options.listing = std::move(found.listing);
  partition.set_offline(Replica::OpenPostponed{}, "its log is being opened");
  partitions_.reopener().recovery().start(partition);
  return {};
}

Result<void> LogOpener::create(Partition& partition, LogDirectories::Directory& first) {
  std::vector<LogDirectories::Directory*> candidates = {&first};
  for (const auto& other : logs_.directories().all()) {
    if (other.get() != &first && !logs_.directories().is_cordoned(*other)) candidates.push_back(other.get());
  }
  const FolderState state = partition.replica().folder();
  Error last;
  for (auto* directory : candidates) {
    if (!directory->online()) continue;
    auto made = logs_.create_log(partition, *directory, state, partitions_.log_config_of(partition));
    if (made) {
      if (state != FolderState::whole) sync_folder_later(context_, partition, (*made)->folder().directory());
      serve(partition, std::move(*made), *directory, false);
      return {};
    }
    last = made.error();
    const bool removed = logs_.remove_new_folder(partition, *directory);
    partitions_.fail_directory(*directory, last);
    if (!removed && directory->online()) break;  // the next attempt opens it
  }
  return unexpected(std::move(last));
}

void LogOpener::await_leader(Partition& partition, LogDirectories::Directory& directory) {
  place(partition, directory);
  partition.set_reopening(nullptr);
  partition.set_offline(Replica::Refused{}, "it has no folder, and gets one when the partition has a leader");
}

Result<void> LogOpener::refuse(Partition& partition, std::string reason) {
  partition.set_reopening(nullptr);
  logging::server.error("{} is offline: {}", partition.name(), reason);
  context_.metrics.metadata_errors.add();
  partition.set_offline(Replica::Refused{}, std::move(reason));
  partitions_.resignations().report_offline(partition);
  return {};
}

bool LogOpener::review_folder(Partition& partition, const image::Partition& metadata) {
  if (partition.offline()) {
    if (!is_folder_due(eligibility_of(context_.node_id, metadata), partition.replica().folder())) return false;
  } else {
    if (!must_open_again(context_, logs_, partition, metadata)) return false;
    partitions_.take_offline(partition, "its folder is being examined");
  }
  open_or_create(partition, metadata, true);
  if (partition.offline()) return false;
  // Also where the metadata names this directory: the report of the loss may be on its way.
  partitions_.resignations().report(partition, logs_.directories().by_path(partition.directory())->id);
  return true;
}

std::optional<std::string> LogOpener::why_not_served(const Partition& partition) const {
  if (partitions_.remote_tier() || !partition.config().remote.is_enabled) return std::nullopt;
  return fmt::format(
      "topic {} has remote.storage.enable=true, and this broker has no tiered storage. Set "
      "remote.log.storage.system.enable=true and restart this node, or reassign the topic to other brokers",
      partition.topic());
}

void LogOpener::finish_start() {
  CHECK(phase_ == Phase::starting);
  logs_.forget_departed([this](const TopicIdPartition& id) { return partitions_.hosted(id); });
  phase_ = Phase::running;
}

}  // namespace castellan::store
