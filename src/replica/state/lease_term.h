// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The time for which a broker knows that no controller has fenced it (KIP-631). doc/internals/protocols/lease.md has
// the argument.
//
//                 begin: it leads nothing yet
//   ended ------------------------------------------------> held <--+ renew in time
//     |  ^                                                   ^ |  |  |
//     |  +-------------- end, or the length passes ----------|-+  +--+
//     |                                                      |
//     +-- renew --> unconfirmed -- confirm: the metadata is current
//
// A heartbeat after a gap does not restore the lease by itself: the controller may have fenced the broker in the gap,
// given its partitions to others, and unfenced it with that very heartbeat.
//
// Heartbeats say nothing of an election that does not fence the broker. So the lease is also not held while the
// broker's metadata is outdated.
//
// Pure: time is an argument.

#pragma once

#include <algorithm>
#include <cstdint>

#include "common/base/time.h"

namespace castellan::partition {

// What the length of a lease is made from. The two timeouts are the active controller's.
struct LeaseSettings {
  Duration session_timeout{};       // broker.session.timeout.ms
  Duration quorum_fetch_timeout{};  // controller.quorum.fetch.timeout.ms
  Duration heartbeat_interval{};    // broker.heartbeat.interval.ms

  // Shorter than the session: a controller that has lost its majority responds to heartbeats until it resigns, while
  // its successor already counts the session.
  Duration lease_length() const;
};

class LeaseTerm {
 public:
  // The metadata of a healthy broker can be so old, since each of its Fetch requests waits for half a second.
  static constexpr std::chrono::seconds metadata_delay{2};

  explicit LeaseTerm(Duration length) : length_(length) {}

  bool is_held(Now now) const { return confirmed_ && is_running(now) && has_current_metadata(now); }
  // The wall clock counts too, because the monotonic clock stops while a machine is suspended.
  bool is_running(Now now) const {
    return running_ && now.monotonic - renewed_.monotonic < length_ &&
           now.wall < renewed_.wall + std::chrono::ceil<std::chrono::milliseconds>(length_);
  }
  bool has_current_metadata(Now now) const { return now.monotonic < metadata_expires_at(); }
  bool needs_confirmation(Now now) const { return !confirmed_ && is_running(now); }
  // Changes whenever there was a gap. A confirmation counts only for the number under which it was asked for.
  uint64_t number() const { return number_; }
  // In the past when it has ended.
  MonotonicTime expires_at() const {
    return running_ ? std::min(renewed_.monotonic + length_, metadata_expires_at()) : ended_at_;
  }
  Duration length() const { return length_; }

  void set_length(Duration length) { length_ = length; }
  // The broker has applied all metadata that was committed at that time.
  void set_metadata_time(MonotonicTime time) { metadata_time_ = time; }
  // The broker is fenced, its metadata says so, and it is about to ask to be unfenced.
  void begin(Now now);
  // The heartbeat that was sent at `sent` has a response, which says that the broker is not fenced.
  void renew(Now sent, Now now);
  void confirm(uint64_t number);
  // The controller may fence the broker before the session times out. False if the lease was not running.
  bool end(Now now);

 private:
  MonotonicTime metadata_expires_at() const { return metadata_time_ + (length_ + metadata_delay); }

  Duration length_;
  Now renewed_;
  MonotonicTime ended_at_;
  MonotonicTime metadata_time_ = MonotonicTime::never();
  uint64_t number_ = 0;
  bool running_ = false;
  bool confirmed_ = false;
};

}  // namespace castellan::partition
