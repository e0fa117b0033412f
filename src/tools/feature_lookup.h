// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What two tools tell about features without asking a cluster: kafka-storage and kafka-features.

#pragma once

#include <iosfwd>
#include <optional>
#include <span>
#include <string>

#include "common/base/result.h"

namespace castellan::cli {

// The levels that features have in a release ("4.0", "4.0-IV3"; the newest in production without one).
Result<void> print_version_mapping(const std::optional<std::string>& release, std::ostream& out);
// What each "feature=level" needs of other features.
Result<void> print_feature_dependencies(std::span<const std::string> features, std::ostream& out);

}  // namespace castellan::cli
