// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/net/frame_buffer.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstring>
#include <deque>
#include <random>

namespace castellan::net {
namespace frame_buffer_test {

Bytes frame(size_t size, uint8_t fill) {
  Bytes bytes(size, fill);
  store_big_endian(bytes.data(), static_cast<uint32_t>(size - frame_length_bytes));
  return bytes;
}

// What one read takes of `stream`: what there is room for, and no more than `most`.
size_t read(FrameBuffer& buffer, BytesView stream, size_t most = SIZE_MAX) {
  const auto room = buffer.room();
  const size_t bytes = std::min({room.size(), stream.size(), most});
  std::memcpy(room.data(), stream.data(), bytes);
  buffer.received(bytes);
  return bytes;
}

size_t next_frame(const FrameBuffer& buffer) {
  if (buffer.size() < frame_length_bytes) return SIZE_MAX;
  const size_t size = frame_length_bytes + load_big_endian<uint32_t>(buffer.bytes().data());
  return size <= buffer.size() ? size : SIZE_MAX;
}

TEST(FrameBuffer, gives_back_frames_of_any_sizes_that_came_in_any_pieces) {
  for (uint32_t seed = 1; seed <= 50; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    Bytes stream;
    std::deque<Bytes> sent;
    for (int i = 0; i < 200; ++i) {
      const size_t size = frame_length_bytes + random() % (random() % 8 == 0 ? 600'000 : 100);
      sent.push_back(frame(size, static_cast<uint8_t>(i)));
      stream.insert(stream.end(), sent.back().begin(), sent.back().end());
    }
    FrameBuffer buffer;
    for (size_t position = 0; position < stream.size();) {
      position += read(buffer, BytesView(stream).subspan(position), 1 + random() % 300'000);
      for (size_t size; (size = next_frame(buffer)) != SIZE_MAX; sent.pop_front()) {
        const Buffer taken = buffer.take(size);
        ASSERT_TRUE(std::ranges::equal(BytesView(taken.data(), taken.size()), sent.front()));
      }
    }
    EXPECT_TRUE(sent.empty());
    EXPECT_EQ(buffer.size(), 0u);
  }
}

TEST(FrameBuffer, a_frame_like_the_one_before_comes_in_one_read_and_is_not_copied) {
  const Bytes one = frame(70'000, 'a');
  FrameBuffer buffer;
  for (size_t position = 0; position < one.size();) position += read(buffer, BytesView(one).subspan(position));
  buffer.take(one.size());
  ASSERT_EQ(read(buffer, one), one.size());
  const uint8_t* received = buffer.bytes().data();
  EXPECT_EQ(buffer.take(one.size()).data(), received);
}

// A client could else make each byte that it sends cost thousands.
TEST(FrameBuffer, what_lies_behind_a_small_frame_is_not_moved) {
  FrameBuffer buffer;
  const Bytes large = frame(frame_growth_bytes, 'a');
  for (size_t position = 0; position < large.size();) position += read(buffer, BytesView(large).subspan(position));
  buffer.take(large.size());
  Bytes small;
  for (size_t i = 0; i < frame_growth_bytes / 20; ++i) std::ranges::copy(frame(20, 'b'), std::back_inserter(small));
  ASSERT_EQ(read(buffer, small), small.size());
  for (const uint8_t* place = buffer.bytes().data(); buffer.size() > 20; place += 20) {
    ASSERT_EQ(buffer.bytes().data(), place);
    buffer.take(20);
  }
}

TEST(FrameBuffer, a_length_that_lies_costs_little) {
  Bytes start = frame(frame_length_bytes, 0);
  store_big_endian(start.data(), uint32_t{100 << 20});
  FrameBuffer buffer;
  read(buffer, start);
  EXPECT_LE(buffer.room().size(), frame_growth_bytes);
}

}  // namespace frame_buffer_test
}  // namespace castellan::net
