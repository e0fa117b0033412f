// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What the balancer knows of a cluster, and the settings of its rules. Values only.

#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace castellan::balance {

using BrokerIds = std::vector<int32_t>;

struct Settings {
  int threshold_percent = 10;  // A broker that is this far from its target starts rules 4 and 5.
  int disk_limit_percent = 85;
  int max_moves_per_broker = 8;
};

struct Broker {
  static constexpr int64_t unknown_capacity = INT64_MAX;

  int32_t id = 0;
  std::string rack;  // empty: none
  bool fenced = false;
  bool cordoned = false;
  bool dead = false;                        // It is not expected to return.
  int64_t capacity = unknown_capacity;      // the bytes that its replicas may use in all
  int64_t largest_new_replica = INT64_MAX;  // A replica must fit into one log directory.
  int64_t other_bytes = 0;                  // of its volumes, outside the capacity
  // As a leader it counts a replica that is being copied towards the minimum ISR, as Apache Kafka does.
  bool counts_new_replicas = false;

  bool is_leaving() const { return cordoned || dead; }
  bool accepts_replicas() const { return !fenced && !is_leaving(); }
  // The bytes of replicas with which its volumes are at their limit.
  int64_t disk_limit(const Settings& settings) const;

  friend bool operator==(const Broker&, const Broker&) = default;
};

struct Topic {
  std::string name;
  int32_t min_isr = 1;
  bool excluded = false;  // Rules 2 to 5 skip it.
};

struct Partition {
  uint32_t topic = 0;  // an index into Model::topics
  int32_t index = 0;
  BrokerIds replicas;  // During a reassignment, this is its target.
  BrokerIds isr;
  int32_t leader = -1;
  bool moving = false;
  int64_t bytes = 0;
  int64_t bytes_per_second = 0;
  bool resting = false;  // Rule 4 has moved it recently, and skips it.
};

// Invariant: `brokers` is sorted by id, and has each replica's broker. complete_brokers() establishes it.
struct Model {
  std::vector<Broker> brokers;
  std::vector<Topic> topics;
  std::vector<Partition> partitions;
  std::map<uint32_t, BrokerIds> avoided;     // by index into `partitions`: brokers that have failed to copy it
  std::map<uint32_t, BrokerIds> unwritable;  // likewise: members of the ISR whose disk is full

  // Adds the unregistered brokers that still have replicas, as dead ones.
  void complete_brokers();
  // The index into `brokers`, or its size if there is no such broker.
  uint32_t find_broker(int32_t id) const;
  std::string name_of(const Partition& partition) const;
};

inline int64_t percent_of(int64_t bytes, int percent) { return bytes / 100 * percent + bytes % 100 * percent / 100; }

inline bool contains(const BrokerIds& ids, int32_t id) { return std::ranges::contains(ids, id); }
inline bool has_any(const BrokerIds& ids, const BrokerIds& others) {
  return std::ranges::find_first_of(ids, others) != ids.end();
}
// The ids of `ids` that `others` lacks.
BrokerIds without(BrokerIds ids, const BrokerIds& others);

}  // namespace castellan::balance
