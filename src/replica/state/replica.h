// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The condition of this broker's replica of a partition: whether it has a log, what is wrong with it, and whether it
// should therefore resign from the leadership and the ISR (doc/internals/protocols/replication.md).
//
//                 Opened                  Closed
//    opening  ------------>  serving  ------------>  reopening <--+
//                               ^                      |   |      | OpenPostponed
//                               +------- Opened -------+   +------+
//
//    OpenPostponed also leads from opening to reopening. Refused leads from each of the three to offline, which only a
//    new attempt to open leaves. Removed leads from anywhere to removed, which ignores all events.
//
//   const ReplicaActions actions = replica.step(Replica::Review{view});
//   if (actions.resign) ...notify the controller, and then step(Replica::Reported{...})...
//
// Pure. Each step checks the invariants. Owner: store::Partition, under its lock.

#pragma once

#include <optional>
#include <span>
#include <variant>
#include <vector>

#include "common/base/ids.h"
#include "common/base/time.h"
#include "replica/state/folder_state.h"

namespace castellan::partition {

// What a decision to resign depends on, apart from the replica's own condition.
struct ReplicaView {
  MonotonicTime now;
  NodeId self;
  NodeId leader = no_node;
  int32_t partition_epoch = 0;
  std::span<const NodeId> isr;
  size_t replicas = 0;
  bool is_lost = false;       // the metadata has this replica's directory as lost
  bool all_are_lost = false;  // and those of the others
  bool unclean_election = false;
  bool disk_hangs = false;
  std::vector<NodeId> repair_sources;  // replicas that may have what is damaged here
};

struct ReplicaActions {
  enum class Resign : uint8_t {
    until_writable,
    until_repaired,
    again,  // it has resigned, and was taken back into the ISR all the same
  };
  std::optional<Resign> resign;            // report the directory as lost
  bool rejoin = false;                     // report the real directory
  std::optional<MonotonicTime> review_at;  // another Review is due then
  bool poll_space = false;                 // SpacePollDue is due after a while
  bool all_are_lost = false;               // no replica can lead, and this one lacks acknowledged records
  bool has_recovered = false;              // it serves again after a failure
};

class Replica {
 public:
  enum class Phase : uint8_t {
    opening,    // the first attempt has not ended
    serving,    // it has a log
    reopening,  // it comes back by itself
    offline,    // it waits for the metadata, an operator or a restart
    removed,
  };
  // Why it is reopening.
  enum class Cause : uint8_t {
    planned,  // nothing has failed
    failure,  // space or descriptors were short, or a change could not be undone
    broken,   // the folder cannot be read
  };

  // --- events that change the phase
  struct Opened {  // also when a move replaces the log
    MonotonicTime now;
  };
  struct Closed {
    Cause cause = Cause::planned;
  };
  struct OpenPostponed {
    std::optional<Cause> cause;  // none: a recovery begins, and an earlier cause stays
  };
  struct Refused {};
  struct Removed {};

  // --- events of its health
  struct WriteRefused {};   // for lack of space or descriptors
  struct WritePossible {};  // an append has succeeded, or the disk has space again
  struct RecordsLost {};    // a failed sync has lost records that other replicas may have
  struct LossAccepted {};   // it goes on with what it has
  struct CaughtUp {         // as a follower, it has all that is committed
    bool can_write = false;
  };
  struct SpacePollDue {};
  struct Review {
    ReplicaView view;
  };
  struct Reported {  // its directory was reported to the controller
    MonotonicTime now;
    int32_t partition_epoch = -1;
    bool as_lost = false;
  };

  // --- events of its files
  struct FolderFound {  // by an attempt to open it; later changes are FolderEvents
    FolderState state = FolderState::whole;
  };
  struct Sealed {};  // its folder is on disk or on its way there, so it may be appended to
  struct MoveStarted {};
  struct MoveEnded {};
  // Checkpoints claim more than the log has. Tickets rise.
  struct CheckpointsLowered {
    uint64_t ticket = 0;
    bool with_recovery_point = false;
  };
  struct CheckpointsStored {
    uint64_t up_to_ticket = 0;
  };

  // --- events of replication
  struct MatchedLeader {  // a fetch has shown that its log does not diverge
    int32_t leader_epoch = -1;
  };

  using Event = std::variant<Opened, Closed, OpenPostponed, Refused, Removed, WriteRefused, WritePossible, RecordsLost,
                             LossAccepted, CaughtUp, SpacePollDue, Review, Reported, FolderFound, FolderEvent, Sealed,
                             MoveStarted, MoveEnded, CheckpointsLowered, CheckpointsStored, MatchedLeader>;
  ReplicaActions step(const Event& event);

  Phase phase() const { return phase_; }
  std::optional<Cause> reopening_cause() const { return cause_; }
  bool has_just_recovered(MonotonicTime now) const { return now < recovered_at_ + std::chrono::seconds(1); }

  bool cannot_write() const { return cannot_write_; }
  bool is_incomplete() const { return is_incomplete_; }
  bool is_healthy() const { return !cannot_write_ && !is_incomplete_; }
  // The controller was notified, or is about to be, that its directory is lost.
  bool has_resigned() const { return last_report_.as_lost; }

  // It may lack records that it has acknowledged.
  bool has_lost_records() const { return is_incomplete_ || may_lack_records(folder_); }

  FolderState folder() const { return folder_; }
  bool is_sealed() const { return is_sealed_; }
  bool is_moving() const { return is_moving_; }
  // A follower does not fetch meanwhile.
  bool awaits_checkpoints() const { return checkpoints_ticket_ != 0; }
  // A leader does not append meanwhile.
  bool awaits_recovery_point() const { return recovery_point_ticket_ != 0; }

  bool matches_leader_in(int32_t leader_epoch) const { return matched_epoch_ == leader_epoch; }

 private:
  void enter(Phase phase, std::optional<Cause> cause = std::nullopt);
  void check_invariants() const;
  // --- replica_resignation.cc
  ReplicaActions review(const ReplicaView& view);
  bool should_resign(const ReplicaView& view, bool is_blocked) const;

  Phase phase_ = Phase::opening;
  std::optional<Cause> cause_;  // Invariant: set exactly while it is reopening
  bool is_moving_ = false;      // Invariant: only while it is serving
  MonotonicTime recovered_at_{INT64_MIN};

  bool cannot_write_ = false;
  bool is_incomplete_ = false;
  bool polls_space_ = false;
  Reported last_report_{.now = MonotonicTime{INT64_MIN}};
  int resignations_in_a_row_ = 0;  // for lack of space, each soon after the last

  FolderState folder_ = FolderState::whole;  // Invariant: it has a live folder while it is serving
  bool is_sealed_ = false;
  uint64_t checkpoints_ticket_ = 0;
  uint64_t recovery_point_ticket_ = 0;  // Invariant: <= checkpoints_ticket_

  int32_t matched_epoch_ = -1;
};

}  // namespace castellan::partition
