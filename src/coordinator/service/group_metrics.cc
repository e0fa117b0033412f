// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The metrics of the group coordinator, under the names of Apache Kafka (doc/reference/metrics.md).

#include "common/metrics/registry.h"
#include "common/metrics/table.h"
#include "coordinator/service/groups.h"
#include "replica/manager/context.h"

namespace castellan::coordinator {

void Groups::update_metrics(std::function<void()> done, group::Census census) {
  using enum group::GroupType;
  struct Protocol {
    group::GroupType type;
    const metrics::GaugeDefinition& groups;
    const metrics::CounterDefinition& rebalances;
    std::vector<std::string> states;
  };
  static const Protocol protocols[] = {
      {CLASSIC,
       metric::kafka_server_groupcoordinatormetrics_classic_group_count,
       metric::kafka_server_groupcoordinatormetrics_group_completed_rebalance_total,
       {"Empty", "PreparingRebalance", "CompletingRebalance", "Stable", "Dead"}},
      {CONSUMER,
       metric::kafka_server_groupcoordinatormetrics_consumer_group_count,
       metric::kafka_server_groupcoordinatormetrics_consumer_group_rebalance_total,
       {"Empty", "Assigning", "Reconciling", "Stable", "Dead"}},
      {SHARE,
       metric::kafka_server_groupcoordinatormetrics_share_group_count,
       metric::kafka_server_groupcoordinatormetrics_share_group_rebalance_total,
       {"Empty", "Stable", "Dead"}},
      {STREAMS,
       metric::kafka_server_groupcoordinatormetrics_streams_group_count,
       metric::kafka_server_groupcoordinatormetrics_streams_group_rebalance_total,
       {"Empty", "NotReady", "Assigning", "Reconciling", "Stable", "Dead"}},
  };
  if (!coordinator_) return done();
  if (!coordinator_->take_census(census))
    return context_.loop.post([this, done = std::move(done), census] { update_metrics(done, census); });
  for (const Protocol& protocol : protocols) {
    double all = 0;
    for (const std::string& state : protocol.states) {
      const auto groups = static_cast<double>(census.groups[{protocol.type, state}]);
      registry_.gauge(protocol.groups, {{"state", state}}).set(groups);
      all += groups;
    }
    const metrics::Labels labels{{"protocol", std::string(group::type_name(protocol.type))}};
    registry_.gauge(metric::kafka_server_groupcoordinatormetrics_group_count, labels).set(all);
    registry_.counter(protocol.rebalances).add(census.activity.rebalances[static_cast<size_t>(protocol.type)]);
  }
  const group::Activity& activity = census.activity;
  registry_.gauge(metric::kafka_server_groupcoordinatormetrics_offset_count).set(static_cast<double>(census.offsets));
  registry_.counter(metric::kafka_server_groupcoordinatormetrics_offset_commit_total).add(activity.offset_commits);
  registry_.counter(metric::kafka_server_groupcoordinatormetrics_offset_deletion_total).add(activity.offset_deletions);
  registry_.counter(metric::kafka_server_groupcoordinatormetrics_offset_expiration_total)
      .add(activity.offset_expirations);
  done();
}

void Groups::collect_lag(GroupLag::Done done) {
  if (coordinator_) lag_.collect(*coordinator_, std::move(done));
  else done({});
}

}  // namespace castellan::coordinator
