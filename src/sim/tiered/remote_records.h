// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The records of one partition that the bucket has or had. It reads the objects themselves, and knows nothing of
// __remote_log_metadata. A segment counts while all three of its objects exist. One thread.

#pragma once

#include "log/leader_epochs.h"
#include "sim/workloads/record_ledger.h"

namespace castellan::sim::cluster {

class RemoteRecords {
 public:
  struct Uploaded {
    std::optional<StoredRecord> record;  // The offset has none if it lies in a gap that an empty batch closes.
    int copies = 0;                      // in the bucket now
  };

  // `ledger` gets each uploaded record as a committed one. It may be null.
  RemoteRecords(Environment& environment, std::string key_prefix, RecordLedger* ledger)
      : environment_(environment), key_prefix_(std::move(key_prefix)), ledger_(ledger) {}

  // Looks at the bucket again.
  void update();
  // The record of that history, or null if it was never uploaded. Any history fits where the epoch is unknown.
  const Uploaded* find(int64_t offset, const log::LeaderEpochCache& epochs) const;
  // The bucket has the .log and the manifest of a segment with this record, whose .indexes has vanished.
  bool has_copy_without_indexes(int64_t offset, int32_t epoch) const;

 private:
  std::vector<Uploaded*> read_segment(const std::string& key, BytesView batches);
  void add_gap(int64_t from, int64_t end, std::vector<Uploaded*>& found);

  Environment& environment_;
  std::string key_prefix_;
  RecordLedger* ledger_;
  std::map<std::pair<int64_t, int32_t>, Uploaded> records_;  // by offset and leader epoch
  std::map<std::string, std::vector<Uploaded*>> segments_;   // by the key of their .log
};

}  // namespace castellan::sim::cluster
