// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/ordinary_operator.h"

#include <algorithm>

#include "sim/restore.h"

namespace castellan::sim {
namespace {

void require_progress(World& world, std::string_view failure, const std::function<bool()>& done) {
  const std::chrono::milliseconds timeout(40 * world.plan.fetch_timeout_ms);
  if (world.report.clean() && !world.run_until(done, timeout) && world.report.clean())
    world.report.violate("progress", "{}", failure);
}

void require_service(World& world, Clients& clients, std::string_view failure) {
  require_progress(world, failure, [&] { return world.active() != nullptr; });
  clients.begin(20 * world.plan.clients, std::chrono::milliseconds(20 * world.plan.fetch_timeout_ms));
  require_progress(world, failure, [&] { return clients.done_by_the_slowest() >= 3; });
}

// The quorum's part of the server's readiness.
bool is_ready_for_roll(Node& node) {
  if (!node.core()) return false;
  const quorum::QuorumView view = node.metadata().view();
  return view.leader && view.high_watermark.value >= 0 && !view.has_outdated_address;
}

// Each controller stops as soon as the one before it is ready. The leader is the last.
void roll_to_new_addresses(World& world, Storm& storm, Clients& clients) {
  std::vector<Node*> order;
  for (const auto& node : world.nodes) {
    if (node->setup().controller) order.push_back(node.get());
  }
  std::ranges::stable_partition(order, [leader = world.leader()](const Node* node) { return node != leader; });
  for (Node* node : order) {
    if (!world.report.clean()) return;
    node->stop([] {});
    require_progress(world, "a node does not stop", [&] { return !node->running(); });
    node->move();
    world.start_node(*node);
    require_progress(world, "a node is not ready at its new address", [&] { return is_ready_for_roll(*node); });
  }
  require_service(world, clients, "the quorum does not serve after a roll to new addresses");
  require_progress(world, "the voter set keeps an old address", [&] { return storm.addresses_known(); });
}

// All nodes lose power, and one that the majority can spare does not return.
void lose_one_node(World& world, Clients& clients) {
  const raft::VoterSet voters = world.leader()->core()->voters();
  const Node* lost =
      world.random.chance(0.5) ? world.leader() : world.nodes[world.random.below(world.nodes.size())].get();
  if (voters.contains(lost->key()) && voters.size() - 1 < voters.majority()) return;
  for (const auto& node : world.nodes) node->crash(&world.random);
  for (const auto& node : world.nodes) {
    if (node.get() != lost) world.start_in_any_order(*node);
  }
  require_service(world, clients, "the quorum does not serve without a node that never returns");
}

}  // namespace

void operate(World& world, Storm& storm, Clients& clients) {
  using enum Plan::Operation;
  if (world.plan.operation == none) return;
  require_progress(world, "the cluster is not healthy before the operation", [&] {
    const auto runs = [](const auto& node) { return node->core() && !node->core()->is_blank(); };
    return world.active() && storm.addresses_known() && std::ranges::all_of(world.nodes, runs);
  });
  if (!world.report.clean()) return;
  if (world.plan.operation == roll_addresses) return roll_to_new_addresses(world, storm, clients);
  if (world.plan.operation == lose_node) return lose_one_node(world, clients);
  back_up_and_restore(world, clients, world.plan.operation == restore_file_copies);
}

}  // namespace castellan::sim
