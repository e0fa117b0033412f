// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The profile `balance`: the controller's balancer and two operators move replicas during the storm. They must come to
// rest after it.

#include "protocol/wire/messages/incremental_alter_configs_request.h"
#include "protocol/wire/messages/incremental_alter_configs_response.h"
#include "sim/replicas/replica_world.h"

namespace castellan::sim {

void ReplicaWorld::set_broker_setting(const std::string& broker, std::string key, std::optional<std::string> value) {
  if (trace) trace("{} of broker '{}' becomes {}", key, broker, value.value_or("unset"));
  wire::IncrementalAlterConfigsRequest request;
  request.resources.push_back({.resource_type = 4, .resource_name = broker});
  request.resources[0].configs.push_back(
      {.name = std::move(key), .config_operation = static_cast<int8_t>(value ? 0 : 1), .value = std::move(value)});
  const auto response = controller_->call<wire::IncrementalAlterConfigsResponse>(request);
  CHECK(response.responses.at(0).error_code == 0, "{}", response.responses[0].error_message.value_or(""));
}

void ReplicaWorld::begin_balancing() {
  create_topic("idle", balance_->idle_partitions, balance_->first_brokers);
  balance_checker_ = std::make_unique<BalanceChecker>(*balance_, schedule, report);
  controller_->on_change = std::bind_front(&BalanceChecker::on_change, balance_checker_.get());
  if (trace) controller_->on_note = [this](const std::string& note) { trace("the controller logs: {}", note); };
  for (const auto& [key, value] : balance_->settings()) set_broker_setting("", key, value);
  // A command pauses the controller's balancer, so the other seeds have none.
  if (!Prng(seed_ * 1000 + 998).chance(0.4)) return;
  const BalanceOperator::World world{schedule, *controller_, brokers_, *balance_, *balance_checker_, trace};
  for (const int number : {1, 2}) operators_.push_back(std::make_unique<BalanceOperator>(world, number));
}

void ReplicaWorld::act_as_operator(Prng& own) {
  for (const auto& each : operators_) {
    const uint64_t choice = own.below(16);
    if (choice < 6) each->drain(static_cast<int32_t>(own.between(1, balance_->brokers)));
    else if (choice < 9) each->interrupt();
    else if (choice == 9) each->cancel_all();
  }
}

void ReplicaWorld::set_disk_full(int broker, bool is_full) {
  if (trace) trace("the disk of broker {} is {} its limit", broker, is_full ? "above" : "below");
  host(broker).set_other_files(is_full ? 90 : 0);
  if (is_full) balance_checker_->on_disk_filled(NodeId{broker}, false);
  else balance_checker_->on_disk_freed(NodeId{broker});
}

// No copy can end while the ISR changes are held, so the move has to be stopped.
void ReplicaWorld::fill_a_receivers_disk(Prng& own) {
  // The storm's pauses and held ISR changes end in this time.
  run_until([] { return false; }, std::chrono::seconds(4));
  demand_everybody_in_sync();
  controller_->hold_isr_changes();
  const auto drained = static_cast<int32_t>(own.between(1, balance_->brokers));
  if (operators_.empty()) set_broker_setting(std::to_string(drained), "cordoned.log.dirs", "*");
  for (const auto& each : operators_) each->drain(drained);
  const auto receivers = [this] { return balance_checker_->receivers(*controller_->image()); };
  if (run_until([&] { return !receivers().empty(); }, std::chrono::seconds(2))) {
    const NodeId receiver = *receivers().begin();
    set_disk_full(receiver.value, true);
    run_until([] { return false; }, 8 * BalancePlan::interval);
    balance_checker_->on_disk_filled(receiver, true);
    if (!run_until([&] { return !receivers().contains(receiver); }, 8 * BalancePlan::interval) && report.clean())
      report.violate("moves within limits", "a copy to broker {} continues above the disk limit", receiver);
    run_until([] { return false; }, 4 * BalancePlan::interval);
    set_disk_full(receiver.value, false);
  }
  controller_->release_isr_changes();
}

void ReplicaWorld::end_balancing_storm() {
  for (const auto& each : brokers_) set_disk_full(each->id(), false);
  if (Prng own(seed_ * 1000 + 997); own.chance(0.3)) fill_a_receivers_disk(own);
  for (const auto& each : operators_) each->interrupt();
}

bool ReplicaWorld::harm_balancer(Prng& own) {
  // These happen beside the step's other harm.
  Prng beside(~Prng(own).next());
  act_as_operator(beside);
  if (beside.chance(0.15)) {
    const std::set<NodeId> receivers = balance_checker_->receivers(*controller_->image());
    const int full =
        receivers.empty() ? static_cast<int>(beside.between(1, balance_->brokers)) : receivers.begin()->value;
    const bool is_filled = !receivers.empty() || beside.chance(0.5);
    for (const auto& each : brokers_) set_disk_full(each->id(), is_filled && each->id() == full);
  }
  const std::string broker = std::to_string(own.between(1, balance_->brokers));
  switch (own.below(12)) {
    case 0: set_broker_setting(broker, "cordoned.log.dirs", "*"); return true;
    case 1:
      for (const auto& each : brokers_) set_broker_setting(std::to_string(each->id()), "cordoned.log.dirs", {});
      return true;
    case 2:
      if (trace) trace("another controller takes over");
      controller_->fail_over();
      return true;
    case 3:
      // Moves end within milliseconds otherwise, and other harm would seldom meet one.
      if (trace) trace("changes of the ISR are held up");
      controller_->hold_isr_changes();
      schedule.after(std::chrono::milliseconds(own.between(100, 2500)), [this] { controller_->release_isr_changes(); });
      return true;
    default: return false;
  }
}

// A broker never returns. It is one that receives a replica, if a cordon can cause a move.
void ReplicaWorld::lose_broker(Prng& own) {
  demand_everybody_in_sync();
  // A broker that was killed a moment ago may be in the ISR for its previous life.
  run_until([] { return false; }, std::chrono::milliseconds(500));
  demand_everybody_in_sync();
  if (!report.clean()) return;
  auto victim = static_cast<int>(own.between(1, balance_->brokers));
  if (own.chance(0.5)) {
    controller_->hold_isr_changes();
    set_broker_setting(std::to_string(victim), "cordoned.log.dirs", "*");
    run_until([this] { return !controller_->image()->topics.reassigning.empty(); }, std::chrono::seconds(2));
    for (int32_t index = 0; index < partitions(); ++index) {
      if (!metadata(index).adding().empty()) victim = metadata(index).adding().front().value;
    }
  }
  host(victim).kill();
  demand("a lost broker is not fenced", [&] { return controller_->image()->cluster.broker(NodeId{victim})->fenced; });
  controller_->release_isr_changes();
}

void ReplicaWorld::demand_rest() {
  constexpr std::string_view checker = "balancer comes to rest";
  // It covers the wait for a broker's death, and that of rules 2 to 5 afterwards.
  const Duration quiet = balance_->failure_time + 8 * BalancePlan::interval;
  const Duration pause = operators_.empty() ? Duration() : controller::MarkedThrottles::command_time;
  const MonotonicTime deadline = schedule.now() + pause + std::chrono::seconds(40);
  std::string unfinished;
  MonotonicTime quiet_since = schedule.now();
  for (int changes = -1; report.clean() && schedule.now() - quiet_since < quiet;) {
    run_until([] { return false; }, BalancePlan::interval);
    unfinished = balance_checker_->unfinished(*controller_->image());
    if (std::exchange(changes, balance_checker_->changes()) != balance_checker_->changes())
      unfinished = "replicas keep moving";
    if (unfinished.empty()) continue;
    quiet_since = schedule.now();
    if (schedule.now() > deadline) report.violate(checker, "{}", unfinished);
  }
}

}  // namespace castellan::sim
