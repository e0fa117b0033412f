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
    disk_.set_capacity(4 * reserve);
    files_.keep();
  }
  uint64_t reserved() { return *(*disk_.open("/data/reserve", OpenMode::read_only))->size(); }
  // All that is left of the disk goes into one file that another program has.
  void fill_disk() {
    const auto file = disk_.open("/data/filler", OpenMode::create);
    ASSERT_TRUE((*file)->write_at(0, Bytes(3 * reserve)));
    EXPECT_TRUE(is_no_space((*file)->write_at(3 * reserve, Bytes(1)).error()));
  }

  MemoryFileSystem disk_;
  ReservedFiles files_{disk_, {.path = "/data/reserve", .bytes = reserve, .may_use = [](const std::string& path) {
                                 return path.starts_with("/data/kept");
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

TEST_F(ReservedFilesTest, is_for_some_files_only) {
  fill_disk();
  const auto file = files_.open("/data/other", OpenMode::create);
  EXPECT_TRUE(is_no_space((*file)->write_at(0, Bytes(100)).error()));
  EXPECT_EQ(reserved(), reserve);
}

TEST_F(ReservedFilesTest, is_whole_again_when_there_is_room) {
  fill_disk();
  ASSERT_TRUE(files_.replace_file("/data/kept", Bytes(100)));
  ASSERT_LT(reserved(), reserve);
  ASSERT_TRUE(disk_.remove("/data/filler"));
  disk_.set_capacity(8 * reserve);
  ASSERT_TRUE(files_.replace_file("/data/kept", Bytes(100)));
  EXPECT_EQ(reserved(), reserve);
}

TEST_F(ReservedFilesTest, takes_nothing_of_a_disk_that_is_nearly_full) {
  MemoryFileSystem small;
  ASSERT_TRUE(small.make_directories("/data"));
  small.set_capacity(2 * reserve);
  ReservedFiles files(small,
                      {.path = "/data/reserve", .bytes = reserve, .may_use = [](const std::string&) { return true; }});
  files.keep();
  EXPECT_FALSE(small.exists("/data/reserve"));
}

}  // namespace reserved_files_test
}  // namespace castellan::io
