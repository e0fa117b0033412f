// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A follower's end of a fetch session (KIP-227): the leader remembers what was asked for, and each request names only
// what is new. replica/state/fetch_session.h is the leader's end.
//
//   session.set(key, position);  session.remove(other);
//   session.fill(request);                       // what has changed since the last one
//   session.on_response(error, session_id) / on_no_response();
//
// One request at a time. Pure; one thread.

#pragma once

#include <set>
#include <unordered_map>
#include <vector>

#include "common/base/error_code.h"
#include "common/base/topic_partition.h"
#include "common/base/uuid.h"

namespace castellan::wire {
struct FetchRequest;
}

namespace castellan::partition {

// What is asked for: where the follower's log ends, and what the leader needs to see whether the two logs diverge
// (KIP-595).
struct FetchPosition {
  int64_t offset = 0;
  int32_t leader_epoch = -1;
  int32_t last_fetched_epoch = -1;
  int64_t log_start_offset = -1;
  int32_t max_bytes = 1 << 20;
  Uuid directory;

  friend bool operator==(const FetchPosition&, const FetchPosition&) = default;
};

class LeaderSession {
 public:
  void set(const TopicIdPartition& key, const FetchPosition& position);
  void remove(const TopicIdPartition& key);
  const FetchPosition* position(const TopicIdPartition& key) const;
  // What the request at hand asks for there; nothing when that has changed since: its response is of no use then.
  const FetchPosition* asked(const TopicIdPartition& key) const;
  // Returns them sorted.
  std::vector<TopicIdPartition> keys() const;
  bool empty() const { return entries_.empty(); }

  // Session id and epoch, and the partitions to name in this request.
  void fill(wire::FetchRequest& request);
  // False when the leader does not know the session (any more): the next request begins a new one.
  bool on_response(ErrorCode error, int32_t session_id);
  void on_no_response();
  // The next request begins a new session, whose first response has every partition.
  void restart() { restarts_ = true; }

 private:
  static constexpr int32_t epoch_of_a_new_session = 0;

  struct Entry {
    FetchPosition position;
    uint64_t last_served = 0;  // the number of the last request that brought records
    bool has_changed = false;  // since the last request
  };

  std::unordered_map<TopicIdPartition, Entry> entries_;
  uint64_t requests_ = 0;
  std::vector<TopicIdPartition> changed_;  // It keeps a key that was removed after its change.
  std::set<TopicIdPartition> forgotten_;   // the leader still has them
  bool restarts_ = false;
  int32_t session_id_ = 0;
  int32_t next_epoch_ = epoch_of_a_new_session;
};

}  // namespace castellan::partition
