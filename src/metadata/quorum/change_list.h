// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The changes that an operator is about to give up, each with its values. Secrets are hidden.
//
//   print(change_lines(list_changes(log.tail(from), log.image, remaining)));
//
// Pure.

#pragma once

#include "metadata/quorum/stored_log.h"

namespace castellan::quorum {

struct ListedChange {
  std::optional<Offset> offset;  // nothing if a snapshot has replaced the record
  // A controller writes it without an operator: a leader, an ISR, a block of producer ids. A recovery does not rely
  // on such records, and replaces the voters too.
  bool is_routine = false;
  std::string text;
};
using ChangeList = std::vector<ListedChange>;

// Lists the changes of `batches`. `own` is the metadata of their log, and `remaining` the metadata without them.
// A setting that has its value there already is no change.
ChangeList list_changes(std::span<const StoredBatch> batches, const image::Image& own, const image::Image& remaining);

// Lists what `own` has, and `remaining` lacks or has with another value.
ChangeList list_differences(const image::Image& own, const image::Image& remaining);

// Returns one indented line for each change.
std::string change_lines(const ChangeList& changes);

}  // namespace castellan::quorum
