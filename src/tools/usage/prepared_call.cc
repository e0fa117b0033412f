// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/usage/prepared_call.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdlib>

#include "common/base/words.h"
#include "common/config/mask_secrets.h"
#include "tools/usage/catalog.h"
#include "tools/usage/connection_options.h"
#include "tools/usage/help.h"
#include "tools/usage/scanned_line.h"
#include "tools/usage/suggestions.h"

namespace castellan::cli::usage {
namespace {

constexpr std::string_view short_address_option = "-b";

// Returns the tool's manual with -b for the address.
Manual manual_with_short_address(const Tool& tool) {
  Manual manual = tool.manual();
  for (Manual::Section& section : manual.sections) {
    const auto option =
        std::ranges::find(section.entries, catalog_entry(tool.name).address_option, &Manual::Entry::name);
    if (option != section.entries.end() && option->short_name.empty()) option->short_name = short_address_option;
  }
  return manual;
}

// A misplaced argument can be a password.
std::string shown(std::string_view argument) { return words::printable(config::mask_secrets(argument)); }

// One call of prepare_call.
class Preparation {
 public:
  Preparation(const Tool& tool, std::span<const std::string> arguments)
      : tool_(tool),
        entry_(catalog_entry(tool.name)),
        manual_(manual_with_short_address(tool)),
        commands_(command_names(manual_)),
        line_(scan(manual_, arguments)) {
    call_.arguments.assign(arguments.begin(), arguments.end());
  }

  PreparedCall finish(const Variables& variables) && {
    if (asks_for_help()) end(0, tool_help(tool_, manual_, line_.section));
    else if (call_.arguments.empty() && !commands_.empty()) end(1, tool_help(tool_, manual_, nullptr));
    else if (!commands_.empty()) resolve_command();
    if (call_.exit_code || tool_.run == run_class) return std::move(call_);
    expand_short_address();
    release_value_of_state();
    bind_plain_arguments();
    if (call_.exit_code) return std::move(call_);
    suggest_options();
    add_connection_options(tool_, manual_, line_, variables, call_);
    return std::move(call_);
  }

 private:
  void end(int exit_code, std::string message) {
    call_.exit_code = exit_code;
    call_.message = std::move(message);
  }

  void refuse(std::string_view reason) {
    end(1, fmt::format("castellan {}: {}\n{}", tool_.name, reason, help_pointer(tool_)));
  }

  bool is_command(const std::string& word) const { return std::ranges::contains(commands_, word); }

  bool asks_for_help() const {
    // The arguments after a class name belong to the tool that run-class starts.
    if (tool_.run == run_class) return line_.asks_for_help && line_.positionals.empty();
    return line_.asks_for_help || (!commands_.empty() && call_.arguments == std::vector<std::string>{"help"});
  }

  // Apache Kafka's tools ignore stray words. So beside a flag such as --list, only the first argument is an action.
  void resolve_command() {
    if (line_.positionals.empty() || line_.command_position) return;
    const size_t position = line_.positionals.front();
    std::string& word = call_.arguments[position];
    if (!line_.section) {
      if (const std::string suggestion = did_you_mean(word, commands_); !suggestion.empty())
        refuse(fmt::format("unknown command '{}'.{}", shown(word), suggestion));
      return;
    }
    const bool has_action = std::ranges::any_of(commands_, [&](const auto& name) { return line_.has("--" + name); });
    if (!is_command(word)) {
      if (has_action || line_.has("--validate-regex") || line_.has("--version")) return;
      if (!line_.unknown_options.empty()) return;  // the word may be the value of a mistyped option
      return refuse(fmt::format("unknown command '{}'.{} The commands are: {}.{}{}", shown(word),
                                did_you_mean(word, commands_), fmt::join(commands_, ", "),
                                entry_.other_commands.empty() ? "" : "\n", entry_.other_commands));
    }
    if (has_action && position > 0) return;
    is_strict_ = !has_action;
    word.insert(0, "--");
    line_.options[word];
    line_.positionals.erase(line_.positionals.begin());
  }

  // Replaces -b for a parser that lacks it.
  void expand_short_address() {
    const Manual own = tool_.manual();
    if (std::ranges::count(options_of(own, nullptr), short_address_option, &Manual::Entry::short_name) > 0) return;
    for (const GivenOption& option : line_.given) {
      std::string& word = call_.arguments[option.position];
      if (option.name == entry_.address_option && word.substr(0, word.find('=')) == short_address_option)
        word.replace(0, short_address_option.size(), option.name);
    }
  }

  bool takes_plain_argument() const {
    const PlainArgument& plain = entry_.plain_argument;
    return !plain.option.empty() && !line_.has(plain.option) && holds(plain.applies, line_);
  }

