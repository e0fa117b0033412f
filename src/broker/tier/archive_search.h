// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Finds the remote prefix behind which a leader with an empty or outdated log continues. It changes nothing.
//
//   find_segments:  the catalog's finished segments + its complete uploads + what only a listing shows
//   find_prefix:    the last usable segment -> verify the copies of the local records
//
// OPERATION_NOT_ATTEMPTED: the log was opened again meanwhile. Any other error names what the leader must wait for.
// OFFSET_NOT_AVAILABLE of find_segments also shows that the bucket has a segment behind the log.
//
// Owner: EmptyLeaders. Reactor 0.

#pragma once

#include "broker/tier/adoption.h"

namespace castellan::tier {

inline bool has_local_records(const log::Log& log) { return log.segments().start_offset() < log.log_end_offset(); }
// The log has records in either tier, and knows their leader epochs.
bool has_history(log::Log& log);

class ArchiveSearch {
 public:
  using Segments = Adoption::Segments;
  using OnPrefix = io::Done<log::RemotePrefix>;

  ArchiveSearch(Services& services, objects::StoreClient& client, const Ownership& ownership, Adoption& adoption)
      : services_(services), client_(client), ownership_(ownership), adoption_(adoption) {}

  void find_segments(Partition& leader, const io::Done<Segments>& done);
  // A prefix that does not end behind the log means that nothing continues it.
  void find_prefix(const LogScope& scope, Segments segments, const OnPrefix& done);
  // It reports whether the folder has a manifest that starts at or behind the log end. It needs no catalog.
  void find_later_key(const Partition& leader, const io::Done<bool>& done);

 private:
  // The catalog may have been on the lost disks too, or an outdated replica may lead it.
  void list_unknown_segments(const Partition& leader, bool has_other_history, const io::Done<Segments>& done);
  // A cluster from a backup adopts nothing. So it begins without a segment only if the bucket has none.
  void expect_no_objects(const Partition& leader, const io::Done<Segments>& done);
  // The installation of a prefix discards the local records.
  void verify_copies(const Partition& leader, objects::FoundPartition found, const OnPrefix& done);

  Services& services_;
  objects::StoreClient& client_;
  const Ownership& ownership_;
  Adoption& adoption_;
};

}  // namespace castellan::tier
