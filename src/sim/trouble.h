// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The kinds of trouble that a world may have, and how much of each a seed gets. A run that failed is made smaller by taking kinds away:
// what is left of it must stay as it was, so each kind draws from its own randomness (storm.h).

#pragma once

#include <array>
#include <bitset>
#include <optional>
#include <string>
#include <string_view>

#include "common/base/prng.h"

namespace castellan::sim {

enum class Trouble : uint8_t {
  loss,        // messages
  slowness,    // messages that take long, and overtake each other
  doubling,    // requests that arrive twice
  reset,       // connections that end though both sides live
  partition,   // some hosts cut off from the others
  one_way,     // the same in one direction
  kill,        // kill -9
  power,       // what was not synced is lost or torn
  stop,        // SIGTERM
  pause,       // SIGSTOP, for a while
  ambush,      // any of these just after something happened to a node: an election, a vote, a write
  clock_rate,  // monotonic clocks that run fast and slow
  clock_jump,  // wall clocks that are set
  slow_disk,
  disk_error,
  full_disk,
  voters,      // members added and removed
  replace,     // a voter's disk replaced by an empty one
  wipe,        // a voter's log folder emptied under the same directory id
  snapshots,   // small enough that logs are cleaned all the time
  upgrade,     // of kraft.version 0 to 1
  damage,      // a bit of a voter's log that flips while the voter is down
  scarce_disk, // no room for anything large: the node must go on
  moves,       // a controller that comes back at another address
  timeouts,    // that differ by node
  levels,      // feature levels raised and lowered, beside the storm (level_operator.h)
};
inline constexpr size_t trouble_count = 26;
// Those that the storm chooses its steps from.
inline constexpr size_t storm_trouble_count = 25;
using Troubles = std::bitset<trouble_count>;

std::string_view name_of(Trouble trouble);
std::optional<Trouble> find_trouble(std::string_view name);

// replicas: a world of brokers and their partitions (sim/replicas/); transactions: the same with other clients (sim/transactions/); the others are of the quorum.
enum class Profile : uint8_t { brief, extended, replicas, transactions, cluster, balance, tiered };
// Both use sim/cluster/.
constexpr bool runs_whole_cluster(Profile profile) { return profile == Profile::cluster || profile == Profile::tiered; }

// What a seed decides before anything happens.
struct Plan {
  int voters = 3;
  int spares = 0;     // controllers that are not voters when it begins
  int observers = 0;  // brokers
  int clients = 2;
  bool static_voters = false;
  std::array<double, trouble_count> weight{};  // of each kind; 0: never
  int steps = 10;                              // of the storm
  int64_t step_ms = 300;                       // between two, on average
  int requests = 60;                           // of all clients during the storm
  std::string properties;
  int64_t fetch_timeout_ms = 2000;             // the longest of all nodes
  int64_t election_timeout_ms = 1000;
  bool two_listeners = false;                  // of controllers; brokers reach the second one only
  bool short_sessions = false;                 // of brokers
  bool auto_join = false;                      // controllers ask to become voters by themselves
  bool loses_majority = false;                 // in the end, for ever (lost_majority.h)
  enum class WrongVolumes : uint8_t { none, empty, old_copies };
  WrongVolumes wrong_volumes = WrongVolumes::none;  // of the controllers, for a while (other_history.h)
  enum class Operation : uint8_t { none, restore_snapshots, restore_file_copies, roll_addresses, lose_node };
  Operation operation = Operation::none;       // in the end (ordinary_operator.h)
  int64_t start_spread_ms = 0;                 // the operator starts the nodes within this time, in any order
  bool tears_large_writes = false;             // the power often fails while several batches are not synced
  bool fails_single_syncs = false;             // a disk error hits one sync of the log, and the disk then works again

  bool has(Trouble trouble) const { return weight[static_cast<size_t>(trouble)] > 0; }
  int64_t fetch_timeout_of(int node) const;
  // All of its server.properties that depends on the plan.
  std::string properties_of(int node) const;
};

Plan make_plan(uint64_t seed, Profile profile, Troubles without);

}  // namespace castellan::sim
