// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The oldest segments of a log are missing. An operator may have removed them to free space, but the node cannot tell
// that from a loss. So the log start stays, and only DeleteRecords makes other replicas delete their copies.
//
// find_lost_prefix runs on the log's thread. The other functions run on any thread.

#pragma once

#include "log/directory/topic_partition.h"
#include "log/log.h"

namespace castellan::log {

struct LostPrefix {
  int64_t start_offset = 0;
  int64_t end_offset = 0;  // of the first record that is left
  uint64_t bytes = 0;
};

// Returns nothing for a log that DeleteRecords does not accept, or whose old segments may be in the remote tier.
std::optional<LostPrefix> find_lost_prefix(const Log& log);

// Returns the sentences that tell an operator how to delete the offsets below `end_offset` on all replicas.
std::string delete_records_advice(const TopicPartition& partition, int64_t end_offset);

struct StoredDamage {
  std::optional<LostPrefix> prefix;
  std::vector<std::string> other_files;  // segments that are missing, too short, or known to be damaged
};

// Compares a partition's folder with its manifest. Reads no records and changes nothing, so a broker may be running.
// The result is empty if the manifest cannot be read.
StoredDamage find_stored_damage(io::FileSystem& files, const std::string& folder, int64_t log_start_offset);

}  // namespace castellan::log
