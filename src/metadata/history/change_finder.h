// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Turns the committed batches of the metadata log into changes. BatchReplay shows it each record.
//
// It passes the changes on at the end of their batch, or of their metadata transaction. Those of an aborted transaction
// are dropped. So its memory does not grow with the log. Pure.

#pragma once

#include <deque>
#include <functional>

#include "metadata/history/change.h"
#include "metadata/image/apply.h"
#include "metadata/raft/control_records.h"

namespace castellan::history {

// What the quorum's own records have said so far.
struct QuorumState {
  std::optional<NodeId> leader;
  int16_t kraft_version = 0;
  raft::VoterSet voters;
};

class ChangeFinder {
 public:
  ChangeFinder(Filter filter, std::function<void(Change)> visit)
      : filter_(std::move(filter)), visit_(std::move(visit)) {}

  const Filter& filter() const { return filter_; }
  // Returns the time of the first batch, if there was one.
  std::optional<WallTime> first_time() const { return first_time_; }

  void begin_batch(WallTime time);
  // `before` does not have the record yet.
  void on_record(const image::Image& before, const image::MetadataRecord& record, Offset offset);
  void on_control_records(const QuorumState& before, const raft::ControlRecords& records, Offset base);
  void end_batch(const image::Replay& after);
  // Passes on the changes that wait for their reason. Call it when no further batch is at hand.
  void flush();

 private:
  void complete_from(size_t first, Offset offset, const std::optional<wire::Author>& author);
  void add_voter_changes(const raft::VoterSet& before, const raft::VoterSet& after);
  std::string reason_for_departure(const Change& change, const image::Image& after) const;
  std::string reason_for_leader(const Change& change, const image::Image& after) const;

  const Filter filter_;
  const std::function<void(Change)> visit_;
  std::optional<WallTime> first_time_;
  WallTime time_;
  std::optional<wire::Author> author_;  // Its count is that of the records which are still to come.
  std::vector<Change> pending_;
  std::deque<Change> waiting_;       // The first one lacks its reason, which a later slice may give.
  size_t first_of_request_ = 0;      // in pending_
  size_t first_of_transaction_ = 0;  // in pending_
  std::set<NodeId> restarted_;       // by the pending records
};

}  // namespace castellan::history
