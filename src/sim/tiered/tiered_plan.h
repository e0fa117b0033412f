// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The plan of the tiered profile: that of the cluster profile, with tiered topics and the faults of the object store.

#pragma once

#include "common/base/prng.h"
#include "sim/cluster/plan.h"

namespace castellan::sim::cluster {

// A tiered topic that has unclean elections. Its records may be lost, but no replica may serve two histories.
inline constexpr std::string_view unclean_topic = "unclean";

// Returns a part of the keys of one kind of object.
std::string any_object_kind(Prng& random);

enum class Tiering : uint8_t { copies, copy_disabled, disabled };

Plan make_tiered_plan(uint64_t seed, Disturbances without, std::optional<size_t> reactors = std::nullopt,
                      bool may_sync = true);

// The topic settings that switch to that mode.
std::map<std::string, std::string> tiering_configs(const TieredPlan& plan, Tiering mode);

}  // namespace castellan::sim::cluster
