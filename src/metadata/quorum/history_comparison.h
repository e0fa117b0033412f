// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Which of two metadata logs is the longer one, and which changes each has that the other lacks.
//
// Raft prefers the later epoch. That is wrong for a controller that was restored from an older copy: it begins a new
// epoch, fences the brokers, and so changes their partitions. A log is therefore longer if it has changes that matter,
// and the other has none. After the offset at which the logs diverge:
//
//   the records                                           what matters
//   are not committed, and the other log is Raft's choice  nothing
//   were begun later than the other log's                  requested changes, and all if brokers have served by them
//   otherwise                                              every change
//
// If retention has deleted that offset, only the metadata can be compared. The longer log is then the one that reached
// a common offset first, or the one with the higher offsets.
//
// Pure.

#pragma once

#include "metadata/quorum/change_list.h"

namespace castellan::quorum {

// What one log has beyond the common history.
struct Branch {
  ChangeList changes;
  bool is_begun_later = false;  // as by a restored controller
  bool matters = false;
};

struct HistoryComparison {
  std::optional<Offset> diverges_at;  // nothing if retention has deleted that offset
  Branch first;
  Branch second;
  bool is_first_longer = false;
  bool is_second_longer = false;

  // Returns whether each log has changes that matter. The one that was begun earlier then counts as longer.
  bool is_conflict() const { return diverges_at && first.matters && second.matters; }
};

HistoryComparison compare_histories(const StoredLog& first, const StoredLog& second);

// Returns the index of the longest of one or more logs, and the first of equals. A whole log beats a damaged one.
size_t find_longest_log(std::span<const StoredLog> logs);

}  // namespace castellan::quorum
