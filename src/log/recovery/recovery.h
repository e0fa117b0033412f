// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Applies a Plan to the files of a log that is opened (log/recovery/plan.h).
//
//   restore():  lost segments -> leader epochs -> the tail, or a scan -> the manifest -> damage
//   Log::open may then move the log's end
//   finish():   the producers' states -> the high watermark
//
// Used by Log::open alone, on the thread that opens. After an error the log is of no use, and opening it again is safe.

#pragma once

#include "log/recovery/epoch_recovery.h"
#include "log/recovery/producer_replay.h"
#include "log/segment.h"

namespace castellan::log {

class Recovery {
 public:
  // The arguments outlive it.
  Recovery(LogParts& log, const OpenOptions& options, const Findings& findings, const Plan& plan)
      : log_(log),
        options_(options),
        findings_(findings),
        plan_(plan),
        epochs_(log, plan),
        producers_(log, options.now, plan.synced_end, options.cancelled) {}

  Result<void> restore();
  // After restore(): offsets below were given out, and no other replica has them.
  int64_t known_end() const { return known_end_; }
  Result<void> load_producers();
  Result<void> finish();

 private:
  Result<void> restore_segments();
  Result<void> remove_orphan_indexes();
  Result<bool> lacks_unrecorded_end(SegmentSet::Iterator at);
  Result<void> record_segments();
  Result<void> find_damage();

  // --- scan.cc
  Result<std::optional<OffsetIndex::Entry>> trusted_index_end(Segment& segment);
  Result<SegmentScanner> tail_scanner(const Segment& segment, const io::File& file, uint64_t position) const;
  Result<bool> verify_small_segment(Segment& segment, const io::File& file) const;
  Result<void> walk_tail();
  Result<void> scan_segments();
  Result<void> remove_scan_start();
  Result<std::optional<ScanStart::Restored>> restore_scan_start(SegmentSet::Iterator first);
  Result<void> scan(SegmentSet::Iterator at, std::optional<ScanStart::Restored> start = std::nullopt);
  std::optional<BadBytes> find_cut(SegmentSet::Iterator at, const SegmentScanner& scanner,
                                   const std::optional<record::BatchView>& batch, const SegmentReading& before);
  Verdict judge(SegmentSet::Iterator at, const BadBytes& bad);
  Result<void> truncate(SegmentSet::Iterator at, const BadBytes& cut);
  Result<void> continue_behind_damage();

  LogParts& log_;
  const OpenOptions& options_;
  const Findings& findings_;
  const Plan& plan_;
  EpochRecovery epochs_;
  ProducerReplay producers_;
  int64_t known_end_ = 0;
  bool is_tail_verified_ = false;
  std::map<int64_t, SegmentReading> scanned_;      // by base offset
  std::vector<std::pair<int64_t, BadBytes>> bad_;  // with the base offset. They are added when the log's end is known.
};

}  // namespace castellan::log
