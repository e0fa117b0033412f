// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Transactional producers, and read_committed consumers: one that reads along, and one that reads everything in small
// pieces when all is over. One thread.

#pragma once

#include <list>

#include "sim/replicas/workload.h"
#include "sim/transactions/producer.h"

namespace castellan::wire {
struct FetchResponse;
}

namespace castellan::sim {

class TransactionWorkload : public Workload {
 public:
  TransactionWorkload(Schedule& schedule, Network& network, Prng random, const MetadataSource& controller,
                      Report& report, bool unique_keys = false);

  int acknowledged_by_the_slowest() const override;
  void finish() override { side_.finishing = true; }
  bool finished() const override;

  void set_lost_response_chance(double chance) { side_.lost_response_chance = chance; }

  // When it has finished, in this order.
  void set_straggler_chance(double chance) { side_.straggler_chance = chance; }
  void add_reader();
  bool read_up_to(int32_t partition, int64_t offset) const;
  void compare();
  bool compared() const { return offsets_compared_ == owners_; }

  size_t commits() const { return side_.ledger.commits(); }

 private:
  struct Reading {
    int reader = 0;
    int32_t partition = 0;
    int64_t next = 0;
  };

  void add_producer(int owner, bool bumps);
  void read(Reading& reading);
  bool take(Reading& reading, const wire::FetchResponse& response);
  void compare_offset(int owner);

  ClientSide side_;
  int owners_;
  std::list<TransactionalProducer> producers_;
  std::list<Reading> readings_;
  int readers_ = 0;
  int offsets_compared_ = 0;
};

}  // namespace castellan::sim
