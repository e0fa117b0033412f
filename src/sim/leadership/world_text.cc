// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A world as a key for the search, and as a line for people.

#include <fmt/ranges.h>

#include "sim/leadership/world.h"

namespace castellan::leadership {

namespace {

class KeyWriter {
 public:
  template <class... Values>
  void add(Values... values) {
    (key_.push_back(static_cast<char>(values)), ...);
  }
  void add_set(std::span<const NodeId> ids) {
    unsigned bits = 0;
    for (const NodeId id : ids) bits |= 1U << id.value;
    add(bits);
  }
  void add_epoch(int32_t epoch) { epochs_.push_back(epoch); }
  void add_records(const Records& records) {
    add(records.size());
    epochs_.insert(epochs_.end(), records.begin(), records.end());
  }
  void add_report(const wire::LogReport& report) {
    add(report.condition, report.end.offset, report.end.last_epoch_start, report.history.high_watermark,
        report.history.is_incomplete);
    add_epoch(report.end.last_epoch);
  }
  void add_replica(const HostedReplica& hosted, const image::Partition& partition) {
    add(hosted.state.high_watermark(), hosted.inherited_end, hosted.replica.cannot_write(),
        hosted.replica.has_resigned());
    for (const NodeId id : partition.replicas()) {
      const partition::FollowerProgress* follower = hosted.state.follower(id);
      // Outside the ISR, a follower's next fetch replaces its offset before that is used.
      if (follower && image::contains(partition.isr(), id)) add(follower->log_end);
      if (follower && image::contains(partition.adding(), id)) add(follower->leader_end_at_last_fetch);
    }
  }
  // Each epoch is written as its rank.
  std::string finish() {
    for (const int32_t epoch : epochs_)
      add(std::ranges::count_if(epochs_, [epoch](int32_t other) { return other < epoch; }));
    return std::move(key_);
  }

 private:
  std::string key_;
  std::vector<int32_t> epochs_;
};

}  // namespace

std::string World::key() const {
  const image::Partition& partition = controller_.partition();
  const Budget& budget = bounds_.budget;
  KeyWriter key;
  key.add(partition.leader().value, partition.recovery(), last_leader_.value, has_lost_unsynced_, liar_.value,
          partition.replicas().size());
  for (const NodeId id : partition.replicas()) key.add(id.value);
  for (const auto ids :
       {partition.isr(), partition.elr(), partition.last_known_elr(), partition.adding(), partition.removing()})
    key.add_set(ids);
  // The comparison knows the epoch before a leaderless one.
  key.add_epoch(partition.leader_epoch().value - (partition.leader() == no_node ? 1 : 0));
  key.add_records(committed_);
  key.add_records(has_copy_of_given_up() ? given_up_ : Records{});
  for (const ExploredBroker& each : brokers_) {
    if (!image::contains(partition.replicas(), each.id)) continue;
    const Disk& disk = each.disk;
    const DirectoryId assigned = partition.directory_of(each.id);
    const bool has_report = each.last_report && each.last_report->leader_epoch == partition.leader_epoch().value;
    // A stopped broker joins neither list, and its marker matters only in them.
    const bool is_listed = image::contains(partition.isr(), each.id) || image::contains(partition.elr(), each.id);
    key.add(each.is_running, each.sends_heartbeats, controller_.broker(each.id).fenced, has_report, disk.high_watermark,
            disk.folder, disk.is_clean && (is_listed || budget.lost_records + budget.lying_disks > 0),
            assigned == disk.directory, assigned == directory_lost, assigned == directory_unassigned);
    // The controller asks only of a member of the ISR whether it is silent.
    if (image::contains(partition.isr(), each.id))
      key.add(controller_.presence(each.id), each.has_contacted_controller);
    if (bounds_.syncs) {
      key.add(controller_.is_expected(each.id), disk.has_journal);
      if (budget.lost_records > 0 || budget.lying_disks > 0) key.add(disk.reported_end);
    }
    key.add_records(disk.records);
    if (has_report) key.add_report(*each.last_report);
    if (each.hosted) key.add_replica(*each.hosted, partition);
  }
  return key.finish();
}

std::string World::text() const {
  const image::Partition& partition = controller_.partition();
  std::string text = fmt::format("leader {} in epoch {}, ISR [{}], ELR [{}], committed [{}]", partition.leader(),
                                 partition.leader_epoch(), fmt::join(partition.isr(), " "),
                                 fmt::join(partition.elr(), " "), fmt::join(committed_, " "));
  for (const NodeId id : partition.replicas()) {
    const ExploredBroker& each = broker(id);
    text += fmt::format("; {}: [{}]{}{}", id, fmt::join(each.disk.records, " "),
                        each.disk.has_folder() ? "" : " no folder", each.is_running ? "" : " down");
  }
  return text;
}

std::string Event::text() const {
  constexpr std::array names{"append",        "fetch",
                             "shrink ISR",    "stop",
                             "crash",         "unnoticed crash",
                             "fence",         "start",
                             "lose record",   "lose synced record",
                             "replace disk",  "remove disk",
                             "delete folder", "fill disk",
                             "free disk",     "move replica",
                             "drop replica",  "cancel reassignment",
                             "fail over",     "find controller",
                             "timeout",       "crash all",
                             "stop all",      "end sessions"};
  const char* name = names.at(static_cast<size_t>(kind));
  return broker == no_node ? name : fmt::format("{} {}", name, broker);
}

}  // namespace castellan::leadership
