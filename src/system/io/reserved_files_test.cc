// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/io/reserved_files.h"

#include <gtest/gtest.h>

#include "system/io/memory/memory_file_system.h"

namespace castellan::io {
namespace reserved_files_test {

constexpr uint64_t reserve = 256 << 10;

class ReservedFilesTest : public testing::Test {
 protected:
  ReservedFilesTest() {
    EXPECT_TRUE(disk_.make_directories("/data"));
    disk_.set_capacity(25 * reserve);
    files_.keep();
  }
  uint64_t reserved() { return *(*disk_.open("/data/reserve", OpenMode::read_only))->size(); }
  // All that is left of the disk goes into one file that another program has.
  void fill_disk() {
    const auto file = disk_.open("/data/filler", OpenMode::create);
    ASSERT_TRUE((*file)->write_at(0, Bytes(24 * reserve)));
    EXPECT_TRUE(is_no_space((*file)->write_at(24 * reserve, Bytes(1)).error()));
  }

  MemoryFileSystem disk_;
  ReservedFiles files_{disk_, {.path = "/data/reserve", .bytes = reserve, .can_wait = [](const std::string& path) {
                                 return path.ends_with(".part");
                               }}};
};

TEST_F(ReservedFilesTest, has_room_on_a_full_disk_until_the_reserve_is_used_up) {
  EXPECT_EQ(reserved(), reserve);
  fill_disk();
  ASSERT_TRUE(files_.replace_file("/data/kept-small", Bytes(100)));
  EXPECT_LT(reserved(), reserve);
  const auto file = files_.open("/data/kept-log", OpenMode::create);
  uint64_t written = 0;
  Result<void> result;
  while ((result = (*file)->write_at(written, Bytes(10'000)))) written += 10'000;
  EXPECT_TRUE(is_no_space(result.error()));
  EXPECT_GT(written, reserve - 20'000);
  EXPECT_EQ(reserved(), 0u);
}

TEST_F(ReservedFilesTest, a_file_that_can_wait_leaves_a_quarter_and_its_removal_refills_the_reserve) {
  fill_disk();
  {
    const auto file = files_.open("/data/snapshot.part", OpenMode::create);
    for (uint64_t written = 0; (*file)->write_at(written, Bytes(4096));) written += 4096;
  }
  EXPECT_EQ(reserved(), reserve / 4);
  ASSERT_TRUE(files_.remove("/data/snapshot.part"));
  EXPECT_EQ(reserved(), reserve);
}

TEST_F(ReservedFilesTest, is_whole_again_when_there_is_room) {
  fill_disk();
  ASSERT_TRUE(files_.replace_file("/data/kept", Bytes(100)));
  ASSERT_LT(reserved(), reserve);
  ASSERT_TRUE(disk_.remove("/data/filler"));
  ASSERT_TRUE(files_.replace_file("/data/kept", Bytes(100)));
  EXPECT_EQ(reserved(), reserve);
}

TEST_F(ReservedFilesTest, takes_four_percent_of_a_small_volume) {
  ASSERT_TRUE(disk_.remove("/data/reserve"));
  disk_.set_capacity(100'000);
  files_.keep();
  EXPECT_EQ(reserved(), 4000U);
}

}  // namespace reserved_files_test
}  // namespace castellan::io
