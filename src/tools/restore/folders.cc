// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/restore/folders.h"

#include "log/directory/partition_metadata.h"
#include "protocol/record/control.h"
#include "remote/catalog/events.h"

namespace castellan::cli::restore {

Result<Folders> Folders::open(const config::ServerConfig& server, Environment& environment) {
  Folders folders(environment);
  for (const std::string& path : server.log_dirs) {
    TRY(folders.directories_.emplace_back(), log::LogDirectory::open(environment.files, path));
  }
  return folders;
}

std::optional<std::string> Folders::existing(const std::optional<log::TopicPartition>& partition) const {
  for (const auto& directory : directories_) {
    for (const log::PartitionFolder& folder : directory->folders()) {
      const bool is_used = folder.kind == log::FolderKind::live || folder.kind == log::FolderKind::future;
      if (is_used && partition.value_or(folder.partition) == folder.partition)
        return io::join(directory->path(), folder.name);
    }
  }
  return std::nullopt;
}

Result<void> Folders::add_tiered(const log::TopicPartition& partition, TopicId id, const log::RemotePrefix& prefix,
                                 std::optional<int32_t> abort_epoch) {
  const WallTime now = environment_.clock.wall();
  return add(partition, id, true, [&](log::Log& log) -> Result<void> {
    if (prefix.end_offset == 0) return {};
    TRY_VOID(log.truncate_fully_and_start_at(prefix.end_offset));
    TRY_VOID(log.local().adopt(prefix, now));
    if (!abort_epoch) return {};
    for (const auto& [producer_id, state] : std::map(log.producers().all())) {
      if (state.current_transaction_first_offset < 0) continue;
      const record::EndTransactionMarker abort{.coordinator_epoch = std::max(state.coordinator_epoch, 0)};
      Bytes marker = record::end_transaction_batch(now.milliseconds, producer_id, state.epoch, abort);
      TRY_VOID(log.append_as_leader(marker, *abort_epoch, now, log::AppendOrigin::coordinator));
    }
    return {};
  });
}

Result<void> Folders::add_catalog(int32_t index, TopicId id, std::span<const catalog::RemoteSegment* const> segments) {
  constexpr size_t batch_bytes = 64 << 10;
  const WallTime now = environment_.clock.wall();
  return add({std::string(catalog::metadata_topic), index}, id, false, [&](log::Log& log) -> Result<void> {
    for (auto next = segments.begin(); next != segments.end();) {
      record::BatchBuilder builder({});
      for (; next != segments.end() && builder.size() < batch_bytes; ++next) {
        catalog::RemoteSegment segment = **next;
        for (const auto state : {catalog::SegmentState::copy_started, catalog::SegmentState::copy_finished}) {
          segment.state = state;
          builder.append(now.milliseconds, std::nullopt, BytesView(catalog::encode_event(segment)));
        }
      }
      Bytes batch = builder.finish();
      TRY_VOID(log.append_as_leader(batch, 0, now));
    }
    return {};
  });
}

Result<void> Folders::add(const log::TopicPartition& partition, TopicId id, bool is_tiered,
                          const std::function<Result<void>(log::Log&)>& fill) {
  io::FileSystem& files = environment_.files;
  log::LogDirectory& directory = *directories_[renames_.size() % directories_.size()];
  const std::string path = io::join(
      directory.path(), log::folder_name(partition, log::FolderKind::deleted, random_uuid(environment_.entropy)));
  TRY_VOID(files.make_directories(path));
  TRY_VOID(log::write_partition_metadata(files, path, id));
  TRY(const auto log, log::Log::open(files, path, {.is_tiered = is_tiered}, {.now = environment_.clock.wall()}));
  TRY_VOID(fill(*log));
  directory.log_starts[partition] = log->log_start_offset();
  directory.high_watermarks[partition] = directory.recovery_points[partition] = log->log_end_offset();
  renames_.emplace_back(path, directory.folder_path(partition));
  return log->close();
}

Result<void> Folders::commit() {
  for (const auto& directory : directories_) {
    // The broker then registers as after a crash, so the controller does not take the restored log for complete.
    TRY_VOID(directory->begin());
    TRY_VOID(directory->write_log_starts());
    TRY_VOID(directory->write_high_watermarks());
    TRY_VOID(directory->write_recovery_points());
  }
  for (const auto& [from, to] : renames_) TRY_VOID(environment_.files.rename(from, to));
  for (const auto& directory : directories_) TRY_VOID(environment_.files.sync_directory(directory->path()));
  return {};
}

}  // namespace castellan::cli::restore
