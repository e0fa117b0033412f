// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Lets a leader that has lost its log, or the end of it, continue behind the remote tier, which is the best replica
// that is left.
//
//   search (archive_search.h) -> empty the log at its start -> install the prefix -> abort open transactions -> serve
//
// The leader serves nothing meanwhile (replica/manager/recovery/archive_wait.h). Each visit derives the next step from
// the log, so a crash or an error at any point only repeats a step.
//
// Owner: RemoteLogManager. Reactor 0.

#pragma once

#include "broker/tier/archive_search.h"

namespace castellan::tier {

class EmptyLeaders {
 public:
  EmptyLeaders(Services& services, objects::StoreClient& client, const Ownership& ownership, Adoption& adoption)
      : services_(services), archive_(services, client, ownership, adoption), adoption_(adoption) {}

  // The leader awaits its archive, and the catalog is current or does not exist. The partition may be offline
  // afterwards.
  void visit(Partition& leader);
  // The leader awaits its archive, and the catalog is being loaded.
  void visit_without_catalog(Partition& leader);
  // Its leader or its log has changed.
  void cancel(const TopicIdPartition& id);
  void forget(const TopicIdPartition& id) { waits_.erase(id); }

 private:
  // It is empty until the search has ended. A prefix that ends at 0 means that nothing continues the log.
  using Search = std::optional<Result<log::RemotePrefix>>;
  struct Wait {
    int32_t leader_epoch = -1;
    bool needs_archive = false;  // The log is empty, or a later segment exists. Neither deadline applies then.
    bool has_listed = false;     // The listing without the catalog is running, or has succeeded.
    std::optional<MonotonicTime> catalog_deadline;
    std::optional<MonotonicTime> store_deadline;
    std::shared_ptr<Search> search;
    int64_t archive_end = INT64_MAX;  // A search sets it, and the leader serves once its log has reached it.
  };

  Wait& wait_of(const Partition& leader);
  // The first call sets the deadline. Each call asks for another visit.
  bool has_timed_out(const Partition& leader, std::optional<MonotonicTime>& deadline);
  void require_archive(const TopicIdPartition& id);
  // OPERATION_NOT_ATTEMPTED: it waits for something that needs no operator.
  Result<void> advance(Partition& leader, Wait& wait);
  void begin_search(Partition& leader, Wait& wait);
  Result<void> serve(Partition& leader);
  void end_wait(Partition& leader);
  Result<void> install(Partition& leader, log::RemotePrefix prefix);
  Result<void> abort_open_transactions(Partition& leader);

  Services& services_;
  ArchiveSearch archive_;
  Adoption& adoption_;
  std::map<TopicIdPartition, Wait> waits_;
};

}  // namespace castellan::tier
