// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Which remote segments belong to a replica's log. After an unclean election, the remote tier can have segments of
// several histories at the same offsets. Their leader epochs tell them apart. Pure.
//
// Two logs that have the same epoch at one offset have the same records up to that offset. A segment therefore *agrees*
// with a history from its start up to the last offset whose epoch is equal, and at most up to the log end. Earlier
// offsets may differ where a compaction has left a gap: a replica dates an epoch from the first batch that it has seen.
// A segment is *valid* if it is copy_finished and agrees up to its end.

#pragma once

#include <set>

#include "remote/catalog/remote_segment.h"

namespace castellan::catalog {

// A replica's view of its log, in both tiers.
struct History {
  const log::LeaderEpochCache& epochs;
  int64_t log_start = 0;
  int64_t log_end = 0;
  const std::set<Uuid>* excluded = nullptr;  // These segments agree nowhere, for example because an object is missing.

  bool excludes(const RemoteSegment& segment) const { return excluded != nullptr && excluded->contains(segment.id); }
};

// Where the segment stops agreeing. It is the segment's start offset if no offset agrees.
int64_t agreed_end(const RemoteSegment& segment, const History& history);

inline bool is_valid(const RemoteSegment& segment, const History& history) {
  return segment.state == SegmentState::copy_finished && agreed_end(segment, history) == segment.end_offset;
}

}  // namespace castellan::catalog
