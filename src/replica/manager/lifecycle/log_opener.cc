// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/lifecycle/log_opener.h"

#include "common/base/check.h"
#include "common/logging/logger.h"
#include "log/directory/partition_folder.h"
#include "replica/manager/context.h"
#include "replica/manager/lifecycle/log_reopener.h"
#include "replica/manager/lifecycle/resignations.h"
#include "replica/manager/partitions/eligibility_of.h"
#include "replica/manager/recovery/loss_mark.h"

namespace castellan::store {

namespace {

constexpr const char* advice_for_lost_replica =
    "It is copied again when another replica leads, which may take an unclean election";
constexpr const char* advice_for_lost_only_replica =
    "Restore it and restart this broker. To continue without its records, run kafka-leader-election.sh "
    "--election-type unclean. Under a controller of Apache Kafka, create an empty folder and restart instead";

// Other replicas would truncate their logs to match this one, without a comparison.
bool is_relied_on(NodeId self, const image::Partition& metadata) {
  return metadata.replicas().size() > 1 &&
         (metadata.leader() == self || eligibility_of(self, metadata).counts_as_complete());
}

}  // namespace

log::OpenOptions LogOpener::open_options(const LogDirectories::Directory& directory, const Partition& partition,
                                         const image::Partition& metadata) const {
  auto options = directory.state->open_options(partition.topic_partition(), context_.now().wall);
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

void LogOpener::serve(Partition& partition, std::unique_ptr<log::Log> log, LogDirectories::Directory& directory) {
  partitions_.check_claimed(partition);
  CHECK(partition.offline(), "{} has a log already", partition.name());
  place(partition, directory);
  const auto synced = directory.state->recovery_points.find(partition.topic_partition());
  const bool lacks_synced = partition.log_id().number == 0 && synced != directory.state->recovery_points.end() &&
                            log->log_end_offset() < synced->second;
  if (partition.set_log(context_.now().monotonic, std::move(log), directory.path).has_recovered) {
    logging::server.info("{} is online again", partition.name());
    context_.metrics.log_recoveries.add();
  }
  if (partition.replica().folder() == Replica::Folder::recreated) write_loss_mark(context_, partition);
  else if (partition.log()->lost_end() > 0) store_lost_end(context_, partition);
  else if (lacks_synced || partition.replica().is_incomplete())
    mark_folder(context_, partition, Replica::Folder::shortened);
  // Such a folder can be a stray or a restored copy, whose high watermark is lost.
  if (partition.replica().folder() == Replica::Folder::shortened) partition.log()->distrust_stored_high_watermark();
  partitions_.collect_removals(partition);
  partitions_.note_damage(partition);
  partitions_.lower_checkpoints(partition);
  if (directory.state->needs_purge(partition.topic_partition()))
    logs_.checkpoints().store(directory.path, Checkpoints::purge);
  const auto* metadata = context_.image().topics.partition({partition.id().topic, partition.index()});
  if (metadata && metadata->directory_of(context_.node_id) != directory.id && !partition.replica().has_resigned())
    partitions_.resignations().report(partition, directory.id);
}

Result<void> LogOpener::open(Partition& partition, LogManager::Placement found, const image::Partition& metadata) {
  LogDirectories::Directory& directory = *found.directory;
  place(partition, directory);
  if (found.listing.empty()) TRY_VOID(logs_.restore_topic_id(partition, directory));
  TRY_VOID(logs_.prepare_to_open(partition, directory));
  auto options = open_options(directory, partition, metadata);
  if (found.was_stray && has_started()) options.clean_shutdown = false;  // Its scan must not hold the reactor.
  // The entry in memory equals the one in the file until the partition has had a log.
  if (partition.log_id().number == 0) partition.raise_stored_log_start(options.log_start_offset);
  if (!partition.reopening()) partition.set_reopening(std::make_shared<Reopening>());
  partition.reopening()->options = options;
  if (is_relied_on(context_.node_id, metadata)) {
    // A running broker does not register again, so a replica that has lost records must resign.
    if (has_started()) partition.reopening()->expected_end = options.recovery_point;
    eligible_in_error_ |= found.was_stray || partition.has_lost_history();
    // Somebody has copied the folder here. After a resignation, the controller cannot see the change of directory.
    eligible_in_error_ |= metadata.directory_of(context_.node_id) == directory_lost && !options.had_records &&
                          !directory.state->recovery_points.contains(partition.topic_partition());
  }
  const auto folder = directory.state->folder_path(partition.topic_partition());
  TRY_VOID(read_loss_mark(context_, partition, folder, found.listing));
  std::unique_ptr<log::Log> opened;
  if (options.clean_shutdown) {
    TRY(opened, open_folder(*partition.reopening(), context_.files, folder, partitions_.log_config_of(partition),
                            std::move(found.listing)));
    note_loss(partition, metadata, opened->log_end_offset(), options.recovery_point);
    if (!opened->segments().lacks_indexes() && opened->log_end_offset() >= partition.reopening()->expected_end) {
      serve(partition, std::move(opened), directory);
      return {};
    }
  }
  if (opened) {
    partition.reopening()->log = std::move(opened);
    partition.reopening()->step = [](Reopening& /*reopening*/) { return true; };  // every recovery rebuilds indexes
  }
  partition.set_offline(Replica::OpenPostponed{}, "its log is being recovered");
  partitions_.reopener().recovery().start(partition);
  return {};
}

Result<void> LogOpener::create(Partition& partition, LogDirectories::Directory& first) {
  std::vector<LogDirectories::Directory*> candidates = {&first};
  for (const auto& other : logs_.directories().all()) {
    if (other.get() != &first && !logs_.directories().is_cordoned(*other)) candidates.push_back(other.get());
  }
  Error last;
  for (auto* directory : candidates) {
    if (!directory->online()) continue;
    auto made = logs_.create_log(partition, *directory, partitions_.log_config_of(partition));
    if (made) {
      serve(partition, std::move(*made), *directory);
      return {};
    }
    last = made.error();
    const bool removed = logs_.remove_new_folder(partition, *directory);
    partitions_.fail_directory(*directory, last);
    if (!removed && directory->online()) break;  // the next attempt opens it
  }
  return unexpected(std::move(last));
}

void LogOpener::open_or_create(Partition& partition, const image::Partition& metadata, bool old) {
  const auto opened = try_open_or_create(partition, metadata, old);
  if (opened) return;
  if (!partition.reopening()) partition.set_reopening(std::make_shared<Reopening>());
  partition.reopening()->old = old;
  partitions_.reopener().on_open_failed(partition, opened.error());
}

Result<void> LogOpener::check_history(Partition& partition, const image::Partition& metadata,
                                      LogManager::Placement& found) {
  if (!found.directory) return {};
  const std::string folder = found.directory->state->folder_path(partition.topic_partition());
  partition.set_lost_history(found.listing.empty() ? context_.files.exists(io::join(folder, log::lost_history_mark))
                                                   : log::has_entry(found.listing, log::lost_history_mark));
  if (!must_be_replaced(context_, partition, metadata)) return {};
  logs_.set_folder_aside(partition);
  partition.set_directory({});
  if (context_.files.exists(folder)) return fail(ErrorCode::KAFKA_STORAGE_ERROR, "{} cannot be set aside", folder);
  partition.set_lost_history(false);
  found = {};
  return {};
}

// An error is worth another attempt. What is refused stays offline.
Result<void> LogOpener::try_open_or_create(Partition& partition, const image::Partition& metadata, bool old) {
  const auto name = partition.topic_partition();
  const auto refused = [&](std::string reason) {
    refuse(partition, std::move(reason));
    return Result<void>{};
  };
  if (auto reason = why_not_served(partition)) return refused(std::move(*reason));
  const auto assigned = metadata.directory_of(context_.node_id);
  TRY(auto found, logs_.find_folder(partition, assigned));
  if (!has_started() || logs_.may_stray_return(partition, metadata))
    found = logs_.take_back_stray(partition, metadata, std::move(found));
  TRY_VOID(check_history(partition, metadata, found));
  if (found.directory) return open(partition, std::move(found), metadata);
  if (found.is_ambiguous) partition.step(Replica::FolderMissing{Replica::Folder::ambiguous});
  if (!found.refusal.empty()) return refused(found.refusal);
  const auto eligibility = eligibility_of(context_.node_id, metadata);
  const auto note_missing = [&](const partition::MissingFolder& missing) {
    partition.step(Replica::FolderMissing{missing.outcome});
    eligible_in_error_ |= missing.registers_as_crashed;
  };
  // The folder has gone since a failed attempt to open it. Only a new registration ends its replica's eligibility.
  const bool needs_restart = has_started() && old && partition.replica().folder() == Replica::Folder::present &&
                             is_relied_on(context_.node_id, metadata);
  // make_lost_folder has decided on a new folder, and keeps the replica out of elections.
  const bool is_decided =
      partition.replica().folder() == Replica::Folder::recreated && partition.replica().is_incomplete();
  for (auto& directory : logs_.directories().all()) {
    if (!directory->online() || is_decided) continue;
    const bool made = directory->state->made(partition.id().topic, partition.index());
    // Only the checkpoints record a folder that Apache Kafka made, by its name.
    if (!has_started() && (made || eligibility.counts_as_complete()))
      note_loss(partition, metadata, 0, open_options(*directory, partition, metadata).recovery_point);
    const auto missing = decide_missing_folder(eligibility, made || needs_restart);
    if (missing.outcome != Replica::Folder::lost) continue;
    note_missing(missing);
    const auto* way_out = needs_restart ? "Restart this broker, so that no election waits for this replica"
                          : metadata.replicas().size() > 1 ? advice_for_lost_replica
                                                           : advice_for_lost_only_replica;
    return refused(fmt::format("its folder {} is lost. {}", directory->state->folder_path(name), way_out));
  }
  LogManager::Placement chosen = logs_.choose_directory(partition, assigned, old);
  auto* directory = chosen.directory;
  if (!directory) return refused(std::move(chosen.refusal));
  if (old && !is_decided) note_missing(decide_missing_folder(eligibility, false));
  if (partition.replica().folder() != Replica::Folder::deferred) return create(partition, *directory);
  place(partition, *directory);
  partition.set_reopening(nullptr);
  partition.set_offline(Replica::Refused{}, "it has no folder, and gets one when the partition has a leader");
  if (assigned != directory->id) partitions_.resignations().report(partition, directory->id);
  return {};
}

void LogOpener::refuse(Partition& partition, std::string reason) {
  partition.set_reopening(nullptr);
  logging::server.error("{} is offline: {}", partition.name(), reason);
  context_.metrics.metadata_errors.add();
  partition.set_offline(Replica::Refused{}, std::move(reason));
  partitions_.resignations().report_offline(partition);
}

void LogOpener::note_loss(const Partition& partition, const image::Partition& metadata, int64_t from, int64_t end) {
  if (from >= end || metadata.replicas().size() < 2) return;
  logging::server.error(
      "{}: the records from offset {} to {} are gone here; they are copied again when another replica leads",
      partition.name(), from, end - 1);
  eligible_in_error_ |= eligibility_of(context_.node_id, metadata).counts_as_complete();
}

bool LogOpener::make_lost_folder(Partition& partition, const image::Partition& metadata) {
  const auto eligibility = eligibility_of(context_.node_id, metadata);
  if (!is_folder_due(eligibility, partition.replica().folder())) return false;
  // A member of the ELR would be elected without a comparison, so it keeps its resignation until it has caught up.
  const bool is_eligible =
      partition.replica().folder() == Replica::Folder::ambiguous && eligibility.counts_as_complete();
  if (is_eligible) partition.step(Replica::RecordsLost{});
  partition.step(Replica::FolderMissing{Replica::Folder::recreated});
  open_or_create(partition, metadata, true);
  if (partition.offline()) return false;
  // Also where the metadata names this directory: the report of the loss may be on its way.
  if (!is_eligible)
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
