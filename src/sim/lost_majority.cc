// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/lost_majority.h"

#include <algorithm>
#include <cerrno>

#include "metadata/quorum/recover.h"
#include "sim/other_history.h"

namespace castellan::sim {
namespace {

// One at least is left, and fewer than a majority.
std::vector<Node*> voters_to_lose(World& world, const raft::VoterSet& voters) {
  std::vector<Node*> lost;
  for (const auto& [id, voter] : voters) lost.push_back(&world.node(id.value));
  for (auto left = 1 + world.random.below(voters.majority() - 1); left > 0; --left)
    lost.erase(lost.begin() + static_cast<ptrdiff_t>(world.random.below(lost.size())));
  return lost;
}

Result<Node*> controller_with_longest_log(World& world) {
  Node* longest = nullptr;
  raft::LogPosition end;
  for (const auto& node : world.nodes) {
    if (!node->setup().controller) continue;
    TRY_VOID(node->write_identity());
    TRY(const auto survey, quorum::survey_directory(node->disk().memory(), Node::directory));
    if (longest && survey.end <= end) continue;
    longest = node.get();
    end = survey.end;
  }
  return longest;
}

Result<void> run_recover_tool(World& world, Node& node) {
  auto& files = node.disk().memory();
  const quorum::RecoveryOptions options{.node = NodeId{node.id()},
                                        .listeners = node.endpoints_of(world.network.address_of(node.id()))};
  TRY(const auto survey, quorum::survey_directory(files, Node::directory));
  TRY(const auto plan, quorum::plan_recovery(survey, options));
  if (world.trace) world.trace("the operator recovers node {} in epoch {}", node.id(), plan.epoch);
  world.voter_history.recovered_in(plan.epoch);
  TRY_VOID(quorum::recover(files, plan, node.clock().wall()));
  return {};
}

// The power fails somewhere in the midst of it.
void interrupt_recover_tool(World& world, Node& node) {
  node.disk().memory().fail_when([left = world.random.between(0, 120)](auto, const std::string&) mutable {
    return --left < 0 ? std::optional(EIO) : std::nullopt;
  });
  if (const auto done = run_recover_tool(world, node); !done && world.trace) world.trace("{}", done.error().message);
  node.disk().memory().fail_when(nullptr);
  node.crash(&world.random);
}

Result<void> go_on_with_longest_log(World& world) {
  TRY(Node* const survivor, controller_with_longest_log(world));
  if (world.random.chance(0.4)) interrupt_recover_tool(world, *survivor);
  // Before the tool has its turn, so that whatever it loses is missed.
  world.replies.forget_records();
  world.committed.keep_only(survivor->disk().log());
  world.replies.forget_answers_from(world.committed.end());
  TRY_VOID(run_recover_tool(world, *survivor));
  if (world.random.chance(0.3)) survivor->crash(&world.random);
  return {};
}

}  // namespace

bool lose_majority(World& world, Clients& clients) {
  const raft::VoterSet voters = world.leader()->core()->voters();
  if (voters.size() < 2) return false;
  const std::chrono::milliseconds timeout(world.plan.fetch_timeout_ms);
  const std::vector<Node*> lost = voters_to_lose(world, voters);
  clients.begin(10 * world.plan.clients, timeout);
  // Those who are left may lack what the others commit last.
  for (const auto& node : world.nodes) {
    if (std::ranges::find(lost, node.get()) == lost.end() && world.random.chance(0.6)) world.cut_off(*node);
  }
  world.run_for(timeout * world.random.between(0, 100) / 100);
  for (Node* node : lost) {
    node->kill();
    world.loses_log(*node);
    // With an empty disk and the voters in its file, it would take itself for a voter of a new cluster.
    node->drop_static_voters();
    node->replace_disk();
    // And static voters know each other without directory ids: they would count it as the one that it was.
    if (!world.plan.static_voters && world.random.chance(0.6)) world.start_node(*node);
  }
  world.network.heal();
  if (!world.run_for(6 * timeout)) return false;
  const Node* leader = world.leader();
  // Who joins by itself has its former self removed, which half of the voters can do while one of them still leads.
  if (leader && leader->core()->voters() == voters)
    world.report.violate("lost majority", "node {} leads though {} of {} voters are gone", leader->id(), lost.size(),
                         voters.size());
  return leader == nullptr;
}

int64_t recover_quorum(World& world) {
  for (const auto& node : world.nodes) {
    if (!node->setup().controller || !node->running()) continue;
    if (world.random.chance(0.3)) node->crash(&world.random);
    else node->kill();
  }
  const int64_t committed_before = world.committed.end();
  if (const auto done = go_on_with_longest_log(world); !done) {
    world.report.violate("lost majority", "the quorum cannot be recovered: {}", done.error().message);
    return 0;
  }
  for (const auto& node : world.nodes) world.start_in_any_order(*node);
  const int64_t given_up = committed_before - world.committed.end();
  Node& broker = *world.nodes.back();
  if (!broker.setup().controller && broker.core()->committed_position().offset.value > world.committed.end())
    restart_with_lost_records(world, broker);
  return given_up;
}

}  // namespace castellan::sim
