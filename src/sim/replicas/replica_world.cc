// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/replicas/replica_world.h"

#include "common/config/properties.h"
#include "protocol/wire/messages/alter_partition_reassignments_request.h"
#include "protocol/wire/messages/alter_partition_reassignments_response.h"
#include "protocol/wire/messages/create_topics_request.h"
#include "protocol/wire/messages/create_topics_response.h"
#include "protocol/wire/messages/elect_leaders_request.h"
#include "protocol/wire/messages/elect_leaders_response.h"
#include "replica/manager/replica_manager.h"
#include "replica/manager/topic_names.h"

namespace castellan::sim {

namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr uint64_t events_of_replicas_max = 5'000'000;
// These profiles test what the ISR alone protects. The profile "cluster" has the syncs.
constexpr std::string_view broker_properties =
    "castellan.log.sync.enable=false\n"
    "broker.heartbeat.interval.ms=200\nbroker.session.timeout.ms=1200\nreplica.lag.time.max.ms=1200\nreplica.fetch."
    "wait.max.ms=200\n"
    "replica.socket.timeout.ms=700\ninitial.broker.registration.timeout.ms=3600000\noffsets.topic.num.partitions=1\n"
    "controller.quorum.fetch.timeout.ms=50\n";  // no other controller takes over, so the lease may be nearly a session
constexpr std::string_view transaction_properties =
    "request.timeout.ms=1000\ntransaction.abort.timed.out.transaction.cleanup.interval.ms=400\n";

config::ServerConfigPtr controller_config() {
  static const config::ServerConfigPtr config = [] {
    const auto text = fmt::format(
        "process.roles=controller\nnode.id={}\nlisteners=CONTROLLER://"
        "localhost:9093\ncontroller.listener.names=CONTROLLER\n"
        "controller.quorum.bootstrap.servers=localhost:9093\nlog.dirs=/"
        "metadata\nbroker.heartbeat.interval.ms=200\nbroker.session.timeout.ms=1200\n",
        ControllerHost::id);
    return std::make_shared<const config::ServerConfig>(
        *config::ServerConfig::parse(*config::parse_properties(text, "server.properties")));
  }();
  return config;
}

}  // namespace

