// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// While this object lives, a WriteBehindFiles may add the calling loop's writes of records to a group, and return
// before they have reached the kernel. The loop then changes thread once for the group, and not once for each write.
//
//   GroupedWrites writes;
//   TRY_VOID(segment.write_at(end, records));
//   if (writes.last()) ...   // Nothing may rely on the records before WriteBehindFiles::finish_group returns true.
//
// Owner: the stack of one event loop. Its writes go to one log directory. It cannot be nested.

#pragma once

#include <cstdint>
#include <optional>

namespace castellan::io {

class GroupedWrites {
 public:
  GroupedWrites();
  GroupedWrites(const GroupedWrites&) = delete;
  ~GroupedWrites();

  // Returns the calling thread's, or null.
  static GroupedWrites* current();

  // Returns the number of the last write that was grouped, in the queue of its directory.
  std::optional<uint64_t> last() const { return last_; }
  void set_last(uint64_t number) { last_ = number; }

 private:
  std::optional<uint64_t> last_;
};

}  // namespace castellan::io
