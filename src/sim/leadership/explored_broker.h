// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A broker of an explored world. Its disk is a model. Its decisions are the server's: PartitionState, Replica,
// eligibility.h and the truncation by leader epochs. This class connects them as store::ReplicaManager does.
//
// A value. One thread.

#pragma once

#include "log/leader_epochs.h"
#include "replica/state/eligibility.h"
#include "sim/leadership/explored_controller.h"

namespace castellan::leadership {

// The leader epoch of each record. An offset and an epoch identify a record.
using Records = std::vector<int32_t>;

// What outlives a process.
struct Disk {
  DirectoryId directory;
  Records records;
  int64_t high_watermark = 0;  // the checkpoint
  partition::FolderState folder = partition::FolderState::absent;
  bool is_clean = false;  // It has the marker of a clean shutdown.
  bool has_journal = false;
  int64_t reported_end = 0;  // A broker that syncs loses no record below it, unless the disk lies.

  bool has_folder() const { return has_live_folder(folder); }
};

// What a running broker keeps of its replica.
struct HostedReplica {
  partition::PartitionState state;
  partition::Replica replica;
  int64_t inherited_end = 0;  // of a log whose stored high watermark may be too low
};

// A step of the world takes longer than this, so a follower is caught up only while it has the whole log.
inline constexpr std::chrono::seconds replica_lag_max{30};

// The arguments of each step of a broker.
struct Moment {
  ExploredController& controller;
  MonotonicTime now;
};

class ExploredBroker {
 public:
  ExploredBroker(NodeId broker_id, bool syncs_topic) : id(broker_id), syncs(syncs_topic) {}

  // Registers and opens the replica. The next `follow_metadata` unfences the broker. It stays stopped if the controller
  // refuses the registration.
  void start(const Moment& moment);
  void stop(bool is_clean, bool keeps_high_watermark);
  // It applies the controller's image, and sends what follows from that.
  void follow_metadata(const Moment& moment);

  bool is_serving() const { return hosted && disk.has_folder(); }
  void append(const Moment& moment);
  void remove_lagging_followers(const Moment& moment);
  // One request and its response, which truncates the log or brings one record.
  void fetch(const Moment& moment, ExploredBroker& leader);

  NodeId id;
  bool syncs;
  Disk disk;
  std::optional<HostedReplica> hosted;
  bool is_running = true;
  bool sends_heartbeats = true;                // It has found the active controller.
  bool has_contacted_controller = true;        // with a heartbeat or a registration
  std::optional<wire::LogReport> last_report;  // which that controller still counts

 private:
  int64_t log_end() const { return std::ssize(disk.records); }
  log::LeaderEpochCache epochs() const;
  PreviousRun previous_run() const;
  void report_offset(int64_t offset) { disk.reported_end = std::max(disk.reported_end, offset); }
  void open(const Moment& moment, bool is_new);
  void assign(const Moment& moment, DirectoryId directory);
  void review(const Moment& moment);
  void heartbeat(const Moment& moment);
  void carry_out(const Moment& moment, const partition::Effects& effects);
};

}  // namespace castellan::leadership
