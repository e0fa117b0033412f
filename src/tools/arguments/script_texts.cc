// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/arguments/script_texts.h"

#include <fmt/ranges.h>

#include <ranges>

#include "common/base/upper_case.h"

namespace castellan::cli {

namespace {

std::string argparse_shape(const Option& option, std::string_view name) {
  if (!option.takes_value()) return std::string(name);
  std::string placeholder = upper_case(option.name.substr(2));
  std::ranges::replace(placeholder, '-', '_');
  return fmt::format("{} {}", name, placeholder);
}

std::string argparse_usage(const ToolSpec& spec, const Command* command) {
  if (command == nullptr) {
    const auto commands = named_commands(spec, Dialect::argparse);
    return fmt::format("usage: {} [-h] {{{}}} ...\n", spec.program,
                       fmt::join(commands | std::views::transform(&Command::name), ","));
  }
  std::string text = fmt::format("usage: {}{}{} [-h]", spec.program, command->name.empty() ? "" : " ", command->name);
  const auto options = options_of(spec, command, Dialect::argparse);
  for (size_t at = 0; at < options.size(); ++at) {
    const Option& option = *options[at];
    if (option.is_alias) continue;
    const auto shares_group = [&](size_t other) {
      return option.exclusive_group != 0 && other < options.size() &&
             options[other]->exclusive_group == option.exclusive_group;
    };
    const bool continues = shares_group(at - 1), is_continued = shares_group(at + 1);
    text += continues ? " | " : !option.required ? " [" : is_continued ? " (" : " ";
    text += argparse_shape(option, option.name);
    if (!is_continued) text += !option.required ? "]" : continues ? ")" : "";
  }
  if (!command->positional.empty()) text += fmt::format(" {}...", command->positional);
  return text + "\n";
}

std::string argparse_help(const ToolSpec& spec, const Command* command) {
  std::string text = argparse_usage(spec, command);
  const auto add_row = [&text](std::string_view left, std::string_view right) {
    text += fmt::format("  {}\n{:25}{}\n", left, "", right);
  };
  if (command == nullptr || command->name.empty()) text += fmt::format("\n{}\n", spec.purpose);
  if (command == nullptr || !command->positional.empty()) text += "\npositional arguments:\n";
  if (command == nullptr) {
    for (const Command* one : named_commands(spec, Dialect::argparse)) add_row(one->name, one->help);
  } else if (!command->positional.empty()) {
    add_row(command->positional, command->positional_help);
  }
  text += "\nnamed arguments:\n";
  add_row("-h, --help", "show this help message and exit");
  if (command == nullptr) return text;
  for (const Option* option : options_of(spec, command, Dialect::argparse)) {
    const std::string other = option->short_name.empty() ? "" : ", " + argparse_shape(*option, option->short_name);
    add_row(argparse_shape(*option, option->name) + other, option->help);
  }
  return text;
}

constexpr size_t joptsimple_column = 38;

std::string joptsimple_description(std::string_view text) {
  constexpr size_t line_width = 110;
  std::string out;
  size_t column = joptsimple_column;
  while (!text.empty()) {
    const size_t end = std::min(text.find(' '), text.size());
    if (column + end > line_width) {
      if (out.ends_with(' ')) out.pop_back();
      out.append("\n").append(joptsimple_column, ' ');
      column = joptsimple_column;
    }
    out += text.substr(0, end);
    column += end + 1;
    text.remove_prefix(std::min(end + 1, text.size()));
    if (!text.empty()) out += ' ';
  }
  return out;
}

std::string joptsimple_table(const ToolSpec& spec) {
  std::string out = fmt::format("{1:<{0}}Description\n{2:<{0}}-----------\n", joptsimple_column, "Option", "------");
  for (const Option* option : options_of(spec, nullptr, Dialect::joptsimple)) {
    std::string left(option->name);
    if (option->takes_value())
      left += option->value_optional ? fmt::format(" [{}]", option->value) : fmt::format(" <{}>", option->value);
    // What is too long for its column has a line of its own.
    if (left.size() + 1 >= joptsimple_column) out += std::exchange(left, "") + "\n";
    const std::string help = fmt::format("{}{}", option->required ? "REQUIRED: " : "", option->help);
    out += fmt::format("{:<{}}{}\n", left, joptsimple_column, joptsimple_description(help));
  }
  return out;
}

std::string shell_help(const ToolSpec& spec) {
  std::string text = fmt::format("{}\n\n{}\n\n", spec.script.usage, spec.purpose);
  for (const Option* option : options_of(spec, nullptr, Dialect::shell)) {
    if (option->name == "--help") continue;
    const char* comma = option->short_name.empty() ? "" : ", ";
    text += fmt::format("  {:<26} {}\n",
                        fmt::format("{}{}{} {}", option->name, comma, option->short_name, option->value), option->help);
  }
  return text;
}

// Apache Kafka's messages write --topic as [topic] or "[topic]".
std::string with_dashed_names(const ToolSpec& spec, std::string_view reason) {
  std::string text(reason.substr(0, reason.find_last_not_of('\n') + 1));
  for (const Option* option : options_of(spec, nullptr, Dialect::native)) {
    const std::string bracketed = fmt::format("[{}]", option->name.substr(2));
    for (const std::string& written : {'"' + bracketed + '"', bracketed}) {
      for (size_t at = text.find(written); at != text.npos; at = text.find(written))
        text.replace(at, written.size(), option->name);
    }
  }
  return text;
}

}  // namespace

std::string script_help(const ToolSpec& spec, const Command* command) {
  if (spec.dialect == Dialect::shell) return shell_help(spec);
  if (spec.dialect == Dialect::argparse) return argparse_help(spec, command != nullptr ? command : spec.only_command());
  return fmt::format("usage: {} OPTION...\n\n{}\n\n{}", spec.program, spec.purpose, joptsimple_table(spec));
}

std::string usage_error_text(const ToolSpec& spec, const Command* command, Reporter& reporter,
                             std::string_view reason) {
  const bool is_joptsimple = spec.dialect == Dialect::joptsimple;
  if (reporter.is_native())
    return reporter.note_usage_error(is_joptsimple ? with_dashed_names(spec, reason) : std::string(reason)) + "\n";
  if (is_joptsimple) return fmt::format("{}\n{}", reason, joptsimple_table(spec));
  if (spec.dialect == Dialect::shell)
    return shell_help(spec) + (spec.script.names_mistakes ? fmt::format("\nError: {}\n", reason) : "");
  return fmt::format("{}{}: error: {}\n", argparse_usage(spec, command != nullptr ? command : spec.only_command()),
                     spec.program, reason);
}

}  // namespace castellan::cli
