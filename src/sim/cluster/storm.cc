// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/cluster/storm.h"

#include <numeric>

#include "sim/cluster/durability.h"
#include "sim/cluster/leader_flap.h"
#include "sim/cluster/metadata_stall.h"

namespace castellan::sim::cluster {

Duration Storm::up_to(int64_t milliseconds) { return std::chrono::milliseconds(random_.between(1, milliseconds)); }

void Storm::later(Duration delay, std::function<void()> work) {
  environment_.at_top_level(delay, [this, work = std::move(work)] {
    if (!environment_.calm) work();
  });
}

void Storm::step(Prng random) {
  random_ = random;
  if (environment_.plan.has(Disturbance::old_controllers) && !controller_copies_)
    controller_copies_ = copy_controllers(cluster_);
  const auto& weights = environment_.plan.weights;
  if (const int total = std::accumulate(weights.begin(), weights.end(), 0); total > 0) {
    size_t kind = 0;
    for (auto left = random_.between(0, total - 1); left >= weights[kind]; ++kind) left -= weights[kind];
    const auto disturbance = static_cast<Disturbance>(kind);
    const auto partitions = cluster_.partitions();
    const TopicPartition& partition = partitions[random_.below(partitions.size())];
    const auto replicas = cluster_.metadata(partition).replicas();
    BrokerMachine& victim = cluster_.broker(replicas[random_.below(replicas.size())].value);
    if (environment_.trace)
      environment_.trace("storm: {} of broker {} or {}", name_of(disturbance), victim.id(), partition.text());
    if (begin(disturbance, victim, partition)) environment_.coverage.count(disturbance);
    else if (environment_.trace) environment_.trace("storm: not possible now");
  }
  environment_.run_for(up_to(random_.chance(0.4) ? 100 : 1800));
}

bool Storm::begin(Disturbance disturbance, BrokerMachine& victim, const TopicPartition& partition) {
  using enum Disturbance;
  switch (disturbance) {
    case power:
      // Where each append is synced, several batches are unsynced only while a sync hangs.
      if ((environment_.plan.flushes || (environment_.plan.syncs && random_.chance(0.5))) && victim.running()) {
        const Duration hang = up_to(500);
        victim.process().threads_hang_until = environment_.schedule.now() + 2 * hang;
        environment_.run_for(hang);
      }
      [[fallthrough]];
    case kill:
    case kill_in_write:
    case stop:
    case pause: return disturb_process(disturbance, victim);
    case network_partition: partition_network(victim); return true;
    case bad_network:
      environment_.network.weather = {.loss = random_.chance(0.5) ? 0.02 : 0,
                                      .reset = random_.chance(0.5) ? 0.05 : 0,
                                      .slow = random_.chance(0.5) ? 0.2 : 0};
      later(up_to(4000), [this] { environment_.network.weather = {}; });
      return true;
    case controller_pause:
    case controller_kill: return disturb_controllers(disturbance);
    case new_disk: return replace_disk(victim);
    case removed_disk: return remove_disk(victim);
    case old_copy: return restore_old_copy(victim);
    case old_controllers: return restore_old_controllers(victim);
    case outage: return crash_all(victim);
    case metadata_stall: return stall_metadata(cluster_, workloads_.clients, random_);
    case leader_flap: return flap_leader(cluster_, workloads_, random_);
    case store_error:
    case slow_store:
    case lost_object:
    case flipped_download: disturb_store(disturbance, victim); return true;
    case unclean_election: elect_uncleanly(); return true;
    case tiering_change: change_tiering(); return true;
    case idle_clients: workloads_.clients.idle_until = environment_.schedule.now() + up_to(4000); return true;
    case full_disk:
    case descriptor_limit:
    case bit_flip:
    case bit_rot:
    case slow_sync:
    case disk_hang:
    case failed_sync:
    case disk_error:
    case cold_cache:
      if (!disturb_disk(disturbance, victim, partition)) return false;
      administer_meanwhile(victim, partition);
      return true;
    default: return administer(disturbance, victim, partition);
  }
}

void Storm::restart(BrokerMachine& victim, bool cleanly) {
  const auto start = [this, &victim, delay = up_to(random_.chance(0.5) ? 100 : 4000)] {
    later(delay, [&victim] { victim.start(); });
  };
  if (cleanly) return victim.stop(start);
  victim.kill();
  start();
}

// Starts the broker soon. Its power may fail again within its first changes, which include those of the replay.
void Storm::start_with_power_failure(BrokerMachine& victim) {
  if (random_.chance(0.4)) {
    victim.disk().changes_until_kill = static_cast<int>(random_.between(1, 60));
    victim.loses_power_at_kill = true;
  }
  later(up_to(3000), [&victim] { victim.start(); });
}

bool Storm::disturb_process(Disturbance disturbance, BrokerMachine& victim) {
  if (!victim.running()) return false;
  if (disturbance == Disturbance::pause) {
    victim.pause(up_to(4000));
  } else if (disturbance == Disturbance::stop) {
    if (victim.ending()) return false;
    restart(victim, true);
  } else if (disturbance == Disturbance::power && environment_.plan.syncs_all()) {
    if (has_risk()) return false;  // as for a kill
    cut_power_and_check(environment_, cluster_, victim);
    start_with_power_failure(victim);
  } else if (disturbance == Disturbance::power) {
    if (!risk_unsynced_records(victim)) return false;
    risk_->epoch = cluster_.image()->cluster.broker(NodeId{victim.id()})->epoch;
    cut_power_and_check(environment_, cluster_, victim);
    later(up_to(3000), [&victim] { victim.start(); });
  } else if (has_risk()) {
    // A broker that was killed is not eligible any more (KIP-966): the one that has lost records could be elected.
    return false;
  } else if (disturbance == Disturbance::kill) {
    restart(victim, false);
  } else {
    victim.disk().changes_until_kill = static_cast<int>(random_.between(1, 300));
  }
  return true;
}

bool Storm::disturb_controllers(Disturbance disturbance) {
  const bool all = random_.chance(0.5);
  const std::chrono::seconds longer(random_.chance(0.3) ? 6 : 0);  // not an operand: their order differs on ARM64
  const Duration time = up_to(3000) + longer;
  bool any = false;
  for (const auto& controller : cluster_.controllers) {
    Node& node = controller->node();
    if (!node.running() || !(all || node.metadata().view().is_leader)) continue;
    any = true;
    if (disturbance == Disturbance::controller_pause) {
      node.pause_until(environment_.schedule.now() + time);
      continue;
    }
    if (random_.chance(0.5)) node.kill();
    else node.crash(&random_);
    later(time, [&machine = *controller] { machine.start(); });
  }
  return any;
}

void Storm::partition_network(const BrokerMachine& victim) {
  const bool both_ways = random_.chance(0.7);
  const auto cut_from = [&](const auto& machines) {
    for (const auto& other : machines) {
      if (other->id() == victim.id()) continue;
      environment_.network.cut(victim.id(), other->id());
      if (both_ways) environment_.network.cut(other->id(), victim.id());
    }
  };
  const auto from = random_.below(3);
  if (from != 0) cut_from(cluster_.brokers);
  if (from != 1) cut_from(cluster_.controllers);
  later(up_to(4000), [this] { environment_.network.heal(); });
}

// An administrator's requests reach code that no client does, and they would seldom meet a disk fault by chance.
void Storm::administer_meanwhile(const BrokerMachine& victim, const TopicPartition& partition) {
  using enum Disturbance;
  for (const Disturbance kind : {reassignment, election, move, delete_records, topic_churn, config_change}) {
    if (environment_.plan.has(kind) && random_.chance(0.5) && administer(kind, victim, partition))
      environment_.coverage.count(kind);
  }
}

bool Storm::administer(Disturbance disturbance, const BrokerMachine& victim, const TopicPartition& partition) {
  Admin& admin = workloads_.admin;
  switch (disturbance) {
    case Disturbance::reassignment:
      // It could remove the only intact copy of a batch.
      if (damaged_.contains(partition)) return false;
      reassigned_.insert(partition);
      admin.reassign(partition.topic, partition.index);
      return true;
    case Disturbance::election: admin.elect_preferred_leaders(); return true;
    case Disturbance::move:
      // As a tool that balances the disks: many moves within a few seconds.
      for (const TopicPartition& each : cluster_.partitions()) {
        for (auto moves = random_.between(each == partition ? 1 : 0, 4); moves > 0; --moves)
          later(up_to(2000), [&admin, id = victim.id(), each] { admin.move(id, each.topic, each.index); });
      }
      return true;
    case Disturbance::config_change:
      admin.change_segment_size();
      if (environment_.plan.toggles_sync)
        admin.configure(std::string(events_topic), {{"castellan.sync.enable", random_.chance(0.5) ? "true" : "false"}});
      return true;
    case Disturbance::delete_records: admin.delete_records(); return true;
    default:
      for (auto requests = random_.between(1, 40); requests > 0; --requests)
        later(up_to(3000), [&admin] { admin.churn_topic(); });
      return true;
  }
}

void Storm::calm() {
  environment_.calm = true;
  if (environment_.trace) environment_.trace("storm: calm");
  environment_.network.heal();
  environment_.network.weather = {};
  environment_.bucket.faults = {};
  for (const auto& broker : cluster_.brokers) {
    broker->disk().clear_faults();
    if (!broker->running()) continue;
    broker->process().sync_time_max = {};
    // After EIO an operator repairs the disk and restarts the broker.
    if (broker->may_fail && !broker->ending()) broker->kill();
  }
}

}  // namespace castellan::sim::cluster
