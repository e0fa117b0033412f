// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/io/posix/small_file.h"

#include <sys/stat.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <memory>

namespace castellan::io {

Result<std::string> read_small_file(const std::string& path) {
  constexpr off_t max_size = 16 << 20;
  const auto refuse = [&](std::string_view why) {
    return fail(ErrorCode::INVALID_CONFIG, "cannot read {}: {}", path, why);
  };
  struct stat status{};
  if (::stat(path.c_str(), &status) != 0) return refuse(std::strerror(errno));
  if (!S_ISREG(status.st_mode)) return refuse(S_ISDIR(status.st_mode) ? "it is a directory" : "it is no regular file");
  if (status.st_size > max_size) return refuse("it is larger than 16 MiB");
  const std::unique_ptr<FILE, int (*)(FILE*)> file(std::fopen(path.c_str(), "rbe"), std::fclose);
  if (!file) return refuse(std::strerror(errno));
  std::string content(static_cast<size_t>(status.st_size), '\0');
  content.resize(std::fread(content.data(), 1, content.size(), file.get()));
  if (std::ferror(file.get())) return refuse(std::strerror(errno));
  return content;
}

std::string file_stamp(const std::string& path) {
  struct stat status{};
  if (::stat(path.c_str(), &status) != 0) return {};
  return fmt::format("{} {} {}.{};", status.st_ino, status.st_size, status.st_ctim.tv_sec, status.st_ctim.tv_nsec);
}

}  // namespace castellan::io
