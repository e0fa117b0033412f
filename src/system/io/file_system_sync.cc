// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/io/file_system_sync.h"

#include <sys/stat.h>
#include <sys/utsname.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <charconv>

namespace castellan::io {

namespace {

constexpr long fuse_magic = 0x65735546;  // FUSE_SUPER_MAGIC, which the headers of older kernels lack

// FUSE does not pass syncfs on to most of its servers.
bool can_trust_syncfs(int descriptor) {
  utsname system{};
  struct statfs volume{};
  return ::uname(&system) == 0 && syncfs_reports_errors(system.release) && ::fstatfs(descriptor, &volume) == 0 &&
         volume.f_type != fuse_magic;
}

}  // namespace

bool syncfs_reports_errors(std::string_view kernel_release) {
  std::pair version{0, 0};
  const char* begin = kernel_release.data();
  const char* end = begin + kernel_release.size();
  const char* dot = std::from_chars(begin, end, version.first).ptr;
  if (dot != end) std::from_chars(dot + 1, end, version.second);
  return version >= std::pair{5, 8};
}

FileSystemSync::FileSystemSync(FileSystem& files, const std::string& path) {
  if (auto opened = files.open(path, OpenMode::read_only))
    descriptor_ = std::shared_ptr<File>(std::move(*opened))->descriptor();
  struct stat status{};
  if (descriptor_.number >= 0 && can_trust_syncfs(descriptor_.number) && ::fstat(descriptor_.number, &status) == 0)
    device_ = status.st_dev;
  else descriptor_ = {};
}

bool FileSystemSync::covers(const std::string& path) const {
  struct stat status{};
  return device_ && ::stat(path.c_str(), &status) == 0 && status.st_dev == *device_;
}

bool FileSystemSync::run() {
  const std::scoped_lock lock(mutex_);
  if (descriptor_.number >= 0 && ::syncfs(descriptor_.number) != 0) descriptor_ = {};
  return descriptor_.number >= 0;
}

}  // namespace castellan::io
