// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/quorum/drop_metadata.h"

#include <algorithm>

#include "log/directory/partition_metadata.h"
#include "log/metadata_snapshot.h"
#include "log/quorum_state_file.h"
#include "metadata/quorum/acknowledged.h"
#include "metadata/quorum/copy_file.h"
#include "metadata/quorum/metadata_directory.h"
#include "metadata/quorum/tail_snapshots.h"
#include "metadata/raft/rebuild_advice.h"

namespace castellan::quorum {
namespace {

// Derived files come first, and then segments and snapshots from the oldest on. So an interrupted run leaves the end
// of the log, and never a voter set that is out of date.
Result<std::vector<std::string>> files_to_drop(io::FileSystem& files, const std::string& folder, bool is_controller) {
  TRY(const auto entries, files.list(folder));
  std::vector<std::string> names;
  for (const auto& entry : entries) {
    const bool stays = entry.is_directory || entry.name == log::partition_metadata_name ||
                       (is_controller && entry.name == log::quorum_state_name);
    if (!stays) names.push_back(entry.name);
  }
  std::ranges::sort(names);
  std::ranges::stable_partition(
      names, [](const std::string& name) { return !name.ends_with(".log") && !name.ends_with(".checkpoint"); });
  return names;
}

Result<void> record_acknowledged_position(io::FileSystem& files, const Survey& survey, raft::LogPosition position) {
  if (!survey.meta.cluster_id || !survey.meta.directory_id) return {};
  AcknowledgedFile file(files, survey.directory);
  if (!survey.acknowledged) TRY_VOID(files.remove(file.path()));  // It may be unreadable.
  TRY_VOID(file.write({*survey.meta.cluster_id, DirectoryId{*survey.meta.directory_id}, position}));
  return file.sync();
}

// A log with a record of the highest epoch has all that was committed before it. The leader of that epoch may also
// count on what this voter has acknowledged in it.
Result<void> withhold_vote(io::FileSystem& files, const Survey& survey) {
  if (survey.highest_epoch.value <= 0) return {};
  const raft::LogPosition epoch_start{Offset{1}, survey.highest_epoch};
  return record_acknowledged_position(files, survey, std::max(epoch_start, survey.acknowledged.value_or(epoch_start)));
}

// The records that stay may have further changes that the leader lacks. A node truncates them without a check unless
// they count as committed. They all do, because a deleted snapshot may have been the only evidence of that.
Result<void> record_committed_position(io::FileSystem& files, const Survey& survey, const raft::LogSummary& log,
                                       Offset end) {
  const auto epoch = log.epochs.epoch_at(end - 1);
  const raft::LogPosition position = epoch ? raft::LogPosition{end, *epoch} : raft::LogPosition{};
  AcknowledgedFile file(files, survey.folder, committed_name);
  TRY_VOID(file.write({*survey.meta.cluster_id, DirectoryId{*survey.meta.directory_id}, position}));
  return file.sync();
}

// Inside the log's folder: in a log directory every other name would be taken for a partition.
Result<std::string> create_folder_for_dropped_files(io::FileSystem& files, const Survey& survey) {
  const std::string first_choice = io::join(survey.folder, fmt::format("dropped-{}", survey.highest_epoch));
  std::string folder = first_choice;
  for (int attempt = 2; files.exists(folder); ++attempt) folder = fmt::format("{}-{}", first_choice, attempt);
  TRY_VOID(files.make_directories(folder));
  TRY_VOID(files.sync_directory(survey.folder));
  return folder;
}

}  // namespace

Result<void> check_may_drop(const Survey& survey, const raft::VoterSet& static_voters, bool knows_others) {
  const raft::VoterSet& voters = survey.voters.empty() ? static_voters : survey.voters;
  const NodeId self{survey.meta.node_id.value_or(-1)};
  // The voter set may have been in a snapshot that is lost.
  const bool has_led_alone = voters.empty() && !knows_others && survey.election && survey.election->leader == self;
  if (!has_led_alone && (voters.size() != 1 || !voters.find(self))) return {};
  return fail(ErrorCode::INVALID_REQUEST,
              "{}: this node is the only voter, so no other controller has the metadata. Nothing was changed. {}",
              survey.directory, raft::rebuild_advice);
}

Result<void> check_tail_start(io::FileSystem& files, const Survey& survey, Offset from) {
  TRY(const auto snapshots, log::list_snapshots(files, survey.folder));
  std::optional<log::SnapshotId> base;  // the snapshot that the next start loads
  for (const log::SnapshotId id : snapshots) {
    if (id.end_offset > 0 && id.end_offset <= from.value) base = id;
  }
  if (const auto checked = base ? check_snapshot(files, survey.folder, *base) : Result<void>{}; !checked) {
    return fail(checked.error(),
                "the log cannot be truncated at offset {}, because the snapshot before it cannot be read: {}. Leave "
                "out --from-offset. Nothing was changed",
                from, checked.error().message);
  }
  const bool has_base = survey.start.value == 0 || (base && base->end_offset >= survey.start.value);
  const bool has_identity = survey.meta.cluster_id && survey.meta.directory_id && survey.meta.node_id;
  if (from > survey.start && from <= survey.end.offset && has_base && has_identity) return {};
  return fail(ErrorCode::INVALID_REQUEST,
              "{}: the log cannot be truncated at offset {}. It has the offsets {} to {}, and needs a snapshot before "
              "the truncation. Use the offset of the node's message, or leave out --from-offset. Nothing was changed",
              survey.folder, from, survey.start, survey.end.offset - 1);
}

Result<void> move_log_files(io::FileSystem& files, const std::string& folder, const std::string& to, bool keeps_vote) {
  TRY(const auto names, files_to_drop(files, folder, keeps_vote));
  for (const std::string& name : names) TRY_VOID(files.rename(io::join(folder, name), io::join(to, name)));
  TRY_VOID(files.sync_directory(to));
  return files.sync_directory(folder);
}

Result<std::string> drop_metadata(io::FileSystem& files, const Survey& survey, bool is_controller) {
  TRY(std::string copy, create_folder_for_dropped_files(files, survey));
  if (is_controller) TRY_VOID(withhold_vote(files, survey));
  TRY_VOID(move_log_files(files, survey.folder, copy, is_controller));
  return copy;
}

// The log is truncated last. After a crash a later snapshot or committed position would bring the old end back.
Result<std::string> drop_metadata_tail(io::FileSystem& files, const Survey& survey, bool is_controller, Offset from,
                                       WallTime now) {
  TRY(const auto names, files_to_drop(files, survey.folder, true));
  TRY(std::string copy, create_folder_for_dropped_files(files, survey));
  for (const std::string& name : names) TRY_VOID(copy_file(files, io::join(survey.folder, name), io::join(copy, name)));
  TRY_VOID(files.sync_directory(copy));
  TRY_VOID(delete_snapshots_after(files, survey.folder, from));
  TRY_VOID(files.sync_directory(survey.folder));

  const raft::ReplicaKey self{NodeId{*survey.meta.node_id}, DirectoryId{*survey.meta.directory_id}};
  TRY(const auto directory,
      open_metadata_directory(files, {.directory = survey.directory,
                                      .cluster_id = *survey.meta.cluster_id,
                                      .self = self,
                                      .log = {.retention_bytes = -1, .retention_ms = -1, .max_message_bytes = 8 << 20},
                                      .now = now,
                                      .accepts_loss = true}));
  TRY_VOID(record_committed_position(files, survey, directory.recovered.log, from));
  TRY_VOID(directory.log->truncate_to(from.value));
  TRY_VOID(directory.log->flush());
  TRY_VOID(directory.log->close());
  if (!is_controller) return copy;
  TRY(const Survey truncated, survey_directory(files, survey.directory));
  TRY_VOID(record_acknowledged_position(files, truncated, truncated.end));
  return copy;
}

}  // namespace castellan::quorum
