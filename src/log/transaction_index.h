// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A segment's .txnindex: the aborted transactions whose marker lies in it, 34 bytes each, in the order of their markers.
// Small and rare, so it is read whole when it is asked for; the file exists only once it has an entry.

#pragma once

#include <map>
#include <set>

#include "system/io/file.h"

namespace castellan::log {

struct AbortedTransaction {
  int64_t producer_id = -1;
  int64_t first_offset = -1;
  int64_t last_offset = -1;         // of the marker
  int64_t last_stable_offset = -1;  // when the marker was written

  friend auto operator<=>(const AbortedTransaction&, const AbortedTransaction&) = default;
};

inline constexpr size_t aborted_transaction_size = 34;

class TransactionIndex {
 public:
  // All entries; an absent file has none. A size or version that cannot be is CORRUPT_MESSAGE.
  static Result<std::vector<AbortedTransaction>> read(const io::FileSystem& files, const std::string& path);
  static Result<void> append(io::FileSystem& files, const std::string& path, const AbortedTransaction& entry);
  // Replaces the whole file; without entries it is removed.
  static Result<void> write(io::FileSystem& files, const std::string& path, std::span<const AbortedTransaction> entries, bool sync = false);
};

// By producer id, the offsets of transaction markers.
using MarkerOffsets = std::map<int64_t, std::set<int64_t>>;

// No transaction spans a marker of its own producer. An entry does if it was made while that marker was unreadable, and it then begins behind the
// marker. For the indexes of the folder's segments from `base_offset` on, while no Log has it open.
Result<void> correct_transaction_indexes(io::FileSystem& files, const std::string& folder, int64_t base_offset, const MarkerOffsets& markers);

}  // namespace castellan::log
