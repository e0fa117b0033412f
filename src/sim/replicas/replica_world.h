// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Brokers, their controller and the applications that use them, with the harm that befalls them.

#pragma once

#include <memory>
#include <vector>

#include "sim/replicas/applications.h"
#include "sim/replicas/balance_checker.h"
#include "sim/replicas/balance_operator.h"
#include "sim/replicas/broker_host.h"
#include "sim/replicas/lease_probes.h"
#include "sim/transactions/workload.h"
#include "sim/trouble.h"

namespace castellan::sim {

class ReplicaWorld {
 public:
  ReplicaWorld(uint64_t seed, int steps, Profile profile, size_t reactors,
               std::function<void(const std::string&)> sink);

  void go();

  Schedule schedule;
  Trace trace;
  Prng random;  // the nodes and the network use it
  Report report;
  Network network;
  History history;
  int lives() const;
  size_t acknowledgements() const { return transactions_ ? transactions_->commits() : history.acknowledgements(); }
  int steps() const { return steps_; }

 private:
  static constexpr int32_t partitions_of_clients = 2;

  bool run_until(const std::function<bool()>& done, Duration timeout);
  void demand(std::string_view what, const std::function<bool()>& done);
  void create_topic(std::string_view name, int32_t partitions, int32_t brokers = 3);
  Workload& begin_workload();
  void harm(Prng& random);
  void cut(int broker, bool brokers, bool controller, bool both_ways);
  void cut_off_from_controller(BrokerHost& victim, Prng& own);
  void refuse_connections(BrokerHost& victim);
  void reassign(Prng& random);
  void elect_preferred();
  void delay_isr_change(Prng& random);
  void demand_everybody_in_sync();
  bool needs_nothing_of(int broker) const;
  bool may_lose_power(int broker) const;
  BrokerEpoch epoch_of(int broker) const;
  bool everybody_in_sync() const;
  void look();
  void trace_changes();
  std::vector<std::string> contents(BrokerHost& host, int32_t partition);
  Bytes batches(BrokerHost& host, int32_t partition);
  void compare_replicas();
  void compare_transactions();
  // --- balancing.cc
  void begin_balancing();
  // False if this step is for another kind of harm.
  bool harm_balancer(Prng& own);
  void set_broker_setting(const std::string& broker, std::string key, std::optional<std::string> value);
  void act_as_operator(Prng& own);
  void set_disk_full(int broker, bool is_full);
  void fill_a_receivers_disk(Prng& own);
  void end_balancing_storm();
  void lose_broker(Prng& own);
  void demand_rest();
  // Those of all topics are numbered through, the clients' first.
  int32_t partitions() const { return static_cast<int32_t>(partitions_.size()); }
  store::Partition* replica(BrokerHost& host, int32_t partition) const {
    return host.partition(partitions_[partition].topic, partitions_[partition].index);
  }
  BrokerHost& host(int id) { return *brokers_.at(static_cast<size_t>(id - 1)); }
  const image::Partition& metadata(int32_t partition) const {
    return *controller_->image()->topics.topic(partitions_[partition].topic)->partition(partitions_[partition].index);
  }

  uint64_t seed_;
  int steps_;
  bool with_transactions_;
  std::optional<BalancePlan> balance_;
  std::unique_ptr<BalanceChecker> balance_checker_;
  std::unique_ptr<ControllerHost> controller_;
  std::vector<std::unique_ptr<BrokerHost>> brokers_;
  std::vector<std::unique_ptr<BalanceOperator>> operators_;
  std::unique_ptr<Applications> applications_;
  std::unique_ptr<LeaseProbes> probes_;
  std::unique_ptr<TransactionWorkload> transactions_;
  struct Watched {
    TopicId topic;
    int32_t index = 0;
    int32_t traced_epoch = -1;
  };
  std::vector<Watched> partitions_;
  bool power_was_lost_ = false;  // and not everybody has been in sync since
  int power_lost_by_ = 0;
  BrokerEpoch epoch_without_power_{-1};
};

}  // namespace castellan::sim
