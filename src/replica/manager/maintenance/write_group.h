// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A reactor hands the appends of one turn to the journal together, so that they share a write. With several log
// directories it does the same for the writer threads (doc/internals/decisions/0006-write-behind.md).
//
//   auto appended = group.append(partition, batches, [&] { return log.append_as_follower(batches, now); });
//
// The log has the records at once. Until the group has finished, Partition::awaits_flush holds for them, so they are
// not committed, acknowledged or reported to the leader. An error of their write appears as one of a flush.
//
// Owner: broker::Processor. Its reactor.

#pragma once

#include <vector>

#include "replica/manager/partitions/partition_access.h"
#include "system/io/grouped_writes.h"

namespace castellan::log {
class Journal;
}

namespace castellan::store {

class Flusher;

class WriteGroup {
 public:
  WriteGroup(PartitionAccess& partitions, Flusher& flusher) : partitions_(partitions), flusher_(flusher) {}

  // The caller holds the partition's lock. `append_to_log` changes nothing but its log, and appends a first part of
  // `batches`. The journal gets no records if those are empty.
  template <class Append>
  Result<log::AppendResult> append(Partition& partition, BytesView batches, const Append& append_to_log) {
    auto appended = accepts(partition) ? append_in_group(partition, append_to_log) : append_to_log();
    if (appended && partition.is_synced()) add_to_journal(partition, batches, *appended);
    return appended;
  }

  // Waits briefly for the writes. A posted task calls it, unless a handler has done so. The caller has no
  // LockedPartition.
  void finish();

 private:
  template <class Append>
  Result<log::AppendResult> append_in_group(Partition& partition, const Append& append_to_log) {
    const int64_t first_offset = partition.log()->log_end_offset();
    io::GroupedWrites writes;  // NOLINT(misc-const-correctness): The write changes it.
    auto appended = append_to_log();
    if (const auto number = writes.last()) add(partition, first_offset, *number);
    return appended;
  }

  bool accepts(const Partition& partition) const;
  void add(Partition& partition, int64_t first_offset, uint64_t number);
  void add_to_journal(Partition& partition, BytesView batches, const log::AppendResult& appended);
  void start_journals();

  PartitionAccess& partitions_;
  Flusher& flusher_;
  std::vector<TopicIdPartition> members_;
  std::vector<log::Journal*> journals_;  // They have entries of this turn.
  bool is_finish_posted_ = false;
};

}  // namespace castellan::store
