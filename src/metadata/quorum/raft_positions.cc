// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The raft loop records how far its log is acknowledged and committed (doc/internals/formats/acknowledged.md).
// The acknowledged position is synced after the log and before the acknowledgement. Invalid bytes behind it were
// therefore never promised to anybody. The committed position is only written, so it is exact after a kill.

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

// A shortage only makes the file lag, until the next record.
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

// The log is synced up to `end`. Returns whether the file has changed.
bool RaftLoop::write_acknowledged(Offset end) {
  const auto position = position_at(end);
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
  const Offset synced = core_->log().synced_end;
  const bool is_being_synced =
      acknowledged_ && acknowledged_->offset > synced && position_at(acknowledged_->offset) == acknowledged_;
  if (!is_being_synced && write_acknowledged(synced)) check_position_file(acknowledged_file_.sync());
}

}  // namespace castellan::quorum
