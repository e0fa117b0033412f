// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The continuous mode of the balancer (doc/internals/protocols/balancing.md). It plans at an interval, and runs the
// moves as throttled reassignments. In every mode it removes the marked throttles that no move needs.
//
//   while (auto result = balancer.tick(context)) append(*result);
//   if (auto planning = balancer.take_planning()) ...planning->run() on another thread...
//   balancer.on_planned(planning);
//
// It writes only ConfigRecords and PartitionChangeRecords. A new controller has a new balancer, which adopts the
// reassignments that the marked throttles name.
//
// Owner: Controller. Pure; one thread.

#pragma once

#include "metadata/controller/balancer/broker_failures.h"
#include "metadata/controller/balancer/planning.h"
#include "metadata/controller/balancer/throttles.h"

namespace castellan::controller {

class Balancer {
 public:
  struct Status {
    int64_t running_moves = 0;
    int64_t waiting_moves = 0;
    int64_t remaining_bytes = 0;
    int64_t stuck_partitions = 0;
    double deviation = 0;
  };

  // Takes the heartbeat's load report, and returns the tagged fields of its response.
  std::vector<wire::RawTaggedField> on_heartbeat(const Image& image, const image::BrokerRegistration& broker,
                                                 std::span<const wire::RawTaggedField> fields);
  void on_unfenced(NodeId broker);

  // While the mode is off, the controller's other timers call it often enough.
  std::optional<ControllerResult> tick(const Context& context);
  MonotonicTime next_deadline() const { return settings_.is_on() ? next_check_ : MonotonicTime::never(); }

  // Null unless a plan is due.
  std::shared_ptr<Planning> take_planning() { return std::exchange(due_planning_, nullptr); }
  // A plan that another balancer has asked for is ignored.
  void on_planned(const std::shared_ptr<Planning>& planning);

  const Status& status() const { return status_; }

 private:
  struct RunningMove {
    MonotonicTime since;
    bool is_adopted = false;
    std::optional<balance::Move> planned;  // while its plan is in force
    balance::Owner owner = balance::controllers_move;
    balance::BrokerIds receivers;
  };

  // --- balancer.cc
  void read_settings(const Context& context, ControllerResult& result);
  void begin_interval(const Context& context);
  void check_plan(const Context& context);
  void drop_plan();

  // --- moves.cc
  // Forgets the moves that have ended, adopts marked ones, and returns what the others need.
  MarkedThrottles::Need follow_moves(const Context& context);
  void add_need(const Context& context, const image::PartitionKey& key, const balance::BrokerIds& receivers,
                MarkedThrottles::Need& need) const;
  balance::Observation observe(const Context& context) const;
  void start_wave(const Context& context, balance::Executor& executor, MarkedThrottles::Need& need,
                  ControllerResult& changes);
  bool start(const Context& context, const balance::Executor& executor, const balance::Move& move,
             MarkedThrottles::Need& need, ControllerResult& changes);

  // --- stuck_moves.cc
  // Takes the receivers that cannot finish out of the reassignments, and reports what is stuck.
  void check_reassignments(const Context& context, const balance::Executor& executor, ControllerResult& changes);
  // Returns false if the receiver stays.
  bool drop(const Context& context, const image::PartitionKey& key, const balance::Obstacle& obstacle, bool has_failed,
            ControllerResult& changes);
  bool is_overdue(const image::PartitionKey& key, MonotonicTime now) const;

  std::optional<config::ConfigMap> dynamic_settings_;
  balance::ContinuousSettings settings_;
  Loads loads_;
  BrokerFailures failures_;
  MarkedThrottles throttles_;
  MonotonicTime next_check_{INT64_MIN};
  MonotonicTime next_interval_{INT64_MIN};
  MonotonicTime reports_due_ = MonotonicTime::never();  // A plan waits for missing listings until then.

  std::shared_ptr<Planning> due_planning_;  // until take_planning
  std::weak_ptr<Planning> awaited_;         // until on_planned
  std::shared_ptr<Planning> plan_;          // until it has no more moves to start
  MonotonicTime plan_expires_;
  // The last wave was empty with this many reassignments. The next is due when that number changes.
  std::optional<size_t> blocked_at_;
  std::map<image::PartitionKey, RunningMove> moves_;
  std::map<image::PartitionKey, MonotonicTime> resting_until_;
  std::map<std::pair<image::PartitionKey, NodeId>, MonotonicTime> avoided_until_;  // receivers whose copy has failed
  balance::BrokerIds staying_brokers_;                                             // at the last plan

  std::vector<std::string> problems_;     // of the last plan
  int64_t unmovable_partitions_ = 0;      // in those problems
  std::vector<std::string> stuck_lines_;  // as they were logged
  Status status_;
};

}  // namespace castellan::controller
