// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The raft loop records how far its log is acknowledged and committed (doc/internals/formats/acknowledged.md).
// Each record is one write to the page cache, so both files are exact after the process is killed.

#include "common/logging/logger.h"
#include "metadata/quorum/raft_loop.h"

namespace castellan::quorum {

Result<void> RaftLoop::create_position_files() {
  const auto create = [this](AcknowledgedFile& file, raft::LogPosition position) -> Result<void> {
    if (surroundings_.files.exists(file.path())) return {};
    auto written = file.write({cluster_id_, core_config_.directory, position});
    return written || io::is_shortage(written.error()) ? Result<void>() : written;
  };
  if (core_config_.can_become_voter) TRY_VOID(create(acknowledged_file_, recovered_.log.last()));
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

// Runs before the actions of a step: before the acknowledgement leaves, and before the log is truncated.
void RaftLoop::record_acknowledged() {
  // A log that lacks what was acknowledged does not lower the record: it would vote after the next start.
  if (!core_config_.can_become_voter || !core_->has_what_it_acknowledged()) return;
  const raft::LogSummary& summary = core_->log();
  const Offset synced = summary.synced_end;
  const auto epoch = synced == summary.end ? summary.last_epoch() : summary.epochs.epoch_at(synced - 1);
  if (!epoch) return;
  const raft::LogPosition position{synced, *epoch};
  if (acknowledged_ == position || !write_position(acknowledged_file_, position)) return;
  const bool is_lowered = acknowledged_ && synced < acknowledged_->offset;
  acknowledged_ = position;
  // After a power failure the higher position would turn a torn write into damage.
  acknowledged_is_synced_ = is_lowered && check_position_file(acknowledged_file_.sync());
}

void RaftLoop::sync_acknowledged() {
  next_acknowledged_ = now().monotonic + acknowledged_period;
  if (syncing_acknowledged_ || std::exchange(acknowledged_is_synced_, true)) return;
  syncing_acknowledged_ = true;
  surroundings_.workers.post([this] {
    surroundings_.raft.post([this, synced = acknowledged_file_.sync()] {
      syncing_acknowledged_ = false;
      // An operator may have removed the file.
      if (synced || !io::is_not_found(synced.error())) check_position_file(synced);
      maybe_finish_stop();
    });
  });
}

}  // namespace castellan::quorum
