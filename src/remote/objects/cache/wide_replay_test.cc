// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A consumer reads more partitions than the cache has blocks.

#include "remote/objects/format/keys.h"
#include "remote/objects/test_rig.h"

namespace castellan::objects::testing::wide_replay_test {

using namespace std::chrono_literals;

constexpr uint32_t block_bytes = 4096;

// The proportions are the defaults: the cache has 256 blocks, a fetch takes 25, and half a block from each partition.
TEST(WideReplay, downloads_each_block_about_once) {
  for (const auto pause : {100ms, 1000ms, 2500ms}) {
    Rig rig;
    rig.settings.cache_bytes = uint64_t{256} * block_bytes;
    std::vector<std::pair<catalog::SegmentPtr, int64_t>> positions;
    int blocks = 0;
    for (int index = 0; index < 400; ++index) {
      LocalSegment local(1000 * index);
      local.add_batches(8, 5, 180);
      local.segment.partition.index = index;
      blocks += (local.segment.size + block_bytes - 1) / block_bytes;
      positions.emplace_back(rig.uploaded(local), local.segment.start_offset);
    }
    for (int fetch = 0; !positions.empty(); ++fetch) {
      ASSERT_LT(fetch, 100);
      uint32_t room = 25 * block_bytes;
      for (auto& [segment, offset] : positions) {
        const auto read =
            rig.reader().read(segment, offset, std::min(room, block_bytes / 2), INT64_MAX, false, nullptr);
        if (!read) continue;
        offset = read->end_offset;
        room -= read->data.length;
      }
      std::ranges::rotate(positions, positions.begin() + 50 % std::ssize(positions));
      std::erase_if(positions, [](const auto& position) { return position.second == position.first->end_offset; });
      rig.settle();
      rig.advance(pause);
    }
    EXPECT_LE(rig.count(Operation::get, log_suffix), blocks * 1.2) << pause.count() << " ms";
  }
}

TEST(WideReplay, a_consumer_that_does_not_advance_holds_the_cache_for_a_limited_time) {
  Rig rig;
  rig.settings.cache_bytes = block_bytes;
  const auto held = rig.uploaded(usual_segment(100)), wanted = rig.uploaded(usual_segment(300));
  int seconds = 0;
  for (must(rig.read(held, 100, 1)); !rig.read(wanted, 300); rig.advance(1s)) {
    ASSERT_LE(++seconds, 35);
    (void)rig.read(held, 100, 1);
  }
  EXPECT_GE(seconds, 30);
}

}  // namespace castellan::objects::testing::wide_replay_test
