// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Serves the queries of the record view as a consumer without a group would, one query at a time:
//
//   ListOffsets at each leader -> Fetch, one partition after the other -> a RecordPage
//
// A query has a budget of bytes and of time, and few may wait. A partition that cannot be read is named in a note, and
// the others are shown. Nothing is kept between queries: the viewer holds the cursor.
//
// One loop, that of the contacts.

#pragma once

#include <set>

#include "metadata/image/image.h"
#include "server/web_ui/contacts.h"
#include "server/web_ui/records/partition_scan.h"
#include "server/web_ui/records/record_query.h"

namespace castellan::web_ui {

struct RecordPage {
  struct Partition {
    NodeId leader = no_node;
    int64_t start = -1, end = -1, last_stable_offset = -1;
    int64_t offset_at_time = -1;        // negative if no record is that late
    std::optional<PartitionScan> scan;  // empty if its offsets are not known
    bool has_failed = false;
  };

  RecordQuery query;
  TopicId topic_id;
  std::map<int32_t, Partition> partitions;
  std::optional<int32_t> later_partition;  // the first one that was left to another query
  std::set<std::string> notes;             // sentences
};

class RecordReads {
 public:
  static constexpr size_t max_queries = 8;
  static constexpr size_t budget_bytes = 32 << 20;
  // No further fetch is sent this long after a query has arrived.
  static constexpr std::chrono::seconds budget_time{4};

  using Done = std::function<void(Result<const RecordPage*>)>;

  explicit RecordReads(Contacts& brokers) : brokers_(brokers) {}

  // Calls `done` once, possibly at once. Errors: UNKNOWN_TOPIC_OR_PARTITION, and THROTTLING_QUOTA_EXCEEDED when
  // max_queries are waiting.
  void read(RecordQuery query, const image::Image& image, Done done);
  void tick(MonotonicTime now) { now_ = now; }
  bool is_idle() const { return queue_.empty(); }

 private:
  struct Read {
    RecordPage page;
    MonotonicTime deadline;
    Done done;
  };

  RecordPage& current() { return queue_.front().page; }
  void start();
  void list_offsets(int64_t timestamp, bool read_committed, int64_t RecordPage::Partition::* field);
  void finish_listing();
  void fetch_next();
  void fetch(int32_t index, const PartitionScan::Fetch& fetch);
  void give_up(int32_t index, const Error& error);

  Contacts& brokers_;
  std::deque<Read> queue_;  // the first is in progress
  size_t listings_ = 0;     // ListOffsets requests in flight, and the step that is still sending
  MonotonicTime now_;
};

}  // namespace castellan::web_ui
