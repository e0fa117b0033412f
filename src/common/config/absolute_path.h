// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The path of a log directory as DescribeLogDirs shows it. It reads the working directory, and no file. Any thread.

#pragma once

#include <filesystem>
#include <string>
#include <string_view>

namespace castellan::config {

// Returns it as Java's File.getAbsolutePath does: without repeated or final slashes, but with its dots and links.
inline std::string absolute_path_of(std::string_view path) {
  std::error_code error;
  const std::string joined = std::filesystem::absolute(path, error).string();
  std::string absolute;
  for (const char c : error ? path : joined) {
    if (c != '/' || !absolute.ends_with('/')) absolute += c;
  }
  if (absolute.size() > 1 && absolute.ends_with('/')) absolute.pop_back();
  return absolute;
}

inline bool is_same_path(std::string_view one, std::string_view other) {
  return one == other || absolute_path_of(one) == absolute_path_of(other);
}

}  // namespace castellan::config
