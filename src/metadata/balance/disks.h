// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The log directories of a running broker, as it has measured them, and the room that they have below the disk limit.
// The limit applies to the whole volume, whatever fills it. Values. Pure.

#pragma once

#include "common/base/topic_partition.h"
#include "metadata/balance/model.h"

namespace castellan::balance {

// The room of a volume whose size is unknown. Sizes can be added to it without an overflow.
inline constexpr int64_t unlimited_room = int64_t{1} << 61;

// An online log directory.
struct Disk {
  bool accepts_replicas = true;
  int64_t total_bytes = 0;  // of its volume; 0: unknown
  int64_t free_bytes = 0;
  int64_t reserved_bytes = 0;  // The broker refuses writes when no more is free.
  int64_t deleted_bytes = 0;   // of replicas whose files wait for their removal
  int64_t replica_bytes = 0;
  std::map<TopicPartition, int64_t> copies;  // the sizes of at least those replicas that reassignments add

  // It is negative above the limit.
  int64_t room(int limit_percent) const;
  int64_t room_after_deletions(int limit_percent) const { return room(limit_percent) + deleted_bytes; }
};

struct RunningBroker {
  enum class Software : uint8_t {
    unknown,  // It has not reported yet.
    current,
    // Apache Kafka. It may put a new replica into any directory, and counts it towards the minimum ISR at once.
    other,
  };

  Software software = Software::unknown;
  std::vector<Disk> disks;       // empty if it does not report them
  int64_t unreported_bytes = 0;  // It has copied them since it has measured the disks.
  // The new replicas that wait for the remote storage, with the cause if the broker has sent it.
  std::map<TopicPartition, std::string> waiting_copies;

  // The positions of the disks that may get its next replica.
  std::vector<size_t> next_disks() const;
  // The position of the disk that lists the copy, or the number of disks.
  size_t disk_of(const TopicPartition& copy) const;
  // Sets what the planner needs. Without disks it leaves the capacity as it is.
  void describe(Broker& broker, int limit_percent) const;
};

}  // namespace castellan::balance
