// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A move between log directories loses nothing when a base offset, which no checksum covers, is damaged.

#include <gtest/gtest.h>

#include "broker/testing/test_broker.h"
#include "broker/testing/test_requests.h"
#include "log/damage_testing.h"
#include "replica/manager/moves/directory_moves.h"
#include "replica/manager/replica_manager.h"

namespace castellan::broker {
namespace damaged_move_test {

std::shared_ptr<io::MemoryFileSystem> two_directories() {
  auto disk = std::make_shared<io::MemoryFileSystem>();
  for (const auto& [path, number] : {std::pair("/one", 1U), std::pair("/two", 2U)}) {
    TestBroker::must(disk->make_directories(path));
    TestBroker::must(log::write_meta_properties(
        *disk, path,
        {.version = 1, .cluster_id = "cluster", .node_id = 1, .directory_id = Uuid{number, 0x8000000000000007}}, {}));
  }
  return disk;
}

// 63 batches of the default size fill a slice of the move.
void expect_refused_move(size_t damaged_batch, size_t byte_of_batch, uint8_t bit, size_t value_bytes = 5500,
                         int batches = 140) {
  const auto disk = two_directories();
  TestBroker test({{"log.dirs", "/one,/two"}}, disk);
  test.start();
  test.create_topic("t", 1);
  const std::string value(value_bytes, 'x');
  const Bytes batch = batch_of({value, value, value});
  for (int i = 0; i < batches; ++i) test.call<wire::ProduceResponse>(produce("t", 0, batch), 9);
  store::Partition& partition = *test.broker->partitions().find("t", 0).partition;
  const std::string from = partition.directory();

  log::flip_bits(*disk, from + "/t-0/00000000000000000000.log", damaged_batch * batch.size() + byte_of_batch, bit);

  ASSERT_EQ(test.broker->moves().begin(partition, from == "/one" ? "/two" : "/one"), ErrorCode::NONE);
  for (int i = 0; i < 20; ++i) test.pass(std::chrono::milliseconds(100));
  EXPECT_EQ(partition.directory(), from);
  EXPECT_EQ(partition.log()->log_start_offset(), 0);
  EXPECT_EQ(partition.damage().size(), 1U);
}

TEST(DamagedMove, a_lowered_offset_at_the_start_of_a_slice) { expect_refused_move(63, 7, 1); }
TEST(DamagedMove, a_raised_offset_that_is_alone_in_a_slice) { expect_refused_move(2, 7, 1, 200'000, 6); }
// Four batches, of which three fit a slice. The third then ends where the log does.
TEST(DamagedMove, an_offset_that_is_raised_to_the_end_of_the_segment) { expect_refused_move(2, 7, 15, 100'000, 4); }
TEST(DamagedMove, a_lowered_offset_inside_a_slice) { expect_refused_move(31, 7, 1); }
TEST(DamagedMove, a_raised_offset_at_the_end_of_a_slice) { expect_refused_move(62, 7, 1); }
TEST(DamagedMove, an_offset_at_the_end_of_a_slice_that_is_raised_over_later_batches) { expect_refused_move(62, 7, 64); }

}  // namespace damaged_move_test
}  // namespace castellan::broker
