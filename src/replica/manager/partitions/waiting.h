// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A request that waits for a change of some partitions (Apache Kafka's DelayedOperation): a fetch for records, a
// produce for replication, a deletion of records for the followers. A change only marks the request. It is checked on
// its own reactor after the handler that made the change has returned, once for any number of changes, and at its
// deadline.
//
//   struct WaitingFetch : Waiting { bool try_complete() override; void expire() override; };
//   fetch->watch(partition.waiting);
//   fetch->start(deadlines, due);
//
// Owner: its deadline; gone when it has completed or expired. A Waiting belongs to one reactor, a WaitingList to any.
#pragma once

#include <array>
#include <atomic>
#include <forward_list>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include "common/base/deadlines.h"
#include "system/io/loop.h"

namespace castellan::store {

class ChangeWatch;
class Waiting;
using WaitingPtr = std::shared_ptr<Waiting>;

// A follower's fetch sees uncommitted records.
enum class Sees : uint8_t { committed, log_end };

// The requests that watch one partition, oldest first: of a share group's members the first to wait is served first.
// A request outlives a list that it watches.
class WaitingList {
 public:
  bool empty() const;
  // The partition has changed. No request runs inside this call.
  void look();
  // The change concerns only followers: the log end offset, or what the leader knows of them.
  void look_at_log_end();
  // The same as look(), from the on_change of a ChangeWatch.
  void pass_on() { mark(false, nullptr); }
  // Grows with each change. Read it while the partition is locked.
  uint64_t changes() const { return shared_->changes.load(std::memory_order_relaxed); }

  WaitingList() = default;
  WaitingList(const WaitingList&) = delete;

 private:
  friend class ChangeWatch;
  friend class Waiting;
  struct Shared;

  // A node of a circular list, so that a request leaves a list in constant time. The head of a list has no owner.
  struct Link {
    Link() = default;
    Link(const Link&) = delete;

    Link* previous = this;  // these two under the list's mutex
    Link* next = this;
    Waiting* owner = nullptr;
    std::shared_ptr<Shared> list;
    size_t tag = 0;
    bool changed = false;  // these two under the owner's mutex
    Link* changed_before = nullptr;
  };

  struct Shared {
    std::mutex mutex;
    Link followers;
    Link others;
    std::array<ChangeWatch*, 2> watches{};  // the first of each Sees
    std::atomic<uint64_t> changes = 0;
  };

  void look(bool followers_only);
  // With `at_once`, which only a planted fault has, it collects the requests instead of scheduling them.
  void mark(bool followers_only, std::vector<WaitingPtr>* at_once);

  std::shared_ptr<Shared> shared_ = std::make_shared<Shared>();
};

// Reports the next change of a partition, once. It costs the partition's later changes nothing.
// It outlives a list that it watches. One thread at a time starts or destroys it.
class ChangeWatch {
 public:
  // `on_change` runs on the thread of the change, under the list's mutex. It must not lock a partition.
  explicit ChangeWatch(std::function<void()> on_change) : on_change_(std::move(on_change)) {}
  ChangeWatch(const ChangeWatch&) = delete;
  // `on_change` is not running when this returns.
  ~ChangeWatch() { stop(); }

  void start(WaitingList& list, Sees sees);
  // It was started, and has reported no change since.
  bool is_watching() const;

 private:
  friend class WaitingList;
  void stop();

  std::function<void()> on_change_;
  std::shared_ptr<WaitingList::Shared> list_;
  ChangeWatch* next_ = nullptr;         // these two under the list's mutex
  ChangeWatch** pointed_by_ = nullptr;  // null while it is in no list
};

class Waiting : public std::enable_shared_from_this<Waiting> {
 public:
  // When it is checked after a change (io::Loop). A fetch waits for the other input, which may add to its response.
  enum class Checked : uint8_t { after_handler, behind_input };

  explicit Waiting(io::Loop& loop, Sees sees = Sees::committed, Checked checked = Checked::after_handler)
      : loop_(loop), sees_(sees), checked_(checked) {}
  virtual ~Waiting() { leave(); }

  // True when the response has been sent.
  virtual bool try_complete() = 0;
  // The deadline has passed: respond with what there is.
  virtual void expire() = 0;

  // `tag` names the list in take_changed(). `seen` is list.changes() as it was when the request last looked at the
  // partition. Without it, the caller still holds the partition's lock, or calls look() afterwards.
  void watch(WaitingList& list, size_t tag = 0, std::optional<uint64_t> seen = std::nullopt);
  void start(Deadlines& deadlines, MonotonicTime due);
  // Tries now; a completed request leaves all lists. For the request's own handler and callbacks.
  void look();
  // Tries after the current handler has returned. Any thread.
  void look_later();
  bool done() const { return done_; }

 protected:
  // The tags of the lists that have changed since the last call.
  std::vector<size_t> take_changed();

 private:
  friend class WaitingList;
  using Link = WaitingList::Link;

  void note_change(Link& link);
  void leave();

  io::Loop& loop_;
  Sees sees_;
  Checked checked_;
  std::forward_list<Link> links_;
  std::mutex mutex_;  // taken after a list's
  Link* last_changed_ = nullptr;
  size_t changed_count_ = 0;
  std::atomic<bool> deferred_ = false;
  Deadlines* deadlines_ = nullptr;
  Deadlines::Id deadline_{};
  bool done_ = false;
  bool looking_ = false;
};

}  // namespace castellan::store
