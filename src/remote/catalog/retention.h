// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What a leader expires and deletes in the remote tier. The catalog must have all committed records. Pure.

#pragma once

#include "common/base/time.h"
#include "remote/catalog/catalog.h"

namespace castellan::catalog {

struct RetentionInput {
  int64_t retention_ms = -1;  // A negative limit is no limit.
  int64_t retention_bytes = -1;
  WallTime now;
  uint64_t local_bytes_not_uploaded = 0;
  // Retention passes a gap between remote segments only if no local segment has an offset of that gap.
  int64_t local_start = INT64_MAX;
};

// The new log start: the present one, or the end of a valid segment. Segments expire in order, and the first one that
// must stay ends the search. A segment expires by size if at least retention_bytes lie behind it.
int64_t retained_start(const PartitionCatalog& catalog, const History& history, const RetentionInput& input);

// The size of the valid segments from the log start on. A segment that overlaps the one before it counts with the share
// of its offsets that are new.
RemoteSize remote_size(const PartitionCatalog& catalog, const History& history);

// Valid segments have all offsets of `segment` from the log start on.
bool is_covered(const PartitionCatalog& catalog, const History& history, const RemoteSegment& segment);

// What the leader deletes now, in the order of the start offsets:
// - segments in delete_started;
// - segments of any history that end at or below the log start;
// - copy_started segments, if valid segments cover their offsets from the log start on.
// The last two leave out `own_upload`, and segments with a later epoch than the history's latest. The caller is then a
// former leader, whose log says nothing about them.
// An excluded segment stays. The caller may only be looking in the wrong bucket.
std::vector<SegmentPtr> garbage(const PartitionCatalog& catalog, const History& history,
                                std::optional<Uuid> own_upload);

// The oldest segments go first, because Apache Kafka takes the first remaining one for the log start. Those in
// delete_started come last, because objects that cannot be removed must not hold up the others.
void sort_for_deletion(std::vector<SegmentPtr>& segments);

}  // namespace castellan::catalog
