// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What `castellan NAME` adds to the settings that a tool sends to a cluster: units and suggestions. Pure.

#pragma once

#include <string_view>

#include "common/base/result.h"
#include "common/config/properties.h"
#include "common/config/table.h"

namespace castellan::cli::usage {

// Replaces values such as retention.ms=7d and segment.bytes=1GB by plain numbers. The name of a key says whether it is
// a time or a size. An error names the key, the value and the accepted forms.
Result<void> resolve_units(config::ConfigMap& settings);

// Returns " Did you mean 'retention.ms'?" for an unknown key that is close to one of the scope, and "" otherwise.
std::string suggest_key(config::Scope scope, std::string_view key);

}  // namespace castellan::cli::usage
