// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/server_arguments.h"

#include "tools/arguments/parse.h"
#include "tools/input_file.h"
#include "tools/tools.h"

namespace castellan::cli {

std::optional<ServerArguments> ServerArguments::of(const Parsed& parsed) {
  if (parsed.positionals.size() != 1 || parsed.positionals.front().empty()) return std::nullopt;
  ServerArguments arguments{.background = parsed.has("daemon"), .file = parsed.positionals.front()};
  if (arguments.background && parsed.order.front() != "daemon") return std::nullopt;
  arguments.add_overrides(parsed.values("override"));
  return arguments;
}

std::optional<ServerArguments> ServerArguments::parse(std::span<const std::string> given, const io::FileSystem& files) {
  const ToolSpec spec = server_spec();
  const Call call = cli::parse(spec, given, std::make_shared<Reporter>(), files);
  return call.ending ? std::nullopt : of(call.parsed);
}

void ServerArguments::add_overrides(std::span<const std::string> settings) {
  for (const std::string& text : settings) {
    const size_t equals = text.find('=');
    overrides.emplace_back(text.substr(0, equals), equals == std::string::npos ? "" : text.substr(equals + 1));
  }
}

Result<config::ConfigMap> ServerArguments::read(const io::FileSystem& files) const {
  TRY(auto properties, read_properties(file, files));
  for (const auto& [key, value] : overrides) properties.insert_or_assign(key, value);
  return properties;
}

}  // namespace castellan::cli
