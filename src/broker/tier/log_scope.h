// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Binds work to the life of one open log. That life ends when the replica goes offline, is deleted or opens its log
// again, and when the owner of the Completions stops.
//
//   client.list(folder, services.scope_of(leader).bind([](Partition& same, Result<Listing> listing) { ... }));
//
// It is a value, and keeps nothing alive. Reactor 0.

#pragma once

#include "common/base/check.h"
#include "replica/manager/replica_manager.h"
#include "system/io/completions.h"

namespace castellan::tier {

// The caller has locked the partition.
inline void check_reactor_0(const store::Partition& partition) {
  CHECK(!partition.mutex.held_elsewhere(), "the remote tier of {} is managed outside reactor 0", partition.name());
}

// A call of ReplicaManager can take the log away inside its caller. A step that makes one returns this result, so that
// the compiler lets no later step overlook that.
inline Result<void> expect_online(const store::Partition& partition) {
  if (!partition.offline()) return {};
  return fail(ErrorCode::OPERATION_NOT_ATTEMPTED, "{} has gone offline", partition.name());
}

class LogScope {
 public:
  LogScope(const io::Completions& completions, store::ReplicaManager& partitions, const store::Partition& partition)
      : completions_(completions), partitions_(partitions), log_(partition.log_id()) {
    check_reactor_0(partition);
  }

  const TopicIdPartition& id() const { return log_.partition; }
  // Locks the partition until the current handler returns. It is null once the life has ended.
  store::Partition* find() const { return completions_.is_stopped() ? nullptr : partitions_.find_by_log_id(log_); }

  // The callback passes the locked partition and its own arguments to `handler`. It calls `if_gone` instead if the log
  // is gone, and neither after the stop.
  template <class Handler, class IfGone>
  auto bind(Handler handler, IfGone if_gone) const {
    return completions_.bind(
        [scope = *this, handler = std::move(handler), if_gone = std::move(if_gone)]<class... Args>(Args&&... args) {
          if (store::Partition* partition = scope.find()) handler(*partition, std::forward<Args>(args)...);
          else if_gone();
        });
  }
  template <class Handler>
  auto bind(Handler handler) const {
    return bind(std::move(handler), [] {});
  }

 private:
  const io::Completions& completions_;
  store::ReplicaManager& partitions_;
  store::LogId log_;
};

}  // namespace castellan::tier
