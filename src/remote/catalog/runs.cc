// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// PartitionCatalog's walks over a whole log. They pass over the runs of segment_index.h.
//
// Suppose that a lookup has chosen a valid segment. A walk would then choose each segment of run_after() in turn:
// - No segment before the chosen one in the index serves their offsets, or the lookup would have preferred it.
// - No segment of a later run begins below their end.
// - They have the epoch of the chosen one. So they are valid too, up to the next offset at which the history begins an
//   epoch, excludes a segment or ends.

#include <algorithm>

#include "remote/catalog/catalog.h"

namespace castellan::catalog {

namespace {

class ValidRuns {
 public:
  ValidRuns(const PartitionCatalog& catalog, const SegmentIndex& index, const History& history) : index_(index) {
    limits_.insert(history.log_end);
    for (const log::EpochEntry& entry : history.epochs.entries()) limits_.insert(entry.start_offset);
    if (history.excluded == nullptr) return;
    for (const Uuid& id : *history.excluded)
      if (const SegmentPtr segment = catalog.find(id)) limits_.insert(segment->start_offset);
  }

  // `chosen` is valid, so it ends at or below the log end.
  RunPart after(const RemoteSegment& chosen) const {
    return index_.run_after(chosen, *limits_.lower_bound(chosen.end_offset));
  }

 private:
  const SegmentIndex& index_;
  std::set<int64_t> limits_;
};

}  // namespace

void PartitionCatalog::visit_runs(const History& history,
                                  const std::function<void(const RemoteSegment&, const RunPart&)>& visit) const {
  const ValidRuns runs(*this, finished_, history);
  for (int64_t offset = history.log_start; const SegmentPtr segment = first_valid_from(history, offset);) {
    const RunPart rest = runs.after(*segment);
    visit(*segment, rest);
    offset = rest.end_offset;
  }
}

int64_t PartitionCatalog::covered_end(const History& history) const {
  int64_t end = history.log_start;
  visit_runs(history, [&end](const RemoteSegment& segment, const RunPart& rest) {
    if (segment.start_offset <= end) end = rest.end_offset;
  });
  return end;
}

int64_t PartitionCatalog::missing_offsets(const History& history, int64_t until) const {
  const ValidRuns runs(*this, finished_, history);
  int64_t missing = 0;
  for (int64_t offset = history.log_start; offset < until;) {
    const auto next = next_from(history, offset);
    if (!next) return missing + (until - offset);
    const RemoteSegment& segment = *next->segment;
    missing += std::clamp(segment.start_offset, offset, until) - offset;
    offset = next->end_offset == segment.end_offset ? runs.after(segment).end_offset : next->end_offset;
  }
  return missing;
}

}  // namespace castellan::catalog
