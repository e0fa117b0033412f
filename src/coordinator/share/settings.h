// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// How records are delivered to one share group: its own configuration over the broker's. Plain data.

#pragma once

#include <chrono>
#include <string>

#include "common/config/properties.h"

namespace castellan::config {
class Values;
}

namespace castellan::share {

struct Settings {
  enum class Reset { latest, earliest, by_duration };

  std::chrono::milliseconds lock_duration{30000};
  int64_t delivery_limit = 5;
  int64_t locks_max = 2000;
  bool may_renew = true;
  bool read_committed = false;
  Reset reset = Reset::latest;
  std::chrono::milliseconds reset_duration{0};
  std::string dead_letter_topic;  // empty: none
  bool dead_letters_copy = false;
};

// A value beyond the broker's bounds, which may have changed since it was set, counts as the bound; one that cannot
// be read, as not set.
Settings settings_of(const config::ConfigMap& group, const config::Values& broker, int16_t share_version);

}  // namespace castellan::share
