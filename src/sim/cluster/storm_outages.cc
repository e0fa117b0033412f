// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The disturbances after which the controller has to find the replica with the records: new disks, and outages of all
// nodes.

#include "sim/cluster/durability.h"
#include "sim/cluster/storm.h"

namespace castellan::sim::cluster {

// Earlier disturbances seldom leave the cluster healthy, so this waits for a while.
bool Storm::risk_whole_disk(BrokerMachine& victim) {
  environment_.run_until([this] { return cluster_.unhealthy_because().empty(); }, std::chrono::seconds(4));
  if (!risk_unsynced_records(victim)) return false;
  risk_->epoch = cluster_.image()->cluster.broker(NodeId{victim.id()})->epoch;
  return true;
}

bool Storm::replace_disk(BrokerMachine& victim) {
  if (!risk_whole_disk(victim)) return false;
  victim.lose_power();
  install_new_disk(victim);
  later(up_to(3000), [&victim] { victim.start(); });
  return true;
}

// One log directory or all of them. A new disk may have the old directory id, and the metadata log may be on it too.
void Storm::install_new_disk(BrokerMachine& victim) {
  auto directories = environment_.plan.directories();
  if (random_.chance(0.3)) directories = {directories[random_.below(directories.size())]};
  const bool keeps_id = random_.chance(0.5);
  for (const std::string& directory : directories) {
    if (environment_.trace) environment_.trace("storm: broker {} gets a new disk for {}", victim.id(), directory);
    victim.replace_directory(directory, keeps_id ? std::nullopt : std::optional(random_.uuid()));
  }
  if (random_.chance(0.5)) victim.node().replace_disk();
}

// A power failure takes committed records from every replica that has not synced them. Without flush.messages=1 only
// one broker may therefore lose power, and the others are killed.
bool Storm::crash_all(BrokerMachine& victim) {
  if (!risk_whole_disk(victim)) return false;
  const Plan& plan = environment_.plan;
  const bool has_second_copy = plan.min_isr >= 2;
  for (const auto& broker : cluster_.brokers) {
    if (plan.flushes || (broker.get() == &victim && has_second_copy))
      cut_power_and_check(environment_, cluster_, *broker);
    else broker->kill();
    later(up_to(4000), [&machine = *broker] { machine.start(); });
  }
  if (has_second_copy && random_.chance(0.7)) install_new_disk(victim);
  if (random_.chance(0.3)) return true;  // the controllers have a power supply of their own
  for (const auto& controller : cluster_.controllers) {
    if (controller->running()) controller->node().crash(&random_);
    later(up_to(2000), [&machine = *controller] { machine.start(); });
  }
  return true;
}

}  // namespace castellan::sim::cluster
