// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What an error of the disk does to a replica and to its log directory.

#include "replica/manager/context.h"
#include "replica/manager/lifecycle/log_reopener.h"
#include "replica/manager/lifecycle/resignations.h"
#include "replica/manager/replica_manager.h"
#include "system/io/change_queue.h"
#include "system/io/write_behind_files.h"

namespace castellan::store {

namespace {

// So long after a write has found no space, deleted files are removed without delay.
constexpr std::chrono::seconds full_disk_memory{10};

}  // namespace

void ReplicaManager::on_storage_error(Partition& partition, const Error& error) {
  check_claimed(partition);
  auto* directory = directories().by_path(partition.directory());
  if (!directory || !directory->online()) return;
  // Somebody has removed or shortened one file, and the disk is well. An open compares the files with the manifest.
  if (io::is_not_found(error) && context_.files.exists(io::join(directory->path, log::meta_properties_name))) {
    if (partition.log()) reopener_->recover(partition, error.message);
    return;
  }
  fail_directory(*directory, error);
  if (partition.log() && partition.log()->failed()) reopener_->recover(partition, partition.log()->failed()->message);
}

void ReplicaManager::on_append_error(Partition& partition, const Error& error) {
  check_locked(partition);
  if (partition.mutex.held_elsewhere()) {
    return post(partition, [this, error, log = partition.log_id()](Partition& same) {
      if (find_by_log_id(log)) on_append_error(same, error);
    });
  }
  auto* directory = directories().by_path(partition.directory());
  if (io::is_no_space(error) && directory && directory->online()) {
    // Below metadata.version 3.7-IV2 the replicas in sync can take over only when this broker gives the directory up.
    if (!resignations_->are_supported() && partition.leads() && partition.state().isr().size() > 1)
      return give_directory_up(*directory, error);
    partition.step(Replica::WriteRefused{});
  }
  on_storage_error(partition, error);
  resignations_->decide(partition);
}

void ReplicaManager::fail_directory(LogDirectories::Directory& directory, const Error& error) {
  check_reactor_0();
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
  check_claimed(partition);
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

void ReplicaManager::start_write_behind() {
  const auto on_shortage = [this](const std::string& path, const Error& error) {
    context_.loop.post([this, path, error] { fail_directory(*directories().by_path(path), error); });
  };
  const auto on_behind = [this](const std::string& path) {
    context_.loop.post([this, path] { resignations_->on_directory_behind(path); });
  };
  context_.write_behind->start({on_shortage, on_behind});
}

}  // namespace castellan::store
