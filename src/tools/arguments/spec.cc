// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/arguments/spec.h"

#include <algorithm>

namespace castellan::cli {

namespace {

constexpr Option options_of_joptsimple[] = {
    {.name = "--help", .help = "Shows the help."},
    {.name = "--version", .help = "Prints the version of Apache Kafka that this tool matches."}};

}  // namespace

std::vector<const Option*> options_of(const ToolSpec& spec, const Command* command, Dialect dialect) {
  std::vector<const Option*> options;
  const auto add = [&](const Option& option) {
    if ((!option.is_own || dialect == Dialect::native) && !std::ranges::contains(options, option.name, &Option::name))
      options.push_back(&option);
  };
  for (const Command& each : spec.commands) {
    if (command != nullptr ? command == &each : !each.is_own || dialect == Dialect::native)
      std::ranges::for_each(each.options, add);
  }
  if (spec.dialect == Dialect::joptsimple) std::ranges::for_each(options_of_joptsimple, add);
  return options;
}

std::vector<const Command*> named_commands(const ToolSpec& spec, Dialect dialect) {
  std::vector<const Command*> commands;
  for (const Command& command : spec.commands) {
    if (!command.name.empty() && (!command.is_own || dialect == Dialect::native)) commands.push_back(&command);
  }
  return commands;
}

std::vector<std::string> command_names(const ToolSpec& spec) {
  std::vector<std::string> names;
  for (const Command& command : spec.commands) {
    if (!command.name.empty()) names.emplace_back(command.name);
    for (const Option& option : command.options) {
      if (option.is_action) names.emplace_back(option.name.substr(2));
    }
  }
  return names;
}

std::string_view short_name_of(const ToolSpec& spec, const Option& option, Dialect dialect) {
  const bool is_address = dialect == Dialect::native && option.name == spec.native.address_option;
  return option.short_name.empty() && is_address ? "-b" : option.short_name;
}

}  // namespace castellan::cli
