// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// An idempotent producer with acks=all, which forms its requests as the Java producer does.
//
// A broker is ready when one of its partitions has a full batch, or a record that has lingered. A request then takes
// one batch of each of that broker's partitions that has records. A waiting record is only its due time, so a backlog
// needs little memory.
//
// It owns one connection to each broker. The arguments of the constructor must outlive it. One thread uses it.
// It never retries: any error code ends the program.

#pragma once

#include <deque>

#include "common/base/prng.h"
#include "connection.h"
#include "discovery.h"
#include "ledger.h"
#include "options.h"
#include "protocol/wire/messages/produce_request.h"

namespace castellan::keyed_load {

class Producer {
 public:
  Producer(uint32_t index, const Options& options, const Topic& topic, const Poller& poller, Ledger& ledger);

  // With keys, a random partition. Without keys, the same partition until it has had one full batch.
  size_t choose_partition();
  // The due times of one partition must not decrease.
  void offer(size_t partition, TimePoint due);
  // Returns the time at which a further broker is ready, unless a response comes first.
  TimePoint send_ready(TimePoint now);

  // It is zero for steps, whose requests must not depend on time.
  Clock::duration linger() const { return linger_; }

 private:
  struct Queue {
    std::deque<TimePoint> due;
    int32_t next_sequence = 0;
  };

  struct Sent {
    size_t batches = 0;
    size_t records = 0;
  };

  struct Broker {
    std::unique_ptr<Connection> connection;
    std::deque<size_t> waiting;  // the partitions whose queue has records
    TimePoint ready_at = TimePoint::max();
    std::deque<Sent> in_flight;
  };

  TimePoint ready_time_of(const Queue& queue) const;
  void send_request(Broker& broker);
  Bytes take_batch(Queue& queue, size_t records, Bytes memory);
  void on_response(Broker& broker, wire::Reader& body);

  uint32_t index_;
  const Topic& topic_;
  Ledger& ledger_;
  ProducerId id_;
  bool has_keys_;
  Clock::duration linger_;
  size_t records_per_batch_;
  Prng random_;
  size_t sticky_partition_ = 0;
  size_t sticky_records_left_ = 0;
  std::vector<Queue> queues_;  // by partition
  std::vector<Broker> brokers_;

  // Each request reuses this memory.
  Bytes value_ = Bytes(value_size);
  std::vector<Bytes> batches_;
  wire::ProduceRequest request_;
};

}  // namespace castellan::keyed_load
