// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/objects/part_buffers.h"

#include "remote/objects/format/keys.h"
#include "remote/objects/test_rig.h"

namespace castellan::objects::testing::part_buffers_test {

using namespace std::chrono_literals;

struct PartBuffersTest : ::testing::Test {
  Rig rig;
  Surroundings around = rig.surroundings();
  PartBuffers buffers{around};
};

TEST_F(PartBuffersTest, only_two_buffers_are_kept_and_they_are_empty) {
  for (int i = 0; i < 3; ++i) buffers.keep(Bytes(100));
  for (int i = 0; i < 2; ++i) {
    const Bytes buffer = buffers.take();
    EXPECT_TRUE(buffer.empty());
    EXPECT_EQ(buffer.capacity(), 100);
  }
  EXPECT_EQ(buffers.take().capacity(), 0);
}

TEST_F(PartBuffersTest, the_memory_is_freed_when_no_part_has_returned_for_a_while) {
  buffers.keep(Bytes(100));
  rig.advance(PartBuffers::idle_timeout - 1ms);
  buffers.keep(Bytes(100));
  rig.advance(PartBuffers::idle_timeout - 1ms);
  EXPECT_EQ(buffers.take().capacity(), 100);
  rig.advance(1ms);
  EXPECT_EQ(buffers.take().capacity(), 0);
}

TEST(PartBuffers, uploads_that_share_buffers_store_their_own_bytes) {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    Rig rig(seed);
    must(rig.upload(usual_segment(0)));
    const std::array locals = {usual_segment(200), usual_segment(400), usual_segment(600)};
    for (const LocalSegment& local : locals)
      rig.writer().upload(local.shared(), rig.source_of(local), [](const auto& result) { EXPECT_TRUE(result); });
    rig.settle();
    for (const LocalSegment& local : locals) EXPECT_EQ(rig.object(local.segment, log_suffix), local.bytes);
    rig.writer().stop();
    EXPECT_EQ(rig.deadlines.size(), 0);
  }
}

}  // namespace castellan::objects::testing::part_buffers_test
