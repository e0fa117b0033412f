// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/quorum/drop_plan.h"

#include <fmt/ranges.h>

#include <set>

#include "log/segment.h"
#include "metadata/quorum/drop_metadata.h"
#include "metadata/quorum/dropped_epochs.h"
#include "metadata/quorum/recovery_epoch.h"
#include "metadata/raft/rebuild_advice.h"

namespace castellan::quorum {
namespace {

bool has_changed_partition(const image::Image& before, const image::Image& after) {
  bool has_changed = false;
  image::diff_partitions(
      before.topics, after.topics, [&](const auto& /*topic*/, const auto& /*key*/, const auto* old, const auto* now) {
        has_changed |=
            old && now &&
            (old->leader_epoch() != now->leader_epoch() || !std::ranges::is_permutation(old->isr(), now->isr()) ||
             !std::ranges::is_permutation(old->replicas(), now->replicas()));
      });
  return has_changed;
}

// The quorum may lack all that has happened to a partition since its creation.
bool has_partition_with_history(const image::Image& image) {
  for (const auto& [id, topic] : image.topics.by_id) {
    for (const auto& [index, partition] : topic.partitions) {
      if (partition.leader_epoch().value > 0 || partition.isr().size() < partition.replicas().size() ||
          (partition.partition_epoch() > 0 && partition.replicas().size() > 1))
        return true;
    }
  }
  return false;
}

// Returns the names of the partitions that have left a replica which the quorum may have for them. Without an offset
// of the divergence, those are the replicas of any record.
std::set<std::string> moved_partitions(const StoredLog& log, const image::Image& before, bool is_whole_log) {
  std::set<std::string> names;
  const auto check = [&](const image::PartitionKey& key, const auto& earlier) {
    const image::Partition* now = log.image.topics.partition(key);
    const auto stays = [now](auto id) { return image::contains(now->replicas(), NodeId{id}); };
    if (now && !std::ranges::all_of(earlier, stays))
      names.insert(fmt::format("{}-{}", log.image.topics.topic(key.topic)->name, key.partition));
  };
  for (const auto& [id, topic] : before.topics.by_id) {
    for (const auto& [index, partition] : topic.partitions) check({id, index}, partition.replicas());
  }
  if (!is_whole_log) return names;
  for (const StoredBatch& batch : log.batches) {
    for (const image::MetadataRecord& record : batch.records) {
      if (const auto* whole = std::get_if<wire::PartitionRecord>(&record.message))
        check({TopicId{whole->topic_id}, whole->partition_id}, whole->replicas);
      if (const auto* change = std::get_if<wire::PartitionChangeRecord>(&record.message); change && change->replicas)
        check({TopicId{change->topic_id}, change->partition_id}, *change->replicas);
    }
  }
  return names;
}

Result<bool> has_segment_changed_since(const io::FileSystem& files, const std::string& folder, WallTime time) {
  TRY(const auto entries, files.list(folder));
  for (const io::DirectoryEntry& entry : entries) {
    if (!entry.name.ends_with(log::log_suffix)) continue;
    TRY(const int64_t modified, files.modified_ms(io::join(folder, entry.name)));
    if (modified >= time.milliseconds) return true;
  }
  return false;
}

// A restored controller also elects brokers that have not contacted it, in epochs under which the original history has
// records. Takes a folder out of `strays` if it has only such epochs, and is older than the whole tail.
Result<void> keep_unchanged_folders(io::FileSystem& files, std::span<const StoredBatch> tail,
                                    const image::Image& before, const std::vector<std::string>& log_dirs,
                                    std::vector<std::string>& strays) {
  TRY(const auto served,
      find_folders_with_epochs(files, log_dirs, epochs_begun_by(tail, before, Leaders::unfenced_in_tail)));
  for (const std::string& folder : std::exchange(strays, {})) {
    TRY(const bool has_changed, has_segment_changed_since(files, folder, tail.front().written));
    if (has_changed || std::ranges::contains(served, folder)) strays.push_back(folder);
  }
  return {};
}

std::unexpected<Error> refuse_drop(const DropPlan& plan, bool is_whole_log) {
  return fail(ErrorCode::INVALID_REQUEST,
              "the quorum {} producer ids or changes of partitions, and was not recovered since this node got them. It "
              "would give those ids out again, or elect outdated replicas. Nothing was changed.\n{}{}.{} To give the "
              "changes up, rebuild the quorum from a controller's log instead, and start this node once",
              is_whole_log ? "may lack this node's" : "lacks", plan.text(), raft::rebuild_advice,
              is_whole_log ? " If this node's message names --from-offset, add that option." : "");
}

}  // namespace

std::string DropPlan::text() const {
  const std::string list = changes.empty() ? "" : "These changes are given up, unless the leader has them:\n";
  return list + change_lines(changes) + strays_text(strays);
}

Result<DropPlan> plan_drop(io::FileSystem& files, const Survey& survey, const DropOptions& options) {
  if (options.from) TRY_VOID(check_tail_start(files, survey, *options.from));
  const auto log = read_stored_log(files, survey);
  if (!log && (options.from || log.error().code == ErrorCode::KAFKA_STORAGE_ERROR)) return unexpected(log.error());
  if (!log) return DropPlan{.changes = {{.text = "All that this log has. " + log.error().message}}};

  DropPlan plan;
  image::Image before;
  if (options.from) {
    TRY(before, read_image_before(files, *log, *options.from));
    plan.changes = list_changes(log->tail(*options.from), log->image, before);
  } else if (log->start().value == 0) {
    plan.changes = list_changes(log->batches, log->image, before);
  } else {
    plan.changes = list_differences(log->image, before);
  }
  std::ranges::move(list_changes(log->after_damage, log->image, log->image), std::back_inserter(plan.changes));

  const bool is_recovered = has_recovery_between(survey.end.epoch, survey.highest_epoch);
  const bool is_damaged = !survey.damage.empty() || survey.has_damaged_file;
  if (options.log_dirs.empty() || (is_damaged && !options.from && !is_recovered)) return plan;
  const bool needs_recovery =
      log->image.next_producer_id != before.next_producer_id ||
      (options.from ? has_changed_partition(before, log->image) : has_partition_with_history(log->image));
  if (needs_recovery && !is_recovered) return refuse_drop(plan, !options.from);
  const auto moved = moved_partitions(*log, before, !options.from);
  if (!moved.empty() && !options.gives_up_changes) {
    return fail(ErrorCode::INVALID_REQUEST,
                "the quorum may lack a reassignment of {}. The removed replicas have deleted their records, and may "
                "serve an empty log. Nothing was changed.\n{}{}. To leave those records in strays instead, add "
                "--give-up-changes",
                fmt::join(moved, ", "), plan.text(), raft::rebuild_advice);
  }
  const DroppedEpochs epochs =
      options.from ? epochs_begun_by(log->tail(*options.from), before) : epochs_begun_after_creation(*log);
  TRY(plan.strays, find_folders_with_epochs(files, options.log_dirs, epochs));
  if (options.from && !plan.strays.empty())
    TRY_VOID(keep_unchanged_folders(files, log->tail(*options.from), before, options.log_dirs, plan.strays));
  if (plan.strays.empty() || options.gives_up_changes) return plan;
  // No metadata record shows that a broker has stored records, so `compare` may have preferred another log.
  return fail(ErrorCode::INVALID_REQUEST,
              "this node has stored records under the changes that it would give up. Nothing was changed.\n{}If "
              "clients have written them and you need them, stop all nodes, and rebuild the quorum from this node's "
              "log with `castellan quorum recover --config FILE --from DIR`, on the same controller as before. If "
              "the node has only copied them, or to leave them in strays, add --give-up-changes",
              plan.text());
}

}  // namespace castellan::quorum
