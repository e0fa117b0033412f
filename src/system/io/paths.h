// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Which directory a path lies in. Only the text is compared, so both must be spelled alike.

#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace castellan::io {

// A directory is within itself.
inline bool is_within(std::string_view path, std::string_view directory) {
  while (directory.ends_with('/')) directory.remove_suffix(1);
  return path.starts_with(directory) && (path.size() == directory.size() || path[directory.size()] == '/');
}

// The index of the innermost directory that has the path.
inline std::optional<size_t> find_directory(std::span<const std::string> directories, std::string_view path) {
  std::optional<size_t> found;
  for (size_t i = 0; i < directories.size(); ++i) {
    if (is_within(path, directories[i]) && (!found || directories[i].size() > directories[*found].size())) found = i;
  }
  return found;
}

}  // namespace castellan::io
