// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The active controller of an explored world, with one topic of one partition. It runs the server's handlers, and
// commits their records at once. Its clock stands still, so a session ends only by `fence` or `end_sessions`.
//
// A value: a copy is an independent controller. One thread.

#pragma once

#include "metadata/controller/heartbeats.h"
#include "metadata/controller/unclean_recovery.h"
#include "replica/state/partition_state.h"

namespace castellan::leadership {

// Why the partition needs two copies.
enum class TwoCopies : uint8_t {
  by_default,
  in_leaders_only,  // The controller does not know that default.
  chosen,           // min.insync.replicas=2, also with two replicas
};

// What a registration says of the broker's previous run.
enum class PreviousRun : uint8_t {
  unknown,
  stopped,   // cleanly
  synced,    // It has crashed, and has synced the topic.
  unsynced,  // It has crashed, and has synced only other topics.
};

class ExploredController {
 public:
  ExploredController(bool has_elr, TwoCopies two_copies);

  const image::Partition& partition() const;
  const image::BrokerRegistration& broker(NodeId id) const { return *image_.cluster.broker(id); }
  controller::Heartbeats::Presence presence(NodeId id) const { return heartbeats_.presence(broker(id)); }
  bool is_expected(NodeId id) const { return heartbeats_.is_expected(id, {}); }
  std::optional<int32_t> chosen_min_isr() const {
    return two_copies_ == TwoCopies::chosen ? std::optional(2) : std::nullopt;
  }
  // Returns how many replicas the ISR and the ELR keep together.
  int32_t elr_size() const;
  Offset last_offset() const { return image_.last_offset; }

  // Brokers 1, 2 and 3 are the replicas.
  void create_topic(const std::vector<DirectoryId>& directories);
  // Returns false if the registration must wait for a silent broker.
  bool register_broker(NodeId id, DirectoryId directory, PreviousRun run);
  void heartbeat(NodeId id, std::optional<wire::LogReport> report);
  void fence(NodeId id);
  // The sessions of these brokers expire at the same moment.
  void end_sessions(const std::vector<NodeId>& ids);
  void assign(NodeId id, DirectoryId directory);
  ErrorCode alter_partition(NodeId leader, const partition::AlterPartition& change);
  // Nothing cancels the reassignment.
  void reassign(std::optional<std::vector<int32_t>> replicas);
  // The longest timeout of the comparison passes.
  void pass_timeout();
  void fail_over();

 private:
  controller::Context context();
  controller::Reply commit(controller::ControllerResult result);

  TwoCopies two_copies_;
  image::Image image_;
  controller::Heartbeats heartbeats_{std::chrono::seconds(1)};
  controller::UncleanRecovery recovery_{controller::UncleanRecovery::check_interval};
};

}  // namespace castellan::leadership
