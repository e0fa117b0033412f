// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Restores the producer snapshot at a replica's local start, which stands for all remote batches. The file may have
// been lost or damaged, and a replica that Apache Kafka has started from the remote tier never had it.
//
// It also runs the scans that rebuild the producer states from that snapshot. A scan across damage would miss batches,
// so it waits until the log has none.
//
// Owner: RemoteLogManager. Reactor 0.

#pragma once

#include "broker/tier/services.h"

namespace castellan::tier {

class FirstSnapshots {
 public:
  explicit FirstSnapshots(Services& services) : services_(services) {}

  // Each visit calls it. It fails if it takes the partition offline for a scan.
  Result<void> check(Partition& partition);
  // While there is one, the later snapshots may lack producers, and no upload or local deletion may rely on them.
  std::optional<Stall> obstacle(const TopicIdPartition& id) const;
  // It precedes the change that makes the scan necessary, so that a start after a crash scans too.
  Result<void> request_rescan(Partition& partition, int64_t base_offset);
  void forget(const TopicIdPartition& id) { replicas_.erase(id); }

 private:
  enum class State : uint8_t { unchecked, restoring, checked };
  struct Replica {
    uint64_t log_number = 0;
    State state = State::unchecked;
    std::optional<Stall> obstacle;
    MonotonicTime retry_at{INT64_MIN};
    bool awaits_rescan = false;
  };

  void on_rebuilt(uint64_t truncations, int64_t offset, Partition& partition, const Result<Bytes>& snapshot);
  Result<void> install(Partition& partition, int64_t offset, BytesView snapshot);

  Services& services_;
  std::map<TopicIdPartition, Replica> replicas_;
};

}  // namespace castellan::tier
