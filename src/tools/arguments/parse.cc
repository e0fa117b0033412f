// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/arguments/parse.h"

#include <fmt/ranges.h>

#include <ranges>

#include "common/base/words.h"
#include "common/config/mask_secrets.h"
#include "tools/arguments/plain_arguments.h"
#include "tools/arguments/script_texts.h"
#include "tools/input_file.h"
#include "tools/usage/suggestions.h"
#include "tools/version.h"

namespace castellan::cli {

namespace {

// Replaces each @FILE by the file's lines.
Result<std::vector<std::string>> expand_argument_files(std::span<const std::string> arguments,
                                                       const io::FileSystem& files) {
  std::vector<std::string> expanded;
  for (const std::string& argument : arguments) {
    if (argument.size() < 2 || argument[0] != '@') {
      expanded.push_back(argument);
      continue;
    }
    TRY(const std::string content, read_input(argument.substr(1), files));
    for (std::string_view text = content; !text.empty();) {
      const std::string_view line = text.substr(0, text.find('\n'));
      expanded.emplace_back(line.substr(0, line.size() - (line.ends_with('\r') ? 1 : 0)));
      text.remove_prefix(std::min(line.size() + 1, text.size()));
    }
  }
  return expanded;
}

class CallParser {
 public:
  CallParser(const ToolSpec& spec, std::shared_ptr<Reporter> reporter)
      : spec_(spec), is_native_(reporter->is_native()), call_{.parsed = {&spec, std::move(reporter)}} {}

  Call run(std::span<const std::string> given, const io::FileSystem& files, const Variables& variables) && {
    auto arguments = spec_.dialect == Dialect::argparse ? expand_argument_files(given, files)
                                                        : std::vector(given.begin(), given.end());
    if (arguments) call_.ending = read(*arguments, variables);
    else call_.ending = refuse(fmt::format("could not read arguments from a file: {}", arguments.error().message));
    return std::move(call_);
  }

 private:
  std::optional<Ending> read(std::span<const std::string> arguments, const Variables& variables) {
    scan_ = scan(spec_, is_native_ ? Dialect::native : spec_.dialect, arguments);
    if (auto ending = help_or_version(arguments)) return ending;
    if (scan_.mistake) return refuse(*scan_.mistake);
    Parsed& parsed = call_.parsed;
    parsed.command = scan_.command->name;
    for (const GivenOption& given : scan_.options) parsed.add(*given.option, given.value);
    for (const GivenWord& word : scan_.words) parsed.positionals.push_back(word.text);
    if (is_native_) {
      const auto warning = bind_plain_arguments(scan_, parsed);
      if (!warning) return refuse(warning.error().message);
      call_.warning = *warning;
      call_.cluster = add_connection_defaults(*scan_.command, variables, parsed);
    }
    const std::string missing = missing_argument();
    return missing.empty() ? std::nullopt : std::optional(refuse(missing));
  }

  std::optional<Ending> help_or_version(std::span<const std::string> arguments) const {
    const bool has_commands = !command_names(spec_).empty();
    if (is_native_) {
      const bool asks = scan_.asks_for_help || (has_commands && arguments.size() == 1 && arguments[0] == "help");
      if (asks || (has_commands && arguments.empty()))
        return Ending{.exit_code = asks ? 0 : 1, .is_native_help = true, .command = scan_.command};
    }
    const std::string version = spec_.script.version_for != nullptr ? spec_.script.version_for(arguments) : "";
    if (!version.empty()) return Ending{0, version + "\n"};
    if (scan_.asks_for_version) return Ending{0, fmt::format("{}\n", kafka_version)};
    if (is_native_) return std::nullopt;
    if (spec_.dialect == Dialect::joptsimple && (scan_.asks_for_help || arguments.empty()))
      return Ending{1, script_help(spec_, nullptr)};
    if (scan_.asks_for_help || (arguments.empty() && spec_.script.shows_help_without_arguments))
      return Ending{spec_.script.help_exit_code, script_help(spec_, scan_.command), true};
    return std::nullopt;
  }

  Ending refuse(std::string_view reason) const {
    Ending ending{is_native_ ? spec_.native.usage_exit_code : 1,
                  usage_error_text(spec_, scan_.command, *call_.parsed.reporter, config::mask_secrets(reason))};
    if (is_native_ && !scan_.unknown_option.empty()) ending.message += suggestion_for(scan_.unknown_option);
    return ending;
  }

  std::string suggestion_for(const std::string& unknown) const {
    std::vector<std::string> names;
    for (const Option* option : options_of(spec_, scan_.command, Dialect::native)) names.emplace_back(option->name);
    std::string suggestion = usage::did_you_mean(unknown, names);
    // A tool without short options takes -p for the first letter of a long one.
    if (suggestion.empty() && unknown.size() == 2 && spec_.dialect == Dialect::joptsimple) {
      const auto found = std::ranges::find_if(names, [&](const auto& name) { return name.starts_with("-" + unknown); });
      if (found != names.end()) suggestion = usage::did_you_mean(*found, names);
    }
    std::string text = suggestion.empty() ? "" : suggestion.substr(1) + "\n";
    if (!spec_.native.other_commands.empty()) text += fmt::format("{}\n", spec_.native.other_commands);
    return text;
  }

  std::string missing_option() const {
    const Parsed& parsed = call_.parsed;
    std::map<int, std::vector<std::string>> groups;
    for (const Option& option : scan_.command->options) {
      if (!option.required) continue;
      if (option.exclusive_group != 0) groups[option.exclusive_group].push_back(both_names_of(option));
      else if (parsed.has(option)) continue;
      else if (spec_.dialect != Dialect::joptsimple)
        return fmt::format("argument {} is required", both_names_of(option));
      else return fmt::format("Missing required argument \"[{}]\"", FlagName(option));
    }
    for (const Option& option : scan_.command->options) {
      if (parsed.has(option)) groups.erase(option.exclusive_group);
    }
    if (groups.empty()) return {};
    return fmt::format("one of the arguments {} is required", fmt::join(groups.begin()->second, " "));
  }

  std::string missing_argument() const {
    const Command& command = *scan_.command;
    const Parsed& parsed = call_.parsed;
    const bool has_words = !parsed.positionals.empty();
    if (command.words == Command::Words::instead_of_options && has_words && scan_.options.empty()) return {};
    if (std::string missing = missing_option(); !missing.empty()) return missing;
    if (!command.instead_of_positional.empty()) {
      if (parsed.holds(with(command.instead_of_positional)) != has_words) return {};
      if (!has_words && std::ranges::find(command.options, command.instead_of_positional, &Option::name)->is_alias)
        return fmt::format("argument {} is required", command.positional);
      return fmt::format("give either {} or {}", command.positional, command.instead_of_positional);
    }
    if (command.positional.empty() || has_words || command.words != Command::Words::plain) return {};
    return is_native_ ? fmt::format("argument {} is required", command.positional) : "too few arguments";
  }

  const ToolSpec& spec_;
  const bool is_native_;
  Call call_;
  Scan scan_;
};

}  // namespace

Call parse(const ToolSpec& spec, std::span<const std::string> arguments, std::shared_ptr<Reporter> reporter,
           const io::FileSystem& files, const Variables& variables) {
  return CallParser(spec, std::move(reporter)).run(arguments, files, variables);
}

}  // namespace castellan::cli
