// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/world.h"

#include <algorithm>

#include "metadata/image/invariants.h"

namespace castellan::sim {
namespace {

constexpr uint64_t events_max = 5'000'000;
constexpr int still_max = 20'000;
constexpr size_t no_role = 99;
constexpr size_t leader_role = 4;
static_assert(std::is_same_v<std::variant_alternative_t<leader_role, raft::Role>, raft::Leader>);

}  // namespace

World::World(uint64_t seed, const Plan& the_plan, Sink sink)
    : plan(the_plan),
      trace(schedule.now_source(), std::move(sink)),
      random(seed ^ 0x6a09e667f3bcc908ull),
      network(schedule, random, trace),
      monotone(report),
      one_leader(report),
      votes(report, monotone,
            {.lacks_what_it_acknowledged = [this](raft::ReplicaKey replica) { return lacks(replica); },
             .durable_end = [this](raft::ReplicaKey replica) -> std::optional<int64_t> {
               const Node& asks = node(replica.id.value);
               // A request that leaves late is of a candidacy that is over.
               if (!asks.core() || !std::holds_alternative<raft::Candidate>(asks.core()->role())) return std::nullopt;
               return asks.disk().log().durable_end();
             }}),
      log_matching(report),
      replies(report),
      committed(
          report, &VoterHistory::voters_at, [this](const raft::Voter& voter, const LogEntry& entry) { return has_durably(voter, entry); },
          [this](const image::MetadataRecord& record, int64_t offset) { replies.committed(record, offset); }),
      voter_history(report, committed),
      snapshots(report, committed),
      check_quorum(report, network),
      levels(report) {
  committed.on_applied([this](const image::Replay& replay, const image::MetadataRecord& record, int64_t offset, bool ends_batch) {
    if (plan.has(Trouble::levels)) levels.committed(replay, record, offset, ends_batch);
    // Any batch may be the last one of its controller.
    const auto checked = ends_batch ? image::check_fenced_brokers(replay.stable()) : Result<void>();
    if (!checked) report.violate("fenced brokers lead nothing", "offset {}: {}", offset, checked.error().message);
  });
  Prng clocks(seed ^ 0xbb67ae8584caa73bull);
  Node::Setup setup{.static_voters = plan.static_voters, .two_listeners = plan.two_listeners, .aliases = plan.has(Trouble::moves) || plan.operation == Plan::Operation::roll_addresses};
  for (int id = 1; id <= plan.voters; ++id) setup.voters.push_back(id);
  for (int id = 1; id <= plan.voters + plan.spares; ++id) setup.controllers.push_back(id);
  for (int id = 1; id <= plan.voters + plan.spares + plan.observers; ++id) {
    setup.id = id;
    setup.controller = id <= plan.voters + plan.spares;
    const int64_t ppm = clocks.between(-50'000, 50'000);
    setup.clock_ppm = plan.has(Trouble::clock_rate) ? ppm : 0;
    setup.unstable_versions = plan.has(Trouble::levels) && Prng(seed * 16 + static_cast<uint64_t>(id)).chance(0.7);
    Node::Setup own = setup;
    own.properties = plan.properties_of(id);
    // A broker cannot join the voters.
    if (!own.controller) {
      if (const size_t at = own.properties.find("controller.quorum.auto.join"); at != std::string::npos) own.properties.erase(at);
    }
    nodes.push_back(std::make_unique<Node>(schedule, network, random, trace, own));
    nodes.back()->on_snapshot([this](Node& node, const std::string& path) {
      if (in_other_history.contains(node.id())) return;
      snapshots.appeared(node.id(), node.disk().memory(), path);
      if (moment_ && node.running()) moment_(node, Moment::snapshot);
    });
  }
  states_.resize(nodes.size());
  network.set_witness([this](const Network::Passing& message) {
    const Node& sender = node(message.response ? message.to : message.from);
    if (!in_other_history.contains(sender.id())) votes.passes(message, sender.key());
  });
}

World::~World() = default;

void World::start() {
  for (auto& node : nodes) {
    node->format();
    start_in_any_order(*node);
  }
}

void World::start_in_any_order(Node& node) {
  if (plan.start_spread_ms == 0) return start_node(node);
  schedule.after(std::chrono::milliseconds(random.between(0, plan.start_spread_ms)), [this, &node, life = node.life()] {
    if (node.life() == life) start_node(node);
  });
}

void World::cut_off(const Node& node) {
  for (const auto& other : nodes) {
    if (other.get() == &node) continue;
    network.cut(node.id(), other->id());
    network.cut(other->id(), node.id());
  }
}

void World::start_node(Node& node) {
  if (node.running()) return;
  const auto started = node.start();
  // A full disk keeps it down until somebody makes room.
  if (!started && !failure_expected_[node.id()]) report.violate("start", "node {} does not start: {}", node.id(), started.error().message);
}

bool World::run_until(const std::function<bool()>& done, Duration patience) {
  const MonotonicTime until = schedule.now() + patience;
  while (!done()) {
    if (!schedule.run_one(until)) return false;
    look();
    if (schedule.at_this_moment() > still_max) report.violate("busy loop", "time stands still");
    if (schedule.events() > events_max) report.violate("busy loop", "{} events", schedule.events());
    if (!report.clean()) return false;
  }
  return report.clean();
}

void World::look() {
  const Schedule::Lane* lane = schedule.last_lane();
  if (!lane) return;
  for (auto& node : nodes) {
    if (node->owns(lane)) return look_at(*node);
  }
}

void World::on_fatal(Node& node) {
  const bool needs_newer_software = levels.was_ever_above(node.highest_metadata_version()) && node.fatal().contains("install a newer release");
  if (!needs_newer_software && !failure_expected_[node.id()]) report.violate("start", "node {} stopped by itself: {}", node.id(), node.fatal());
  if (needs_newer_software && node.core() && node.core()->is_leader() && node.core()->voters().size() > 1) {
    report.violate(Levels::name, "node {} stops at a level that it does not support, and has not resigned", node.id());
  }
  node.kill();
  if (!needs_newer_software) return;
  ++levels.counts.unsupported_stops;
  node.set_unstable_versions(true);
  start_node(node);
}

void World::look_at(Node& node) {
  if (const auto own = in_other_history.find(node.id()); own != in_other_history.end()) return own->second(node);
  if (!node.fatal().empty()) return on_fatal(node);
  if (!node.core()) return;
  Seen seen = node.seen();
  State& state = states_[static_cast<size_t>(node.id() - 1)];
  if (model_trace) model_trace->look(NodeId{node.id()}, seen.life, seen.core);
  if (state.life != seen.life) {
    state.life = seen.life;
    state.epoch = state.led = Epoch{-1};
    state.high_watermark = Offset{-1};
    state.role = no_role;
    state.invariants = {};
    if (!seen.core.has_what_was_promised() && !has_lost_log_.contains(node.key())) {
      report.violate("start", "node {} does not vote, although its disk has all that it has synced", node.id());
    }
  }
  seen.was_leader = state.role == leader_role && state.epoch == seen.core.epoch();
  if (schedule.last_lane() == node.metadata_lane()) {
    const int64_t applied = node.metadata().view().applied.value;
    if (applied >= committed.end()) report.violate(Committed::name, "node {} shows the metadata at {}, and {} is the end of what is committed", node.id(), applied, committed.end());
    if (plan.has(Trouble::levels)) levels.node_shows(node.id(), node.metadata().image(), node.highest_metadata_version());
    return;
  }
  state.invariants.check(seen.core);
  if (const auto lost = lost_ends_.find(node.key()); lost != lost_ends_.end() && seen.core.log().last() >= lost->second) lost_ends_.erase(lost);
  LogMirror& log = node.disk().log();
  // The log knows the end of what the core has cut.
  const int64_t end_before = log.end();
  const raft::LogSummary& summary = seen.core.log();
  if (summary.start == summary.end && log.end() != log.start()) log.restart_at(summary.start.value);  // a snapshot stands for all of it
  else if (log.end() > summary.end.value) committed.cut(seen, summary.end.value), log.truncate_to(summary.end.value);
  else if (log.end() < summary.start.value) log.restart_at(summary.start.value);
  std::optional<Moment> moment;
  if (const auto written = log.take_written(); !written.empty()) {
    voter_history.wrote(seen, written);
    if (std::ranges::any_of(written, &LogEntry::control)) voter_history.look(seen);
    moment = Moment::change;
  }
  if (log.end() < end_before) voter_history.look(seen);
  if (const auto durable = log.take_durable(); !durable.empty()) log_matching.durable(node.id(), log, durable);

  const Epoch epoch = seen.core.epoch();
  const size_t role = seen.core.role().index();
  if (epoch != state.epoch || role != state.role) {
    one_leader.look(seen);
    monotone.look(seen);
    if (trace) trace("node {}: {} in epoch {}", node.id(), raft::name_of(seen.core.role()), epoch);
    const bool only_heard = epoch > state.epoch && std::holds_alternative<raft::Unattached>(seen.core.role());
    state.epoch = epoch;
    state.role = role;
    moment = only_heard ? Moment::later_epoch : Moment::change;
  }
  if (const auto* leads = seen.leads(); leads && state.led != epoch) {
    state.led = epoch;
    check_quorum.elected(node.id(), schedule.now());
    state.leads_from = leads->epoch_start.value;
    votes.elected(seen);
    committed.elected(seen);
  }
  if (seen.committed != state.high_watermark) {
    state.high_watermark = seen.committed;
    monotone.look(seen);
    committed.look(seen);
  }
  if (seen.leads()) check_quorum.look(seen, schedule.now(), node.paused_until(), std::chrono::milliseconds(plan.fetch_timeout_of(node.id())));
  if (moment && moment_) moment_(node, *moment);
}

bool World::has_durably(const raft::Voter& voter, const LogEntry& entry) {
  if (voter.key.id.value < 1 || static_cast<size_t>(voter.key.id.value) > nodes.size()) return false;
  const Node& node = *nodes[static_cast<size_t>(voter.key.id.value - 1)];
  const auto holds = [&](raft::ReplicaKey replica, const LogMirror& log) {
    if (voter.key.has_directory() && voter.key != replica) return false;
    if (log.start() >= entry.end) return true;
    if (log.durable_end() < entry.end) return false;
    const LogEntry* has = log.at(entry.base);
    return has && has->epoch == entry.epoch && has->crc == entry.crc;
  };
  if (holds(node.key(), node.disk().log())) return true;
  const auto lost = lost_logs_.find(node.id());
  return lost != lost_logs_.end() && std::ranges::any_of(lost->second, [&](const auto& each) { return holds(each.first, each.second); });
}

Node* World::leader() {
  Node* best = nullptr;
  for (auto& node : nodes) {
    const raft::Core* core = node->core();
    if (core && core->is_leader() && (!best || core->epoch() > best->core()->epoch())) best = node.get();
  }
  return best;
}

Node* World::active() {
  Node* node = leader();
  return node && node->metadata().view().active ? node : nullptr;
}

void World::loses_log(const Node& node) {
  const LogMirror& log = node.disk().log();
  has_lost_log_.insert(node.key());
  lost_logs_[node.id()].push_back({node.key(), log});
  if (const LogEntry* last = log.at(log.durable_end() - 1)) lost_ends_[node.key()] = {Offset{last->end}, Epoch{last->epoch}};
}

void World::loses_promises(raft::ReplicaKey replica) { votes.forget(replica); }

}  // namespace castellan::sim
