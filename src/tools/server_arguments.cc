// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/server_arguments.h"

#include "tools/input_file.h"

namespace castellan::cli {

std::optional<ServerArguments> ServerArguments::parse(std::span<const std::string> given) {
  ServerArguments arguments;
  for (size_t i = 0; i < given.size(); ++i) {
    std::string text = given[i];
    if (text == "-daemon" && i == 0) {
      arguments.background = true;
      continue;
    }
    if (text == "--override" && i + 1 < given.size()) {
      text = given[++i];
    } else if (text.starts_with("--override=")) {
      text.erase(0, 11);
    } else if (arguments.file.empty() && !text.starts_with("-")) {
      arguments.file = text;
      continue;
    } else {
      return std::nullopt;
    }
    const size_t equals = text.find('=');
    arguments.overrides.emplace_back(text.substr(0, equals), equals == std::string::npos ? "" : text.substr(equals + 1));
  }
  if (arguments.file.empty()) return std::nullopt;
  return arguments;
}

Result<config::ConfigMap> ServerArguments::read(const io::FileSystem& files) const {
  TRY(auto properties, read_properties(file, files));
  for (const auto& [key, value] : overrides) properties.insert_or_assign(key, value);
  return properties;
}

}  // namespace castellan::cli
