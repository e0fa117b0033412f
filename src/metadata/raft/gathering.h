// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Whom a leader's next write waits for after a commit.
//
// Clients that ask one thing after the other are about to come back with the next one. Without a moment for them all, the first one
// to come back has a commit of its own, and those who come meanwhile take turns with it for ever: twice the syncs and messages for
// the same requests. So a write waits until as many have come as the last commit answered, or nobody came for `patience`, or three
// times as long has passed in all. Where it waited in vain, the next commits do without, more of them each time.
//
// Counts requests; used by one thread.

#pragma once

#include <cstddef>

#include "common/base/time.h"

namespace castellan::raft {

class Gathering {
 public:
  explicit Gathering(Duration patience) : patience_(patience) {}

  // So many requests more are in what waits to be written.
  void came(size_t requests, MonotonicTime now);
  // All that waited is written.
  void written();
  // All that was written is committed, and who asked for it is answered.
  void committed(MonotonicTime now);

  size_t awaited() const { return awaited_; }
  // 0 where nobody is awaited.
  MonotonicTime until() const { return awaited_ > 0 ? until_ : MonotonicTime{0}; }

 private:
  Duration patience_;
  size_t waiting_ = 0;
  size_t written_ = 0;  // by the last write
  size_t awaited_ = 0;
  bool tries_ = false;  // since the last commit
  MonotonicTime until_;
  MonotonicTime limit_;
  int commits_without_ = 0;  // that are left
  int next_pause_ = 1;       // commits without, when it waits in vain
};

}  // namespace castellan::raft
