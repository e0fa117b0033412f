// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The committed metadata of a running cluster. It is read when it is asked for: from the latest snapshot at first, and
// after that from where the last call ended. An earlier offset is replayed from the start of the leader's log.

#pragma once

#include <deque>
#include <iosfwd>

#include "metadata/history/batch_replay.h"
#include "tools/shell/metadata_source.h"
#include "tools/shell/quorum_reader.h"

namespace castellan::cli {

class ClusterSource final : public MetadataSource {
 public:
  // Records that are skipped are reported to `warnings`, which must outlive the source.
  ClusterSource(std::unique_ptr<QuorumReader> quorum, std::ostream& warnings)
      : quorum_(std::move(quorum)), warnings_(warnings) {}

  Result<image::ImagePtr> latest() override;
  Result<image::ImagePtr> at(Offset offset) override;
  Result<Offset> offset_at(WallTime time) override;
  bool changes() const override { return true; }
  Result<image::ImagePtr> next() override;

  // Goes to the start of the leader's log, and returns its offset.
  Result<Offset> rewind();
  // Shows the finder the committed batches from there on. `goes_on` is asked before each Fetch. A part that
  // the leader has deleted meanwhile is reported as a warning.
  Result<void> read_changes(history::ChangeFinder& finder, bool follows, const std::function<bool()>& goes_on);

 private:
  // A position in the log with its image.
  struct Cursor {
    history::BatchReplay replay;
    std::deque<Bytes> fetched;  // whole batches that are not applied yet; those below the high watermark are committed
    Offset high_watermark{-1};
    std::optional<Offset> snapshot_end = {};  // of the snapshot that it has loaded
  };

  // One Fetch, and the snapshot that it names, unless that is beyond `last`. Returns the leader's high watermark, which
  // is negative when the response says nothing about the batches in `cursor`.
  Result<Offset> fetch(Cursor& cursor, std::chrono::milliseconds max_wait, Offset last);
  // Calls `use` for each committed batch after the cursor, until it returns false. Without `follows` it also ends at
  // the leader's present high watermark. `use` removes the batch, and gets null before each Fetch.
  Result<void> walk(Cursor& cursor, bool follows, const std::function<Result<bool>(const record::BatchView*)>& use);
  // False when no committed batch is at hand.
  static Result<bool> apply_one(Cursor& cursor, Offset last, history::ChangeFinder* finder = nullptr);
  // Up to `last`, or to the leader's present high watermark if that is lower.
  Result<void> advance(Cursor& cursor, Offset last);
  // False when the leader does not have it (any more).
  Result<bool> load_snapshot(Cursor& cursor, QuorumReader::Snapshot snapshot);
  Result<void> load_oldest_state(Cursor& cursor, const QuorumReader::Fetched& log, Offset last);
  image::ImagePtr image_of(Cursor& cursor);

  std::unique_ptr<QuorumReader> quorum_;
  std::ostream& warnings_;
  Cursor present_;
  Cursor past_;
  int snapshots_in_a_row_ = 0;  // that responses to Fetch have named
};

}  // namespace castellan::cli
