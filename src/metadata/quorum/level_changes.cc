// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What the metadata loop does when a feature level changes (KIP-778).
//
//   raised       a snapshot
//   lowered      a new segment, a snapshot behind its start, and then the deletion of all older segments and snapshots
//                (raft_downgrade.cc). Older software would replay them, and stop at the higher level.
//   unsupported  the node resigns and stops

#include "common/base/planted_fault.h"
#include "common/logging/logger.h"
#include "metadata/quorum/downgrade_marker.h"
#include "metadata/quorum/metadata_loop.h"
#include "metadata/quorum/zookeeper_migration.h"

namespace castellan::quorum {
namespace {

// Container engines kill a process ten seconds after they have asked it to stop.
constexpr Duration downgrade_stop_timeout = std::chrono::seconds(5);

}  // namespace

void MetadataLoop::note_level_change(LevelChange change) {
  if (change == LevelChange::none) return;
  if (change == LevelChange::lowered && !planted(Fault::downgrade_keeps_segments)) {
    downgraded_at_ = next_;
    raft_.post_downgraded(next_);
  } else if (!planted(Fault::level_change_without_snapshot)) {
    snapshot_requested_at_ = next_;
  }
}

void MetadataLoop::resume_downgrade() {
  if (has_downgrade_marker(surroundings_.files, raft_.folder())) note_level_change(LevelChange::lowered);
}

// A node that missed a downgrade learns of it only from a snapshot.
void MetadataLoop::remove_outdated_bootstrap(const image::Image& snapshot) {
  const auto is_higher = [&](const image::MetadataRecord& record) {
    const auto* level = std::get_if<wire::FeatureLevelRecord>(&record.message);
    return level && level->name == image::metadata_version_feature && snapshot.features.metadata_version &&
           level->feature_level > snapshot.features.metadata_version->level();
  };
  if (std::ranges::none_of(bootstrap_records_, is_higher)) return;
  if (const auto removed = remove_bootstrap_checkpoint(surroundings_.files, raft_.folder()); !removed)
    print_(logging::Level::warn,
           fmt::format("{}; remove this file before older software starts", removed.error().message));
}

void MetadataLoop::on_old_segments_deleted(Offset downgraded_at, Offset log_start) {
  if (downgraded_at_ != downgraded_at) return;  // a later downgrade needs the marker, and deletes the same files
  // On the executor that writes the marker, so that a later downgrade writes it after this removal.
  surroundings_.snapshots.post([this, downgraded_at, log_start] {
    auto finished = finish_downgrade_files(surroundings_.files, raft_.folder(), log_start);
    surroundings_.metadata.post([this, downgraded_at, log_start, finished = std::move(finished)] {
      if (!finished && !io::is_shortage(finished.error())) return fail_node(finished.error().message);
      if (downgraded_at_ != downgraded_at) return;
      if (!finished) {
        print_(logging::Level::warn,
               fmt::format("metadata log: {}; tried again in a minute", finished.error().message));
        return raft_.post_downgraded(downgraded_at, true);
      }
      downgraded_at_.reset();
      print_(logging::Level::info,
             fmt::format("the downgrade is complete on node {}: the metadata log starts at offset {}, with a "
                         "snapshot, and all older files are deleted",
                         config_->node_id, log_start));
      finish_stop();
    });
  });
}

bool MetadataLoop::supports(std::string_view feature, int16_t level) {
  const auto supported = check_node_supports(*config_, feature, level);
  if (supported || planted(Fault::unsupported_level_applied)) return true;
  if (std::exchange(failed_, true)) return false;
  print_(logging::Level::error, supported.error().message);
  renounce();
  // As at a clean stop: a leader resigns, so that the quorum need not wait for a timeout.
  raft_.post_stop([this, reason = supported.error().message] { fatal_(reason); });
  finish_stop();
  return false;
}

bool MetadataLoop::supports(const image::MetadataRecord& record) {
  if (const auto* change = std::get_if<wire::ZkMigrationStateRecord>(&record.message))
    is_migrating_from_zookeeper_ = controller_ && is_unfinished_migration(change->zk_migration_state);
  const auto* registered = std::get_if<wire::RegisterControllerRecord>(&record.message);
  if (registered && registered->incarnation_id == incarnation_) return supports_migration_state();
  const auto* level = std::get_if<wire::FeatureLevelRecord>(&record.message);
  return level == nullptr || level->name == image::kraft_version_feature || supports(level->name, level->feature_level);
}

// The log of a finished migration has the earlier states too. Only this controller's own registration or election
// proves that it has read the current one.
bool MetadataLoop::supports_migration_state() {
  if (is_migrating_from_zookeeper_)
    fail_node(fmt::format("the quorum's metadata shows an unfinished migration: {}", zookeeper_migration_remedy));
  return !is_migrating_from_zookeeper_;
}

// Older software is often started next, so a stop waits for the files of a downgrade.
void MetadataLoop::post_stop(std::function<void()> done) {
  surroundings_.metadata.post([this, done = std::move(done)]() mutable {
    stopped_ = std::move(done);
    stop_by_ = now().monotonic + downgrade_stop_timeout;
    if (!downgraded_at_ || failed_) finish_stop();
  });
}

void MetadataLoop::finish_stop() {
  if (!stopped_) return;
  if (downgraded_at_) {
    print_(logging::Level::warn,
           fmt::format("the downgrade is not complete on node {}: the metadata log still has files of the higher "
                       "level. Start this software again before any older one",
                       config_->node_id));
  }
  stop_by_ = MonotonicTime::never();
  stopping_ = true;
  renounce();
  std::exchange(stopped_, nullptr)();
}

}  // namespace castellan::quorum
