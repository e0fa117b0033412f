// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The metrics of the group coordinator, under the names of Apache Kafka (doc/reference/metrics.md).

#include "common/metrics/registry.h"
#include "coordinator/service/groups.h"

namespace castellan::coordinator {

void Groups::update_metrics() {
  using enum group::GroupType;
  static const std::map<group::GroupType, std::vector<std::string>> states = {
      {CLASSIC, {"Empty", "PreparingRebalance", "CompletingRebalance", "Stable", "Dead"}},
      {CONSUMER, {"Empty", "Assigning", "Reconciling", "Stable", "Dead"}},
      {SHARE, {"Empty", "Stable", "Dead"}},
      {STREAMS, {"Empty", "NotReady", "Assigning", "Reconciling", "Stable", "Dead"}},
  };
  if (!coordinator_) return;
  const std::string prefix = "kafka_server_groupcoordinatormetrics_";
  group::Census census = coordinator_->take_census();
  for (const auto& [type, names] : states) {
    const std::string protocol(group::type_name(type));
    const std::string of_protocol = prefix + protocol;
    double all = 0;
    for (const std::string& state : names) {
      const auto groups = static_cast<double>(census.groups[{type, state}]);
      registry_.gauge(of_protocol + "_group_count", "Groups of this protocol, by state.", {{"state", state}})
          .set(groups);
      all += groups;
    }
    registry_.gauge(prefix + "group_count", "Groups coordinated here.", {{"protocol", protocol}}).set(all);
    const std::string rebalances =
        type == CLASSIC ? prefix + "group_completed_rebalance_total" : of_protocol + "_group_rebalance_total";
    registry_.counter(rebalances, "Rebalances of groups of this protocol.")
        .add(census.activity.rebalances[static_cast<size_t>(type)]);
  }
  registry_.gauge(prefix + "offset_count", "Committed offsets kept here.").set(static_cast<double>(census.offsets));
  registry_.counter(prefix + "offset_commit_total", "Offsets committed.").add(census.activity.offset_commits);
  registry_.counter(prefix + "offset_deletion_total", "Offsets deleted by OffsetDelete.")
      .add(census.activity.offset_deletions);
  registry_.counter(prefix + "offset_expiration_total", "Offsets that have expired.")
      .add(census.activity.offset_expirations);
}

}  // namespace castellan::coordinator
