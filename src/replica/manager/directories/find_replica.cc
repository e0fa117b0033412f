// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/directories/find_replica.h"

#include "common/logging/logger.h"
#include "log/directory/partition_folder.h"
#include "replica/manager/context.h"
#include "replica/manager/directories/folder_changes.h"
#include "replica/manager/directories/folder_marks.h"
#include "replica/manager/directories/old_marks.h"
#include "replica/manager/partitions/eligibility_of.h"

namespace castellan::store {

namespace {

class ReplicaFinder {
 public:
  ReplicaFinder(Context& context, LogManager& logs, Partition& partition, const image::Partition& metadata)
      : context_(context), logs_(logs), partition_(partition), metadata_(metadata) {}

  Result<FoundReplica> find() && {
    TRY(auto placement, logs_.find_folder(partition_, metadata_.directory_of(context_.node_id)));
    found_.directory = placement.directory;
    found_.listing = std::move(placement.listing);
    if (found_.directory) TRY_VOID(convert_marks());
    else found_.refusal = std::move(placement.refusal);
    if (found_.directory) TRY_VOID(read_live_folder());
    else look_for_lost_folder();
    found_.strays = logs_.strays().find_with_records(name_, partition_.id().topic);
    found_.facts.hides_stray =
        !found_.strays.empty() && (!found_.directory || !log::may_have_had_records(context_.files, folder()));
    found_.facts.stray_may_be_latest = found_.facts.hides_stray && !shows_later_folder();
    return std::move(found_);
  }

 private:
  std::string folder() const { return found_.directory->state->folder_path(name_); }

  // Returns whether the journal or the metadata shows that the replica has had another folder than its strays.
  bool shows_later_folder() const {
    if (found_.facts.state == FolderState::lost) return true;
    const DirectoryId assigned = metadata_.directory_of(context_.node_id);
    const auto* directory = logs_.directories().by_id(assigned);
    const auto lies_there = [&](const std::string& stray) {
      return directory && stray == io::join(directory->path, io::base_name(stray));
    };
    return !assigned.value.is_reserved() && std::ranges::none_of(found_.strays, lies_there);
  }

  Result<void> convert_marks() {
    std::vector<io::DirectoryEntry> own_listing;
    if (found_.listing.empty()) {
      TRY(own_listing, context_.files.list(folder()));
    }
    const auto& listing = found_.listing.empty() ? own_listing : found_.listing;
    if (log::has_entry(listing, log::lost_history_mark) && metadata_.leader() != no_node &&
        metadata_.leader() != context_.node_id)
      return replace_lost_history();
    const int64_t high_watermark = found_.directory->state->open_options(name_, {}).high_watermark;
    TRY(const bool has_converted, convert_old_marks(context_.files, folder(), listing, high_watermark));
    if (has_converted) found_.listing.clear();
    return {};
  }

  Result<void> replace_lost_history() {
    logs_.set_folders_aside(partition_, "is from before a loss of metadata, and another broker leads");
    partition_.set_directory({});
    if (context_.files.exists(folder()))
      return fail(ErrorCode::KAFKA_STORAGE_ERROR, "{} cannot be set aside", folder());
    found_ = {};
    return {};
  }

  Result<void> read_live_folder() {
    TRY(const StoredFolderState stored, read_folder_state(context_.files, folder(), found_.listing));
    found_.facts.state = stored.state;
    found_.lost_end = stored.lost_end;
    if (!is_not_the_former_folder()) return {};
    found_.facts.state = *next(stored.state, FolderEvent::loss_found);
    TRY_VOID(store_folder_state(context_.files, folder(), stored.state, found_.facts.state));
    sync_folder_later(context_, partition_, folder());
    return {};
  }

  // Returns whether the controller may count on records that this folder never had.
  bool is_not_the_former_folder() const {
    if (metadata_.replicas().size() < 2) return false;
    // A crash has interrupted its creation, or an operator has made it.
    if (found_.listing.empty() && log::is_empty_folder(context_.files, folder())) return true;
    // Somebody has copied it here. After a resignation, the controller cannot see the change of directory.
    const log::LogDirectory& directory = *found_.directory->state;
    return metadata_.directory_of(context_.node_id) == directory_lost &&
           eligibility_of(context_.node_id, metadata_).counts_as_complete() &&
           !directory.made(partition_.id().topic, partition_.index()) && !directory.recovery_points.contains(name_);
  }

  void look_for_lost_folder() {
    // Only the checkpoints record a folder that Apache Kafka made, and only by its name.
    const bool trusts_name = eligibility_of(context_.node_id, metadata_).counts_as_complete();
    for (const auto& directory : logs_.directories().all()) {
      if (!directory->online()) continue;
      const bool is_listed = directory->state->made(partition_.id().topic, partition_.index());
      if (is_listed) {
        found_.facts.state = FolderState::lost;
        found_.lost_folder = directory->state->folder_path(name_);
      }
      if (is_listed || trusts_name)
        found_.synced_end = std::max(found_.synced_end, directory->state->open_options(name_, {}).recovery_point);
    }
  }

  Context& context_;
  LogManager& logs_;
  Partition& partition_;
  const image::Partition& metadata_;
  const log::TopicPartition name_ = partition_.topic_partition();
  FoundReplica found_;
};

}  // namespace

Result<FoundReplica> find_replica(Context& context, LogManager& logs, Partition& partition,
                                  const image::Partition& metadata) {
  return ReplicaFinder(context, logs, partition, metadata).find();
}

bool must_open_again(Context& context, LogManager& logs, const Partition& partition, const image::Partition& metadata) {
  if (metadata.leader() == no_node) return false;
  const bool leads = metadata.leader() == context.node_id;
  const std::string& folder = partition.log()->folder().directory();
  if (partition.replica().folder() == FolderState::records_lost && has_lost_history(context.files, folder)) {
    if (!leads) return true;
    // The change of the folder's state syncs it. A mark that stays only makes a stray of this copy later.
    if (const auto ended = end_lost_history(context.files, folder); !ended)
      logging::server.warn("{}", ended.error().message);
  }
  return leads && partition.log()->log_end_offset() == 0 &&
         !logs.strays().find_with_records(partition.topic_partition(), partition.id().topic).empty();
}

}  // namespace castellan::store
