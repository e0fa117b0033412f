// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What the seed chooses for the balancer, and the checks of its moves. They read only the metadata. One thread.

#pragma once

#include <set>

#include "common/base/prng.h"
#include "metadata/image/image.h"
#include "sim/checkers/report.h"
#include "sim/schedule.h"

namespace castellan::sim {

struct BalancePlan {
  static constexpr int min_isr = 2;
  static constexpr std::chrono::milliseconds interval{200};

  int brokers = 4;
  int racks = 0;
  int first_brokers = 3;  // They have the partitions at first.
  int idle_partitions = 0;
  bool is_full = false;  // The other mode is repair.
  int max_moves = 1;
  int64_t throttle = 0;
  std::chrono::milliseconds failure_time{};

  static BalancePlan of(Prng& random);
  // The lines of that broker's server.properties.
  std::string properties_of(int broker) const;
  config::ConfigMap settings() const;
};

class BalanceChecker {
 public:
  static constexpr int no_command = 0;

  BalanceChecker(const BalancePlan& plan, const Schedule& schedule, Report& report)
      : plan_(plan), schedule_(schedule), report_(report) {}

  void on_change(const image::Image& before, const image::Image& after, bool is_timer);
  // The next changes are requests of that operator's command.
  void set_command(int number) { command_ = number; }
  // A command measures the disks itself. The controller needs a report, which has arrived if `is_reported` is set.
  void on_disk_filled(NodeId broker, bool is_reported) { full_disks_[broker] = is_reported; }
  void on_disk_freed(NodeId broker) { full_disks_.erase(broker); }
  // The brokers to which the controller or a command copies a replica.
  std::set<NodeId> receivers(const image::Image& image) const;
  // What the balancer has still to do; empty if nothing.
  std::string unfinished(const image::Image& image) const;
  // The changes of replica lists so far.
  int changes() const { return changes_; }

 private:
  void check_change(const std::string& name, const image::Partition& before, const image::Partition& after);
  void check_start(const image::Image& image, const image::Topic& topic, int32_t index, const image::Partition& before);
  void check_cause(const image::Image& image, const std::string& name, const image::Partition& now);
  void check_throttles(const image::Image& image);
  bool has_many_fenced_brokers(const image::Image& image) const;
  std::string misplaced(const image::Image& image, const image::Partition& partition) const;

  const BalancePlan& plan_;
  const Schedule& schedule_;
  Report& report_;
  std::map<NodeId, MonotonicTime> fenced_at_;
  std::map<image::PartitionKey, int> started_by_;  // of the running moves. no_command: the controller
  std::map<NodeId, bool> full_disks_;
  int command_ = no_command;
  int changes_ = 0;
};

}  // namespace castellan::sim
