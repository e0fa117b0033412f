// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/tiered/disasters.h"

#include "sim/cluster/recovery.h"
#include "sim/tiered/second_clusters.h"

namespace castellan::sim::cluster {

namespace {

// The offsets that a leader has only in the bucket, for each partition that has no retention.
std::map<TopicPartition, std::pair<int64_t, int64_t>> offloaded_ranges(Cluster& cluster) {
  std::map<TopicPartition, std::pair<int64_t, int64_t>> ranges;
  for (const TopicPartition& name : cluster.partitions()) {
    const log::Log& log = *cluster.log_of(cluster.metadata(name).leader().value, name);
    const std::pair range(log.log_start_offset(), log.segments().start_offset());
    if (range.first < range.second && log.config().retention_ms < 0 && log.config().retention_bytes < 0)
      ranges[name] = range;
  }
  return ranges;
}

// Before a topic is tiered, each replica applies retention by itself. So one that keeps its disk may start later than
// the leader, and may lead next.
int64_t highest_surviving_start(Cluster& cluster, const TopicPartition& name, const std::vector<NodeId>& victims) {
  int64_t highest = 0;
  for (const NodeId id : cluster.metadata(name).replicas()) {
    if (!std::ranges::contains(victims, id))
      highest = std::max(highest, cluster.log_of(id.value, name)->log_start_offset());
  }
  return highest;
}

// The catalog is lost too, unless a broker without a replica of the first partition has it.
void check_lost_disks(Environment& environment, Cluster& cluster, TierChecker& tier, Prng& random) {
  auto offloaded = offloaded_ranges(cluster);
  if (offloaded.empty()) return;
  if (environment.trace) environment.trace("disaster: all replicas of {} are lost", offloaded.begin()->first.text());
  const std::vector<NodeId> victims = cluster.metadata(offloaded.begin()->first).state().replicas;
  for (auto& [name, range] : offloaded)
    range.first = std::max(range.first, highest_surviving_start(cluster, name, victims));
  for (const TopicPartition& name : cluster.partitions()) {
    const image::PartitionState partition = cluster.metadata(name).state();
    if (!std::ranges::is_permutation(partition.replicas, victims)) continue;
    tier.lose_local_copies(name);
    if (name.topic == ClientSide::topic)
      tier.reader.lose_markers_from(name.index,
                                    cluster.log_of(partition.leader.value, name)->segments().start_offset());
  }
  for (const NodeId id : victims) {
    BrokerMachine& broker = cluster.broker(id.value);
    broker.lose_power();
    for (const std::string& directory : broker.directories()) broker.replace_directory(directory, random.uuid());
  }
  environment.bucket.faults.error = random.chance(0.5) ? 0.3 : 0;
  for (auto kills = random.below(4); kills > 0; --kills) {
    cluster.start_all();
    environment.run_for(std::chrono::milliseconds(random.between(1, 4000)));
    if (BrokerMachine& broker = cluster.broker(victims[random.below(victims.size())].value); broker.running())
      broker.kill();
  }
  environment.bucket.faults = {};
  const auto obstacle = [&]() -> std::string {
    cluster.start_all();
    if (std::string text = cluster.unhealthy_because(); !text.empty()) return text;
    for (const auto& [name, range] : offloaded) {
      const log::Log& log = *cluster.log_of(cluster.metadata(name).leader().value, name);
      if (log.log_start_offset() <= range.first && log.last_stable_offset() >= range.second) continue;
      return fmt::format("{} had offloaded [{}, {}), and has [{}, {}) now", name.text(), range.first, range.second,
                         log.log_start_offset(), log.last_stable_offset());
    }
    return {};
  };
  await(environment, "archive adopted", obstacle, [&] { return tier.give_up_lost_segments(); });
  if (environment.report.clean()) tier.reader.read_everything();
  await(environment, "archive adopted", [&] { return tier.reader.unfinished(); });
}

}  // namespace

void check_disaster(Environment& environment, Cluster& cluster, Workloads& workloads, TierChecker& tier, Prng random) {
  if (!environment.plan.tiered || !environment.report.clean() || environment.plan.ending == Ending::power) return;
  if (random.chance(0.25)) check_copy_of_cluster(environment, cluster, workloads, random);
  else if (random.chance(0.15)) check_unrelated_cluster(environment, cluster, random);
  else if (random.chance(0.7)) check_lost_disks(environment, cluster, tier, random);
}

}  // namespace castellan::sim::cluster
