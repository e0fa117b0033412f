// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Reports to the controller where this broker's logs of leaderless partitions end
// (doc/internals/protocols/unclean-recovery.md).
//
// Each heartbeat carries a bounded number of reports. New ones go first, and Lifecycle does not wait for its interval
// while there are any. The other heartbeats repeat the reports in turn, which covers a log that changes its condition.
//
// Owner: Lifecycle. Reactor 0.

#pragma once

#include <map>
#include <set>

#include "protocol/wire/log_reports.h"

namespace castellan::broker {

class Broker;

class LogReporter {
 public:
  static constexpr size_t reports_per_heartbeat = 2000;

  explicit LogReporter(Broker& broker) : broker_(broker) {}

  // The broker's image is applied to all partitions.
  void on_image();
  // The controller may lack the reports that were sent.
  void repeat_all();
  // The log can be read again.
  void repeat(const TopicIdPartition& id);
  bool has_unsent() const { return !unsent_.empty(); }
  // Returns the reports for the next heartbeat.
  std::vector<wire::LogReport> take();

 private:
  void add_report(const TopicIdPartition& id, std::vector<wire::LogReport>& reports);

  Broker& broker_;
  std::map<TopicIdPartition, int32_t> leaderless_;  // with their partition epochs
  std::set<TopicIdPartition> unsent_;
  TopicIdPartition last_repeated_;
};

}  // namespace castellan::broker
