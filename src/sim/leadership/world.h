// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// One state of a partition with its brokers and its controller, and the events that lead to the next states
// (doc/internals/leadership-explorer.md).
//
// A value. One thread.

#pragma once

#include "sim/leadership/explored_broker.h"

namespace castellan::leadership {

// How often each kind of event may still occur. Starts, stops, fetches, ISR changes and timeouts have no limit.
struct Budget {
  int records = 0;
  int lost_records = 0;  // A crashed broker loses its last record, which it had not synced.
  int lying_disks = 0;   // The same with a record that it has synced and reported.
  int lost_disks = 0;    // A disk is replaced or removed, or a folder is deleted.
  int full_disks = 0;
  int reassignments = 0;
  int failovers = 0;
  int unnoticed_crashes = 0;  // The controller fences the broker in a later step, and may elect it until then.
  int outages = 0;            // All brokers crash or stop together with the controller.

  // It allows each sequence of events that `other` allows.
  bool includes(const Budget& other) const;
};

struct Bounds {
  Budget budget;
  bool starts_with_record = true;  // All replicas have one committed record, which the budget does not count.
  bool has_elr = true;
  bool syncs = false;  // A broker syncs each offset before it reports that. Otherwise the topic has opted out.
  bool has_clean_stops = true;
  bool keeps_high_watermarks = true;  // Otherwise each start finds a checkpoint of 0.
  bool starts_growing = false;        // Broker 1 has the only replica, and a reassignment adds 2 and 3.
  bool has_cancellations = true;
  bool checks_recovery = true;      // It triples the time of a search.
  bool loses_only_folders = false;  // No disk is replaced or removed.
  TwoCopies two_copies = TwoCopies::by_default;
};

struct Event {
  enum class Kind : uint8_t {
    append,
    fetch,
    shrink_isr,
    stop,
    crash,
    unnoticed_crash,
    fence,
    start,
    lose_record,
    lose_synced_record,
    replace_disk,
    remove_disk,
    delete_folder,
    fill_disk,
    free_disk,
    move_replica,
    drop_replica,
    cancel_reassignment,
    fail_over,
    find_controller,
    timeout,
    crash_all,
    stop_all,
    end_sessions,  // of all stopped brokers at once, so that the controller chooses the order; only in a recovery
  };

  Kind kind = Kind::timeout;
  NodeId broker = no_node;

  std::string text() const;
};

// The state that lasts once the faults have ended.
enum class Outcome : uint8_t {
  serves,                      // The partition has a leader, and each running replica is in the ISR.
  waits_for_complete_replica,  // The broker that is gone is in the ISR or the ELR, or is the last leader.
  waits_for_records,           // Each election may give up committed records that a disk has.
  stuck,
};

class World {
 public:
  explicit World(const Bounds& bounds);

  std::vector<Event> possible_events() const;
  // Returns the promise that the event breaks, or an empty text.
  std::string step(const Event& event);

  const Budget& budget() const { return bounds_.budget; }
  // Worlds with equal keys and budgets have the same futures. Only the order of epochs counts, so the keys are finite.
  std::string key() const;
  std::string text() const;

  // --- world_recovery.cc. `gone` is a stopped broker that never returns, or no_node.
  std::vector<NodeId> stopped_replicas() const;
  // Returns the events that are no faults, in the order in which a recovery tries them.
  std::vector<Event> recovery_events(NodeId gone) const;
  // Requires that none of those events changes this state.
  Outcome outcome(NodeId gone) const;
  // Returns true if the metadata of this state permits a later wait for `gone`.
  bool depends_on(NodeId gone) const;

 private:
  ExploredBroker& broker(NodeId id) { return brokers_[id.value - 1]; }
  const ExploredBroker& broker(NodeId id) const { return brokers_[id.value - 1]; }
  void add_events_of(const ExploredBroker& each, std::vector<Event>& events) const;
  void apply(const Event& event);
  void apply_to(ExploredBroker& victim, Event::Kind kind);
  void fail_over_controller();
  void settle();

  // --- world_recovery.cc
  NodeId recorded_last_leader() const;
  bool has_reported_more(const ExploredBroker& gone) const;

  // --- world_checks.cc
  size_t committed_in(const ExploredBroker& each) const;
  bool has_copy_of_given_up() const;
  bool logs_contradict() const;
  bool has_unsettled_contradiction() const;
  void observe_leader();
  void check_recovery(const ExploredBroker& winner);
  void check_running_copies(const ExploredBroker& winner);
  void check_candidates();
  void check_availability();

  Bounds bounds_;
  ExploredController controller_;
  std::vector<ExploredBroker> brokers_;
  MonotonicTime now_;

  // These are the checker's.
  Records committed_;
  Records given_up_;  // the committed records before the last comparison that lost one
  NodeId last_leader_ = no_node;
  int32_t last_leader_epoch_ = -1;
  // A power failure has taken a committed record from the last leader, which has not started on another disk since.
  bool has_lost_unsynced_ = false;
  NodeId liar_ = no_node;    // Its disk has lost a synced record, which is committed.
  bool is_timeout_ = false;  // the present step
  bool may_lose_disks_ = bounds_.budget.lost_disks > 0;
  std::string violation_;
};

}  // namespace castellan::leadership
