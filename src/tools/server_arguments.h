// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What kafka-server-start.sh is given: [-daemon] FILE [--override KEY=VALUE]...

#pragma once

#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "common/config/properties.h"
#include "system/io/file.h"
#include "tools/arguments/parsed.h"

namespace castellan::cli {

struct ServerArguments {
  bool background = false;
  std::string file;
  std::vector<std::pair<std::string, std::string>> overrides;

  // nullopt when they are not of that form.
  static std::optional<ServerArguments> of(const Parsed& parsed);
  static std::optional<ServerArguments> parse(std::span<const std::string> given, const io::FileSystem& files);
  // Each is KEY=VALUE.
  void add_overrides(std::span<const std::string> settings);
  // The file's settings with the overrides. Errors name the file.
  Result<config::ConfigMap> read(const io::FileSystem& files) const;
};

}  // namespace castellan::cli
