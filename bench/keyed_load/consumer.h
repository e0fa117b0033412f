// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A consumer of a fixed range of partitions, which forms its requests as the Java consumer does.
//
// Each leader of its partitions always has one Fetch, in an incremental session. Commits are asynchronous, and use a
// further connection. The consumer does not join the group, so it commits without a member id.
//
// It owns its connections. The arguments of the constructor must outlive it. One thread uses it. The program ends at
// any error code, at a wrong checksum, and at a record that is missing, repeated or out of order.

#pragma once

#include "connection.h"
#include "discovery.h"
#include "ledger.h"
#include "options.h"
#include "protocol/record/batch.h"
#include "protocol/wire/messages/fetch_request.h"
#include "protocol/wire/messages/offset_commit_request.h"

namespace castellan::keyed_load {

class Consumer {
 public:
  // Sends the first Fetch to each leader.
  Consumer(size_t index, const Options& options, const Topic& topic, const Group& group, const Poller& poller,
           Ledger& ledger);

  // Commits the partitions that have advanced, if any. With too many commits in flight, they wait for a later call.
  void commit();
  bool has_committed_all() const { return uncommitted_.empty() && coordinator_.in_flight() == 0; }
  // Blocks until the brokers have dropped the fetch sessions. The poller must not run afterwards.
  void close_sessions() const;

  // Those of this consumer's partitions that the broker leads.
  const std::vector<size_t>& partitions_at(size_t broker) const { return brokers_[broker].partitions; }

 private:
  struct Position {
    int64_t offset = 0;
    bool is_committed = true;
    std::vector<int32_t> next_sequences;  // by producer. It is empty for the partitions of other consumers.
  };

  struct Broker {
    std::vector<size_t> partitions;
    std::unique_ptr<Connection> connection;  // It is null without partitions.
    wire::FetchRequest request;              // It holds the session, and the partitions that have advanced.
  };

  void add_to_fetch(Broker& broker, size_t partition) const;
  void send_fetch(Broker& broker);
  void on_fetch_response(Broker& broker, wire::Reader& body);
  // Returns whether the partition has advanced.
  bool consume(size_t partition, BytesView batches, TimePoint now);
  void consume_batch(size_t partition, record::BatchView batch, TimePoint now);
  static void on_commit_response(wire::Reader& body);

  const Topic& topic_;
  Ledger& ledger_;
  std::vector<Position> positions_;  // by partition
  std::vector<Broker> brokers_;
  Connection coordinator_;
  wire::OffsetCommitRequest commit_;
  std::vector<size_t> uncommitted_;  // partitions
  size_t uncommitted_records_ = 0;
  size_t max_poll_records_;
};

}  // namespace castellan::keyed_load
