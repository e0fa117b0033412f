// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Idempotent producers that get their ids from InitProducerId, write a few records, and end. The checker "producer ids"
// requires that no id is given out twice: a broker would take the second producer's records for duplicates.
//
// Owner: Workloads. One thread.

#pragma once

#include <deque>
#include <map>
#include <set>

#include "common/base/topic_partition.h"
#include "sim/workloads/clients.h"

namespace castellan::sim::cluster {

class ShortProducers {
 public:
  // The values of records, which are unique in a run, with their offsets.
  using Values = std::map<TopicPartition, std::map<std::string, int64_t>>;

  explicit ShortProducers(Clients& clients) : clients_(clients) {}

  // Starts one producer after the other until stop(). Without a partition they only ask for their ids.
  void start();
  void add_partition(TopicPartition name) { partitions_.push_back(std::move(name)); }
  // Lets the requests in flight end, and sends no more.
  void stop() { is_stopping_ = true; }
  // Excuses a repeated id while restored controllers serve brokers that cannot know of the lost ids. Its producer
  // writes nothing. The new ids of that time still count.
  void excuse_repeated_ids(bool excuses) { excuses_repeated_ids_ = excuses; }

  bool is_idle() const { return running_ == 0; }
  // Returns the records that were acknowledged with acks=all.
  const Values& acknowledged() const { return acknowledged_; }

 private:
  struct Producer {
    ClientConnection connection;
    int64_t id = -1;
    int32_t sequence = 0;
    int64_t requests_left = 0;
    TopicPartition partition;
  };

  void ask_for_id(Producer& producer);
  void on_id(Producer& producer, int64_t id, bool is_excused);
  void send_record(Producer& producer, const std::string& value);
  void continue_with(Producer& producer, const std::string& value);
  std::string next_value() { return fmt::format("short:{}", ++values_made_); }

  Clients& clients_;
  std::deque<Producer> producers_;
  std::vector<TopicPartition> partitions_;
  std::set<int64_t> ids_;
  Values acknowledged_;
  int64_t values_made_ = 0;
  int running_ = 0;
  bool is_stopping_ = false;
  bool excuses_repeated_ids_ = false;
};

}  // namespace castellan::sim::cluster
