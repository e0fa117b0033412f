// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A request that waits for a change of some partitions: a fetch for records, a produce for replication, a deletion of
// records for the followers. A change only marks the request. It is checked after the handler that made the change has
// returned (io::Loop::defer), once for any number of changes, and at its deadline.
//
//   struct WaitingFetch : Waiting { bool try_complete() override; void expire() override; };
//   fetch->watch(partition.waiting);
//   fetch->start(deadlines, due);
//
// Owner: the lists that it watches and its deadline; gone when it has completed or expired. One loop.

#pragma once

#include <memory>
#include <vector>

#include "common/base/deadlines.h"
#include "system/io/loop.h"

namespace castellan::store {

class Waiting;
using WaitingPtr = std::shared_ptr<Waiting>;

// A node of a circular list, so that a request leaves a list in constant time. The head of a list has no owner.
struct WaitingLink {
  WaitingLink() = default;
  WaitingLink(WaitingLink&& other) noexcept;
  WaitingLink& operator=(WaitingLink&&) = delete;
  ~WaitingLink() { unlink(); }
  void link_before(WaitingLink& other);
  void unlink();

  WaitingLink* previous = this;
  WaitingLink* next = this;
  WaitingPtr owner;
  size_t tag = 0;
  bool changed = false;
};

// The requests that watch one partition, oldest first: of a share group's members the first to wait is served first.
class WaitingList {
 public:
  WaitingList() = default;
  WaitingList(const WaitingList&) = delete;
  // A request that also waits elsewhere continues to wait.
  ~WaitingList();
  bool empty() const { return !others_.next->owner && !followers_.next->owner; }
  // The partition has changed. No request runs inside this call.
  void look();
  // Only the log end offset has changed, which concerns only followers.
  void look_at_log_end();

 private:
  friend class Waiting;
  WaitingLink followers_;
  WaitingLink others_;
};

class Waiting : public std::enable_shared_from_this<Waiting> {
 public:
  // A follower's fetch sees uncommitted records.
  enum class Sees { committed, log_end };

  explicit Waiting(io::Loop& loop, Sees sees = Sees::committed) : loop_(loop), sees_(sees) {}
  virtual ~Waiting() = default;
  // True when the response has been sent.
  virtual bool try_complete() = 0;
  // The deadline has passed: respond with what there is.
  virtual void expire() = 0;

  // `tag` names the list in take_changed().
  void watch(WaitingList& list, size_t tag = 0);
  void start(Deadlines& deadlines, MonotonicTime due);
  // Tries now; a completed request leaves all lists. For the request's own handler and callbacks.
  void look();
  // Tries after the current handler has returned.
  void look_later();
  bool done() const { return done_; }

 protected:
  // The tags of the lists that have changed since the last call.
  std::vector<size_t> take_changed();

 private:
  friend class WaitingList;
  static void mark_all(WaitingLink& head);
  void leave();

  io::Loop& loop_;
  Sees sees_;
  std::vector<WaitingLink> links_;
  std::vector<size_t> changed_;  // positions in links_
  Deadlines* deadlines_ = nullptr;
  Deadlines::Id deadline_{};
  bool done_ = false;
  bool looking_ = false;
  bool deferred_ = false;
};

}  // namespace castellan::store
