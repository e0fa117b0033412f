// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include <algorithm>

#include "log/directory/directory.h"
#include "metadata/quorum/history_comparison.h"
#include "metadata/quorum/metadata_directory.h"
#include "tools/quorum/recover.h"

namespace castellan::cli {
namespace {

std::string table_row(std::vector<std::string> cells) { return fmt::format("{}\n", fmt::join(cells, "\t")); }

std::string logs_table(std::span<const quorum::StoredLog> logs) {
  std::string text = table_row({"NodeId", "LastEpoch", "LogEndOffset", "HighestEpoch", "Snapshot", "KRaftVersion",
                                "Voters", "DirectoryId", "Directory"});
  for (const auto& log : logs) {
    const quorum::Survey& survey = log.survey;
    std::vector<int32_t> voters;
    for (const auto& [id, voter] : survey.voters) voters.push_back(id.value);
    text += table_row(
        {survey.meta.node_id ? fmt::format("{}", *survey.meta.node_id) : "-", fmt::format("{}", survey.end.epoch),
         fmt::format("{}", survey.end.offset), fmt::format("{}", survey.highest_epoch),
         survey.snapshot ? fmt::format("{}", *survey.snapshot) : "-", fmt::format("{}", survey.kraft_version),
         voters.empty() ? "-" : fmt::format("{}", fmt::join(voters, ",")),
         survey.meta.directory_id ? survey.meta.directory_id->text() : "-", survey.directory});
  }
  return text;
}

std::string remarks_on(const quorum::Survey& survey) {
  std::string text;
  for (const std::string& remark : survey.remarks) text += fmt::format("Note: {}\n", remark);
  for (const std::string& damage : survey.damage) text += fmt::format("Damaged: {}\n", damage);
  if (survey.lost_acknowledged()) {
    text += fmt::format("Warning: {} once acknowledged up to offset {} in epoch {}, which its log no longer has\n",
                        survey.directory, survey.acknowledged->offset, survey.acknowledged->epoch);
  }
  return text;
}

std::string branch_text(const std::string& own, const std::string& other, const quorum::Branch& branch) {
  return fmt::format("{} has changes that {} lacks{}:\n{}", own, other,
                     branch.is_begun_later ? ". Its quorum has run since a restore or a recovery" : "",
                     quorum::change_lines(branch.changes));
}

// Says what `other`, the second log of the comparison, has beyond the longest one.
std::string differences_text(const std::string& longest, const std::string& other,
                             const quorum::HistoryComparison& comparison) {
  const quorum::Branch& branch = comparison.second;
  if (comparison.is_conflict())
    return branch_text(longest, other, comparison.first) + branch_text(other, longest, branch);
  if (!comparison.diverges_at) {
    return fmt::format("Warning: {} has no record in common with {}{}\n{}", other, longest,
                       branch.matters ? ". It has metadata which that log lacks, or has changed since:" : "",
                       branch.matters ? quorum::change_lines(branch.changes) : "");
  }
  if (branch.matters) return "Warning: " + branch_text(other, longest, branch);
  if (branch.is_begun_later) {
    return fmt::format(
        "Note: {} was restored or recovered at offset {}, and has only routine records since. If a combined node has "
        "stored records meanwhile, `recover` or `drop-metadata` refuses there\n",
        other, *comparison.diverges_at);
  }
  if (branch.changes.empty()) {
    const bool lacks_no_change = comparison.is_first_longer && comparison.first.changes.empty();
    return lacks_no_change ? fmt::format("Note: {} has all changes of the longest log\n", other) : "";
  }
  return fmt::format("Note: {} ends with changes that it has not seen committed:\n{}", other,
                     quorum::change_lines(branch.changes));
}

std::string verdict_on(std::span<const quorum::StoredLog> logs) {
  const quorum::Survey& best = logs.front().survey;
  if (!best.damage.empty()) return "No log is whole.\n";
  std::string text;
  std::vector<std::string> longest{best.directory};
  bool has_conflict = false;
  for (const quorum::StoredLog& other : logs.subspan(1)) {
    const auto comparison = quorum::compare_histories(logs.front(), other);
    text += differences_text(best.directory, other.survey.directory, comparison);
    has_conflict |= comparison.is_conflict();
    if (other.survey.damage.empty() && !comparison.is_first_longer) longest.push_back(other.survey.directory);
  }
  if (has_conflict) {
    return text +
           "No log has all changes. Choose the one whose changes you need, and repeat the others after the rebuild: "
           "doc/operations/runbooks/lost-quorum.md\n";
  }
  return text + fmt::format("The longest log: {} (ends at offset {} in epoch {})\n", fmt::join(longest, ", "),
                            best.end.offset, best.end.epoch);
}

}  // namespace

Result<std::unique_ptr<io::FileLock>> lock_stored_log(io::FileSystem& files, std::string path) {
  while (path.size() > 1 && path.ends_with('/')) path.pop_back();
  if (io::base_name(path) == quorum::metadata_folder_name) path = io::parent(path);
  if (!files.exists(io::join(path, ".lock"))) return nullptr;
  return log::lock_directory(files, path);
}

Result<std::string> compare_directories(std::span<const std::string> directories, Environment& environment) {
  std::vector<std::unique_ptr<io::FileLock>> locks;
  std::vector<quorum::StoredLog> logs;
  for (const std::string& given : directories) {
    TRY(auto lock, lock_stored_log(environment.files, given));
    locks.push_back(std::move(lock));
    TRY(const auto survey, quorum::survey_log(environment.files, given));
    const quorum::Survey& first = logs.empty() ? survey : logs.front().survey;
    if (first.meta.cluster_id != survey.meta.cluster_id) {
      return fail(ErrorCode::INVALID_CONFIG, "{} is of cluster {}, {} of cluster {}: their logs cannot be compared",
                  first.directory, first.meta.cluster_id.value_or("(none)"), survey.directory,
                  survey.meta.cluster_id.value_or("(none)"));
    }
    TRY(auto log, quorum::read_stored_log(environment.files, survey));
    logs.push_back(std::move(log));
  }
  const auto longest = logs.begin() + static_cast<ptrdiff_t>(quorum::find_longest_log(logs));
  std::rotate(logs.begin(), longest, longest + 1);
  std::string text = logs_table(logs);
  for (const auto& log : logs) text += remarks_on(log.survey);
  return text + verdict_on(logs);
}

}  // namespace castellan::cli
