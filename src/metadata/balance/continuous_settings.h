// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The settings castellan.balance.*, by which the active controller and the brokers move replicas without a command.
// They apply to the whole cluster. A value; any thread.

#pragma once

#include "common/base/time.h"
#include "common/config/server_config.h"
#include "common/config/topic_pattern.h"
#include "metadata/balance/planner.h"

namespace castellan::balance {

// Rule 4 leaves a partition alone for this long after it has moved it.
inline constexpr std::chrono::hours rest_time{1};

struct ContinuousSettings {
  std::optional<Rule> last_rule;  // none: the mode is off
  Settings rules;
  std::chrono::milliseconds interval{};
  std::optional<Duration> failure_time;  // none: no fenced broker is ever dead
  int64_t throttle = 0;                  // bytes per second
  std::optional<config::TopicPattern> excluded;

  bool is_on() const { return last_rule.has_value(); }
  bool excludes(const std::string& topic) const { return excluded && excluded->matches(topic); }

  // Those of the cluster's dynamic settings that concern the balancer.
  static config::ConfigMap select(const config::ConfigMap& cluster);
  // A controller stores a dynamic value without checking it. A bad one gives INVALID_CONFIG, and the caller moves
  // nothing: a default could move what the operator meant to exclude.
  static Result<ContinuousSettings> parse(const config::ServerConfig& file, const config::ConfigMap& selected);
};

}  // namespace castellan::balance
