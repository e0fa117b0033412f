// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "common/base/metered.h"
#include "log/compaction/offset_map.h"

#include <gtest/gtest.h>

namespace castellan::log {
namespace offset_map_test {

TEST(OffsetMap, it_holds_the_latest_of_each_key_up_to_its_limit) {
  OffsetMap map(24 * 100, 0.5);
  EXPECT_EQ(map.capacity(), 50u);
  EXPECT_EQ(map.find(as_bytes("x")), -1);
  for (int64_t i = 0; i < 50; ++i) EXPECT_TRUE(map.put(as_bytes(fmt::format("{}", i)), i));
  EXPECT_FALSE(map.put(as_bytes("one more"), 50));
  EXPECT_TRUE(map.put(as_bytes("7"), 60));
  EXPECT_EQ(map.find(as_bytes("7")), 60);
  EXPECT_EQ(map.find(as_bytes("8")), 8);
  map.clear();
  EXPECT_EQ(map.size(), 0u);
  EXPECT_EQ(map.find(as_bytes("8")), -1);
}

TEST(OffsetMap, stays_within_its_memory_while_it_grows) {
  constexpr size_t memory = 4 << 20;
  MemoryPool pool(SIZE_MAX, memory + (64 << 10));
  const std::string owner = "cleaner";
  MemoryClaim claim(pool, owner);
  OffsetMap map(memory);
  const auto keys = metered(&claim, [&] {
    int64_t offset = 0;
    while (map.put(as_bytes(std::to_string(offset)), offset)) ++offset;
    return offset;
  });
  ASSERT_TRUE(keys);
  EXPECT_GT(*keys, 130'000);
  EXPECT_EQ(map.find(as_bytes("12345")), 12345);
}

TEST(OffsetMap, is_full_when_it_cannot_grow) {
  MemoryPool pool(SIZE_MAX, 2 << 20);
  const std::string owner = "cleaner";
  MemoryClaim claim(pool, owner);
  OffsetMap map(128 << 20);
  int64_t offset = 0;
  std::array<uint8_t, sizeof offset> key{};
  const auto put_next = [&] {
    store_big_endian(key.data(), offset);
    return map.put(key, offset);
  };
  EXPECT_FALSE(metered(&claim, [&] {
    while (put_next()) ++offset;
    return 0;
  }));
  EXPECT_EQ(map.capacity(), static_cast<size_t>(offset));
  EXPECT_EQ(map.find(Bytes(key.size())), 0);
}

}  // namespace offset_map_test
}  // namespace castellan::log
