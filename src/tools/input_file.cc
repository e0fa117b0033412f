// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/input_file.h"

#include <sys/stat.h>

#include "common/base/words.h"
#include "tools/admin_connection.h"

namespace castellan::cli {

bool is_stream(const std::string& path) {
  struct stat status{};
  return ::stat(path.c_str(), &status) == 0 && !S_ISREG(status.st_mode) && !S_ISDIR(status.st_mode);
}

Result<std::string> read_input(const std::string& path, const io::FileSystem& files) {
  if (is_stream(path)) return read_text_file(path);
  TRY(const Bytes content, files.read_file(path));
  std::string_view text = as_text(content);
  words::skip(text, "\xef\xbb\xbf");
  return std::string(text);
}

Result<config::ConfigMap> read_properties(const std::string& path, const io::FileSystem& files) {
  TRY(const std::string text, read_input(path, files));
  return config::parse_properties(text, path);
}

}  // namespace castellan::cli
