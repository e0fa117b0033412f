// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The rules that an operator has set for topics, by the settings castellan.policy.* (doc/operations/topic-policies.md).
//
// A bound refuses a change only if the value lies outside it afterwards, and farther than before. So an older topic can
// be changed in other ways, and brought nearer. Each error is POLICY_VIOLATION, and names the setting. Pure.

#pragma once

#include "common/config/topic_pattern.h"
#include "metadata/controller/context.h"

namespace castellan::controller {

class TopicPolicy {
 public:
  TopicPolicy(const config::ServerConfig& file, const config::ConfigMap& cluster);

  Result<void> check_deletion(const std::string& topic) const;
  // `before` is absent for a new topic, here and below.
  Result<void> check_partitions(const std::string& topic, std::optional<int64_t> before, int64_t after) const;
  Result<void> check_replication_factor(const std::string& topic, std::optional<int64_t> before, int64_t after) const;
  Result<void> check_settings(const std::string& topic, const config::ConfigMap* before,
                              const config::ConfigMap& after) const;

 private:
  struct Quantity;

  bool has_bounds(const std::string& topic) const;
  Result<void> check(const std::string& topic, const Quantity& quantity, std::optional<int64_t> before,
                     int64_t after) const;

  std::optional<config::ServerConfig> server_;  // with the cluster's settings. Absent if no rule is set.
  Result<config::TopicPattern> protected_topics_;
  Result<config::TopicPattern> exempt_topics_;
};

const TopicPolicy& topic_policy(const Context& context);

}  // namespace castellan::controller
