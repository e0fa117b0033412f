// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Closes a connection whose client keeps memory claimed without progress, once other requests find no room
// (doc/internals/decisions/0010-request-memory.md).

#include "system/net/connection.h"

#include <linux/sockios.h>
#include <sys/ioctl.h>

namespace castellan::net {
namespace {

constexpr std::chrono::seconds max_stall{2};
constexpr std::chrono::milliseconds stall_check_interval{250};
// A frame that gets fewer bytes within max_stall makes no progress.
constexpr size_t min_progress_bytes = 16 << 10;

}  // namespace

bool Connection::holds_memory_for_client() {
  if (writing_ == 0) return read_pending_ && takes_input() && claim_.is_counted();
  return claim_.is_counted() || queue_claim_.is_counted() || queue_[queue_.first()].ending.memory.is_counted();
}

void Connection::watch_for_stall() {
  if (stall_ || !holds_memory_for_client()) return;
  stall_ = {now(), in_.size(), listener_->options.memory ? listener_->options.memory->shortages() : 0};
  check_stall();
}

void Connection::check_stall() {
  const auto& pool = listener_->options.memory;
  if (!pool || !is_serving_client() || !holds_memory_for_client()) return stall_.reset();
  // A socket becomes writable only after its client has read a good part of its buffer, so that buffer is watched too.
  if (int unsent = 0; writing_ > 0 && ::ioctl(socket_.native_handle(), SIOCOUTQ, &unsent) == 0) {
    if (unsent < std::exchange(stall_->unsent, unsent)) stall_->since = now();
  }
  const bool has_received = in_.size() >= stall_->received + min_progress_bytes;
  if (writing_ > 0 || has_received) {
    stall_->since = std::max(stall_->since, last_active_);
    stall_->received = in_.size();
  }
  const uint64_t shortages = pool->shortages();
  const bool is_needed = std::exchange(stall_->shortages, shortages) != shortages || pool->waiters() > 0;
  if (is_needed && now() - stall_->since >= max_stall) {
    const bool is_response = writing_ > 0;
    report_limit(
        is_response ? queue_[queue_.first()].api : api_of_frame(), "stalled_client",
        fmt::format("The client has stopped {}, and other requests need that memory. Its connection is closed.",
                    is_response ? "reading the response" : "sending the request"));
    return close({});
  }
  reactor().after(stall_check_interval, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->post(&Connection::check_stall);
  });
}

}  // namespace castellan::net
