// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/shell/shell_arguments.h"

#include <fmt/ranges.h>

#include <map>

#include "common/config/table.h"
#include "tools/exceptions.h"
#include "tools/shell/shell_session.h"

namespace castellan::cli {

namespace {

// The first spelling of the option that `name` is a spelling of; empty if it is no option with a value.
std::string_view shell_option_named(std::string_view name) {
  if (name == "--snapshot" || name == "-s") return "--snapshot";
  if (name == "--controllers" || name == "-C" || name == "--bootstrap-controller") return "--controllers";
  if (name == "--config" || name == "-c" || name == "--command-config") return "--config";
  return name == "--at-offset" ? "--at-offset" : "";
}

// "1@a:9093,2@b:9093" is "a:9093,b:9093".
std::string without_voter_ids(const std::string& voters) {
  std::vector<std::string> addresses = config::split_list(voters);
  for (std::string& address : addresses) address.erase(0, address.find('@') + 1);
  return fmt::format("{}", fmt::join(addresses, ","));
}

}  // namespace

Result<ShellArguments> parse_shell_arguments(std::span<const std::string> given) {
  ShellArguments arguments;
  std::map<std::string_view, std::pair<std::string, std::string>> values;  // by option: its spelling and its value
  for (size_t i = 0; i < given.size(); ++i) {
    const std::string& word = given[i];
    const std::string name = word.starts_with("--") ? word.substr(0, word.find('=')) : word;
    if (word == "-h" || word == "--help") return ShellArguments{.help = true};
    if (word == "--json") {
      arguments.json = true;
    } else if (const std::string_view option = shell_option_named(name); !option.empty()) {
      if (name == word && i + 1 == given.size()) return mistake("{} needs a value", name);
      std::string value = name == word ? given[++i] : word.substr(name.size() + 1);
      if (option == "--controllers") value = without_voter_ids(value);
      auto& [earlier_name, earlier_value] = values[option];
      if (option != "--snapshot" && !earlier_name.empty() && earlier_name != name && earlier_value != value)
        return mistake("{} and {} mean the same and disagree: give one of them", earlier_name, name);
      earlier_name = name;
      earlier_value = std::move(value);
    } else if (word.starts_with("-") && arguments.command.empty()) {
      return mistake("unrecognized arguments: '{}'", word);
    } else {
      arguments.command.push_back(word);
    }
  }
  arguments.snapshot = values["--snapshot"].second;
  arguments.controllers = values["--controllers"].second;
  arguments.config = values["--config"].second;
  if (arguments.snapshot.empty() == arguments.controllers.empty())
    return mistake("give either a file (--snapshot) or a cluster (--controllers or --bootstrap-controller)");
  if (!arguments.snapshot.empty() && !arguments.config.empty())
    return mistake("{} is for the connection to a cluster, and cannot be used with --snapshot",
                   values["--config"].first);
  if (const auto offset = values.find("--at-offset"); offset != values.end()) {
    TRY(arguments.at_offset, parse_metadata_offset("--at-offset", offset->second.second));
  }
  return arguments;
}

}  // namespace castellan::cli
