// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The known damage of one open log, and the checks that find it: before a read, once in the background after an open,
// and in the scrub's passes (doc/operations/recovery.md).
//
// Owner: LogParts, on the log's thread. Only VerifyTask::run is for any thread. Errors are the disk's.

#pragma once

#include "log/integrity/manifest.h"
#include "log/leader_epochs.h"
#include "log/segment_scan.h"
#include "log/segment_set.h"

namespace castellan::log {

struct BatchPlace;

struct DamagedRange {
  enum class Kind : uint8_t {
    bytes,    // They are no valid batches. A read of these offsets fails.
    gap,      // The segment lacks its end, or its file is lost. A read passes over these offsets.
    headers,  // All batches are valid, but the digest shows a changed offset or epoch in one of them. They are served.
  };

  int64_t first_offset = 0;
  int64_t end_offset = 0;
  std::string file;
  uint64_t position = 0;
  uint64_t length = 0;  // 0 unless the kind is `bytes`
  std::string reason;
  Kind kind = Kind::bytes;

  static DamagedRange of(const BadBytes& bad, std::string file, int64_t segment_end_offset);
  bool is_gap() const { return kind == Kind::gap; }
  bool overlaps(int64_t first, int64_t end) const { return std::max(first_offset, first) < std::min(end_offset, end); }
  std::string text() const;
};

// What the valid batches of a segment add up to, from its start to `position`.
struct SegmentReading {
  uint64_t position = 0;
  int64_t next_offset = 0;
  uint32_t digest = 0;
  int64_t largest_timestamp = -1;
  bool has_gaps = false;  // between adjacent batches, which shows a compaction

  void add(const SegmentScanner& scanner, const record::BatchView& batch);
};

// Where a pass continues. The reading counts only for this very segment, and until a truncation.
struct VerifyCursor {
  int64_t base_offset = -1;
  std::weak_ptr<Segment> segment;
  uint64_t truncations = 0;
  SegmentReading reading;
};

// Checks the next piece of a segment.
struct VerifyTask {
  void run();
  SegmentScanner scan(const io::File& file) const;
  uint64_t bytes() const { return reading.position - from.reading.position; }

  io::FileSystem& files;
  std::string path;
  uint64_t size = 0;  // The segment had this size and this end when the task was made.
  int64_t end_offset = 0;
  uint64_t max_bytes = 0;
  bool is_scrub = false;
  VerifyCursor from;
  SegmentReading reading = from.reading;
  Result<std::vector<BadBytes>> bad;
};

class Integrity {
 public:
  Integrity(LogFolder& folder, SegmentSet& segments, Manifest& manifest)
      : folder_(folder), segments_(segments), manifest_(manifest) {}

  // In the order of their offsets.
  const std::vector<DamagedRange>& damaged_ranges() const { return damaged_; }
  // CORRUPT_MESSAGE if a read from `offset` to `end_offset` meets bad bytes.
  Result<void> check_readable(int64_t offset, int64_t end_offset) const;
  // The cleaner has compacted this log or the one that it was copied from, as far as this process has seen.
  bool was_compacted() const { return was_compacted_; }
  const Manifest& manifest() const { return manifest_; }

  // The next piece of a segment that this process has neither written nor checked. Nothing when all are checked.
  std::optional<VerifyTask> begin_verify(uint64_t max_bytes);
  // The next piece of a pass over all segments. Nothing at the end of the pass; the next call starts another.
  std::optional<VerifyTask> begin_scrub(uint64_t max_bytes);
  Result<void> finish_verify(VerifyTask& task);
  // One task for the whole segment. The verification then begins its own segment again.
  VerifyTask verify_whole(SegmentSet::Iterator segment) { return make_task(segment, verification_ = {}, UINT64_MAX); }
  Result<void> verify_now(SegmentSet::Iterator segment);
  // A reader has found bad bytes that were good once: everything is checked again before it is sent.
  void forget_verified();
  struct Sendable {
    uint64_t end = 0;
    std::optional<int32_t> corrected_epoch;  // of the first batch, which is then the only one
  };
  // Returns how far the bytes from `place` to `end` are intact. Without `now`, it checks all of them.
  Result<Sendable> find_sendable(SegmentSet::Iterator segment, const BatchPlace& place, uint64_t end,
                                 const LeaderEpochCache& epochs, std::optional<WallTime> now = std::nullopt);

  // --- for the other parts of the log
  void note_compacted() { was_compacted_ = true; }
  // No replica can repair this log. A gap or a changed header is reported once, and then accepted.
  void accept_losses() { accepts_losses_ = true; }
  bool accepts_loss_of(const SealedSegment& entry, uint64_t remaining_bytes) const;
  void add(SegmentSet::Iterator segment, const BadBytes& bad);
  void add_known(DamagedRange range);
  // Drops the ranges that have left the log with their segments, or by a truncation.
  void drop_if(const std::function<bool(const DamagedRange&)>& which);
  // Notes a sealed segment in the manifest as it is now.
  Result<void> record(SegmentSet::Iterator segment);
  // `reading` covers the whole segment, and its bad bytes have been added.
  void compare_with_manifest(SegmentSet::Iterator segment, const SegmentReading& reading);

 private:
  VerifyTask make_task(SegmentSet::Iterator segment, VerifyCursor& cursor, uint64_t max_bytes);
  Result<Sendable> check_batches(SegmentSet::Iterator segment, const BatchPlace& place, uint64_t end,
                                 const LeaderEpochCache& epochs, std::optional<WallTime> now);
  void report(DamagedRange range, bool is_accepted);
  void update_manifest();

  LogFolder& folder_;
  SegmentSet& segments_;
  Manifest& manifest_;
  std::vector<DamagedRange> damaged_;
  VerifyCursor verification_;
  VerifyCursor scrub_;
  bool was_compacted_ = false;
  bool accepts_losses_ = false;
};

}  // namespace castellan::log
