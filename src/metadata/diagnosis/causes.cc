// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/diagnosis/causes.h"

#include <fmt/format.h>

#include <algorithm>

#include "metadata/diagnosis/history.h"
#include "system/io/space_limited_files.h"

namespace castellan::diagnosis {
namespace {

constexpr int64_t mebibyte = 1 << 20;
constexpr int64_t ample_bytes = 10'240 * mebibyte;  // however large the disk is
// A throttle pauses a copy for up to its window, which is 11 s by default.
constexpr std::chrono::seconds max_throttle_pause{60};
// A throttle does not explain a pause if its rate allows the missing bytes so many times per second.
constexpr int64_t ample_rate_factor = 10;

std::string with_runbook(std::string_view action, std::string_view page) {
  return fmt::format("{}. See doc/operations/runbooks/{}.md.", action, page);
}

constexpr std::string_view forced_election =
    "To continue without the records that only an unavailable replica has, run kafka-leader-election.sh "
    "--election-type unclean";

bool has_sizes(const Directory& directory) {
  return directory.is_online && directory.total_bytes > 0 && directory.free_bytes >= 0;
}

int64_t reserve_of(const Directory& directory) {
  return static_cast<int64_t>(io::reserve_bytes({.total_bytes = static_cast<uint64_t>(directory.total_bytes)}));
}

// The broker has no open log for the replica, or the metadata says so.
Explanation explain_unopened(const Broker& broker, NodeId id) {
  const auto offline = std::ranges::find(broker.directories, false, &Directory::is_online);
  if (offline != broker.directories.end()) return explain_offline_directory(id, *offline);
  if (!broker.directories.empty() && std::ranges::all_of(broker.directories, is_full))
    return explain_space(id, broker.directories.front());
  return {id, reason::offline_replica,
          fmt::format("Broker {} is running, but its replica is offline or is still being recovered.", id),
          with_runbook("Search that broker's log for the partition's name", "offline-replicas")};
}

struct Throttle {
  int64_t rate = no_throttle;
  Explanation explanation;
};

std::optional<Throttle> throttle_of(const Cluster& cluster, const Replica& leader, const Replica& follower) {
  const int64_t sending = leader.is_throttled_as_leader ? cluster.broker(leader.broker).leader_rate : no_throttle;
  const int64_t receiving =
      follower.is_throttled_as_follower ? cluster.broker(follower.broker).follower_rate : no_throttle;
  const int64_t rate = std::min(sending, receiving);
  if (rate == no_throttle) return std::nullopt;
  const bool is_at_leader = sending < receiving;
  const NodeId owner = is_at_leader ? leader.broker : follower.broker;
  const std::string key = fmt::format("{}.replication.throttled.rate", is_at_leader ? "leader" : "follower");
  Explanation explanation{
      follower.broker, reason::throttle,
      fmt::format("A replication throttle limits the copy to broker {}: {} is {} on broker {}.", follower.broker, key,
                  rate == hidden_rate ? "set" : fmt::format("{} bytes per second", rate), owner),
      fmt::format("If that is too slow, raise or delete it: kafka-configs.sh --bootstrap-server ADDRESS --alter "
                  "--entity-type brokers "
                  "--entity-name {} --delete-config {}. For a cluster-wide default, use --entity-default.",
                  owner, key)};
  return Throttle{rate, std::move(explanation)};
}

// The follower and its leader are running, and both can append.
Explanation explain_copy(const Cluster& cluster, const Replica& leader, const Replica& follower) {
  const NodeId id = follower.broker;
  if (!follower.restart_obstacle.empty()) {
    return {id, reason::remote_storage,
            fmt::format("The replica on broker {} waits for the remote storage: {}.", id, follower.restart_obstacle),
            with_runbook("Run the doctor on that broker's configuration", "remote-storage")};
  }
  const bool is_behind = follower.bytes >= 0 && follower.bytes < leader.bytes;
  auto throttle = throttle_of(cluster, leader, follower);
  const Duration idle_for = is_behind ? cluster.broker(id).idle_for : Duration();
  if (throttle && idle_for < confirmation_time) return throttle->explanation;
  if (throttle && idle_for < max_throttle_pause &&
      (throttle->rate == hidden_rate || throttle->rate / ample_rate_factor < cluster.missing_bytes)) {
    throttle->explanation.cause +=
        " No bytes were copied during the check: the throttle has paused the copy, or the copy is stalled.";
    throttle->explanation.remedy +=
        " If the replica still gets no bytes, search the follower's log for \"is not copied from broker\".";
    return throttle->explanation;
  }
  if (idle_for >= confirmation_time) {
    return {id, reason::stalled,
            fmt::format("Broker {} is behind the leader, broker {}, and its replica does not grow. The admin APIs do "
                        "not show why.",
                        id, leader.broker),
            with_runbook("Search its log for \"is not copied from broker\". Check the listener, the certificates and "
                         "the ACLs between both brokers",
                         "under-replicated")};
  }
  if (follower.is_adding && !cluster.lacks_quorum_leader) {
    return {id, reason::reassignment, fmt::format("A reassignment is adding a replica on broker {}.", id),
            "Wait until it ends. kafka-reassign-partitions.sh --list shows the reassignments."};
  }
  if (is_behind) {
    return {id, reason::lagging, fmt::format("Broker {} is lagging: its log is smaller than the leader's.", id),
            with_runbook("Wait while it catches up. If the lag grows, check its disk, network and CPU",
                         "under-replicated")};
  }
  if (cluster.lacks_quorum_leader) return explain_lost_quorum();
  const bool has_both_sizes = follower.bytes >= 0 && leader.bytes >= 0;
  return {id, reason::unknown,
          fmt::format("The reason is unknown: broker {} is running, and {}.", id,
                      has_both_sizes ? "its log is not smaller than the leader's" : "the logs' sizes are not known"),
          with_runbook("A replica that has just caught up rejoins within seconds. Otherwise read that broker's log",
                       "under-replicated")};
}

std::optional<Explanation> replica_fault(const Cluster& cluster, const Replica& replica) {
  if (auto fault = broker_fault(cluster, replica.broker)) return fault;
  if (auto fault = storage_fault(cluster, replica)) return fault;
  if (!replica.is_offline) return std::nullopt;
  // Its log is open, so the broker has resigned (doc/operations/recovery.md#resigning).
  return Explanation{
      replica.broker, reason::offline_replica,
      fmt::format("Broker {} has reported its replica as offline. It does that when the replica is damaged or its disk "
                  "was full.",
                  replica.broker),
      with_runbook("It returns by itself when it is repaired and has caught up. That broker's log has the details",
                   "corrupt-partitions")};
}

}  // namespace

// The broker's own rule: LogDirectories::has_space().
bool is_full(const Directory& directory) {
  return has_sizes(directory) && directory.free_bytes < reserve_of(directory) + mebibyte;
}

bool is_filling(const Directory& directory) {
  return has_sizes(directory) && directory.free_bytes < std::min(directory.total_bytes / 10, ample_bytes);
}

Explanation explain_lost_quorum() {
  return {
      no_node, reason::no_quorum_leader,
      "The quorum has no leader, or its leader cannot be reached. No partition can change its leader or its ISR, and "
      "the brokers' metadata may be outdated.",
      with_runbook("Start a majority of the voters. If they are running, run the doctor on their configurations",
                   "no-active-controller")};
}

Explanation explain_space(NodeId broker, const Directory& directory) {
  const std::string space =
      fmt::format("{} MiB of {} MiB are free", directory.free_bytes / mebibyte, directory.total_bytes / mebibyte);
  const std::string remedy = with_runbook("Enlarge the disk, lower a retention or move replicas away", "full-disk");
  if (!is_full(directory)) {
    return {broker, reason::low_space,
            fmt::format("The disk of {} on broker {} is nearly full: {}.", directory.path, broker, space), remedy};
  }
  return {broker, reason::full_disk,
          fmt::format("The disk of {} on broker {} is full: {}, and Castellan keeps {} MiB as a reserve.",
                      directory.path, broker, space, reserve_of(directory) / mebibyte),
          remedy};
}

Explanation explain_offline_directory(NodeId broker, const Directory& directory) {
  return {broker, reason::offline_directory,
          fmt::format("Broker {} is running, but its log directory {} is offline.", broker, directory.path),
          with_runbook("That broker's log has the error. Repair or replace the disk, and restart the broker",
                       "failed-disk")};
}

std::optional<Explanation> broker_fault(const Cluster& cluster, NodeId id) {
  using enum Broker::State;
  const Broker& broker = cluster.broker(id);
  switch (broker.state) {
    case running: break;
    case stopping:
      return Explanation{id, reason::broker_stopping, fmt::format("Broker {} is shutting down.", id),
                         "Start it again when it has stopped."};
    case fenced:
      return Explanation{
          id, reason::broker_fenced,
          fmt::format("Broker {} is fenced: it is stopped or starting, or it cannot reach the controllers.", id),
          with_runbook("Start it. If it is running, run the doctor on its configuration", "broker-fenced")};
    case down:
      return Explanation{id, reason::broker_down, fmt::format("Broker {} is down: its port refuses connections.", id),
                         with_runbook("Start it", "node-down")};
    case unreachable:
      return Explanation{id, reason::broker_unreachable,
                         fmt::format("Broker {} is not fenced, but does not respond: {}.", id, broker.contact_error),
                         with_runbook("Check its process, its advertised address and the firewall", "node-down")};
    case lacks_listener:
      return Explanation{
          id, reason::missing_listener,
          fmt::format("Broker {} is running, but has no listener {}. It cannot be reached or examined through that "
                      "listener.",
                      id, cluster.listener),
          fmt::format("Add {} to its listeners and advertised.listeners, or use a listener that every broker has.",
                      cluster.listener)};
    case unlisted:
      return Explanation{
          id, reason::broker_unlisted,
          fmt::format("The cluster does not list broker {}: it is stopped or unregistered, or has no listener {}.", id,
                      cluster.listener),
          "If it was unregistered, restart it. If it is running without that listener, add the listener. Otherwise "
          "start it, or move its replicas to other brokers."};
  }
  return std::nullopt;
}

std::optional<Explanation> storage_fault(const Cluster& cluster, const Replica& replica) {
  const NodeId id = replica.broker;
  const Broker& broker = cluster.broker(id);
  if (!replica.directory || *replica.directory >= broker.directories.size()) {
    const bool is_missing = replica.missing_for && *replica.missing_for >= confirmation_time;
    if (replica.is_offline || is_missing) return explain_unopened(broker, id);
    return std::nullopt;
  }
  if (const Directory& directory = broker.directories[*replica.directory]; is_full(directory))
    return explain_space(id, directory);
  return std::nullopt;
}

Explanation why_not_leader(const Cluster& cluster, const Partition& partition, const Replica& replica) {
  if (auto fault = replica_fault(cluster, replica)) {
    fault->remedy += " " + with_runbook(forced_election, "offline-partitions");
    return *fault;
  }
  const NodeId id = replica.broker;
  const auto may_lead = [](const Replica& one) { return one.is_in_sync || one.is_eligible; };
  if (!may_lead(replica) && std::ranges::any_of(partition.replicas, may_lead)) {
    return {
        id, reason::not_eligible,
        fmt::format("Broker {} is running, but may lack committed records: it is in neither the ISR nor the ELR.", id),
        with_runbook(fmt::format("Bring back a replica of the ISR or the ELR. {}", forced_election),
                     "offline-partitions")};
  }
  if (cluster.lacks_quorum_leader) return explain_lost_quorum();
  return {
      id, reason::unknown,
      fmt::format("Broker {} is running, and it is unknown why it does not lead. The controller may be waiting to "
                  "compare the replicas' logs.",
                  id),
      with_runbook(fmt::format("Check that the quorum has a leader, and search its log for \"Unclean recovery of\" and "
                               "\"Comparison of the logs of\". {}",
                               forced_election),
                   "offline-partitions")};
}

Explanation why_out_of_sync(const Cluster& cluster, const Partition& partition, const Replica& replica) {
  if (auto fault = replica_fault(cluster, replica)) return *fault;
  const Replica* leader = partition.replica(partition.leader);
  if (leader == nullptr) return explain_copy(cluster, Replica{.broker = partition.leader}, replica);
  std::optional<Explanation> fault;
  if (cluster.broker(leader->broker).state == Broker::State::down) fault = broker_fault(cluster, leader->broker);
  else if (!leader->directory)
    fault = storage_fault(cluster, *leader);  // A leader on a full disk still serves fetches.
  if (!fault) return explain_copy(cluster, *leader, replica);
  return {replica.broker, reason::leader_unavailable,
          fmt::format("Broker {} cannot copy from the leader. {}", replica.broker, fault->cause), fault->remedy};
}

}  // namespace castellan::diagnosis
