// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The transaction coordinator in its shell (coordinator/service/runtime.h), over __transaction_state.
//
// Owner: broker/. One loop.

#pragma once

#include "coordinator/runtime/shards.h"
#include "coordinator/service/runtime.h"
#include "coordinator/service/transaction_markers.h"
#include "coordinator/transaction/connection_order.h"

namespace castellan::coordinator {

class Transactions : public Runtime {
 public:
  using Reply = std::function<void(const transaction::Outcome& outcome)>;
  // Calls back, now or later, with an id that nobody has had.
  using NextProducerId = std::function<void(std::function<void(Result<int64_t>)>)>;

  Transactions(store::Context& context, store::ReplicaManager& partitions, Peers& peers,
               NextProducerId next_producer_id);

  // `reply` is called once, now or later; never, when the node stops before.
  void handle(std::string id, transaction::Command command, Reply reply);
  void configure() override;
  const runtime::Shards<transaction::Shard>& shards() const { return shards_; }
  transaction::ConnectionOrder& connection_order() { return connection_order_; }

 private:
  void ask(transaction::Request request);
  void step(int32_t partition, transaction::Input input);
  void collect(int32_t partition, transaction::Shard& shard);
  void respond(runtime::Token token, const transaction::Outcome& outcome);
  void on_event(runtime::Event event) override;
  runtime::Loadable* loading_shard(int32_t partition) override { return shards_.loading(partition); }
  MonotonicTime next_deadline() const override { return shards_.next_deadline(); }
  bool perform_actions() override;

  NextProducerId next_producer_id_;
  transaction::Configuration configuration_;
  runtime::Shards<transaction::Shard> shards_;
  std::map<int32_t, uint64_t> loads_;  // how often each shard was created
  MarkerSender markers_;
  transaction::ConnectionOrder connection_order_;
  std::vector<std::pair<int32_t, transaction::Action>> actions_;  // with the partition whose they are
  std::map<runtime::Token, Reply> waiting_;
  runtime::Token last_token_ = transaction::no_token;
};

}  // namespace castellan::coordinator
