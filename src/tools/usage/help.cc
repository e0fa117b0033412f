// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/usage/help.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <span>

#include "common/base/words.h"
#include "common/config/mask_secrets.h"
#include "tools/arguments/connection_defaults.h"
#include "tools/usage/default_address.h"
#include "tools/usage/suggestions.h"

namespace castellan::cli::usage {
namespace {

constexpr size_t help_width = 110;
constexpr size_t text_column = 32;

// The first line is not indented, because the caller has written `indent` characters of it.
std::string wrap(std::string text, size_t indent) {
  std::ranges::replace(text, '\n', ' ');
  std::string lines;
  size_t column = indent;
  for (const std::string_view word : words::split(text, ' ')) {
    if (column > indent && column + 1 + word.size() > help_width) {
      lines += "\n" + std::string(indent, ' ');
      column = indent;
    } else if (column > indent) {
      lines += ' ';
      ++column;
    }
    lines += word;
    column += word.size();
  }
  return lines + "\n";
}

std::string table_text(std::string_view title, std::span<const HelpRow> rows) {
  if (rows.empty()) return {};
  std::string text = fmt::format("\n{}:\n", title);
  for (const HelpRow& row : rows) {
    const std::string term = "  " + row.term;
    const bool fits = term.size() + 2 <= text_column;
    text += fits ? term + std::string(text_column - term.size(), ' ') : term + "\n" + std::string(text_column, ' ');
    text += wrap(row.text, text_column);
  }
  return text;
}

std::string examples_text(std::span<const Example> examples) {
  std::string text = examples.empty() ? "" : "\nExamples:\n";
  for (const Example& example : examples) text += fmt::format("  # {}\n  {}\n", example.purpose, example.command);
  return text;
}

HelpRow option_row(const ToolSpec& spec, const Option& option) {
  const std::string_view short_name = short_name_of(spec, option, Dialect::native);
  std::string term = fmt::format("{}{}{}", short_name, short_name.empty() ? "" : ", ", option.name);
  if (option.takes_value())
    term += fmt::format(fmt::runtime(option.value_optional ? " [{}]" : " <{}>"), option.shown_value());
  return {term, option_help(option)};
}

bool is_never(const Condition& condition) { return condition.words.empty() && condition.holds_if_present; }

HelpRow address_row(std::string_view option) {
  return {address_variable, fmt::format("The default for {}. Without both, it is {}.", option, default_address)};
}

HelpRow client_file_row() { return {client_file_variable, "The default for --command-config."}; }

std::string usage_line(const Tool& tool, const ToolSpec& spec, const Command* command) {
  std::string line = fmt::format("usage: castellan {}", tool.name);
  if (command != nullptr && !command->name.empty()) {
    line += fmt::format(" {}", command->name);
  } else if (const auto commands = command_names(spec); !commands.empty()) {
    line += fmt::format(" {{{}}}", fmt::join(commands, ","));
  }
  line += plain_argument_shape(spec) + " [OPTION...]";
  if (command != nullptr && !command->positional.empty()) line += fmt::format(" {}", command->positional);
  return line + "\n";
}

std::vector<Example> examples_of(const Tool& tool, const ToolSpec& spec, const Command* command) {
  std::vector<Example> examples = spec.native.examples;
  if (command == nullptr || command->name.empty()) return examples;
  const std::string start = fmt::format("castellan {} {} ", tool.name, command->name);
  std::erase_if(examples, [&](const Example& one) { return !fmt::format("{} ", one.command).contains(start); });
  return examples;
}

}  // namespace

std::string program_help() {
  std::string text = "usage: castellan COMMAND [ARGUMENT...]\n\nCastellan is a Kafka server and its tools.\n";
  text += wrap(std::string(dev_spec().native.note), 0);
  for (const auto& [title, members] : tools_by_title()) {
    std::vector<HelpRow> rows;
    rows.reserve(members.size());
    for (const Tool* tool : members) rows.push_back({std::string(tool->name), std::string(tool->summary)});
    text += table_text(title, rows);
  }
  const HelpRow about[] = {{"help", "Show the options and examples of a command: castellan help topics"},
                           {"version", "Print the version"},
                           {"script-names", "List the scripts of Apache Kafka that this program replaces"}};
  text += table_text("This program", about);
  text += table_text("Environment", all_variables());
  return text + examples_text(first_examples());
}

std::string tool_help(const Tool& tool, const ToolSpec& spec, const Command* command) {
  if (command == nullptr) command = spec.only_command();
  std::vector<HelpRow> commands, arguments, options, connection;
  if (command == nullptr) {
    for (const Command& each : spec.commands) commands.push_back({std::string(each.name), std::string(each.help)});
  } else if (!command->positional_help.empty()) {
    arguments.push_back({std::string(command->positional), std::string(command->positional_help)});
  }
  if (const PlainArgument& plain = spec.native.plain_argument; !plain.name.empty())
    arguments.push_back({std::string(plain.name), fmt::format("A name, instead of {} NAME.", plain.option)});
  for (const Option* option : options_of(spec, command, Dialect::native)) {
    if (option->is_action)
      commands.push_back({fmt::format("{}, {}", option->name.substr(2), option->name), std::string(option->help)});
    else if (option->is_for_connection()) connection.push_back(option_row(spec, *option));
    else if (command != nullptr && option->name != "--help") options.push_back(option_row(spec, *option));
  }
  options.push_back(
      {"-h, --help", command != nullptr ? "Shows the help." : "Shows the help. After a command, shows its options."});

  const bool is_named = command != nullptr && !command->name.empty();
  std::string text =
      usage_line(tool, spec, command) + "\n" + wrap(std::string(is_named ? command->help : spec.purpose), 0);
  if (!spec.native.note.empty()) text += wrap(std::string(spec.native.note), 0);
  text += table_text("Commands", commands) + table_text("Arguments", arguments) + table_text("Options", options);
  text += table_text("Connection", connection) + table_text("Environment", variables_of(spec, command));
  text += examples_text(examples_of(tool, spec, command));
  if (!tool.script.empty()) text += fmt::format("\nThis tool replaces {} of Apache Kafka.\n", tool.script);
  return text;
}

std::string help_pointer(const Tool& tool) {
  return fmt::format("'castellan help {}' shows the options and examples.\n", tool.name);
}

std::string unknown_tool_message(std::string_view word) {
  std::vector<std::string> names{"help", "version", "script-names"};
  for (const Tool& tool : tools()) names.emplace_back(tool.name);
  return fmt::format("castellan: unknown command '{}'.{}\n'castellan --help' lists the commands.\n",
                     words::printable(config::mask_secrets(word)), did_you_mean(word, names));
}

std::vector<std::pair<std::string_view, std::vector<const Tool*>>> tools_by_title() {
  std::vector<std::pair<std::string_view, std::vector<const Tool*>>> groups;
  for (const char* title : {"Run nodes", "Topics and records", "Groups", "Settings and security", "Cluster operation",
                            "Inspection and recovery", "Performance and system tests", "Installation and packaging"})
    groups.push_back({title, {}});
  for (const Tool& tool : tools()) groups.at(std::to_underlying(tool.group)).second.push_back(&tool);
  return groups;
}

std::span<const Example> first_examples() {
  static constexpr Example examples[] = {
      {"Start a node on localhost:9092. Run the other commands in a second terminal", "castellan dev"},
      {"Create a topic", "castellan topics create greetings"},
      {"Write a record", "echo hello | castellan produce greetings"},
      {"Print the topic", "castellan consume greetings"},
      {"Read it in a group", "castellan consume greetings --group readers"},
      {"Show the lag of the group", "castellan consumer-groups describe readers"},
      {"Check the cluster, and show why a replica is out of sync", "castellan doctor"},
  };
  return examples;
}

std::string plain_argument_shape(const ToolSpec& spec) {
  const PlainArgument& plain = spec.native.plain_argument;
  if (plain.name.empty()) return {};
  return fmt::format(" [{}{}]", plain.name, plain.form == PlainArgument::repeated ? "..." : "");
}

std::string option_help(const Option& option) {
  return fmt::format("{}{}", option.required && option.exclusive_group == 0 ? "REQUIRED: " : "", option.help);
}

std::vector<HelpRow> all_variables() { return {address_row("--bootstrap-server"), client_file_row()}; }

std::vector<HelpRow> variables_of(const ToolSpec& spec, const Command* command) {
  const auto options = options_of(spec, command, Dialect::native);
  const auto applies = [&](const Condition& condition, std::string_view option) {
    const bool is_excluded = command != nullptr && !command->name.empty() && !condition.holds_if_present &&
                             std::ranges::contains(words::split(condition.words, ' '), command->name);
    return !is_never(condition) && !is_excluded && std::ranges::contains(options, option, &Option::name);
  };
  const NativeUse& use = spec.native;
  std::vector<HelpRow> rows;
  if (applies(use.takes_address, use.address_option)) rows.push_back(address_row(use.address_option));
  if (applies(use.takes_client_file, "--command-config")) rows.push_back(client_file_row());
  return rows;
}

}  // namespace castellan::cli::usage
