// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The known damage of one open log, and the checks that find it: before a read, once in the background after an open,
// and in the scrub's passes (doc/operations/recovery.md).
//
//   while (auto task = log.integrity().begin_verify(4 << 20)) {
//     task->run();                                        // any thread
//     TRY_VOID(log.integrity().finish_verify(*task));
//   }
//
// Owner: LogParts, on the log's thread. Errors are the disk's.

#pragma once

#include "log/integrity/damaged_range.h"
#include "log/integrity/manifest.h"
#include "log/segment_set.h"
#include "log/verify.h"

namespace castellan::log {

struct BatchPlace;

class Integrity {
 public:
  Integrity(LogFolder& folder, SegmentSet& segments, Manifest& manifest)
      : folder_(folder), segments_(segments), manifest_(manifest) {}

  // In the order of their offsets.
  const std::vector<DamagedRange>& damaged_ranges() const { return damaged_; }
  // The first range of bad bytes that has one of these offsets, or null.
  const DamagedRange* bad_bytes_in(int64_t first_offset, int64_t end_offset) const;
  // The cleaner has compacted this log or the one that it was copied from, as far as this process has seen.
  bool was_compacted() const { return was_compacted_; }

  // --- verify.cc
  // The next piece of a segment that this process has neither written nor checked. Nothing when all are checked.
  std::optional<VerifyTask> begin_verify(uint64_t max_bytes);
  // The next piece of a pass over all segments. Nothing at the end of the pass; the next call starts another.
  std::optional<VerifyTask> begin_scrub(uint64_t max_bytes);
  Result<void> finish_verify(VerifyTask& task);
  // A reader has found bad bytes that were good once: everything is checked again before it is sent.
  void forget_verified();
  // Reads the whole segment here and now.
  Result<void> verify_now(SegmentSet::Iterator segment);
  // The position up to which the bytes from `place` to `end` are intact.
  Result<uint64_t> sendable_end(SegmentSet::Iterator segment, const BatchPlace& place, uint64_t end);

  // The open has found sealed segments that lack an index file. A rebuild reads all headers of a segment, so the owner
  // runs it on a thread that may wait. What is left after an error or a cancellation is rebuilt on its first use.
  bool lacks_indexes() const { return !unindexed_.empty(); }
  void rebuild_missing_indexes(int32_t index_interval_bytes, const std::atomic<bool>& cancelled);
  std::optional<uint32_t> recorded_digest(int64_t base_offset) const {
    const SealedSegment* entry = manifest_.find(base_offset);
    return entry ? entry->digest : std::nullopt;
  }
  // The next flush writes it.
  bool has_unwritten_manifest() const { return manifest_.is_unwritten(); }

  // --- for the other parts of the log
  void note_unindexed(SegmentSet::Iterator segment) { unindexed_.push_back(segment->second); }
  void note_compacted() { was_compacted_ = true; }
  // No replica can repair this log. A gap or a changed header is reported once, and then accepted.
  void accept_losses() { accepts_losses_ = true; }
  void add(SegmentSet::Iterator segment, const BadBytes& bad);
  void add_known(DamagedRange range);
  // Drops the ranges that have left the log with their segments, or by a truncation.
  void drop_if(const std::function<bool(const DamagedRange&)>& which);
  // Notes a sealed segment in the manifest as it is now.
  Result<void> record(SegmentSet::Iterator segment);
  // `reading` covers the whole segment, and its bad bytes have been added.
  void compare_with_manifest(SegmentSet::Iterator segment, const SegmentReading& reading);

 private:
  // Where a pass continues.
  struct Cursor {
    int64_t base_offset = -1;
    std::weak_ptr<Segment> segment;  // The rest counts only in this very segment, and until a truncation.
    uint64_t truncations = 0;
    SegmentReading reading;
  };

  VerifyTask make_task(SegmentSet::Iterator segment, Cursor& cursor, uint64_t max_bytes);
  void report(DamagedRange range, bool is_accepted = false);
  void update_manifest();

  LogFolder& folder_;
  SegmentSet& segments_;
  Manifest& manifest_;
  std::vector<DamagedRange> damaged_;
  std::vector<std::weak_ptr<Segment>> unindexed_;
  Cursor verification_;
  Cursor scrub_;
  bool was_compacted_ = false;
  bool accepts_losses_ = false;
};

}  // namespace castellan::log
