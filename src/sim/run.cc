// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/run.h"

#include <algorithm>

#include "log/metadata_snapshot.h"
#include "sim/clients.h"
#include "sim/cluster/cluster_run.h"
#include "sim/guarded.h"
#include "sim/level_operator.h"
#include "sim/lost_majority.h"
#include "sim/ordinary_operator.h"
#include "sim/other_history.h"
#include "sim/replicas/replica_run.h"
#include "sim/storm.h"

namespace castellan::sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

struct Run {
  explicit Run(const Options& options, const Plan& plan) : world(options.seed, plan, options.trace), storm(world, options.seed), clients(world, options.seed),
                                                         level_operator(world, storm, options.seed) {
    world.model_trace = options.model_trace;
  }

  void go() {
    const Plan& plan = world.plan;
    world.start();
    const auto storm_time = milliseconds(plan.steps * plan.step_ms);
    clients.begin(plan.requests, storm_time);
    storm.begin();
    level_operator.begin();
    if (!world.run_until([&] { return storm.over(); }, 20 * storm_time + seconds(10)) && !world.report.clean()) return;
    storm.heal();
    calm();
  }

  // The bounds are generous: rounds of elections with random timeouts, and a snapshot to load.
  void demand(std::string_view what, const std::function<bool()>& done) {
    const milliseconds patience(40 * world.plan.fetch_timeout_ms);
    if (world.report.clean() && !world.run_until(done, patience)) world.report.violate("progress", "{} within {} s after the storm", what, patience.count() / 1000);
  }

  void calm() {
    Volumes old_copies = world.plan.wrong_volumes == Plan::WrongVolumes::old_copies ? copy_controller_volumes(world) : Volumes();
    demand("no controller is active", [&] { return world.active() != nullptr; });
    clients.begin(20 * world.plan.clients, milliseconds(20 * world.plan.fetch_timeout_ms));
    demand("a client is not answered", [&] { return clients.done_by_the_slowest() >= 3; });
    for (int i = 0; i < 50 && world.report.clean() && !storm.replacing_done(); ++i) world.run_for(milliseconds(world.plan.fetch_timeout_ms / 2));
    if (world.report.clean() && !storm.replacing_done()) world.report.violate("progress", "a dead voter cannot be removed");
    demand("a voter's new address is not told", [&] { return storm.addresses_known(); });
    all_catch_up();
    lose_two_leaders();
    lose_a_leader_that_goes();
    all_catch_up();
    compare_images();
    look_for_leftovers();
    look_for_files_of_other_levels();
    if (world.report.clean()) stay_calm();
    // The model in spec/ knows no operator who gives records up.
    if (world.report.clean() && world.plan.wrong_volumes != Plan::WrongVolumes::none && !world.model_trace) {
      run_on_wrong_volumes(world, std::move(old_copies));
      clients.begin(20 * world.plan.clients, milliseconds(20 * world.plan.fetch_timeout_ms));
      demand("a client gets no response when the volumes are back", [&] { return clients.done_by_the_slowest() >= 3; });
      all_catch_up();
      compare_images();
    }
    if (world.report.clean() && world.plan.loses_majority && !world.model_trace) lose_the_majority();
    if (world.report.clean() && !world.model_trace) operate(world, storm, clients);
  }

  // What doc/reference/tools/quorum.md tells an operator to do leads to a whole quorum again.
  void lose_the_majority() {
    const milliseconds timeout(world.plan.fetch_timeout_ms);
    if (!lose_majority(world, clients)) return;
    given_up = recover_quorum(world);
    demand("the recovered controller is not active", [&] { return world.active() != nullptr; });
    clients.register_again();
    clients.begin(40 * world.plan.clients, 30 * timeout);
    demand("a client of the recovered quorum is not answered", [&] { return clients.done_by_the_slowest() >= 3; });
    all_catch_up();
    for (const auto& node : world.nodes) {
      if (!node->setup().controller) continue;
      const auto votes = [&] { return storm.addresses_known() && world.leader()->core()->voters().contains(node->key()); };
      for (int i = 0; i < 20 && world.report.clean() && !votes(); ++i) {
        storm.add_voter(*node, world.network.address_of(node->id()), true);
        world.run_until(votes, timeout);
      }
      demand("a controller cannot join the recovered quorum", votes);
    }
    all_catch_up();
    lose_two_leaders();
    all_catch_up();
    compare_images();
  }

  void all_catch_up() {
    std::string who;
    demand("not every node catches up", [&] { return (who = who_lags()).empty(); });
    if (!who.empty() && world.report.clean()) world.report.violate("progress", "{} does not catch up", who);
  }

