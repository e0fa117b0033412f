// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The thread and the clock of a ChangeQueue. The simulator has its own, which needs no thread.
//
// Owner: ChangeQueue. Any thread. Each Lock is that of the queue, and is held at the call and at the return.

#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <string>

#include "common/base/time.h"

namespace castellan::io {

class ChangeRunner {
 public:
  using Lock = std::unique_lock<std::mutex>;
  enum class Progress : uint8_t {
    none,  // The queue is empty or has failed.
    made,
    shortage,  // The same change is due again after shortage_backoff.
  };
  // Carries out the oldest change.
  using RunNext = std::function<Progress(Lock&)>;
  static constexpr std::chrono::milliseconds shortage_backoff{100};

  virtual ~ChangeRunner() = default;

  virtual MonotonicTime now() const = 0;
  // It is called before each change. False if there is no thread for it.
  virtual bool start(Lock& lock, const RunNext& run_next) = 0;
  // A change was added while none was deferred.
  virtual void wake(Lock& lock) = 0;
  // `deadline` may be MonotonicTime::never().
  virtual void wait(Lock& lock, MonotonicTime deadline, const std::function<bool()>& is_done) = 0;
  // The condition of a `wait` may have changed.
  virtual void notify() = 0;
  // No change runs after this call.
  virtual void stop(Lock& lock) = 0;
};

// The thread starts with the first change, and carries out the remaining ones before it stops.
std::unique_ptr<ChangeRunner> make_change_thread(std::string name);

}  // namespace castellan::io
