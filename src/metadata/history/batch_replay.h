// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Makes an image of the batches of a snapshot, of the metadata log, or of one after the other. A record that cannot be
// read, or that changes something unknown, is skipped and counted: its reader shows what it can.
//
//   BatchReplay replay;
//   TRY_VOID(replay.add_snapshot_batch(batch));  ...  replay.end_snapshot();
//   TRY_VOID(replay.add_log_batch(batch));
//
// Errors: a batch whose records cannot be separated. Pure.

#pragma once

#include "metadata/history/change_finder.h"
#include "metadata/image/apply.h"
#include "protocol/record/batch.h"

namespace castellan::history {

class BatchReplay {
 public:
  Result<void> add_snapshot_batch(const record::BatchView& batch);
  // What the snapshot stands for. Without arguments the image gives the position in the snapshot's file.
  void end_snapshot();
  void end_snapshot(Offset end_offset, Epoch epoch);
  // Its records from next_offset() up to and including `last`.
  Result<void> add_log_batch(const record::BatchView& batch, Offset last = Offset{INT64_MAX - 1},
                             ChangeFinder* finder = nullptr);

  // Without what an open metadata transaction has changed.
  image::ImagePtr image() const { return std::make_shared<const image::Image>(replay_.stable()); }
  Offset next_offset() const { return next_offset_; }
  // Returns the epoch of the record before next_offset().
  Epoch last_epoch() const { return last_epoch_; }
  size_t take_skipped() { return std::exchange(skipped_, 0); }

 private:
  void read_control_batch(const record::BatchView& batch, ChangeFinder* finder);

  image::Image snapshot_;
  image::NewMembers new_members_;
  image::Replay replay_;
  QuorumState quorum_;
  Offset next_offset_{0};
  Epoch last_epoch_{0};
  size_t skipped_ = 0;
};

bool is_snapshot_header(const record::BatchView& batch);

}  // namespace castellan::history
