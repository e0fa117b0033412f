// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What a connection has received and not yet handed over: the beginning of a frame, or several frames that came in one read.
//
// The first read of a frame has room for as much as the frame before it needed: what a producer sends next is mostly of that size, and
// comes in one read. From there the memory doubles, up to the frame's end, so a length that lies costs no more than what has come.
// Once all is taken there is no memory left.
//
// A frame is taken without copying it when most of what is there belongs to it. Else it is copied out and the rest stays where it
// is. So each byte is moved a few times at most, however a client mixes large frames with small ones.
//
// Internal to net/. Any one thread at a time.

#pragma once

#include <algorithm>
#include <span>

#include "common/base/bytes.h"
#include "system/net/buffer.h"

namespace castellan::net {

constexpr size_t frame_length_bytes = 4;
constexpr size_t first_read_bytes = 4096;
// Behind a frame this small. Each has a buffer of its own, which up to this size malloc has at hand; above it, it searches the heap.
constexpr size_t small_read_bytes = 1024;
constexpr size_t frame_growth_bytes = 256 << 10;

class FrameBuffer {
 public:
  // From the first byte of the next frame, its length, on.
  BytesView bytes() const { return BytesView(buffer_.data(), buffer_.size()).subspan(start_); }
  size_t size() const { return buffer_.size() - start_; }

  // Where the next read goes; never empty while the frame is not whole. Valid until the next call of another function.
  std::span<uint8_t> room();
  void received(size_t bytes) { buffer_.set_size(buffer_.size() + bytes); }

  // The first `bytes` of it, a whole frame with its length.
  Buffer take(size_t bytes);
  void clear();

 private:
  Buffer buffer_;
  size_t start_ = 0;  // what lies before it has been taken
  size_t last_frame_bytes_ = first_read_bytes;
};

}  // namespace castellan::net
