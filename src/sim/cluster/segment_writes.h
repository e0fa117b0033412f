// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Checks each batch when it is first written to a segment: one broker writes the batches of a leader epoch, and no
// record follows the marker of its transaction. A truncation or a later marker would soon hide such an append.
//
// Owner: Environment. One thread.
#pragma once

#include <map>

#include "protocol/record/batch.h"
#include "sim/checkers/report.h"
#include "sim/cluster/flipped_headers.h"

namespace castellan::sim::cluster {

class SegmentWrites {
 public:
  void on_write(int broker, const std::string& segment_path, BytesView bytes, const FlippedHeaders& flipped,
                Report& report);
  // Exempts the epochs that have a writer by now, and lie above the last one that the controllers still know of their
  // partition. The controllers use them again.
  void lose_epochs(const std::map<std::string, int32_t>& last_known);

 private:
  struct Transaction {
    int16_t producer_epoch = -1;  // the epoch of its records
    int number = 0;
    bool has_ended = false;
  };
  struct Producer {
    int transactions = 0;  // that its coordinator has begun
    bool is_ongoing = false;
  };
  struct Writer {
    int broker = 0;
    int64_t end_offset = 0;
    bool is_lost = false;
    std::map<int64_t, Transaction> transactions;  // the last one of each producer
  };

  void count_transactions(const record::BatchView& batch);
  bool follows_its_marker(Writer& writer, const record::BatchView& batch);

  std::map<int64_t, Producer> producers_;
  std::map<std::pair<std::string, int32_t>, Writer> writers_;  // by partition and leader epoch
};

}  // namespace castellan::sim::cluster
