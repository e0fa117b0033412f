// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The share coordinator in its shell (coordinator/service/runtime.h), over __share_group_state. Who wants the state of
// a share partition, wherever it is, asks coordinator/service/share_persister.h.
//
// Owner: broker/. One loop.

#pragma once

#include <functional>

#include "common/metrics/registry.h"
#include "coordinator/runtime/shards.h"
#include "coordinator/service/runtime.h"
#include "coordinator/share/state_shard.h"

namespace castellan::coordinator {

class ShareStates : public Runtime {
 public:
  using Reply = std::function<void(const Result<share::State>&)>;

  ShareStates(store::Context& context, store::ReplicaManager& partitions, metrics::Registry& registry);

  // `reply` is called once, now or later; never, when the node stops before.
  void handle(const share::Call& call, Reply reply);
  void configure() override;

 private:
  using Shard = share::StateShard;

  void on_event(runtime::Event event) override;
  runtime::Loadable* loading_shard(int32_t partition) override { return shards_.loading(partition); }
  MonotonicTime next_deadline() const override { return shards_.next_deadline(); }
  bool perform_actions() override;
  void collect(int32_t partition, Shard& shard);
  void prune(int32_t index, int64_t offset);

  metrics::Registry& registry_;
  metrics::Counter& writes_;
  Shard::Configuration configuration_;
  runtime::Shards<Shard> shards_;
  std::vector<std::pair<int32_t, Shard::Action>> actions_;  // with their partitions
  std::map<runtime::Token, Reply> waiting_;
  runtime::Token last_token_ = 0;
};

}  // namespace castellan::coordinator
