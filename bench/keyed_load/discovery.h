// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Asks the cluster for what the clients need before the load: leaders, end offsets, the coordinator and producer ids.
//
// Each function blocks the calling thread, and returns a plain value. It repeats a request after a retriable error,
// for at most `progress_timeout`. Any other error ends the program.

#pragma once

#include <string>
#include <vector>

#include "common/base/uuid.h"

namespace castellan::keyed_load {

struct Partition {
  size_t leader = 0;  // an index of Topic::ports
  int32_t leader_epoch = 0;
  int64_t end_offset = 0;
};

struct Topic {
  Uuid id;
  std::vector<uint16_t> ports;  // of the brokers, in the order of their ids
  std::vector<Partition> partitions;
};

struct Group {
  std::string id;
  uint16_t coordinator_port = 0;
};

struct ProducerId {
  int64_t id = 0;
  int16_t epoch = 0;
};

Topic find_topic(uint16_t port, const std::string& name);
// Returns when the coordinator has accepted a commit.
Group find_group(const Topic& topic, const std::string& id);
ProducerId new_producer_id(const Topic& topic);

}  // namespace castellan::keyed_load
