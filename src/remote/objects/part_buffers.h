// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The memory of parts that the store has sent, for the next parts. New memory costs a page fault per 4 KiB, which would
// be more than a quarter of an upload's CPU time. The memory is freed soon after the last upload.
//
// Owner: Writer, on the loop.

#pragma once

#include "remote/objects/surroundings.h"

namespace castellan::objects {

class PartBuffers {
 public:
  static constexpr size_t max_buffers = 2;
  static constexpr std::chrono::seconds idle_timeout{2};

  explicit PartBuffers(const Surroundings& around) : around_(around) {}
  PartBuffers(const PartBuffers&) = delete;
  PartBuffers& operator=(const PartBuffers&) = delete;
  ~PartBuffers() { clear(); }

  void keep(Bytes buffer) {
    if (buffers_.size() == max_buffers) return release(std::move(buffer));
    buffer.clear();
    buffers_.push_back(std::move(buffer));
    around_.deadlines.cancel(expiry_);
    expiry_ = around_.deadlines.add(around_.clock.monotonic() + idle_timeout, [this] {
      while (!buffers_.empty()) release(take());
    });
  }

  // The buffer is empty. It has no capacity if none was kept.
  Bytes take() {
    if (buffers_.empty()) return {};
    Bytes buffer = std::move(buffers_.back());
    buffers_.pop_back();
    return buffer;
  }

  void clear() {
    around_.deadlines.cancel(expiry_);
    buffers_.clear();
  }

 private:
  // The kernel needs milliseconds to take a part's pages back, so a worker frees them.
  void release(Bytes buffer) {
    around_.workers.run([held = std::move(buffer)] mutable { held = Bytes(); });
  }

  const Surroundings& around_;
  std::vector<Bytes> buffers_;
  Deadlines::Id expiry_{};
};

}  // namespace castellan::objects
