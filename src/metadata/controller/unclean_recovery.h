// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What the active controller knows of the logs of leaderless partitions, and for how long it has waited for more
// (doc/internals/protocols/unclean-recovery.md). log_comparison.h decides.
//
//   recovery.on_heartbeat(image, broker, reports);
//   const Verdict verdict = recovery.choose_leader(context, topic, key, partition, rules, RecoveryMode::safe);
//   for (const PartitionKey& key : recovery.tick(image)) ...choose again...    // every check_interval
//
// Nothing of this is in the metadata log. A new controller starts empty, and the brokers report again. A report counts
// for one leader epoch, and until a new registration of its broker is accepted.
//
// Owner: Controller. Pure; one thread.

#pragma once

#include <map>

#include "metadata/controller/log_comparison.h"
#include "metadata/controller/partition_change.h"

namespace castellan::controller {

class UncleanRecovery {
 public:
  // Waits are counted in ticks, so the time in which the controller itself was paused does not count.
  static constexpr std::chrono::milliseconds check_interval{500};

  explicit UncleanRecovery(Duration timeout) : timeout_(timeout) {}

  // `reports` is nothing if the broker cannot report. Returns those that are current. One with a lost epoch is not
  // compared: the caller raises the partition's epoch (lost_epochs.h), and the broker reports again.
  std::vector<wire::LogReport> on_heartbeat(const Image& image, const image::BrokerRegistration& broker,
                                            const std::optional<std::vector<wire::LogReport>>& reports);
  bool can_report(NodeId broker) const;
  // Forgets the broker's reports. Its registration can start an election while the image still has its old epoch.
  void on_restart(NodeId broker);
  // A broker has assigned its replica of a leaderless partition to a directory. If `is_replaced`, it no longer has the
  // previous one. That is all that the controller learns of the disk of a broker that cannot report.
  void on_assignment(const PartitionKey& key, NodeId broker, bool is_replaced);

  // `partition` has no leader, and no member of its ISR or ELR can lead without a comparison.
  Verdict choose_leader(const Context& context, const image::Topic& topic, const PartitionKey& key,
                        const PartitionState& partition, const PartitionRules& rules, RecoveryMode mode);
  // A broker that sends heartbeats has not reported this leaderless partition yet.
  bool expects_report(const Context& context, const PartitionKey& key) const;

  bool is_idle() const { return partitions_.empty(); }
  // Forgets the partitions that have a leader, and returns those for which choose_leader is due.
  std::vector<PartitionKey> tick(const Image& image);
  // Adds the log lines and counts of the choices since the last call.
  void explain(ControllerResult& result);

 private:
  struct Report {
    BrokerEpoch broker_epoch;
    wire::LogReport log;
  };
  struct Leaderless {
    std::map<NodeId, Report> reports;
    NodeIds replaced;
    Verdict verdict;  // the last one
    Duration waited{};
    bool is_due = false;
  };

  Candidate candidate(const Context& context, const Leaderless& known, const PartitionState& partition,
                      NodeId id) const;
  void note(std::string_view topic, int32_t index, const Comparison& comparison, const Verdict& verdict);

  Duration timeout_;
  std::map<NodeId, bool> can_report_;  // by each broker's last heartbeat
  std::map<PartitionKey, Leaderless> partitions_;
  std::vector<std::string> notes_;
  size_t omitted_notes_ = 0;
  size_t empty_elections_ = 0;
};

// As change_partition. If that leaves no leader, the logs are compared where the partition's state, the topic's setting
// or `is_forced` allow it.
std::optional<MetadataRecord> change_or_recover_partition(const Context& context, const image::Topic& topic,
                                                          const PartitionKey& key, const PartitionState& now,
                                                          const PartitionTarget& target, const PartitionRules& rules,
                                                          bool is_forced = false);

}  // namespace castellan::controller