ReplicaWorld::ReplicaWorld(uint64_t seed, int steps, Profile profile, size_t reactors,
                           std::function<void(const std::string&)> sink)
    : trace(schedule.now_source(), std::move(sink)),
      random(seed ^ 0x510e527fade682d1ull),
      network(schedule, random, trace),
      history(report),
      seed_(seed),
      steps_(steps),
      with_transactions_(profile == Profile::transactions) {
  schedule.run_one({1'000'000'000});  // a machine has been up for a second at least
  controller_ = std::make_unique<ControllerHost>(schedule, network, random, controller_config());
  if (profile == Profile::balance) balance_ = BalancePlan::of(random);
  const int brokers = balance_ ? balance_->brokers : 3 + static_cast<int>(random.below(2));
  for (int id = 1; id <= brokers; ++id) {
    brokers_.push_back(std::make_unique<BrokerHost>(
        schedule, network, random, trace, *controller_, id, reactors,
        fmt::format("{}{}{}", broker_properties, with_transactions_ ? transaction_properties : "",
                    balance_ ? balance_->properties_of(id) : "")));
  }
}

int ReplicaWorld::lives() const {
  int all = 0;
  for (const auto& broker : brokers_) all += broker->life();
  return all;
}

bool ReplicaWorld::run_until(const std::function<bool()>& done, Duration timeout) {
  const MonotonicTime until = schedule.now() + timeout;
  while (!done()) {
    if (!schedule.run_one(until)) return false;
    if (schedule.events() > events_of_replicas_max) report.violate("busy loop", "{} events", schedule.events());
    look();
    if (!report.clean()) return false;
  }
  return true;
}

void ReplicaWorld::demand(std::string_view what, const std::function<bool()>& done) {
  constexpr seconds timeout{60};
  if (report.clean() && !run_until(done, timeout))
    report.violate("progress", "{} within {} s after the storm", what, timeout.count());
}

void ReplicaWorld::trace_changes() {
  if (!trace) return;
  for (int32_t index = 0; index < partitions(); ++index) {
    const auto& now = metadata(index);
    if (std::exchange(partitions_[index].traced_epoch, now.partition_epoch()) == now.partition_epoch()) continue;
    const auto text = [](std::string_view name, std::span<const NodeId> ids) {
      std::string all(ids.empty() ? "" : name);
      for (const NodeId id : ids) all += fmt::format(" {}", id);
      return all;
    };
    trace("partition {} at {}: leader {} in epoch {}{}{}{}{}", index, now.partition_epoch(), now.leader(),
          now.leader_epoch(), text(", in sync", now.isr()), text(", eligible", now.elr()),
          text(", last known", now.last_known_elr()), text(", replicas", now.replicas()));
  }
}

// The high watermark that a leader shows, as long as it is one.
void ReplicaWorld::look() {
  trace_changes();
  if (probes_) probes_->note_fencing();
  for (const auto& broker : brokers_) {
    if (!broker->failure().empty())
      return report.violate("start", "broker {} stopped by itself: {}", broker->id(), broker->failure());
    for (int32_t index = 0; applications_ && index < partitions_of_clients; ++index) {
      const auto* partition = replica(*broker, index);
      if (partition && partition->leads())
        history.committed(index, partition->leader_epoch(), partition->high_watermark());
    }
  }
}

void ReplicaWorld::create_topic(std::string_view name, int32_t count, int32_t brokers) {
  wire::CreateTopicsRequest request;
  auto& topic = request.topics.emplace_back();
  topic.name = name;
  topic.num_partitions = topic.replication_factor = -1;
  for (int32_t index = 0; index < count; ++index) {
    const int32_t first = partitions() + index;
    topic.assignments.push_back(
        {.partition_index = index,
         .broker_ids = {1 + first % brokers, 1 + (first + 1) % brokers, 1 + (first + 2) % brokers}});
  }
  topic.configs.push_back({.name = "min.insync.replicas", .value = "2"});
  if (with_transactions_) topic.configs.push_back({.name = "segment.ms", .value = "3000"});
  const auto response = controller_->call<wire::CreateTopicsResponse>(request);
  CHECK(response.topics.at(0).error_code == 0, "{}", response.topics[0].error_message.value_or(""));
  for (int32_t index = 0; index < count; ++index) partitions_.push_back({TopicId{response.topics[0].topic_id}, index});
}

Workload& ReplicaWorld::begin_workload() {
  create_topic(ClientSide::topic, partitions_of_clients);
  const Prng own(seed_ ^ 0x9b05688c2b3e6c1full);
  if (with_transactions_) {
    create_topic(store::transactions_topic, 1);
    create_topic(store::offsets_topic, 1);
    transactions_ = std::make_unique<TransactionWorkload>(schedule, network, own, *controller_, report);
    return *transactions_;
  }
  applications_ = std::make_unique<Applications>(schedule, network, own, *controller_, history, report,
                                                 partitions_[0].topic, partitions_of_clients);
  applications_->begin(balance_ ? 1 : 2, 1);
  if (balance_) {
    begin_balancing();
    return *applications_;
  }
  probes_ =
      std::make_unique<LeaseProbes>(LeaseProbes::World{schedule, network, *controller_, brokers_, history, report},
                                    Prng(seed_ ^ 0x1f83d9abfb41bd6bull), partitions_[0].topic, partitions_of_clients);
  return *applications_;
}

void ReplicaWorld::go() {
  for (auto& broker : brokers_) broker->start();
  const auto unfenced = [&] {
    return std::ranges::all_of(brokers_, [&](const auto& broker) {
      const auto* known = controller_->image()->cluster.broker(NodeId{broker->id()});
      return known && !known->fenced;
    });
  };
  demand("a broker is fenced at the start", unfenced);
  if (!report.clean()) return;
  Workload& workload = begin_workload();
  for (int step = 1; step <= steps_ && report.clean(); ++step) {
    Prng own(seed_ * 1000 + static_cast<uint64_t>(step));
    // It has everything again when it is in sync in its next life.
    if (power_was_lost_ && everybody_in_sync() && epoch_of(power_lost_by_) != epoch_without_power_)
      power_was_lost_ = false;
    if (!balance_ || !harm_balancer(own)) harm(own);
    run_until([] { return false; }, milliseconds(own.chance(0.4) ? own.between(0, 60) : own.between(60, 1500)));
  }
  network.heal();
  network.weather = {};
  const auto all_up = [&] {
    for (auto& broker : brokers_) {
      if (!broker->running()) broker->start();
    }
    return std::ranges::none_of(brokers_, [](const auto& broker) { return broker->ending(); });
  };
  run_until(all_up, seconds(30));
  all_up();
  if (Prng own(seed_ * 1000); probes_ && own.chance(0.1)) delay_isr_change(own);
  if (balance_) end_balancing_storm();
  if (Prng own(seed_ * 1000); balance_ && own.chance(0.5)) lose_broker(own);
  // Applications need one more record, since its acknowledgement may have been in flight.
  const int before = workload.acknowledged_by_the_slowest() + (applications_ ? 1 : 0);
  demand("a producer is not acknowledged", [&] { return workload.acknowledged_by_the_slowest() > before; });
  workload.finish();
  if (probes_) probes_->finish();
  // What the producers leave open, a coordinator that has never heard from them must end.
  if (Prng own(seed_ * 1000 + 999); transactions_ && own.chance(0.2)) {
    demand_everybody_in_sync();
    if (!report.clean()) return;
    BrokerHost& coordinator = host(metadata(partitions_of_clients).leader().value);
    coordinator.kill();
    coordinator.start();
  }
  demand("a batch on its way is not acknowledged", [&] { return workload.finished(); });
  if (balance_) demand_rest();
  else demand_everybody_in_sync();
  if (transactions_) compare_transactions();
  if (report.clean()) compare_replicas();
}

void ReplicaWorld::demand_everybody_in_sync() {
  // One that was killed a moment ago is in sync until it is missed, and has not opened its logs again.
  demand("a broker is not ready", [&] {
    return std::ranges::all_of(brokers_, [](auto& each) { return each->broker().not_ready_because().empty(); });
  });
  demand("not every replica is in sync", [&] { return everybody_in_sync(); });
}

bool ReplicaWorld::everybody_in_sync() const {
  for (int32_t index = 0; index < partitions(); ++index) {
    const auto& now = metadata(index);
    if (now.isr().size() != now.replicas().size() || now.is_reassigning() || now.leader() == no_node) return false;
  }
  return true;
}

// No partition rests on what it has: it is out of sync with all.
bool ReplicaWorld::needs_nothing_of(int broker) const {
  const auto has = [&](const auto& ids) { return std::ranges::contains(ids, NodeId{broker}); };
  for (int32_t index = 0; index < partitions(); ++index) {
    const auto& now = metadata(index);
    if (now.leader() == no_node || has(now.isr()) || has(now.elr()) || has(now.last_known_elr())) return false;
  }
  return true;
}

BrokerEpoch ReplicaWorld::epoch_of(int broker) const {
  return controller_->image()->cluster.broker(NodeId{broker})->epoch;
}

// Records that were not synced are on the disks of others, as long as only one machine loses its power. One that was
// killed counts among them only when it has registered again: until then the controller takes it for another that lost
// them.
bool ReplicaWorld::may_lose_power(int broker) const {
  if (needs_nothing_of(broker)) return true;
  if (power_was_lost_ || !everybody_in_sync()) return false;
  return std::ranges::all_of(brokers_, [&](const auto& other) {
    return other->id() == broker ||
           (other->running() && !other->ending() && other->broker().not_ready_because().empty());
  });
}

void ReplicaWorld::cut(int broker, bool brokers, bool controller, bool both_ways) {
  const auto part = [&](int other) {
    network.cut(broker, other);
    if (both_ways) network.cut(other, broker);
  };
  for (const auto& other : brokers_) {
    if (brokers && other->id() != broker) part(other->id());
  }
  if (controller) part(ControllerHost::id);
}

void ReplicaWorld::harm(Prng& own) {
  // Half of it befalls the leader of a partition.
  const NodeId leader = metadata(static_cast<int32_t>(own.below(partitions()))).leader();
  const int any = static_cast<int>(own.below(brokers_.size())) + 1;
  BrokerHost& victim = host(own.chance(0.5) && leader != no_node ? leader.value : any);
  const auto later = [this, &victim](int64_t max_ms, Prng& random) {
    schedule.after(milliseconds(random.between(1, max_ms)), [&victim] { victim.start(); });
  };
  switch (own.below(probes_ ? 14 : 12)) {
    case 0:
    case 1:
      // Whoever was killed does not count as one that has everything (KIP-966), so that the machine without its records
      // could have to lead.
      if (!victim.running() || power_was_lost_) return;
      victim.kill();
      return later(own.chance(0.5) ? 100 : 4000, own);
    case 2:
      if (!victim.running() || !may_lose_power(victim.id())) return;
      // Also where nothing is needed of it now: a fetch on its way may yet bring it into the ISR.
      power_was_lost_ = true;
      power_lost_by_ = victim.id();
      epoch_without_power_ = epoch_of(victim.id());
      victim.crash();
      return later(3000, own);
    case 3:
      if (!victim.running() || victim.ending()) return;
      return victim.stop([this, &victim, time = own.between(1, 1000)] {
        schedule.after(milliseconds(time), [&victim] { victim.start(); });
      });
    case 4:
      if (!victim.running()) return;
      return victim.pause_until(schedule.now() + milliseconds(own.between(10, 4000)));
    case 5: return cut(victim.id(), true, true, true);
    case 6: {
      // One draw for each statement: x86-64 and ARM64 evaluate arguments in opposite orders.
      const bool both_ways = own.chance(0.6);
      const bool from_controller = own.chance(0.5);
      return cut(victim.id(), own.chance(0.5), from_controller, both_ways);
    }
    case 7:
    case 8: return network.heal();
    case 9:
      network.weather = {
          .loss = own.chance(0.5) ? 0.02 : 0, .reset = own.chance(0.5) ? 0.05 : 0, .slow = own.chance(0.5) ? 0.2 : 0};
      return;
    case 10: return reassign(own);
    case 11: return elect_preferred();
    default: return cut_off_from_controller(victim, own);
  }
}

void ReplicaWorld::reassign(Prng& own) {
  const auto index = static_cast<int32_t>(own.below(partitions()));
  // A second target can remove in-sync replicas, which the balancer's checker would blame on the balancer.
  if (balance_ && metadata(index).is_reassigning()) return;
  std::vector<int32_t> replicas;
  while (replicas.size() < 3) {
    const int32_t id = static_cast<int32_t>(own.below(brokers_.size())) + 1;
    if (!std::ranges::contains(replicas, id)) replicas.push_back(id);
  }
  if (trace) trace("partition {} is to have replicas {}, {}, {}", index, replicas[0], replicas[1], replicas[2]);
  wire::AlterPartitionReassignmentsRequest request;
  request.topics.push_back({.name = controller_->image()->topics.topic(partitions_[index].topic)->name,
                            .partitions = {{.partition_index = partitions_[index].index, .replicas = replicas}}});
  (void)controller_->call<wire::AlterPartitionReassignmentsResponse>(request, 0);
}

void ReplicaWorld::elect_preferred() {
  (void)controller_->call<wire::ElectLeadersResponse>(wire::ElectLeadersRequest{.topic_partitions = std::nullopt}, 2);
}

}  // namespace castellan::sim
