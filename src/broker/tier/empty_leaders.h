// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Lets a leader that has lost its log, or the end of it, continue behind the remote tier, which is the best replica
// that is left.
//
//   find the last segment -> verify the copies of the local records -> empty the log at its start -> install the prefix
//     -> abort open transactions -> serve
//
// The leader serves nothing meanwhile (replica/manager/recovery/archive_wait.h). Each visit derives the next step from
// the log, so a crash or an error at any point only repeats a step.
//
// Owner: RemoteLogManager. Reactor 0.

#pragma once

#include "broker/tier/adoption.h"

namespace castellan::tier {

class EmptyLeaders {
 public:
  EmptyLeaders(Services& services, objects::StoreClient& client, const Ownership& ownership, Adoption& adoption)
      : services_(services), client_(client), ownership_(ownership), adoption_(adoption) {}

  // The leader awaits its archive, and the catalog is current. The partition may be offline afterwards.
  void visit(Partition& leader);
  // Its leader or its log has changed.
  void cancel(const TopicIdPartition& id) { searches_.erase(id); }

 private:
  // It is empty until the search has ended. A prefix that ends at 0 means that nothing continues the log.
  using Search = std::optional<Result<log::RemotePrefix>>;
  using OnPrefix = io::Done<log::RemotePrefix>;

  // OPERATION_NOT_ATTEMPTED: it waits for something that needs no operator.
  Result<void> advance(Partition& leader);
  Result<void> begin_search(const Partition& leader);
  // The bucket may have more than the catalog's finished segments: the catalog may have been on the lost disks too, or
  // an uploader may have been lost before its last record.
  void add_stored_segments(const Partition& leader, Adoption::Segments known, const io::Done<Adoption::Segments>& done);
  // A cluster from a backup adopts nothing. So it begins without a segment only if the bucket has none.
  void expect_no_objects(const Partition& leader, const io::Done<Adoption::Segments>& done);
  // The installation of a prefix discards the local records.
  void verify_copies(const Partition& leader, objects::FoundPartition found, const OnPrefix& done);
  Result<void> install(Partition& leader, log::RemotePrefix prefix);
  Result<void> abort_open_transactions(Partition& leader);

  Services& services_;
  objects::StoreClient& client_;
  const Ownership& ownership_;
  Adoption& adoption_;
  std::map<TopicIdPartition, std::shared_ptr<Search>> searches_;
};

}  // namespace castellan::tier
