// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Replicas that cannot serve. The heartbeats report a failed directory. Where a replica is offline, or has
// lost records, in a directory that is well, the controller sees a healthy broker and would let it lead: the partition
// would stand still, or the other replicas would truncate their logs to fit. So it is notified, in the two ways that
// every controller understands:
//
//   offline                    the replica's directory is reported as lost (KIP-858): it is not elected
//   full disk, damage          the same, until it is well again (replica/state/replica.h)
//   eligible, and lacks some   the broker registers again, as after a crash (KIP-966): it is not eligible any more

#include "common/logging/logger.h"
#include "metadata/image/image.h"
#include "replica/manager/context.h"
#include "replica/manager/partitions/eligibility_of.h"
#include "replica/manager/replica_manager.h"
#include "system/io/change_queue.h"

namespace castellan::store {

namespace {

// So long after a write has found no space, deleted files are removed without delay.
constexpr std::chrono::seconds full_disk_memory{10};

}  // namespace

void ReplicaManager::on_storage_error(Partition& partition, const Error& error) {
  auto* directory = directories().by_path(partition.directory());
  if (!directory || !directory->online()) return;
  // Somebody has removed or shortened one file, and the disk is well. An open compares the files with the manifest.
  if (io::is_not_found(error) && context_.files.exists(io::join(directory->path, log::meta_properties_name))) {
    if (partition.log()) recover(partition, error.message);
    return;
  }
  fail_directory(*directory, error);
  if (partition.log() && partition.log()->failed()) recover(partition, partition.log()->failed()->message);
}

void ReplicaManager::on_append_error(Partition& partition, const Error& error) {
  if (partition.mutex.held_elsewhere()) {
    return post(partition, [this, error, log = partition.log_id()](Partition& same) {
      if (still_with(log)) on_append_error(same, error);
    });
  }
  auto* directory = directories().by_path(partition.directory());
  if (io::is_no_space(error) && directory && directory->online()) {
    // Below metadata.version 3.7-IV2 the replicas in sync can take over only when this broker gives the directory up.
    if (!can_resign() && partition.leads() && partition.state().isr().size() > 1)
      return give_directory_up(*directory, error);
    partition.step(Replica::WriteRefused{});
  }
  on_storage_error(partition, error);
  decide_resignation(partition);
}

void ReplicaManager::fail_directory(LogDirectories::Directory& directory, const Error& error) {
  if (!directory.online()) return;
  if (io::is_delayed(error)) return context_.lines.warn(error.message);
  if (io::is_too_many_open_files(error)) {  // what failed is asked for again
    return context_.lines.complain(
        fmt::format("{}. Raise the limit of open files (ulimit -n, LimitNOFILE)", error.message));
  }
  if (!io::is_no_space(error)) return give_directory_up(directory, error);
  context_.lines.complain(
      fmt::format("{}. The node serves what it has and refuses what it has no room for: delete topics or records, or "
                  "enlarge the disk of {}",
                  error.message, directory.path));
  directory.full_until = context_.now().monotonic + full_disk_memory;
  logs_.make_room(directory);
  listener_.on_disk_full();
}

void ReplicaManager::make_room_if_full() {
  bool any_is_full = false;
  for (const auto& directory : directories().all()) {
    if (!directory->online() || !directories().is_full(*directory)) continue;
    logs_.make_room(*directory);
    any_is_full = true;
  }
  if (any_is_full) listener_.on_disk_full();
}

void ReplicaManager::stop_serving(Partition& partition) {
  if (partition.leads() && partition.is_internal()) listener_.on_leadership(partition, false);
  listener_.on_removed(partition.id());
}

void ReplicaManager::take_offline(Partition& partition, std::string reason) {
  stop_serving(partition);
  if (retired_logs_.empty()) context_.loop.post([this] { retired_logs_.clear(); });
  // The caller may still be inside a function of the log.
  retired_logs_.push_back(partition.set_offline(Replica::Refused{}, std::move(reason)));
}

void ReplicaManager::give_directory_up(LogDirectories::Directory& directory, const Error& error) {
  directories().set_offline(directory, error.message);
  for (const auto& [id, partition] : all()) {
    if (partition->directory() != directory.path) continue;
    if (partition->reopening()) partition->reopening()->cancelled = true;
    std::string reason = fmt::format("log directory {} is offline: {}", directory.path, error.message);
    if (partition->offline()) partition->set_offline(Replica::Refused{}, std::move(reason));
    else take_offline(*partition, std::move(reason));
  }
  if (!directories().roomiest()) {
    return listener_.on_all_directories_failed(
        fmt::format("every log directory has failed, the last one {}: {}", directory.path, error.message));
  }
  listener_.on_directory_failed(directory.path);
}

void ReplicaManager::refuse(Partition& partition, std::string reason) {
  partition.set_reopening(nullptr);
  logging::server.error("{} is offline: {}", partition.name(), reason);
  context_.metrics.metadata_errors.add();
  partition.set_offline(Replica::Refused{}, std::move(reason));
  step_back(partition);
}

void ReplicaManager::step_back(Partition& partition) {
  const auto* metadata = context_.image().topics.partition({partition.id().topic, partition.index()});
  // A single replica stays the leader, and returns the error to its clients.
  if (!metadata || metadata->replicas().size() < 2) return;
  // The heartbeats report an offline directory.
  const auto* directory = directories().by_id(metadata->directory_of(context_.node_id));
  if (!directory || directory->online()) report(partition, directory_lost);
}

void ReplicaManager::report(Partition& partition, DirectoryId directory) {
  if (directory.value.is_zero() || !can_resign()) return;
  assignments_.report(partition.id(), directory);
  partition.step(
      Replica::Reported{context_.now().monotonic, partition.metadata().partition_epoch(), directory == directory_lost});
}

void ReplicaManager::note_loss(const Partition& partition, const image::Partition& metadata, int64_t from,
                               int64_t end) {
  if (from >= end || metadata.replicas().size() < 2) return;
  logging::server.error(
      "{}: the records from offset {} to {} are gone here; they are copied again when another replica leads",
      partition.name(), from, end - 1);
  eligible_in_error_ |= eligibility_of(context_.node_id, metadata).counts_as_complete();
}

bool ReplicaManager::make_lost_folder(Partition& partition, const image::Partition& metadata) {
  if (!is_folder_due(eligibility_of(context_.node_id, metadata), partition.replica().folder())) return false;
  partition.step(Replica::FolderMissing{Replica::Folder::recreated});
  open_or_create(partition, metadata, true);
  if (partition.offline()) return false;
  // Also where the metadata names this directory: the report of the loss may be on its way.
  report(partition, directories().by_path(partition.directory())->id);
  return true;
}

std::optional<std::string> ReplicaManager::why_not_served(const Partition& partition) const {
  if (remote_tier_ || !partition.config().remote.is_enabled) return std::nullopt;
  return fmt::format(
      "topic {} has remote.storage.enable=true, and this broker has no tiered storage. Set "
      "remote.log.storage.system.enable=true and restart this node, or reassign the topic to other brokers",
      partition.topic());
}

}  // namespace castellan::store
