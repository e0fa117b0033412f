// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What the responses to clients said about the records of one partition, and whether a replica agrees. It knows what
// retention, DeleteRecords and compaction may remove. One thread.

#pragma once

#include <map>
#include <set>

#include "protocol/record/reader.h"
#include "sim/cluster/environment.h"

namespace castellan::sim::cluster {

struct StoredRecord {
  std::string key;
  std::optional<std::string> value;  // nothing: a tombstone
  int64_t timestamp = 0;

  static StoredRecord of(const record::Record& record);
  friend bool operator==(const StoredRecord&, const StoredRecord&) = default;
};

class RecordLedger {
 public:
  RecordLedger(Environment& environment, std::string_view topic, int32_t index)
      : topic(topic), index(index), environment_(environment) {}

  // It was acknowledged with acks=all, or a consumer has read it.
  void committed(int64_t offset, const StoredRecord& record);
  // A producer has reported it as delivered without an offset. It must lie in that range.
  void delivered(int64_t min_offset, int64_t end_offset, const StoredRecord& record);
  // A consumer has passed these offsets, and got no record. None of them may be acknowledged, now or later.
  void passed_gap(int64_t from, int64_t end);
  // A producer has given up a record, which may or may not be in the log.
  void abandoned(const StoredRecord& record) { uncertain_keys_.insert(record.key); }
  void deletion_requested(int64_t offset) { deletable_ = std::max(deletable_, offset); }
  void deletion_acknowledged(int64_t offset) { deleted_ = std::max(deleted_, offset); }
  // Everything before the log start of that broker must have been due for deletion.
  void check_log_start(int broker, int64_t start_offset);
  // When no producer writes any more.
  void compare(int broker, int64_t start_offset, const std::map<int64_t, StoredRecord>& records);

  bool compacted() const { return topic == table_topic; }
  int64_t end_offset() const { return committed_.empty() ? 0 : committed_.rbegin()->first + 1; }
  int64_t deletable_up_to() const { return deletable_; }
  int64_t deleted_up_to() const { return deleted_; }

  const std::string topic;
  const int32_t index;

 private:
  struct Delivered {
    int64_t min_offset = 0;
    int64_t end_offset = 0;
    StoredRecord record;
  };

  bool is_in_gap(int64_t offset) const;
  void check_gap(int64_t offset);
  void check_delivered(const std::map<int64_t, StoredRecord>& records);

  Environment& environment_;
  std::map<int64_t, StoredRecord> committed_;
  std::vector<Delivered> delivered_;
  std::set<std::pair<int64_t, int64_t>> gaps_;  // Each has its first offset and its end.
  std::set<std::string> uncertain_keys_;
  int64_t deletable_ = 0;
  int64_t deleted_ = 0;
};

}  // namespace castellan::sim::cluster
