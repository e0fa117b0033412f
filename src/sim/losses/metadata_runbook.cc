// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/losses/metadata_runbook.h"

#include "protocol/wire/messages/add_raft_voter_request.h"
#include "sim/cluster/recovery.h"
#include "sim/losses/quorum_tools.h"
#include "sim/other_history.h"

namespace castellan::sim::cluster {

namespace {

bool is_contradicted(Node& node) { return node.running() && node.fatal().contains("contradict each other"); }

const LogMirror& metadata_log_of(Node& node) {
  node.disk().log().reload(node.disk().memory(), Node::folder);
  return node.disk().log();
}

// Ends a node that is contradicted. `broker` is null for a controller.
void end_node(Environment& environment, Node& node, BrokerMachine* broker, Refusal refusal) {
  const std::string message = node.fatal();
  environment.trace("node {} exits: {}", node.id(), message);
  environment.coverage.count(Feature::refused_leaders);
  if (broker != nullptr) broker->kill();
  else node.kill();
  if (refusal == Refusal::wait || !message.contains("drop-metadata")) return;
  environment.trace("operator: drops the metadata of node {}", node.id());
  environment.coverage.count(Feature::dropped_metadata);
  const auto dropped = broker != nullptr ? run_drop_metadata(node, named_offset(message), &broker->disk().memory(),
                                                             broker->directories())
                                         : run_drop_metadata(node, named_offset(message), nullptr, {});
  if (!dropped) environment.report.violate("runbook", "drop-metadata fails: {}", dropped.error().message);
}

bool is_voter(Cluster& cluster, const Node& node) {
  return std::ranges::any_of(cluster.controllers, [&](const auto& controller) {
    const raft::Core* core = controller->node().core();
    return core != nullptr && core->is_leader() && core->voters().contains(node.key());
  });
}

// Repeats `add-controller` until the leader has that voter.
void add_controller(Environment& environment, Cluster& cluster, Node& node) {
  if (is_voter(cluster, node)) return;
  for (const auto& controller : cluster.controllers) {
    const raft::Core* core = controller->node().core();
    if (core == nullptr || !core->is_leader()) continue;
    wire::AddRaftVoterRequest request{.cluster_id = Node::cluster_id, .timeout_ms = 1000, .voter_id = node.id()};
    request.voter_directory_id = node.key().directory.value;
    request.listeners.push_back({.name = "CONTROLLER", .host = Network::name_of(node.id()), .port = 9093});
    environment.network.request(-1, controller->id(),
                                {.api_key = wire::AddRaftVoterRequest::info().key,
                                 .body = wire::encode_to_bytes(request, 0).value(),
                                 .listener = "CONTROLLER"},
                                std::chrono::seconds(1), nullptr, [](const Result<Bytes>& /*response*/) {});
  }
  environment.at_top_level(std::chrono::milliseconds(700), [&] { add_controller(environment, cluster, node); });
}

void join_with_old_copy(Environment& environment, Cluster& cluster, ControllerMachine& controller) {
  await(environment, "recovery", [&] {
    end_contradicted_nodes(environment, cluster, Refusal::drop_metadata);
    controller.start();
    const raft::Core* core = controller.node().core();
    const bool has_joined = is_voter(cluster, controller.node()) && core != nullptr && core->leader().has_value();
    return has_joined ? "" : fmt::format("controller {} does not become a voter", controller.id());
  });
}

}  // namespace

ControllerCopies copy_controllers(Cluster& cluster) {
  ControllerCopies copies{.image = cluster.image()};
  for (const auto& controller : cluster.controllers) {
    copies.volumes.push_back(controller->node().copy_volume());
    copies.end_offset = std::max(copies.end_offset, metadata_log_of(controller->node()).end());
  }
  return copies;
}

bool has_later_change(Node& node, const ControllerCopies& copies) {
  return std::ranges::any_of(metadata_log_of(node).entries(), [&](const LogEntry& entry) {
    return entry.base >= copies.end_offset && entry.end <= node.core()->committed_position().offset.value &&
           changes_metadata(entry);
  });
}

void restore_controllers(Environment& environment, Cluster& cluster, ControllerCopies copies) {
  environment.trace("storm: the controllers return to a copy that ends at offset {}", copies.end_offset);
  environment.has_two_histories = true;
  for (size_t index = 0; index < cluster.controllers.size(); ++index) {
    Node& node = cluster.controllers[index]->node();
    node.kill();
    node.mount(std::move(copies.volumes[index]));
  }
}

void lose_leader_epochs(Environment& environment, const image::Image& copied) {
  std::map<std::string, int32_t> last_known;
  for (const auto& [id, topic] : copied.topics.by_id) {
    for (const auto& [index, partition] : topic.partitions)
      last_known[TopicPartition{topic.name, index}.text()] = partition.leader_epoch().value;
  }
  environment.segment_writes.lose_epochs(last_known);
}

void end_contradicted_nodes(Environment& environment, Cluster& cluster, Refusal refusal) {
  if (!environment.has_two_histories) return;
  for (const auto& controller : cluster.controllers) {
    if (is_contradicted(controller->node())) end_node(environment, controller->node(), nullptr, refusal);
  }
  for (const auto& broker : cluster.brokers) {
    if (is_contradicted(broker->node())) end_node(environment, broker->node(), broker.get(), refusal);
  }
}

void run_with_two_histories(Environment& environment, Cluster& cluster, Duration time) {
  const auto look = [&] {
    end_contradicted_nodes(environment, cluster, Refusal::wait);
    return false;
  };
  environment.run_until(look, time);
}

void rebuild_quorum(Environment& environment, Cluster& cluster, const image::ImagePtr& copied,
                    const BrokerMachine* absent) {
  std::vector<Node*> nodes;
  for (const auto& controller : cluster.controllers) {
    controller->node().kill();
    nodes.push_back(&controller->node());
  }
  for (const auto& broker : cluster.brokers) {
    broker->kill();
    if (broker.get() != absent) nodes.push_back(&broker->node());
  }
  if (absent != nullptr) lose_leader_epochs(environment, *copied);
  else environment.has_two_histories = false;
  cluster.rewind_image(copied);
  ControllerMachine& voter = *cluster.controllers[environment.random.below(cluster.controllers.size())];
  const auto source = recover_from_longest_log(voter.node(), nodes);
  if (!source) return environment.report.violate("runbook", "recover fails: {}", source.error().message);
  environment.trace("operator: has rebuilt the quorum on node {} from the log of node {}", voter.id(), (*source)->id());
  if (!(*source)->setup().controller) environment.coverage.count(Feature::rebuilds_from_brokers);
  voter.start();
  for (const auto& controller : cluster.controllers) {
    if (controller.get() == &voter) continue;
    add_controller(environment, cluster, controller->node());
    // The storm may start two old copies at once, which could form a majority.
    if (environment.calm && environment.random.chance(0.7)) join_with_old_copy(environment, cluster, *controller);
    else controller->node().replace_disk();
    controller->start();
  }
}

void run_on_empty_metadata(Environment& environment, Cluster& cluster, const std::vector<BrokerMachine*>& brokers) {
  std::vector<Machine*> machines(brokers.begin(), brokers.end());
  for (const auto& controller : cluster.controllers) machines.push_back(controller.get());
  const image::ImagePtr image = cluster.image();
  std::vector<Node::Volume> volumes;
  for (Machine* machine : machines) {
    machine->node().kill();
    volumes.push_back(machine->node().mount_empty_volume());
  }
  for (const auto& controller : cluster.controllers) controller->start();
  for (BrokerMachine* broker : brokers) broker->start();
  await(environment, "recovery", [&] {
    return std::ranges::all_of(brokers, &BrokerMachine::ready) ? "" : "a broker does not start with empty metadata";
  });
  environment.run_for(std::chrono::milliseconds(environment.random.between(0, 1000)));
  for (BrokerMachine* broker : brokers) {
    if (environment.random.chance(0.5)) broker->stop([] {});
    environment.run_until([&] { return !broker->ending(); }, std::chrono::seconds(2));
    broker->kill();
  }
  for (size_t index = 0; index < machines.size(); ++index) {
    machines[index]->node().kill();
    machines[index]->node().mount(std::move(volumes[index]));
  }
  cluster.rewind_image(image);
  for (const auto& controller : cluster.controllers) controller->start();
}

}  // namespace castellan::sim::cluster
