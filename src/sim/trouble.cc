// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/trouble.h"

#include <fmt/format.h>

#include <algorithm>

namespace castellan::sim {
namespace {

// Those that came later are drawn apart, so that the others of a seed stay what they were.
constexpr size_t first_troubles = 21;

constexpr std::array<std::string_view, trouble_count> names = {
    "loss", "slowness", "doubling", "reset", "partition", "one-way", "kill", "power", "stop", "pause", "ambush", "clock-rate", "clock-jump", "slow-disk",
    "disk-error", "full-disk", "voters", "replace", "wipe", "snapshots", "upgrade",
    "damage", "scarce-disk", "moves", "timeouts", "levels",
};

}  // namespace

std::string_view name_of(Trouble trouble) { return names[static_cast<size_t>(trouble)]; }

std::optional<Trouble> find_trouble(std::string_view name) {
  const auto found = std::ranges::find(names, name);
  if (found == names.end()) return std::nullopt;
  return static_cast<Trouble>(found - names.begin());
}

Plan make_plan(uint64_t seed, Profile profile, Troubles without) {
  Prng random(seed * 2 + 1);
  Plan plan;
  constexpr std::array<int, 8> voters = {3, 3, 3, 3, 2, 5, 4, 1};
  plan.voters = voters[random.below(voters.size())];
  plan.static_voters = random.chance(0.2);
  plan.spares = plan.static_voters ? 0 : static_cast<int>(random.below(3));
  plan.observers = random.chance(0.3) ? 1 : 0;
  plan.clients = static_cast<int>(random.between(1, 4));
  // Most seeds have a few kinds of trouble, and those much; some have everything.
  const double share = random.chance(0.15) ? 1.0 : 0.45;
  Prng later(seed * 2 + 0x5be0cd19);
  for (size_t i = 0; i < storm_trouble_count; ++i) {
    Prng& own = i < first_troubles ? random : later;
    const double drawn = 0.2 + static_cast<double>(own.below(1000)) / 1000;
    plan.weight[i] = own.chance(share) ? drawn : 0;
  }
  plan.two_listeners = later.chance(0.2) && !plan.static_voters;
  plan.loses_majority = later.chance(0.2);
  plan.weight[static_cast<size_t>(Trouble::levels)] = later.chance(0.4) ? 1 : 0;
  if (later.chance(0.5) && plan.observers > 0) plan.wrong_volumes = later.chance(0.5) ? Plan::WrongVolumes::empty : Plan::WrongVolumes::old_copies;
  if (later.chance(0.25)) plan.start_spread_ms = later.between(1, 5000);
  plan.tears_large_writes = later.chance(0.15);
  plan.fails_single_syncs = later.chance(0.3);
  if (!plan.loses_majority && later.chance(0.6)) plan.operation = static_cast<Plan::Operation>(later.between(1, 4));
  if (plan.static_voters && plan.operation == Plan::Operation::roll_addresses) plan.operation = Plan::Operation::restore_snapshots;
  plan.steps = static_cast<int>(profile == Profile::brief ? random.between(4, 14) : random.between(15, 60));
  plan.step_ms = random.between(20, 700);
  plan.requests = static_cast<int>(profile == Profile::brief ? random.between(20, 80) : random.between(100, 500));

  constexpr std::array<int64_t, 3> fetch_timeouts = {2000, 1000, 700};
  plan.fetch_timeout_ms = fetch_timeouts[random.below(fetch_timeouts.size())];
  plan.election_timeout_ms = plan.fetch_timeout_ms / random.between(2, 4);
  plan.short_sessions = random.chance(0.25);
  plan.properties += plan.short_sessions ? "broker.session.timeout.ms=3000\n" : "broker.session.timeout.ms=600000\n";
  if (random.chance(0.3)) plan.properties += "metadata.max.idle.interval.ms=0\n";
  plan.auto_join = random.chance(0.2);
  // The smallest has one for nearly every commit, in whatever state the quorum is.
  constexpr std::array<int64_t, 4> bytes_between_snapshots = {150, 3000, 4500, 6000};
  const int64_t between_snapshots = bytes_between_snapshots[random.below(bytes_between_snapshots.size())];
  if (random.chance(0.5)) plan.properties += "controller.quorum.fetch.max.bytes=1000\ncontroller.quorum.fetch.snapshot.max.bytes=700\n";

  for (size_t i = 0; i < trouble_count; ++i) {
    if (without.test(i)) plan.weight[i] = 0;
  }
  if (plan.has(Trouble::snapshots)) plan.properties += fmt::format("metadata.log.max.record.bytes.between.snapshots={}\nmetadata.max.retention.bytes=2000\n", between_snapshots);
  if (plan.static_voters) {
    // A voter that is told its voters by a file and has an empty disk takes itself for one of them.
    for (const Trouble trouble : {Trouble::replace, Trouble::wipe, Trouble::moves}) plan.weight[static_cast<size_t>(trouble)] = 0;
  }
  plan.auto_join = plan.auto_join && !plan.static_voters && plan.has(Trouble::voters);
  if (plan.auto_join) plan.properties += "controller.quorum.auto.join.enable=true\n";
  return plan;
}

int64_t Plan::fetch_timeout_of(int node) const {
  if (!has(Trouble::timeouts)) return fetch_timeout_ms;
  // Above the time for which a leader keeps a fetch waiting.
  constexpr int64_t least = 700;
  return std::max(least, fetch_timeout_ms * (50 + node * 37 % 51) / 100);
}

std::string Plan::properties_of(int node) const {
  const int64_t election = has(Trouble::timeouts) ? election_timeout_ms * (50 + node * 53 % 51) / 100 : election_timeout_ms;
  return properties + fmt::format(
                          "controller.quorum.fetch.timeout.ms={}\ncontroller.quorum.election.timeout.ms={}\ncontroller.quorum.election.backoff.max.ms={}\n"
                          "controller.quorum.request.timeout.ms={}\n",
                          fetch_timeout_of(node), election, election, fetch_timeout_of(node));
}

}  // namespace castellan::sim
