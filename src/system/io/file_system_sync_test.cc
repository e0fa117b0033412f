// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/io/file_system_sync.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include "system/io/forwarding_files.h"
#include "system/io/posix/posix_file_system.h"

namespace castellan::io {
namespace file_system_sync_test {

// It keeps the file that it has opened last.
struct KeepingFiles final : ForwardingFiles {
  using ForwardingFiles::ForwardingFiles;
  Result<std::unique_ptr<File>> open(const std::string& path, OpenMode mode) override {
    TRY(last, below().open(path, mode));
    return std::make_unique<ForwardingFile>(last);
  }
  std::shared_ptr<File> last;
};

TEST(FileSystemSync, never_succeeds_after_a_failure) {
  const auto system = make_posix_file_system();
  KeepingFiles files(*system);
  FileSystemSync sync(files, "/dev/null");
  EXPECT_TRUE(sync.run());
  // syncfs refuses a descriptor of O_PATH.
  for (const int flags : {O_PATH, O_RDONLY}) {
    const int other = ::open("/dev/null", flags);
    ASSERT_GE(::dup2(other, files.last->descriptor().number), 0);
    ::close(other);
    EXPECT_FALSE(sync.run());
  }
}

TEST(FileSystemSync, covers_only_its_own_file_system_also_behind_a_link) {
  const auto files = make_posix_file_system();
  const FileSystemSync sync(*files, "/proc/version");
  EXPECT_TRUE(sync.covers("/proc/self"));
  EXPECT_FALSE(sync.covers("/proc/self/cwd"));
  EXPECT_FALSE(sync.covers("/proc/absent"));
}

TEST(FileSystemSync, is_not_used_before_linux_5_8) {
  for (const auto* release : {"4.18.0-553.el8", "5.7.19", "5", ""}) EXPECT_FALSE(syncfs_reports_errors(release));
  for (const auto* release : {"5.8.0", "5.10.0-28-amd64", "6.1"}) EXPECT_TRUE(syncfs_reports_errors(release));
}

}  // namespace file_system_sync_test
}  // namespace castellan::io
