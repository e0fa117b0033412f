// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/quorum/drop_metadata.h"

#include <algorithm>

#include "log/directory/partition_metadata.h"
#include "log/quorum_state_file.h"
#include "metadata/quorum/acknowledged.h"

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

// A log with a record of the highest epoch has all that was committed before it. The old position may be an offset
// that the leader's log does not reach for days.
Result<void> withhold_vote(io::FileSystem& files, const Survey& survey) {
  if (!survey.meta.cluster_id || !survey.meta.directory_id || survey.highest_epoch.value <= 0) return {};
  AcknowledgedFile file(files, survey.directory);
  if (!survey.acknowledged) TRY_VOID(files.remove(file.path()));  // It may be unreadable.
  TRY_VOID(
      file.write({*survey.meta.cluster_id, DirectoryId{*survey.meta.directory_id}, {Offset{1}, survey.highest_epoch}}));
  return file.sync();
}

}  // namespace

Result<void> check_may_drop(const Survey& survey, const raft::VoterSet& static_voters, bool knows_others) {
  const raft::VoterSet& voters = survey.voters.empty() ? static_voters : survey.voters;
  const NodeId self{survey.meta.node_id.value_or(-1)};
  // The voter set may have been in a snapshot that is lost.
  const bool has_led_alone = voters.empty() && !knows_others && survey.election && survey.election->leader == self;
  if (!has_led_alone && (voters.size() != 1 || !voters.find(self))) return {};
  return fail(ErrorCode::INVALID_REQUEST,
              "{}: this node is the only voter, so no other controller has the metadata. Nothing was changed",
              survey.directory);
}

Result<std::string> drop_metadata(io::FileSystem& files, const Survey& survey, bool is_controller) {
  TRY(const auto names, files_to_drop(files, survey.folder, is_controller));
  // Inside the log's folder: in a log directory every other name would be taken for a partition.
  const std::string first_choice = io::join(survey.folder, fmt::format("dropped-{}", survey.highest_epoch));
  std::string copy = first_choice;
  for (int attempt = 2; files.exists(copy); ++attempt) copy = fmt::format("{}-{}", first_choice, attempt);
  TRY_VOID(files.make_directories(copy));
  TRY_VOID(files.sync_directory(survey.folder));
  if (is_controller) TRY_VOID(withhold_vote(files, survey));
  for (const std::string& name : names) TRY_VOID(files.rename(io::join(survey.folder, name), io::join(copy, name)));
  TRY_VOID(files.sync_directory(copy));
  TRY_VOID(files.sync_directory(survey.folder));
  return copy;
}

}  // namespace castellan::quorum
