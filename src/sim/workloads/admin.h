// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The administrator of the whole cluster. Each request goes to a broker, which forwards what is the controller's. Only
// the planned topics are insisted on; everything else is sent once. One thread.

#pragma once

#include <deque>

#include "common/base/topic_partition.h"
#include "sim/workloads/clients.h"
#include "sim/workloads/record_ledger.h"

namespace castellan::sim::cluster {

class Admin {
 public:
  Admin(Clients& clients, std::deque<RecordLedger>& ledgers) : clients_(clients), ledgers_(ledgers) {}

  void create_planned_topics();
  bool has_planned_topics() const;
  // Creates a topic with one partition for each list of replicas.
  void create_topic(const TopicPlan& topic, const std::vector<std::vector<int32_t>>& replicas);
  // Creates a topic that no other client uses, writes a record to it, or deletes it.
  void churn_topic();
  // Without `replicas` it draws some.
  void reassign(const std::string& topic, int32_t index, std::vector<int32_t> replicas = {});
  void elect_preferred_leaders();
  void elect_preferred_leader(const TopicPartition& name);
  void elect_uncleanly(int broker, const TopicPartition& name);
  // To a log directory of that broker, which may be the one that has it.
  void move(int broker, const std::string& topic, int32_t index);
  void delete_records();
  // This applies to the events and table topics.
  void change_segment_size();
  void configure(const std::string& topic, const std::map<std::string, std::string>& configs,
                 std::function<void()> on_success = nullptr);

  bool idle() const { return in_flight_ == 0; }

 private:
  template <class Response, class Request>
  void send(int broker, const Request& request, int16_t version, std::function<void(const Response&)> done = nullptr);
  void create(const std::vector<TopicPlan>& topics);
  std::optional<int32_t> epoch_with_full_isr(const RecordLedger& ledger) const;
  int any_broker();
  std::vector<int32_t> any_replicas();

  Clients& clients_;
  std::deque<RecordLedger>& ledgers_;
  std::deque<ClientConnection> connections_;
  int in_flight_ = 0;
  int scratch_topic_ = 0;
};

}  // namespace castellan::sim::cluster