  // What elections are there for, always: the leader is cut off with writes that nobody else has; another one leads, and dies in
  // the moment in which the first one is back. Now the longest log is not the one that may win.
  void lose_two_leaders() {
    // A voter whose disk was emptied votes once a leader has told it that it has everything.
    demand("a voter does not hear that it has caught up", [&] { return std::ranges::none_of(world.nodes, [](const auto& node) { return node->core() && node->core()->is_blank(); }); });
    Node* first = world.report.clean() ? world.active() : nullptr;
    if (!first || first->core()->voters().size() < 3) return;
    clients.begin(20 * world.plan.clients, milliseconds(20 * world.plan.fetch_timeout_ms));
    world.run_for(milliseconds(world.random.below(50)));
    world.cut_off(*first);
    const auto second = [&]() -> Node* {
      Node* active = world.active();
      return active == first ? nullptr : active;
    };
    demand("nobody replaces a leader that is cut off", [&] { return second() != nullptr; });
    world.run_for(milliseconds(world.random.below(50)));
    // Or the first one has to notice by itself that it leads no more.
    if (world.random.chance(0.3)) world.run_for(milliseconds(4 * world.plan.fetch_timeout_ms));
    world.network.heal();
    if (Node* dies = second(); dies && world.report.clean()) {
      dies->kill();
      world.schedule.after(milliseconds(world.random.below(2 * static_cast<uint64_t>(world.plan.fetch_timeout_ms))), [this, dies] { world.start_node(*dies); });
    }
    demand("no controller is active", [&] { return world.active() != nullptr; });
  }

  // Of two voters the leader takes itself out, and dies before the other one has that: nobody else can win against its log.
  void lose_a_leader_that_goes() {
    Node* leader = world.report.clean() ? world.active() : nullptr;
    if (!leader || leader->core()->voters().size() != 2 || !leader->core()->voters().contains(leader->key())) return;
    world.cut_off(*leader);
    storm.remove_voter(leader->key());
    world.run_for(milliseconds(50));
    leader->kill();
    world.network.heal();
    world.start_node(*leader);
    demand("no controller is active", [&] { return world.active() != nullptr; });
  }

  // Nothing happens, so nothing changes: no election, no busy loop. Then one node that nobody needs is cut off for a while and comes
  // back: that disturbs nobody either.
  void stay_calm() {
    // What the storm began may still go on: a node that was told to end ends and comes back, a fetch that was lost runs out.
    const auto going = [](const auto& node) { return node->ending() || !node->running(); };
    world.run_until([&] { return std::ranges::none_of(world.nodes, going); }, milliseconds(20 * world.plan.fetch_timeout_ms));
    world.run_for(milliseconds(2 * world.plan.fetch_timeout_ms));
    const Node* leader = world.leader();
    if (!leader) return world.report.violate("stable leadership", "the leader is gone though nothing happened");
    if (!leader->core()->voters().contains(leader->key())) return world.report.violate("stable leadership", "node {} leads on although it was removed", leader->id());
    const Epoch epoch = leader->core()->epoch();
    const uint64_t events = world.schedule.events();
    const milliseconds pause(3 * world.plan.fetch_timeout_ms);
    world.run_for(pause);
    const auto limit = static_cast<uint64_t>(pause.count()) * world.nodes.size() / 2 + 1000;
    if (world.schedule.events() - events > limit) world.report.violate("busy loop", "{} events in {} ms in which nothing happened", world.schedule.events() - events, pause.count());
    if (Node* cut = dispensable(*leader); cut && world.report.clean()) {
      world.cut_off(*cut);
      // Long enough to miss the leader; at first it asks for votes every few milliseconds, later it asks around.
      const auto missing = static_cast<uint64_t>(world.plan.fetch_timeout_ms);
      world.run_for(milliseconds(missing + world.random.below(2 * missing)));
      world.network.heal();
      world.run_for(pause);
    }
    leader = world.leader();
    if (!leader || leader->core()->epoch() != epoch) {
      world.report.violate("stable leadership", "epoch {} ended in {} though nothing happened that should end it", epoch, leader ? leader->core()->epoch() : Epoch{-1});
    }
  }

  // Not the leader, and the leader has a majority without it.
  Node* dispensable(const Node& leader) {
    const raft::VoterSet& voters = leader.core()->voters();
    for (auto& node : world.nodes) {
      if (node.get() == &leader) continue;
      const bool votes = voters.contains(node->key());
      if (voters.size() - votes >= voters.majority()) return node.get();
    }
    return nullptr;
  }

  std::string who_lags() {
    if (!world.active()) return "the leader";
    for (auto& node : world.nodes) {
      const raft::Core* core = node->core();
      if (!core || node->metadata().view().applied.value + 1 < world.committed.end()) return fmt::format("node {}", node->id());
    }
    return "";
  }

  // A snapshot from before the log's beginning is of no use to anybody, and would stay for ever.
  void look_for_leftovers() {
    const auto clean = [&] {
      return std::ranges::all_of(world.nodes, [](const auto& node) {
        const auto ids = log::list_snapshots(node->disk(), Node::folder);
        return ids && (ids->empty() || ids->front().end_offset >= node->core()->log().start.value);
      });
    };
    demand("old snapshots are not deleted", clean);
  }

  // What failed for lack of space is tried again after a minute.
  void look_for_files_of_other_levels() {
    for (int waited = 0; waited < 90 && world.report.clean() && !level_operator.unfinished_files().empty(); ++waited) world.run_for(seconds(1));
    if (!world.report.clean()) return;
    if (const std::string what = level_operator.unfinished_files(); !what.empty()) world.report.violate(Levels::name, "{}", what);
  }

