// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Producers and consumers in a world of brokers. A producer is idempotent and has one batch on its way to each
// partition, which it sends again, as it is, until it is acknowledged; a consumer reads each partition from its
// beginning on. They go to whom the metadata names as the leader, as they last heard of it.
//
// One thread.

#pragma once

#include <memory>
#include <vector>

#include "sim/replicas/controller_host.h"
#include "sim/replicas/history.h"
#include "sim/replicas/workload.h"

namespace castellan::sim {

class Applications : public Workload {
 public:
  Applications(Schedule& schedule, Network& network, Prng random, const ControllerHost& controller, History& history,
               Report& report, TopicId topic, int32_t partitions);
  ~Applications() override;

  void begin(int producers, int consumers);
  // No new records; what is on its way is sent until it is acknowledged.
  void finish() override { finishing_ = true; }
  bool finished() const override;
  // Every consumer has read what was acknowledged.
  bool read_up_to(int32_t partition, int64_t offset) const;
  int acknowledged_by_the_slowest() const override;

 private:
  struct Writing;
  struct Reading;

  void write(Writing& writing);
  void send(Writing& writing);
  void on_written(Writing& writing, const Result<Bytes>& body);
  void read(Reading& reading);
  void on_read(Reading& reading, const Result<Bytes>& body);
  int leader_of(int32_t partition) const;

  Schedule& schedule_;
  Network& network_;
  Prng random_;
  const ControllerHost& controller_;
  History& history_;
  Report& report_;
  TopicId topic_;
  int32_t partitions_;
  std::vector<std::unique_ptr<Writing>> writings_;
  std::vector<std::unique_ptr<Reading>> readings_;
  bool finishing_ = false;
};

}  // namespace castellan::sim
