// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Reads a range of one partition forwards or backwards, until it has enough rows or has used its budget. Pure.
//
//   while (const auto fetch = scan.next_fetch()) TRY_VOID(scan.take(batches_at(*fetch), aborted_transactions));
//
// Fetch only reads forwards. A backward scan therefore fetches from some offsets before its position. If the response
// does not reach the position, the scan discards it and takes a shorter step. A step of one offset always succeeds.
//
// The budget ends a scan only after it has moved, so a viewer who continues from position() reaches every record.

#pragma once

#include <map>

#include "server/web_ui/records/record_rows.h"

namespace castellan::web_ui {

class PartitionScan {
 public:
  struct Options {
    int64_t start = 0, end = 0;  // offsets
    int64_t last_stable_offset = 0;
    bool is_backward = false;
    std::string search;  // in upper case
    RowLimits limits = preview_limits;
    size_t budget = 0;  // for fetched and decompressed bytes
  };
  struct Fetch {
    int64_t offset = 0;
    int32_t max_bytes = 0;
    bool read_committed = false;  // only such a response lists the aborted transactions
  };
  // The producer id of each aborted transaction, by its first offset.
  using Aborted = std::multimap<int64_t, int64_t>;

  explicit PartitionScan(Options options);

  // Empty when the scan has finished.
  std::optional<Fetch> next_fetch() const;
  // Takes the response to next_fetch(). It fails if that has no batch that lets the scan continue.
  Result<void> take(BytesView batches, Aborted aborted);

  // In the direction of the scan.
  const std::vector<RecordRow>& rows() const { return rows_; }
  // Returns how many records were searched before position(used). Another scan reads the others again.
  int64_t examined(size_t used = SIZE_MAX) const;
  // Where another scan continues after the first `used` rows.
  int64_t position(size_t used) const;
  bool is_exhausted(size_t used) const { return start_ >= end_ && used == rows_.size(); }

 private:
  struct Batch {
    record::BatchView view;
    TransactionState transaction;
  };

  Result<std::vector<Batch>> batches_in(BytesView bytes, Aborted aborted) const;
  void take_backward(const std::vector<Batch>& batches, const Fetch& fetch);
  void read(const Batch& batch);
  bool is_finished() const;

  Options options_;
  int64_t start_, end_;  // the offsets that are left
  int64_t step_;         // the step of a backward scan, in offsets
  size_t cost_ = 0;
  int64_t examined_ = 0;
  std::vector<RecordRow> rows_;
};

}  // namespace castellan::web_ui
