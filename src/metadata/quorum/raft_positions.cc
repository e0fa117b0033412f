// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The raft loop records how far its log is acknowledged and committed (doc/internals/formats/acknowledged.md).
// The acknowledged position is synced after the log and before the acknowledgement. Invalid bytes behind it were
// therefore never promised to anybody, or were NoOpRecords. The committed position is only written, so it is exact
// after a kill.
//
// NoOpRecords do not advance the acknowledged position. The first record of an epoch does: a voter without it could
// elect a candidate that lacks the earlier records which that epoch has committed (Raft, section 5.4.2).

#include "common/logging/logger.h"
#include "metadata/quorum/raft_loop.h"

namespace castellan::quorum {

Result<void> RaftLoop::create_position_files() {
  const auto unless_shortage = [](const Result<void>& done) {
    return done || io::is_shortage(done.error()) ? Result<void>() : done;
  };
  const auto create = [&](AcknowledgedFile& file, raft::LogPosition position) -> Result<void> {
    if (surroundings_.files.exists(file.path())) return {};
    return unless_shortage(file.write({cluster_id_, core_config_.directory, position}));
  };
  if (core_config_.can_become_voter) {
    TRY_VOID(create(acknowledged_file_, recovered_.log.last()));
    // The previous process may have been killed between a write and its sync. This also opens the file, so that a
    // commit needs no free descriptor.
    if (surroundings_.files.exists(acknowledged_file_.path())) TRY_VOID(unless_shortage(acknowledged_file_.sync()));
  }
  return create(committed_file_, {});
}

bool RaftLoop::write_position(AcknowledgedFile& file, raft::LogPosition position) {
  return check_position_file(file.write({cluster_id_, core_config_.directory, position}));
}

// A shortage only makes the file lag, until the next sync of the log.
bool RaftLoop::check_position_file(const Result<void>& done) {
  if (done) return true;
  if (!io::is_shortage(done.error())) {
    fail_node(done.error().message);
  } else if (now().monotonic >= next_position_warning_) {
    next_position_warning_ = now().monotonic + std::chrono::minutes(1);
    print(logging::Level::warn, fmt::format("{}; it is tried again", done.error().message));
  }
  return false;
}

std::optional<raft::LogPosition> RaftLoop::position_at(Offset end) const {
  const raft::LogSummary& summary = core_->log();
  if (end > summary.end) return std::nullopt;
  const auto epoch = end == summary.end ? summary.last_epoch() : summary.epochs.epoch_at(end - 1);
  return epoch.transform([end](Epoch last) { return raft::LogPosition{end, last}; });
}

// Returns whether the file has changed.
bool RaftLoop::write_acknowledged(Offset synced) {
  while (ends_to_acknowledge_.size() > 1 && ends_to_acknowledge_[1] <= synced) ends_to_acknowledge_.pop_front();
  const Offset end = std::min(ends_to_acknowledge_.front(), synced);
  auto position = position_at(end);
  // Retention has deleted that record before the file could be written.
  if (!position && (!acknowledged_ || acknowledged_->offset < end)) position = position_at(synced);
  if (!core_config_.can_become_voter || failed_ || shut_down_ || !position || acknowledged_ == position) return false;
  // A log that lacks what was acknowledged does not lower the record: it would vote after the next start.
  if (!core_->has_what_it_acknowledged() && position < acknowledged_) return false;
  if (!write_position(acknowledged_file_, *position)) return false;
  acknowledged_ = position;
  return true;
}

// The core learns of a sync of the log only when the position is on disk too.
void RaftLoop::acknowledge(int64_t sync_id, Offset end) {
  if (!write_acknowledged(end) || !acknowledged_file_.open_file()) return finish_sync(sync_id);
  surroundings_.log_sync.post([this, sync_id, file = acknowledged_file_.open_file()] {
    surroundings_.raft.post([this, sync_id, synced = file->sync()] {
      check_position_file(synced);
      finish_sync(sync_id);
    });
  });
}

// Runs before the actions of a step. It covers the rare changes of the position that no sync of the log precedes: a
// start, a truncation and a downloaded snapshot.
void RaftLoop::record_acknowledged() {
  const raft::LogSummary& summary = core_->log();
  const bool is_truncated = summary.end < ends_to_acknowledge_.back();
  if (summary.start == summary.end) {
    ends_to_acknowledge_.assign(1, summary.end);
  } else if (is_truncated) {
    std::erase_if(ends_to_acknowledge_, [&](Offset end) { return end >= summary.end; });
    ends_to_acknowledge_.push_back(summary.end);
  }
  const Offset synced = summary.synced_end;
  const bool is_being_synced =
      acknowledged_ && acknowledged_->offset > synced && position_at(acknowledged_->offset) == acknowledged_;
  if (!is_being_synced && write_acknowledged(synced)) check_position_file(acknowledged_file_.sync());
}

}  // namespace castellan::quorum
