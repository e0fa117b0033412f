// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The records that one response has brought for one partition, as an application sees them: from the offset that was
// asked for, without markers, and without those of aborted transactions. Pure.

#pragma once

#include <map>
#include <set>

#include "client/records/frame_reader.h"
#include "client/records/topic_partition.h"
#include "protocol/record/reader.h"

namespace castellan::client::records {

// Where reading goes on, and the leader epoch of the record before: by it a leader sees that its log is another.
struct Position {
  int64_t offset = -1;
  int32_t epoch = -1;

  bool known() const { return offset >= 0; }
  friend bool operator==(const Position&, const Position&) = default;
};

struct ConsumedRecord : record::Record {
  const TopicPartition* partition = nullptr;
  record::TimestampType timestamp_type = record::TimestampType::create_time;
  int16_t delivery_count = 0;  // in a share group
};

class FetchedRecords {
 public:
  FetchedRecords(TopicPartition partition, Frame batches, Position from, bool check_crcs);

  void note_aborted(int64_t producer_id, int64_t first_offset) { aborted_.emplace(first_offset, producer_id); }
  // Behind the last whole batch.
  Result<Position> end() const;
  // False at the end. The record is good until the next call. Errors name partition and offset of what is damaged.
  Result<bool> next(ConsumedRecord& record);
  // Behind all that was handed out or passed over.
  Position position() const { return position_; }
  const TopicPartition& partition() const { return partition_; }

 private:
  Result<bool> open_next_batch();
  bool is_hidden(record::BatchView batch);
  std::unexpected<Error> damaged(std::string_view why) const;

  TopicPartition partition_;
  Frame batches_;
  record::BatchScanner scanner_;
  Position position_;
  bool check_crcs_;
  std::multimap<int64_t, int64_t> aborted_;  // producers by the first offset, of transactions that are still ahead
  std::set<int64_t> aborting_;
  record::BatchView batch_{{}};
  std::optional<record::RecordReader> reader_;
};

}  // namespace castellan::client::records
