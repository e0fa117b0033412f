// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/arguments/scanner.h"

#include <fmt/ranges.h>

#include <ranges>
#include <set>

#include "common/base/parse_number.h"
#include "tools/arguments/option_values.h"
#include "tools/usage/suggestions.h"

namespace castellan::cli {

namespace {

// "-5" and "-0.5" are values.
bool looks_like_option(std::string_view text) {
  return text.size() > 1 && text[0] == '-' && text.substr(1).find_first_not_of("0123456789.") != text.npos;
}

class Scanner {
 public:
  Scanner(const ToolSpec& spec, Dialect dialect, std::span<const std::string> arguments)
      : spec_(spec), dialect_(dialect), arguments_(arguments) {}

  Scan run() && {
    scan_.command = spec_.only_command();
    if (scan_.command == nullptr) find_command();
    if (scan_.command == nullptr) return std::move(scan_);
    options_ = options_of(spec_, scan_.command, dialect_);
    are_options_over_ = scan_.command->words == Command::Words::instead_of_options &&
                        std::ranges::none_of(arguments_, looks_like_option);
    for (at_ = 0; at_ < arguments_.size(); ++at_) {
      if (!command_positions_.contains(at_) && !read_argument(arguments_[at_])) break;
    }
    return std::move(scan_);
  }

 private:
  struct Match {
    const Option* option = nullptr;
    std::optional<std::string> attached;  // the value in --option=VALUE, or what follows a short option
    std::vector<std::string_view> candidates;
  };

  bool is_native() const { return dialect_ == Dialect::native; }
  bool is(Dialect script) const { return spec_.dialect == script; }

  template <class... Arguments>
  void refuse(fmt::format_string<Arguments...> format, Arguments&&... arguments) {
    if (!scan_.mistake && !scan_.asks_for_help && !scan_.asks_for_version)
      scan_.mistake = fmt::format(format, std::forward<Arguments>(arguments)...);
  }

  bool read_help(std::string_view argument) {
    if (argument != "-h" && argument != "--help") return false;
    if (!is_native() && !is(Dialect::argparse)) return false;
    scan_.asks_for_help |= is_native() || !scan_.mistake;
    return true;
  }

  Match match(std::string_view argument) const {
    const size_t equals = argument.find('=');
    const std::string_view name = argument.substr(0, equals);
    const auto attached = equals == name.npos ? std::nullopt : std::optional(std::string(argument.substr(equals + 1)));
    const bool is_lenient = is(Dialect::argparse) || (is_native() && is(Dialect::joptsimple));
    Match inexact;
    for (const Option* option : options_) {
      const std::string_view short_name = short_name_of(spec_, *option, dialect_);
      if (name == option->name || argument == short_name) return {option, attached};
      if (is(Dialect::joptsimple) && name == option->name.substr(1)) return {option, attached};
      if (!is_lenient) continue;
      if (name.starts_with("--") && name.size() > 2 && !option->is_alias && option->name.starts_with(name)) {
        inexact.option = option;
        inexact.attached = attached;
        inexact.candidates.push_back(option->name);
      } else if (!short_name.empty() && argument.starts_with(short_name)) {
        inexact = {option, std::string(argument.substr(argument[2] == '=' ? 3 : 2))};
      }
    }
    if (inexact.candidates.size() > 1) inexact.option = nullptr;
    return inexact;
  }

  const Command* command_named(std::string_view word) const {
    const auto commands = named_commands(spec_, dialect_);
    const auto found = std::ranges::find(commands, word, &Command::name);
    return found == commands.end() ? nullptr : *found;
  }

  const Command* command_selected_by(std::string_view argument) const {
    for (const Command& command : spec_.commands) {
      const auto option = std::ranges::find(command.options, argument, &Option::name);
      if (option != command.options.end() && option->selects_command) return &command;
    }
    return nullptr;
  }

  bool is_followed_by_value(std::string_view argument) const {
    const Match found = match(argument);
    return found.option != nullptr && found.option->takes_value() && !found.attached;
  }

