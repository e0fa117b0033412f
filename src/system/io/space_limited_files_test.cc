// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/io/space_limited_files.h"

#include <gtest/gtest.h>

#include "system/io/memory/memory_file_system.h"

namespace castellan::io {
namespace space_limited_files_test {

constexpr uint64_t volume_bytes = 10'000'000;
constexpr uint64_t reserve = 800'000;

struct ManualClock : Clock {
  MonotonicTime monotonic() const override { return now; }
  WallTime wall() const override { return {}; }
  MonotonicTime now{1};
};

struct CountingFiles : ForwardingFiles {
  using ForwardingFiles::ForwardingFiles;
  Result<DiskSpace> disk_space(const std::string& path) const override {
    ++looks;
    if (!tells) return unexpected(storage_error("stat", path, ENOSYS));
    return below().disk_space(path);
  }
  mutable int looks = 0;
  bool tells = true;
};

struct SpaceLimitedFilesTest : testing::Test {
  SpaceLimitedFilesTest() {
    for (const auto* path : {"/a/t.log-0", "/b/t-1"}) EXPECT_TRUE(disk.make_directories(path));
    disk.set_capacity(volume_bytes);
  }
  Result<void> append(const std::string& path, size_t bytes) {
    TRY(const auto file, files.open(path, OpenMode::create));
    return file->write_at(*file->size(), Bytes(bytes));
  }
  uint64_t free_bytes() const { return disk.disk_space("/a")->usable_bytes; }

  MemoryFileSystem disk;
  CountingFiles counting{disk};
  ManualClock clock;
  SpaceLimitedFiles files{counting, clock, {"/a", "/b/"}};
};

TEST_F(SpaceLimitedFilesTest, the_copy_of_truncated_records_stops_at_the_reserve_too) {
  const auto refused = append("/b/t-1/00000000000000000007.1000.truncated", volume_bytes - 1);
  ASSERT_FALSE(refused);
  EXPECT_TRUE(is_no_space(refused.error()));
}

TEST_F(SpaceLimitedFilesTest, segments_of_two_directories_on_one_volume_stop_at_the_reserve) {
  while (append("/a/t.log-0/0.log", 5000) && append("/b/t-1/0.log.cleaned", 5000)) {
  }
  EXPECT_NEAR(free_bytes(), reserve, 20'000);
  const auto refused = append("/b/t-1/0.log", 20'000);
  ASSERT_FALSE(refused);
  EXPECT_TRUE(is_no_space(refused.error()));
  EXPECT_EQ(refused.error().message,
            "cannot write /b/t-1/0.log and keep 781 KiB of its volume free: No space left on device");
}

TEST_F(SpaceLimitedFilesTest, other_files_and_rewrites_in_place_work_inside_the_reserve) {
  ASSERT_TRUE(append("/a/t.log-0/0.log", volume_bytes - reserve - 5000));
  EXPECT_TRUE(append("/a/t.log-0/0.index", 100'000));
  EXPECT_TRUE((*files.open("/a/t.log-0/0.log", OpenMode::read_write))->write_at(0, Bytes(100'000)));
  EXPECT_FALSE(append("/a/t.log-0/0.log", 1));
}

TEST_F(SpaceLimitedFilesTest, most_appends_do_not_look_at_the_volume) {
  for (int i = 0; i < 1000; ++i) ASSERT_TRUE(append("/b/t-1/0.log", 100));
  EXPECT_LE(counting.looks, 3);
}

TEST_F(SpaceLimitedFilesTest, notices_within_a_second_that_another_program_has_taken_the_space) {
  ASSERT_TRUE(append("/b/t-1/0.log", 100));
  ASSERT_TRUE(disk.replace_file("/filler", Bytes(volume_bytes - reserve)));
  clock.now = clock.now + std::chrono::seconds(1);
  EXPECT_FALSE(append("/b/t-1/0.log", 100));
  ASSERT_TRUE(disk.remove("/filler"));
  EXPECT_TRUE(append("/b/t-1/0.log", 100));
}

TEST_F(SpaceLimitedFilesTest, has_no_limit_where_the_file_system_does_not_tell_its_space) {
  counting.tells = false;
  EXPECT_TRUE(append("/b/t-1/0.log", volume_bytes - 1));
}

TEST(Reserve, is_bounded_on_a_large_volume) { EXPECT_EQ(reserve_bytes({.total_bytes = 1ULL << 40}), 256U << 20); }

TEST_F(SpaceLimitedFilesTest, the_metadata_of_remote_segments_may_use_most_of_the_reserve) {
  ASSERT_TRUE(disk.make_directories("/a/__remote_log_metadata-3"));
  while (append("/a/t.log-0/0.log", 4096)) continue;
  while (append("/a/__remote_log_metadata-3/0.log", 4096)) continue;
  EXPECT_GE(free_bytes(), reserve / 8);
  EXPECT_LT(free_bytes(), reserve / 8 + 4096);
}

}  // namespace space_limited_files_test
}  // namespace castellan::io
