// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The disturbances after which the controller has to find the replica with the records: new and removed disks, old
// copies, and outages of all nodes.

#include "sim/cluster/durability.h"
#include "sim/cluster/storm.h"
#include "sim/disk.h"

namespace castellan::sim::cluster {

void Storm::for_each_broker(const std::function<void(BrokerMachine&)>& end) {
  std::vector<BrokerMachine*> left;
  left.reserve(cluster_.brokers.size());
  for (const auto& broker : cluster_.brokers) left.push_back(broker.get());
  const bool pauses = random_.chance(0.5);
  while (!left.empty()) {
    BrokerMachine* next = left[random_.below(left.size())];
    std::erase(left, next);
    end(*next);
    if (pauses && !left.empty()) environment_.run_for(up_to(2000));
  }
}

void Storm::stop_and_wait(BrokerMachine& broker) {
  if (broker.running() && !broker.ending()) broker.stop([] {});
  if (!environment_.run_until([&] { return !broker.running(); }, std::chrono::seconds(3))) broker.kill();
}

void Storm::start_brokers_late() {
  for (const auto& broker : cluster_.brokers)
    later(up_to(random_.chance(0.2) ? 9000 : 3000), [&machine = *broker] { machine.start(); });
}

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

// The disk is often full by then, so that its replicas have resigned.
bool Storm::remove_disk(BrokerMachine& victim) {
  if (victim.directories().size() < 2 || !risk_whole_disk(victim)) return false;
  const std::string directory = victim.directories()[random_.below(victim.directories().size())];
  if (random_.chance(0.6) && !victim.disk().is_full()) {
    fill_disk(victim, directory);
    environment_.run_for(up_to(1000));
  }
  if (random_.chance(0.7)) for_each_broker([this](BrokerMachine& broker) { stop_and_wait(broker); });
  stop_and_wait(victim);
  if (environment_.trace) environment_.trace("storm: broker {} loses {}", victim.id(), directory);
  victim.remove_directory(directory);
  start_brokers_late();
  return true;
}

// The copy is a cold backup or the snapshot of a volume in use. It replaces the log directories some seconds later.
bool Storm::restore_old_copy(BrokerMachine& victim) {
  if (has_risk()) return false;
  if (random_.chance(0.5)) stop_and_wait(victim);
  io::MemoryFileSystem& files = victim.disk().memory();
  io::MemoryFileSystem copy;
  for (const std::string& directory : victim.directories()) CHECK(copy_directory(files, copy, directory).has_value());
  victim.start();
  environment_.run_for(up_to(3000));
  if (!risk_whole_disk(victim)) return false;
  stop_and_wait(victim);
  if (environment_.trace) environment_.trace("storm: broker {} gets an old copy of its disks", victim.id());
  victim.restore_directories(copy);
  later(up_to(3000), [&victim] { victim.start(); });
  return true;
}

// The copy is from the start of the storm, or from the last rebuild. No broker is absent, so no record may be lost.
bool Storm::restore_old_controllers(BrokerMachine& victim) {
  if (!risk_whole_disk(victim)) return false;
  const image::ImagePtr copied = controller_copies_->image;
  // A broker without a later change would follow the old controllers, and begin a second history.
  const bool all_refuse = std::ranges::all_of(
      cluster_.brokers, [this](const auto& broker) { return has_later_change(broker->node(), *controller_copies_); });
  restore_controllers(environment_, cluster_, std::move(*std::exchange(controller_copies_, std::nullopt)));
  if (all_refuse && random_.chance(0.7)) {
    for (const auto& controller : cluster_.controllers) controller->start();
    run_with_two_histories(environment_, cluster_, up_to(4000));
  }
  rebuild_quorum(environment_, cluster_, copied, nullptr);
  start_brokers_late();
  return true;
}

// A power failure takes committed records from every replica that has not synced them. If a topic opts out, only one
// broker may therefore lose power, and the others are killed.
bool Storm::crash_all(BrokerMachine& victim) {
  if (!risk_whole_disk(victim)) return false;
  const Plan& plan = environment_.plan;
  const bool has_second_copy = plan.min_isr >= 2;
  const bool all_lose_power = plan.flushes || plan.syncs_all();
  for_each_broker([&](BrokerMachine& broker) {
    if (all_lose_power || (&broker == &victim && has_second_copy)) cut_power_and_check(environment_, cluster_, broker);
    else broker.kill();
  });
  if (has_second_copy && random_.chance(0.7) && !victim.running()) install_new_disk(victim);
  if (plan.syncs_all() && random_.chance(0.5)) {
    for (const auto& broker : cluster_.brokers) start_with_power_failure(*broker);
  } else {
    start_brokers_late();
  }
  if (random_.chance(0.3)) return true;  // the controllers have a power supply of their own
  for (const auto& controller : cluster_.controllers) {
    if (controller->running()) controller->node().crash(&random_);
    later(up_to(2000), [&machine = *controller] { machine.start(); });
  }
  return true;
}

}  // namespace castellan::sim::cluster
