// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Whether an operator has chosen min.insync.replicas. Otherwise common/base/default_copies.h applies.
//
// With ELR a controller must store a value for the cluster, and stores 1 if it has no other. So a stored 1 counts only
// together with a mark, which an alteration adds. DescribeConfigs omits the mark. Pure.

#pragma once

#include <optional>
#include <span>

#include "common/config/alter.h"

namespace castellan::config {

inline constexpr IntegerKey min_isr_key = "min.insync.replicas";
inline constexpr BooleanKey min_isr_mark_key = "castellan.min.insync.replicas.chosen";

// Returns nothing if the setting is absent or no number.
std::optional<int32_t> min_isr_in(const ConfigMap& settings);
// Returns whether the cluster's dynamic settings have a value that nobody chose.
bool has_unchosen_min_isr(const ConfigMap& cluster);
// Returns the topic's value, or else the cluster's if that was chosen.
std::optional<int32_t> chosen_min_isr(const ConfigMap& topic, const ConfigMap& cluster);
// Returns whether these changes of the cluster's settings need the mark. AlterConfigs (`wholly`) must repeat each
// setting that it keeps, which is no choice.
bool chooses_one_copy(const ConfigMap& cluster, std::span<const Change> changes, bool wholly);

}  // namespace castellan::config
