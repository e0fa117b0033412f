// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Finds the commit markers that a repaired segment lacks, because compaction has removed them on the leader or because
// a salvage has given them up. Without its marker a transaction stays open in every later replay, and shares the
// outcome of its producer's next one.
//
// The evidence is what the log has derived from its batches. A replay that passed over the damage may have made a
// transaction seem longer, but never shorter, so only evidence that a transaction has ended is used.
//
// Threads: any. The search reads the headers of the log's batches. Errors are the disk's.

#pragma once

#include <map>
#include <string>
#include <vector>

#include "log/open_options.h"
#include "log/producer_states.h"

namespace castellan::log {

// What a log knows at one moment about the transactions around one of its segments.
struct TransactionEvidence {
  struct SegmentFile {
    std::string path;
    int64_t base_offset = 0;
    int64_t end_offset = 0;
  };

  std::vector<SegmentFile> segments;        // all
  uint64_t active_size = 0;                 // of the last one
  std::vector<AbortedTransaction> aborted;  // with a marker in that segment or later
  std::map<int64_t, int64_t> open;          // first offsets at the log's end, by producer id
  std::vector<DamagedRange> later_damage;   // in later segments
};

// Offsets of a repaired range for which the copy has no batch.
struct MissingOffsets {
  int64_t first_offset = 0;
  int64_t end_offset = 0;
  uint64_t position = 0;  // in the copy
  bool ends_salvaged_range = false;
  bool may_lack_aborts = false;  // the transaction index may have been lost with the batches
};

struct LostCommit {
  int64_t producer_id = -1;
  int16_t producer_epoch = -1;
};

// A transaction whose marker may have been among the missing offsets, and whose outcome no file tells.
struct UnknownOutcome {
  enum class Assumed : uint8_t { committed, aborted, open };

  int64_t producer_id = -1;
  int64_t offset = -1;  // of its last record before the missing offsets, or of its emptied marker
  Assumed assumed = Assumed::open;

  std::string text() const;
  friend bool operator==(const UnknownOutcome&, const UnknownOutcome&) = default;
};

struct LostMarkers {
  std::map<int64_t, LostCommit> commits;  // by the missing offset that each is to take
  std::vector<UnknownOutcome> unknown;
};

// The cleaner keeps a producer's last marker as a batch without records, which ends no transaction in a replay.
inline bool is_emptied_marker(const record::BatchView& batch) {
  return batch.is_transactional() && batch.is_control() && batch.records_count() == 0;
}

// `evidence.segments` names the copy instead of the repaired segment. `repaired` and `missing` are in order.
Result<LostMarkers> find_lost_markers(io::FileSystem& files, const TransactionEvidence& evidence,
                                      std::span<const DamagedRange> repaired, std::span<const MissingOffsets> missing);

// The marker that `damaged` was, if only one of the bytes under its checksum has changed. Its base offset and leader
// epoch are not checked.
std::optional<Bytes> recover_marker(BytesView damaged);

}  // namespace castellan::log