  // --state has a value only with --list. So in `describe --state billing`, the last word is the group.
  void release_value_of_state() {
    const auto state = std::ranges::find(line_.given, "--state", &GivenOption::name);
    if (state == line_.given.end() || state->value_position == state->position) return;
    if (!line_.has("--describe") || !takes_plain_argument()) return;
    if (line_.positionals.empty() || line_.positionals.front() > state->position)
      line_.positionals.insert(line_.positionals.begin(), state->value_position);
  }

  // Refuses one of several plain arguments that may be meant as a second value of the option before it.
  void refuse_second_value() {
    for (const GivenOption& option : line_.given) {
      const size_t next = option.value_position + 1;
      if (!std::ranges::contains(line_.positionals, next)) continue;
      const std::string& word = call_.arguments[next];
      const bool is_setting = option.value.contains('=') && word.contains('=');
      if (!is_setting && !option.is_one_of("--topic --input-topic --delete-internal-topic")) continue;
      return refuse(
          fmt::format("'{0}' may be a {1} or a second value of {2}. Repeat {2} for each value, or put each {1} "
                      "before the options.",
                      shown(word), entry_.plain_argument.name, option.name));
    }
  }

  // Turns `topics delete orders` into `--delete --name=orders`.
  void bind_plain_arguments() {
    // A word after a mistyped option may be its value.
    if (line_.positionals.empty() || !line_.unknown_options.empty()) return;
    const PlainArgument& plain = entry_.plain_argument;
    std::span<const size_t> stray = line_.positionals;
    if (takes_plain_argument()) {
      const size_t count = plain.form == PlainArgument::repeated ? stray.size() : 1;
      if (count > 1) refuse_second_value();
      if (call_.exit_code) return;
      for (const size_t position : stray.first(count)) {
        std::string& word = call_.arguments[position];
        if (plain.form == PlainArgument::quoted) word = fmt::format("\\Q{}\\E", word);
        word = fmt::format("{}={}", plain.option, word);
      }
      line_.options[std::string(plain.option)];
      stray = stray.subspan(count);
      is_strict_ = true;
    }
    if (stray.empty()) return;
    const std::string word = shown(call_.arguments[stray.front()]);
    if (is_strict_)
      return refuse(fmt::format("unexpected argument '{}'. A value needs the name of its option before it.", word));
    const bool has_actions = line_.section && std::ranges::any_of(line_.section->entries, &Manual::Entry::is_action);
    if (has_actions || !plain.option.empty())
      call_.notice += fmt::format("Warning: '{}' is ignored, because it is not the value of an option.\n", word);
  }

  void suggest_options() {
    if (line_.unknown_options.empty()) return;
    const std::string& unknown = line_.unknown_options.front();
    std::vector<std::string> names;
    for (const Manual::Entry* option : options_of(manual_, line_.section)) names.push_back(option->name);
    std::string suggestion = did_you_mean(unknown, names);
    // A tool without short options takes -p for the first letter of a long one.
    if (suggestion.empty() && unknown.size() == 2 && !manual_.accepts_abbreviations) {
      const auto found = std::ranges::find_if(names, [&](const auto& name) { return name.starts_with("-" + unknown); });
      if (found != names.end()) suggestion = did_you_mean(*found, names);
    }
    if (!suggestion.empty()) call_.suggestion = suggestion.substr(1) + "\n";
    if (!entry_.other_commands.empty()) call_.suggestion += fmt::format("{}\n", entry_.other_commands);
  }

  const Tool& tool_;
  const CatalogEntry& entry_;
  const Manual manual_;
  const std::vector<std::string> commands_;
  ScannedLine line_;
  bool is_strict_ = false;  // the line has a spelling that Apache Kafka lacks, so a stray word is an error
  PreparedCall call_;
};

}  // namespace

Variables Variables::of_this_process() {
  const auto value_of = [](const char* name) {
    const char* value = std::getenv(name);
    return std::string(value ? value : "");
  };
  return {value_of(address_variable), value_of(client_file_variable)};
}

PreparedCall prepare_call(const Tool& tool, std::span<const std::string> arguments, const Variables& variables) {
  return Preparation(tool, arguments).finish(variables);
}

std::string help_pointer(const Tool& tool) {
  return fmt::format("'castellan help {}' shows the options and examples.\n", tool.name);
}

std::string unknown_tool_message(std::string_view word) {
  std::vector<std::string> names{"help", "version", "script-names"};
  for (const ToolGroup& group : tool_groups()) {
    for (const CatalogEntry& entry : group.entries) names.emplace_back(entry.tool);
  }
  return fmt::format("castellan: unknown command '{}'.{}\n'castellan --help' lists the commands.\n", shown(word),
                     did_you_mean(word, names));
}

}  // namespace castellan::cli::usage
