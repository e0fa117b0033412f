// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What the parts of the reader share. One mutex guards all of them. A lookup holds it, and so does each handler.

#pragma once

#include <mutex>

#include "remote/catalog/remote_segment.h"
#include "remote/objects/surroundings.h"
#include "system/io/completions.h"

namespace castellan::objects {

// A failed download, and when it may be tried again.
struct Failure {
  Error error;
  MonotonicTime retry_at;
};

// The message is short enough to need no allocation.
inline std::unexpected<Error> pending() { return unexpected({ErrorCode::OPERATION_NOT_ATTEMPTED, "downloading"}); }
inline bool is_pending(const Error& error) { return error.code == ErrorCode::OPERATION_NOT_ATTEMPTED; }

struct ReadContext {
  explicit ReadContext(Surroundings surroundings)
      : around(std::move(surroundings)), completions(around.loop, around.workers) {}

  MonotonicTime now() const { return around.clock.monotonic(); }
  Failure failure(Error error) const { return {std::move(error), now() + std::chrono::milliseconds(500)}; }

  // A handler that takes the mutex.
  template <class Handler>
  auto locked(Handler handler) {
    return [this, handler = std::move(handler)](auto&&... arguments) {
      const std::lock_guard lock(mutex);
      handler(std::forward<decltype(arguments)>(arguments)...);
    };
  }

  const Surroundings around;
  std::mutex mutex;
  // A download for that partition has ended. It is called under the mutex.
  std::function<void(const TopicIdPartition&)> progress;
  io::Completions completions;
};

}  // namespace castellan::objects