  void compare_images() {
    if (!world.report.clean()) return;
    // Idle records come at any time; everybody is at the same end at some moment.
    const auto equal = [&] {
      for (auto& node : world.nodes) {
        const auto image = node->metadata().image();
        if (image->last_offset != world.committed.image().last_offset) return false;
      }
      return true;
    };
    if (!world.run_until(equal, seconds(30))) {
      if (world.report.clean()) world.report.violate("progress", "the nodes are never at the same offset");
      return;
    }
    for (auto& node : world.nodes) {
      if (!(*node->metadata().image() == world.committed.image())) {
        world.report.violate("snapshot equality", "node {} has other metadata at offset {} than the committed log makes", node->id(), world.committed.image().last_offset);
      }
    }
  }

  World world;
  Storm storm;
  Clients clients;
  LevelOperator level_operator;
  std::optional<int64_t> given_up;  // by a recovery
};

// Reachable, so that a leak checker does not mistake it for a leak.
std::vector<std::unique_ptr<Run>>& abandoned() {
  static std::vector<std::unique_ptr<Run>> runs;
  return runs;
}

}  // namespace

Outcome run_seed(const Options& options) {
  if (runs_whole_cluster(options.profile)) return cluster::run_cluster(options);
  if (options.profile >= Profile::replicas) return run_replicas(options);
  Plan plan = make_plan(options.seed, options.profile, options.without);
  if (options.steps) plan.steps = *options.steps;
  auto run = std::make_unique<Run>(options, plan);
  const auto broken = run_guarded([&] { run->go(); });
  if (broken) run->world.report.violate("check", "{}", *broken);
  World& world = run->world;
  Outcome outcome{.violation = world.report.violation(), .events = world.schedule.events(), .messages = world.network.messages(),
                  .simulated_ms = world.schedule.now().nanoseconds / 1'000'000, .steps = plan.steps, .epochs = world.one_leader.epochs(),
                  .acknowledged = world.replies.acknowledged(), .committed = world.committed.end(), .voter_changes = world.voter_history.changes(),
                  .snapshots = world.snapshots.count(), .recovered = run->given_up.has_value(), .given_up = run->given_up.value_or(0),
                  .levels = world.levels.counts};
  for (const auto& node : world.nodes) outcome.lives += node->life();
  if (world.trace && outcome.violation) world.trace("violation: {}: {}", outcome.violation->checker, outcome.violation->what);
  if (broken) abandoned().push_back(std::move(run));
  return outcome;
}

Options shrink(Options options) {
  const auto fails = [](const Options& smaller) { return run_seed(smaller).violation.has_value(); };
  options.trace = nullptr;
  options.model_trace = nullptr;
  const bool of_the_quorum = options.profile < Profile::replicas;
  for (size_t i = 0; of_the_quorum && i < trouble_count; ++i) {
    Options smaller = options;
    smaller.without.set(i);
    const Plan plan = make_plan(options.seed, options.profile, options.without);
    if (!plan.has(static_cast<Trouble>(i)) || !fails(smaller)) continue;
    options = smaller;
  }
  for (size_t i = 0; runs_whole_cluster(options.profile) && i < cluster::disturbance_count; ++i) {
    Options smaller = options;
    smaller.without_disturbances.set(i);
    if (cluster::plan_of(options).has(static_cast<cluster::Disturbance>(i)) && fails(smaller)) options = smaller;
  }
  for (int steps = options.steps.value_or(run_seed(options).steps); steps > 0;) {
    Options smaller = options;
    smaller.steps = steps > 4 ? steps / 2 : steps - 1;
    if (!fails(smaller)) break;
    options = smaller;
    steps = *smaller.steps;
  }
  return options;
}

std::string replay_command(const Options& options) {
  std::string command = fmt::format("castellan-sim replay {}", options.seed);
  if (options.profile == Profile::extended) command += " --profile long";
  if (options.profile == Profile::replicas) command += " --profile replicas";
  if (options.profile == Profile::transactions) command += " --profile transactions";
  if (options.profile == Profile::cluster) command += " --profile cluster";
  if (options.profile == Profile::balance) command += " --profile balance";
  if (options.profile == Profile::tiered) command += " --profile tiered";
  std::string without;
  for (size_t i = 0; i < cluster::disturbance_count; ++i) {
    if (options.without_disturbances.test(i)) without += fmt::format("{}{}", without.empty() ? "" : ",", name_of(static_cast<cluster::Disturbance>(i)));
  }
  for (size_t i = 0; i < trouble_count; ++i) {
    if (options.without.test(i)) without += fmt::format("{}{}", without.empty() ? "" : ",", name_of(static_cast<Trouble>(i)));
  }
  if (!without.empty()) command += " --without " + without;
  if (options.without_syncs) command += " --without-syncs";
  if (options.reactors) command += fmt::format(" --reactors {}", *options.reactors);
  if (options.steps) command += fmt::format(" --steps {}", *options.steps);
  return command;
}

}  // namespace castellan::sim
