// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The settings of the group coordinator among those of its broker.

#pragma once

#include "common/config/values.h"
#include "coordinator/group/configuration.h"

namespace castellan::coordinator {

// All but the number of partitions, which the topic says. Warns of assignors that are not built in.
group::Configuration group_settings(const config::Values& values);

}  // namespace castellan::coordinator
