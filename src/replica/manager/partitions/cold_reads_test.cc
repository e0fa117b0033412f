// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/partitions/cold_reads.h"

#include <fcntl.h>
#include <gtest/gtest.h>

#include <filesystem>

#include "system/io/file.h"
#include "system/io/posix/posix_file_system.h"

namespace castellan::store {
namespace cold_reads_test {

class ColdReads : public testing::Test {
 protected:
  static constexpr size_t size = 3 << 20;

  void SetUp() override {
    folder_ = std::filesystem::temp_directory_path() / fmt::format("castellan-cold-reads-{}", ::getpid());
    std::filesystem::create_directories(folder_);
    file_ = std::move(*files_->open((folder_ / "segment").string(), io::OpenMode::create));
    bytes_.resize(size);
    for (size_t i = 0; i < size; ++i) bytes_[i] = static_cast<uint8_t>(i * 31 >> 8);
    ASSERT_TRUE(file_->write_at(0, bytes_));
    ASSERT_TRUE(file_->sync());
  }
  void TearDown() override { std::filesystem::remove_all(folder_); }

  // Whether that range is cold now. The kernel leaves in memory what a core has still in hand: then it is asked again.
  bool make_cold(uint64_t position, uint64_t length) {
    for (int i = 0; i < 1000 && is_cached(*file_, position, length); ++i) ::posix_fadvise(file_->descriptor().number, 0, 0, POSIX_FADV_DONTNEED);
    return !is_cached(*file_, position, length);
  }

  std::filesystem::path folder_;
  std::unique_ptr<io::FileSystem> files_ = io::make_posix_file_system();
  std::shared_ptr<io::File> file_;
  Bytes bytes_;
};

TEST_F(ColdReads, what_was_just_written_is_in_memory) {
  EXPECT_TRUE(is_cached(*file_, 0, size));
  EXPECT_TRUE(is_cached(*file_, size - 1, 1));
}

// Like a file of overlayfs, this one has no pages of its own, and opening it needs no mount.
TEST_F(ColdReads, a_file_whose_file_system_cannot_tell_counts_as_cached) {
  const auto file = files_->open("/proc/self/cmdline", io::OpenMode::read_only);
  ASSERT_TRUE(file) << file.error().message;
  EXPECT_TRUE(is_cached(**file, 0, 1));
}

TEST_F(ColdReads, what_is_cold_is_not_waited_for_until_it_is_warm) {
  if (!make_cold(2 << 20, 8000)) GTEST_SKIP() << "this file system keeps everything in memory";
  Bytes read(8000);
  std::vector<io::FileRange> missing;
  // The attempt starts a read-ahead, which on a busy machine may end before the call returns.
  for (int attempt = 0; attempt < 100 && missing.empty() && make_cold(2 << 20, 8000); ++attempt) {
    const io::CachedReads reads;
    const bool got = file_->read_at(2 << 20, read).has_value();
    missing = reads.missing();
    EXPECT_EQ(got, missing.empty());
  }
  ASSERT_EQ(missing.size(), 1u);
  EXPECT_EQ(missing[0].file, file_);
  EXPECT_GE(missing[0].position, 2u << 20);
  EXPECT_LT(missing[0].position, (2u << 20) + 8000);
  warm({file_, 0, size});
  EXPECT_TRUE(is_cached(*file_, 0, size));
  const io::CachedReads reads;
  const auto got = file_->read_at(2 << 20, read);
  ASSERT_TRUE(got);
  EXPECT_EQ(*got, read.size());
  EXPECT_TRUE(reads.missing().empty());
  EXPECT_TRUE(std::ranges::equal(read, BytesView(bytes_).subspan(2 << 20, 8000)));
}

TEST_F(ColdReads, a_read_over_the_end_of_the_file_is_short_and_misses_nothing) {
  Bytes read(100);
  const io::CachedReads reads;
  const auto got = file_->read_at(size - 10, read);
  ASSERT_TRUE(got);
  EXPECT_EQ(*got, 10u);
  EXPECT_TRUE(reads.missing().empty());
}

}  // namespace cold_reads_test
}  // namespace castellan::store
