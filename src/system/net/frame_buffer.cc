// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/net/frame_buffer.h"

#include <cstring>
#include <utility>

#include "common/base/check.h"

namespace castellan::net {

namespace {
Buffer copy(BytesView bytes, size_t capacity) {
  Buffer buffer(capacity);
  std::memcpy(buffer.data(), bytes.data(), bytes.size());
  buffer.set_size(bytes.size());
  return buffer;
}

// Makes room for the next read behind the start of a frame. The frame's length, if it is there, has been found good.
void make_room_for_frame(Buffer& buffer, size_t first_read) {
  if (buffer.size() < frame_length_bytes) return buffer.reserve(first_read);
  const size_t whole = frame_length_bytes + load_big_endian<uint32_t>(buffer.data());
  buffer.reserve(std::min(whole, std::max(frame_growth_bytes, 2 * buffer.size())));
}
}  // namespace

std::span<uint8_t> FrameBuffer::room() {
  if (start_ > 0) {
    buffer_ = copy(bytes(), std::max(first_read_bytes, size()));
    start_ = 0;
  }
  make_room_for_frame(buffer_, last_frame_bytes_);
  return buffer_.room();
}

Buffer FrameBuffer::take(size_t bytes) {
  CHECK(bytes <= size(), "a frame of {} bytes is to be taken, and {} are there", bytes, size());
  last_frame_bytes_ = bytes <= small_read_bytes ? small_read_bytes : std::clamp(bytes, first_read_bytes, frame_growth_bytes);
  const size_t rest = size() - bytes;
  if (start_ == 0 && rest <= bytes) {
    Buffer frame = std::exchange(buffer_, Buffer());
    if (rest > 0) buffer_ = copy(BytesView(frame.data() + bytes, rest), std::max(first_read_bytes, rest));
    frame.set_size(bytes);
    return frame;
  }
  Buffer frame = copy(this->bytes().first(bytes), bytes);
  start_ += bytes;
  if (rest == 0) clear();
  return frame;
}

void FrameBuffer::clear() {
  buffer_ = Buffer();
  start_ = 0;
}

}  // namespace castellan::net
