// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The share coordinator of one partition of __share_group_state: keeps the state of share partitions for their leaders
// and for the group coordinator, and fences those that are out of date (doc/internals/protocols/share-groups.md).
//
//   shard.call(now, token, {Operation::write, key, state});
//   for (auto& action : shard.take_actions()) ...           // Append, Response, Prune
//
// A shard of coordinator/runtime/shards.h. Pure; one thread.

#pragma once

#include <set>

#include "coordinator/runtime/writes.h"
#include "coordinator/share/state_records.h"
#include "metadata/image/topics.h"

namespace castellan::share {

class StateShard : public runtime::Loadable {
 public:
  // The owner keeps it up to date, and longer than the shard.
  struct Configuration {
    image::Topics topics;
    int32_t updates_per_snapshot = 500;
    std::chrono::milliseconds write_timeout{5000};
    std::chrono::milliseconds cold_snapshot_interval{300000};
    std::chrono::milliseconds prune_interval{300000};
  };
  struct Response {
    runtime::Token token = 0;
    Result<State> state;  // says something for the two reads only
  };
  // No record before this offset is needed any more.
  struct Prune {
    int64_t offset = 0;
  };
  using Action = std::variant<runtime::Append, Response, Prune>;

  explicit StateShard(const Configuration& configuration) : configuration_(configuration) {}

  // Gets one response, when all that the response depends on is committed.
  void call(Now now, runtime::Token token, const Call& call);
  void on_topics_deleted(Now now, const std::set<TopicId>& topics);
  std::vector<Action> take_actions();
  const StoredStates& states() const { return states_; }

  Result<void> load(const runtime::LoadedRecord& record, WallTime) override { return replay(record, states_); }
  void finish_loading(Now now);
  void step(Now now, const runtime::Appended& appended);
  void step(Now now, runtime::CommittedUpTo committed);
  void step(Now now, runtime::Tick);
  void resign();
  MonotonicTime next_deadline() const { return std::min({writes_.next_deadline(), cold_due_, prune_due_}); }

 private:
  struct Change {
    Key key;
    std::optional<Stored> before;
  };

  Result<void> check(const Call& call, const Stored* stored) const;
  Result<State> perform(WallTime now, const Call& call);
  void update(WallTime now, const Key& key, const Stored& stored, State update);
  void write(Key key, runtime::Record record);
  void snapshot_cold(WallTime now);
  void settle(MonotonicTime now);

  const Configuration& configuration_;
  StoredStates states_;
  runtime::Writes<Change, Action> writes_;
  std::vector<Action> actions_;
  int64_t high_watermark_ = 0;
  MonotonicTime cold_due_ = MonotonicTime::never();
  MonotonicTime prune_due_ = MonotonicTime::never();
};

}  // namespace castellan::share