  // Returns whether an option such as --upgrade selects the command. Each other spelling must then agree with it.
  bool find_selected_command() {
    std::vector<std::pair<size_t, const Command*>> spellings;
    bool has_option = false;
    for (size_t at = 0; at < arguments_.size(); ++at) {
      const Command* selected = command_selected_by(arguments_[at]);
      has_option |= selected != nullptr;
      if (const Command* command = selected != nullptr ? selected : command_named(arguments_[at]))
        spellings.emplace_back(at, command);
      else if (is_followed_by_value(arguments_[at])) ++at;
    }
    if (!has_option) return false;
    const auto [first, chosen] = spellings.front();
    for (const auto& [at, command] : spellings) {
      if (!looks_like_option(arguments_[at])) command_positions_.insert(at);
      if (command != chosen) refuse("{} and {} disagree: give one of them", arguments_[first], arguments_[at]);
    }
    if (!scan_.mistake) scan_.command = chosen;
    return true;
  }

  void find_command() {
    options_ = options_of(spec_, nullptr, dialect_);
    if (find_selected_command()) return;
    bool has_other_option = false;
    for (size_t at = 0; at < arguments_.size(); ++at) {
      const std::string& argument = arguments_[at];
      if (!looks_like_option(argument)) return choose_command(at);
      if (read_help(argument)) {
        if (is_native()) continue;
        return;
      }
      if (!is_native() && !(spec_.script.connection_may_precede_command && argument.starts_with("--")))
        return refuse("unrecognized arguments: '{}'", argument);
      const Option* option = match(argument).option;
      const bool is_connection = option != nullptr && (option->is_for_connection() || option->name == "--config");
      if (is_followed_by_value(argument) && (is_native() || is_connection)) ++at;
      else has_other_option |= !argument.contains('=') && !is_connection;
      if (option == nullptr && scan_.unknown_option.empty()) scan_.unknown_option = argument;
    }
    if (has_other_option) refuse("unrecognized arguments: '{}'", arguments_.front());
    else refuse("too few arguments");
  }

  void choose_command(size_t position) {
    const std::string& word = arguments_[position];
    scan_.command = command_named(word);
    command_positions_.insert(position);
    if (scan_.command != nullptr) return;
    const std::string suggestion = is_native() ? usage::did_you_mean(word, command_names(spec_)) : "";
    if (!suggestion.empty()) return refuse("unknown command '{}'.{}", word, suggestion);
    const auto commands = named_commands(spec_, dialect_);
    refuse("invalid choice: '{}' (choose from '{}')", word,
           fmt::join(commands | std::views::transform(&Command::name), "', '"));
  }

  // Returns false if the later arguments do not count.
  bool read_argument(const std::string& argument) {
    if (argument == "--" && !are_options_over_ && !is(Dialect::shell)) {
      are_options_over_ = true;
      return !is(Dialect::joptsimple);
    }
    const bool has_dash = argument.size() > 1 && argument[0] == '-';
    if (are_options_over_ || !(is(Dialect::argparse) ? looks_like_option(argument) : has_dash)) add_word(argument);
    else if (!read_help(argument)) read_option(argument);
    return true;
  }

  void add_word(const std::string& word) {
    const bool takes_words = !scan_.command->positional.empty() || is(Dialect::joptsimple) ||
                             (is_native() && !spec_.native.plain_argument.name.empty());
    if (!takes_words) refuse("unrecognized arguments: '{}'", word);
    scan_.words.push_back({word, at_});
    are_options_over_ |= scan_.command->words == Command::Words::rest;
  }

  void refuse_unknown(const std::string& argument) {
    const Command::Words words = scan_.command->words;
    if (words == Command::Words::rest || (words == Command::Words::later_unknown && !scan_.words.empty()))
      return add_word(argument);
    const std::string name = argument.substr(0, argument.find('='));
    if (scan_.unknown_option.empty()) scan_.unknown_option = name;
    if (!is(Dialect::joptsimple)) return refuse("unrecognized arguments: '{}'", argument);
    refuse("{} is not a recognized option", is_native() ? name : name.substr(name.starts_with("--") ? 2 : 1));
  }

