// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// How a container's variables become configuration keys. Pure.

#pragma once

#include "common/config/properties.h"

namespace castellan::cli {

// Empty when it is missing.
inline std::string_view text_at(const config::ConfigMap& map, std::string_view key) {
  const auto found = map.find(key);
  return found == map.end() ? std::string_view() : found->second;
}

// A_B__C___D is a.b_c-d.
std::string key_of_variable(std::string_view name);

}  // namespace castellan::cli
