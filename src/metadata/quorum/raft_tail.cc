// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What a replica does with the tail of its log that a leader with another history lacks. No two volumes are copied at
// the same offset, so every restore leaves such a tail. The replica gives it up if it changes no metadata. Otherwise
// the node stops, and keeps its log.
//
// This reads the disk on the raft loop, which has nothing else to do until the decision is made.

#include <algorithm>

#include "metadata/quorum/metadata_changes.h"
#include "metadata/quorum/raft_loop.h"
#include "metadata/quorum/recovery_epoch.h"
#include "metadata/quorum/tail_snapshots.h"
#include "metadata/raft/rebuild_advice.h"

namespace castellan::quorum {
namespace {

constexpr uint32_t tail_read_bytes = 1 << 20;

struct DivergingTail {
  Offset start;  // of its first batch
  MetadataChanges changes;
};

Result<DivergingTail> read_diverging_tail(log::Log& log, Offset from) {
  DivergingTail tail{.start = from};
  for (int64_t next = from.value; next < log.log_end_offset();) {
    TRY(const auto piece, log.read(next, tail_read_bytes, log.log_end_offset(), true));
    TRY(const Bytes bytes, piece.load_checked());
    const int64_t before = next;
    record::BatchScanner scanner(bytes);
    while (const auto batch = scanner.next().value_or(std::nullopt)) {
      if (batch->base_offset() > next) break;
      tail.start = std::min(tail.start, Offset{batch->base_offset()});
      TRY_VOID(tail.changes.add(*batch));
      next = batch->next_offset();
    }
    if (next == before) return fail(ErrorCode::CORRUPT_MESSAGE, "offset {} is missing", next);
  }
  return tail;
}

// `common_end` is nothing if the log cannot be truncated where it diverges.
std::unexpected<Error> keep_log(std::string_view reason, std::optional<Offset> common_end, bool needs_recovery) {
  return fail(ErrorCode::KAFKA_STORAGE_ERROR,
              "{}. This node keeps its log. {}. To give up this node's changes instead, {}run `castellan quorum "
              "drop-metadata --config FILE --yes{}` on this node{}, and start it. With --dry-run in place of --yes, "
              "that command shows all changes",
              reason, raft::rebuild_advice,
              needs_recovery ? "rebuild the quorum from a controller's log, and start this node once. Then " : "",
              common_end ? fmt::format(" --from-offset {}", *common_end) : "",
              common_end ? "" : " while the other voters have a leader");
}

std::string contradiction_text(const raft::OtherHistory& history) {
  return fmt::format("the metadata logs of this node and of leader {} (epoch {}) contradict each other: {}",
                     history.leader, history.epoch, history.evidence);
}

}  // namespace

// The decision waits for the metadata loop, which may still be loading a snapshot that is to be deleted.
void RaftLoop::on_other_history(raft::OtherHistory history) {
  if (std::exchange(is_checking_tail_, true)) return;
  surroundings_.metadata.post([this, history = std::move(history), last = core_->log().last()] {
    surroundings_.raft.post([this, history, last] {
      const bool is_current = std::holds_alternative<raft::Follower>(core_->role()) &&
                              core_->epoch() == history.epoch && core_->log().last() == last;
      if (is_current && !failed_ && !shut_down_) check_tail(history);
      is_checking_tail_ = false;
    });
  });
}

void RaftLoop::check_tail(const raft::OtherHistory& history) {
  const auto end = find_end_without_changes(history);
  if (!end) {
    return fail_node(fmt::format("{}. {}", contradiction_text(history), end.error().message));
  }
  // A broker that serves cannot go back to an earlier offset of the metadata.
  const Offset applied = std::max(committed_, core_->log().latest_snapshot().value_or(raft::SnapshotId{}).offset);
  if (committed_.value >= 0 && applied > *end) {
    return fail_node(fmt::format(
        "{}. The records from offset {} on change no metadata, but this process has applied them. Start the node "
        "again: it then gives them up",
        contradiction_text(history), *end));
  }
  print(
      logging::Level::warn,
      fmt::format("this node gives up offsets {} to {} of its metadata log, which change no metadata. Leader {} lacks "
                  "them, as after a restore from backups",
                  *end, core_->log().end - 1, history.leader));
  if (const auto discarded = discard_tail(*end); !discarded) fail_node(discarded.error().message);
}

// Returns the offset to truncate to, or the reason to keep the log.
Result<Offset> RaftLoop::find_end_without_changes(const raft::OtherHistory& history) {
  const raft::LogSummary& summary = core_->log();
  const bool is_recovered = has_recovery_between(summary.last_epoch(), history.epoch);
  const auto unknown = [is_recovered](std::string_view why) {
    return keep_log(fmt::format("It is not known which changes the leader lacks: {}", why), std::nullopt,
                    !is_recovered);
  };
  constexpr std::string_view deleted = "a snapshot has replaced the records";
  const auto check_truncation = [&](Offset end) -> Result<void> {
    const auto base = latest_snapshot_until(end);
    // One batch must remain: its comparison shows whether the histories were equal up to there.
    if (summary.start.value > 0 && (!base || end <= summary.start))
      return fail(ErrorCode::KAFKA_STORAGE_ERROR, "{}", deleted);
    if (!base || base == summary.latest_snapshot()) return {};
    return check_snapshot(surroundings_.files, folder_, {base->offset.value, base->epoch.value});
  };

  const Offset from = history.diverges_at.value_or(summary.end);
  if (from < summary.start || from >= summary.end) return unknown(deleted);
  const auto tail = read_diverging_tail(*log_, from);
  if (!tail) return unknown(tail.error().message);
  const auto truncation = check_truncation(tail->start);
  if (!tail->changes.empty()) {
    const auto common_end = truncation && tail->start.value > 0 ? std::optional(tail->start) : std::nullopt;
    // Without a truncation, no later comparison shows whether the leader lacks earlier changes too.
    return keep_log(fmt::format("The leader lacks these changes{}: {}", truncation ? "" : ", and perhaps earlier ones",
                                tail->changes.text()),
                    common_end, !is_recovered && (tail->changes.needs_recovery() || !common_end));
  }
  if (!truncation) return unknown(truncation.error().message);
  return tail->start;
}

std::optional<raft::SnapshotId> RaftLoop::latest_snapshot_until(Offset end) const {
  std::optional<raft::SnapshotId> latest;
  for (const raft::SnapshotId id : core_->log().snapshots) {
    if (id.offset <= end && id != raft::bootstrap_snapshot) latest = id;
  }
  return latest;
}

// The log is truncated last. After a crash a later snapshot or committed position would bring the old end back.
Result<void> RaftLoop::discard_tail(Offset end) {
  TRY_VOID(delete_snapshots_after(surroundings_.files, folder_, end));
  const auto committed = position_at(std::min(end, core_->committed_position().offset));
  TRY_VOID(committed_file_.write({cluster_id_, core_config_.directory, committed.value_or(raft::LogPosition{})}));
  TRY_VOID(committed_file_.sync());

  tell([end, base = latest_snapshot_until(end)](QuorumListener& listener) { listener.on_tail_discarded(end, base); });
  same_history_until_ = MonotonicTime{INT64_MIN};
  step(raft::DiscardTail{end});
  return {};
}

}  // namespace castellan::quorum
