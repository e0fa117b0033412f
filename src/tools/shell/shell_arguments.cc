// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/shell/shell_arguments.h"

#include <fmt/ranges.h>

#include <map>

#include "common/config/table.h"
#include "tools/exceptions.h"
#include "tools/shell/shell_session.h"
#include "tools/usage/point_in_time.h"

namespace castellan::cli {

namespace {

// "1@a:9093,2@b:9093" is "a:9093,b:9093".
std::string without_voter_ids(const std::string& voters) {
  std::vector<std::string> addresses = config::split_list(voters);
  for (std::string& address : addresses) address.erase(0, address.find('@') + 1);
  return fmt::format("{}", fmt::join(addresses, ","));
}

// Returns the value of an option with two names, or an empty text.
Result<std::string> value_of_either(const Parsed& parsed, FlagName one, FlagName other,
                                    std::string (*normalize)(const std::string&)) {
  const std::string first = normalize(parsed.value(one)), second = normalize(parsed.value(other));
  if (parsed.count({one, other}) < 2 || first == second) return parsed.has(one) ? first : second;
  return mistake("--{} and --{} mean the same and disagree: give one of them", one, other);
}

}  // namespace

Result<ShellArguments> read_shell_arguments(const Parsed& parsed, WallTime now) {
  ShellArguments arguments{
      .snapshot = parsed.value("snapshot"), .command = parsed.positionals, .json = parsed.has("json")};
  TRY(arguments.controllers, value_of_either(parsed, "controllers", "bootstrap-controller", without_voter_ids));
  TRY(arguments.config,
      value_of_either(parsed, "config", "command-config", [](const std::string& path) { return path; }));
  if (arguments.snapshot.empty() == arguments.controllers.empty())
    return mistake("give either a file (--snapshot) or a cluster (--controllers or --bootstrap-controller)");
  if (!arguments.snapshot.empty() && !arguments.config.empty()) {
    return mistake("{} is for the connection to a cluster, and cannot be used with --snapshot",
                   parsed.has("config") ? "--config" : "--command-config");
  }
  if (const auto offset = parsed.find("at-offset")) {
    TRY(arguments.at_offset, parse_metadata_offset("--at-offset", *offset));
  }
  if (parsed.count({"at", "at-offset"}) == 2) return mistake("give either --at or --at-offset");
  if (const auto text = parsed.find("at")) {
    const auto time = usage::parse_point_in_time(*text, now.milliseconds);
    if (!time) return unexpected(time.error().with_context("--at"));
    arguments.at_time = WallTime{*time};
  }
  return arguments;
}

}  // namespace castellan::cli
