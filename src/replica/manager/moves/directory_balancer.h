// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Empties this broker's cordoned log directories, and evens out the others, while castellan.balance.mode is on. It
// uses the cluster's planner, with each directory as a broker and each replica as a partition. A broker with one
// directory does nothing.
//
// Owner: Broker. Reactor 0. A plan is made on a worker.

#pragma once

#include "metadata/balance/continuous_settings.h"
#include "metadata/balance/schedule.h"
#include "replica/manager/context.h"
#include "replica/manager/moves/directory_moves.h"

namespace castellan::store {

class DirectoryBalancer {
 public:
  DirectoryBalancer(Context& context, ReplicaManager& partitions, DirectoryMoves& moves)
      : context_(context), partitions_(partitions), moves_(moves) {}

  // The first call comes when all logs are open.
  void on_settings_changed();
  void stop();

 private:
  // A broker's id in the model is the directory's index in LogDirectories::all().
  struct Plan {
    balance::Model model;
    std::vector<TopicId> topic_ids;  // beside model.topics
    std::optional<balance::Schedule> schedule;
    bool lacks_room = false;
    bool is_ready = false;
    std::vector<balance::Move> running;

    TopicIdPartition id_of(const balance::Move& move) const;
  };

  void check();
  void begin_plan();
  void add_replica(const Partition& partition, Plan& plan);
  void make_plan(const std::shared_ptr<Plan>& plan);
  // Returns false when the plan has ended.
  bool run_moves(Plan& plan);
  bool start(const Plan& plan, const balance::Move& move);
  int32_t index_of(const std::string& directory);
  const std::string& path_of(const balance::BrokerIds& replicas);

  Context& context_;
  ReplicaManager& partitions_;
  DirectoryMoves& moves_;
  std::optional<std::pair<config::ConfigMap, std::vector<DirectoryId>>> settings_and_cordons_;
  balance::ContinuousSettings settings_;
  Deadlines::Id next_check_{};
  MonotonicTime next_plan_;
  std::shared_ptr<Plan> plan_;
  // A replica is tried once in that time, so a move that fails is not repeated in each interval.
  std::map<TopicIdPartition, MonotonicTime> resting_until_;
  bool lacked_room_ = false;
  bool is_stopped_ = false;
};

}  // namespace castellan::store
