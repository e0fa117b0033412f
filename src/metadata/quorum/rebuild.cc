// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/quorum/rebuild.h"

#include "log/metadata_snapshot.h"
#include "log/segment.h"
#include "metadata/quorum/acknowledged.h"
#include "metadata/quorum/copy_file.h"
#include "metadata/quorum/drop_metadata.h"
#include "metadata/quorum/dropped_epochs.h"
#include "metadata/quorum/history_comparison.h"

namespace castellan::quorum {
namespace {

Result<void> check_source(const Survey& target, const Survey& source) {
  if (!source.meta.cluster_id) {
    return fail(ErrorCode::INVALID_CONFIG,
                "{}: nothing shows which cluster this log is from. Copy that node's {} beside the folder",
                source.folder, log::meta_properties_name);
  }
  if (source.meta.cluster_id != target.meta.cluster_id) {
    return fail(ErrorCode::INVALID_CONFIG, "{} is of cluster {}, but this controller is of cluster {}", source.folder,
                *source.meta.cluster_id, target.meta.cluster_id.value_or("(none)"));
  }
  if (source.end.offset.value > 0 || !source.damage.empty()) return {};
  return fail(ErrorCode::INVALID_REQUEST, "{} has no records. Use the longest log of any node", source.folder);
}

DroppedEpochs epochs_of_target(io::FileSystem& files, const StoredLog& target, const StoredLog& source,
                               const HistoryComparison& comparison) {
  if (comparison.diverges_at) {
    const auto tail = target.tail(*comparison.diverges_at);
    if (tail.empty()) return {};
    const Leaders leaders = comparison.first.is_begun_later ? Leaders::unfenced_in_tail : Leaders::all;
    if (const auto before = read_image_before(files, target, *comparison.diverges_at))
      return epochs_begun_by(tail, *before, leaders);
  }
  DroppedEpochs epochs = epochs_begun_after_creation(target);
  std::erase_if(epochs, [&](const auto& entry) {
    const image::Partition* partition = source.image.topics.partition(entry.first);
    return !partition || partition->replicas().size() == 1;
  });
  return epochs;
}

// Returns the batches beyond the target's damage that the source lacks.
std::vector<StoredBatch> lacking_after_damage(const StoredLog& target, const StoredLog& source) {
  std::vector<StoredBatch> lacking = target.after_damage;
  std::erase_if(lacking, [&](const StoredBatch& batch) {
    const auto theirs = source.tail(batch.base);
    return batch.base < source.start() || (!theirs.empty() && theirs.front().is_same_as(batch));
  });
  return lacking;
}

// The other files are derived from these, or describe the source's node. The snapshots come last: without them, an
// incomplete copy lacks its beginning, and no node starts on it.
Result<void> copy_log(io::FileSystem& files, const Survey& source, const std::string& folder) {
  TRY(const auto entries, files.list(source.folder));
  for (const auto& entry : entries) {
    const auto base = log::parse_segment_file_name(entry.name);
    if (base && entry.name == log::segment_file_name(*base, log::log_suffix))
      TRY_VOID(copy_file(files, io::join(source.folder, entry.name), io::join(folder, entry.name)));
  }
  TRY_VOID(files.sync_directory(folder));
  TRY(const auto snapshots, log::list_snapshots(files, source.folder));
  for (const log::SnapshotId id : snapshots) {
    if (!source.snapshot || id.end_offset > source.snapshot->offset.value) break;  // It is damaged.
    TRY_VOID(copy_file(files, log::snapshot_path(source.folder, id), log::snapshot_path(folder, id)));
  }
  return files.sync_directory(folder);
}

}  // namespace

Result<Rebuild> plan_rebuild(io::FileSystem& files, const Survey& target, const Survey& source,
                             const RecoveryOptions& options) {
  TRY_VOID(check_source(target, source));
  TRY(const StoredLog theirs, read_stored_log(files, source));
  Rebuild rebuild{.source = source, .log_dirs = options.log_dirs};
  if (!files.is_directory(target.folder)) return rebuild;
  TRY(const StoredLog own, read_stored_log(files, target));
  rebuild.next_producer_id = own.image.next_producer_id;

  const HistoryComparison comparison = compare_histories(own, theirs);
  const ChangeList after_damage = list_changes(lacking_after_damage(own, theirs), own.image, theirs.image);
  const DroppedEpochs epochs = epochs_of_target(files, own, theirs, comparison);
  TRY(rebuild.strays, find_folders_with_epochs(files, options.log_dirs, epochs));
  if (!comparison.first.changes.empty() || !after_damage.empty()) {
    rebuild.losses = fmt::format(
        comparison.diverges_at ? fmt::runtime("This controller has changes that {} lacks:\n")
                               : fmt::runtime("The logs have no record in common. This controller has metadata that {} "
                                              "lacks, or has changed since:\n"),
        source.folder);
    rebuild.losses += change_lines(comparison.first.changes) + change_lines(after_damage);
  }
  rebuild.losses += strays_text(rebuild.strays);
  const bool matters = comparison.first.matters || !rebuild.strays.empty() ||
                       !std::ranges::all_of(after_damage, &ListedChange::is_routine);
  if (!matters || options.gives_up_changes) return rebuild;
  return fail(
      ErrorCode::INVALID_REQUEST,
      "{}Nothing was changed. `castellan quorum compare DIR...` finds the longest log. To give all this up, add "
      "--give-up-changes",
      rebuild.losses.empty() ? "Brokers have served since this controller left the source's history.\n"
                             : rebuild.losses);
}

Result<void> replace_log(io::FileSystem& files, const RecoveryPlan& plan, const std::string& copies, WallTime now) {
  const Survey& target = plan.survey;
  const Rebuild& rebuild = *plan.rebuild;
  // First, because only the old log shows which folders are affected.
  if (!rebuild.strays.empty()) TRY_VOID(set_folders_aside(files, rebuild.log_dirs, rebuild.strays, now));
  AcknowledgedFile acknowledged(files, target.directory);
  TRY_VOID(acknowledged.write({*target.meta.cluster_id, plan.self.key.directory, {Offset{1}, plan.epoch}}));
  TRY_VOID(acknowledged.sync());
  TRY_VOID(copy_log(files, target, copies));  // A power failure can lose a file that moves between two folders.
  TRY_VOID(move_log_files(files, target.folder, copies, true));
  return copy_log(files, rebuild.source, target.folder);
}

}  // namespace castellan::quorum
