// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The reactors of a simulated broker. Reactor 0 is its owner's lane, and each other one is a lane here. Requests and
// replica fetchers move between them at random.
//
// Lanes give every order of posted tasks. For the orders inside a task, the owner may suspend a reactor before it takes
// a partition's lock (`before_lock`), and run the rest of the world meanwhile. Data races are not found this way.
//
// Owner: one life of a broker's process. Stop it before the broker is destroyed, which its tasks use. One thread.
#pragma once

#include "broker/broker.h"
#include "sim/schedule.h"

namespace castellan::sim {

// From 1 to 4.
size_t reactors_of_seed(uint64_t seed);

class BrokerReactors final : private io::Reactors {
 public:
  struct Owner {
    // Runs a task of another reactor, unless the process has ended.
    std::function<void(const Task& task)> run;
    std::function<void(size_t reactor)> tick;
    std::function<void(size_t reactor)> before_lock;  // may be empty
  };

  // `brokers` calls back on reactor 0.
  BrokerReactors(Schedule& schedule, Prng& random, size_t count, io::Channel& brokers, Owner owner);
  ~BrokerReactors() override;

  void add_to(broker::Surroundings& surroundings);
  size_t count() const { return others_.size() + 1; }
  // Handles the request on the reactor of `placement`, which may change first. On reactor 0 that is at once.
  void handle(broker::Broker& broker, broker::RequestPtr request, io::Placement& placement);
  // Returns the API key of the request that a reactor other than reactor 0 has just begun to handle.
  std::optional<int16_t> api_in_handler() const { return api_in_handler_; }
  // Whether a reactor other than reactor 0 has a task queued.
  bool have_work() const;
  void hold_until(size_t reactor, MonotonicTime time);
  void hold_all_until(MonotonicTime time);
  // Drops their tasks, and all later ones.
  void stop();

  // For reactor 0's io::Loop. The owner calls end_handler after each of its tasks.
  void after_handler(Task task) { after_handler_.push_back(std::move(task)); }
  void end_handler();

 private:
  class Other;

  Duration busy_time(size_t /*reactor*/) override { return {}; }
  bool start(size_t /*reactor*/) override { return true; }

  Schedule& schedule_;
  io::Channel& brokers_;
  Owner owner_;
  std::vector<std::shared_ptr<Other>> others_;
  io::ReactorBalancer balancer_;
  std::optional<int16_t> api_in_handler_;
  std::vector<Task> after_handler_;
};

}  // namespace castellan::sim