  // `argument` is the current one, or the rest of its bundled short flags.
  void read_option(const std::string& argument) {
    const Match found = match(argument);
    if (found.candidates.size() > 1) {
      return refuse("ambiguous option: {} could match {}", argument.substr(0, argument.find('=')),
                    fmt::join(found.candidates, ", "));
    }
    if (found.option == nullptr) return refuse_unknown(arguments_[at_]);
    const Option& option = *found.option;
    const bool counts = is_native() || !scan_.mistake;
    if (option.name == "--help") scan_.asks_for_help |= counts && !scan_.asks_for_version;
    if (option.name == "--version" && is(Dialect::joptsimple)) scan_.asks_for_version |= !scan_.mistake;
    check_group(option);
    if (option.takes_value()) return read_values(option, found.attached);
    scan_.options.push_back({&option, "", at_, at_});
    if (!found.attached || is(Dialect::joptsimple)) return;
    if (is(Dialect::argparse) && !argument.starts_with("--")) return read_option("-" + *found.attached);
    refuse("argument {}: ignored explicit argument '{}'", both_names_of(option), *found.attached);
  }

  void check_group(const Option& option) {
    if (option.exclusive_group == 0) return;
    for (const GivenOption& earlier : scan_.options) {
      if (earlier.option != &option && earlier.option->exclusive_group == option.exclusive_group)
        refuse("argument {}: not allowed with argument {}", both_names_of(option), both_names_of(*earlier.option));
    }
  }

  bool is_next_a_value(const Option& option) const {
    if (at_ + 1 == arguments_.size()) return false;
    const std::string& next = arguments_[at_ + 1];
    if (is(Dialect::argparse)) return !looks_like_option(next);
    return !option.value_optional || !next.starts_with('-') || parse_number<int64_t>(next).has_value();
  }

  void refuse_missing_value(const Option& option) {
    if (is(Dialect::argparse)) refuse("argument {}: expected one argument", both_names_of(option));
    else if (is(Dialect::joptsimple)) refuse("Option {} requires an argument", option.name.substr(2));
    else refuse("{} needs a value", arguments_[at_]);
  }

  void read_values(const Option& option, std::optional<std::string> value) {
    const size_t position = at_;
    if (!value && is_next_a_value(option)) value = arguments_[++at_];
    if (!value && !option.value_optional) return refuse_missing_value(option);
    if (!option.repeated && scan_.has(option.name)) {
      if (is(Dialect::joptsimple))
        refuse("Found multiple arguments for option {}, but you asked for only one", option.name.substr(2));
      std::erase_if(scan_.options, [&option](const GivenOption& earlier) { return earlier.option == &option; });
    }
    add_value(option, value.value_or(""), position);
    while (option.several && is_next_a_value(option)) add_value(option, arguments_[++at_], position);
  }

  void add_value(const Option& option, const std::string& text, size_t position) {
    const auto value = convert_option_value(option, text, is_native() || spec_.program.starts_with("castellan"));
    if (!value) refuse("argument {}: {}", both_names_of(option), value.error().message);
    scan_.options.push_back({&option, value.value_or(text), position, at_});
  }

  const ToolSpec& spec_;
  const Dialect dialect_;
  const std::span<const std::string> arguments_;
  std::vector<const Option*> options_;
  std::set<size_t> command_positions_;
  size_t at_ = 0;
  bool are_options_over_ = false;
  Scan scan_;
};

}  // namespace

bool Scan::has(std::string_view option) const {
  return std::ranges::any_of(options, [option](const GivenOption& given) { return given.option->name == option; });
}

Scan scan(const ToolSpec& spec, Dialect dialect, std::span<const std::string> arguments) {
  return Scanner(spec, dialect, arguments).run();
}

std::string both_names_of(const Option& option) {
  return option.short_name.empty() ? std::string(option.name) : fmt::format("{}/{}", option.name, option.short_name);
}

}  // namespace castellan::cli
