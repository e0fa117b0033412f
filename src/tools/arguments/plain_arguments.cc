// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/arguments/plain_arguments.h"

#include <fmt/ranges.h>

#include "common/base/words.h"
#include "common/config/mask_secrets.h"
#include "tools/exceptions.h"
#include "tools/usage/suggestions.h"

namespace castellan::cli {

namespace {

class WordBinder {
 public:
  WordBinder(const Scan& scan, Parsed& parsed)
      : scan_(scan), parsed_(parsed), spec_(*parsed.spec), plain_(spec_.native.plain_argument), words_(scan.words) {}

  Result<std::string> run() {
    TRY_VOID(bind_action());
    if (!plain_.option.empty() && !scan_.has(plain_.option) && parsed_.holds(plain_.applies)) {
      release_optional_value();
      TRY_VOID(bind_values());
    }
    parsed_.positionals.clear();
    for (const GivenWord& word : words_) parsed_.positionals.push_back(word.text);
    if (words_.empty() || !scan_.command->positional.empty()) return "";
    const std::string word = shown(words_.front());
    if (is_strict_) return mistake("unexpected argument '{}'. A value needs the name of its option before it.", word);
    if (command_names(spec_).empty() && plain_.option.empty()) return "";
    return fmt::format("Warning: '{}' is ignored, because it is not the value of an option.\n", word);
  }

 private:
  // A misplaced argument can be a password.
  static std::string shown(const GivenWord& word) { return words::printable(config::mask_secrets(word.text)); }

  const Option* find_option(std::string_view name) const {
    const auto found = std::ranges::find(scan_.command->options, name, &Option::name);
    return found == scan_.command->options.end() ? nullptr : &*found;
  }

  // Apache Kafka's tools ignore stray words. So beside a flag such as --list, only the first argument is an action.
  Result<void> bind_action() {
    if (words_.empty() || std::ranges::none_of(scan_.command->options, &Option::is_action)) return {};
    const GivenWord& word = words_.front();
    const bool has_action = std::ranges::any_of(scan_.options, [](const auto& one) { return one.option->is_action; });
    const Option* action = find_option("--" + word.text);
    if (action == nullptr || !action->is_action) {
      if (has_action) return {};
      const std::vector<std::string> names = command_names(spec_);
      const std::string_view others = spec_.native.other_commands;
      return mistake("unknown command '{}'.{} The commands are: {}.{}{}", shown(word),
                     usage::did_you_mean(word.text, names), fmt::join(names, ", "), others.empty() ? "" : "\n", others);
    }
    if (has_action && word.position > 0) return {};
    is_strict_ |= !has_action;
    parsed_.add(*action, "");
    words_.erase(words_.begin());
    return {};
  }

  // In `describe --state billing`, the last word is the group.
  void release_optional_value() {
    for (const GivenOption& given : scan_.options) {
      const std::string_view action = given.option->no_value_with;
      if (action.empty() || given.value_position == given.position || !parsed_.holds(with(action))) continue;
      if (!words_.empty() && words_.front().position < given.position) continue;
      words_.insert(words_.begin(), {given.value, given.value_position});
      parsed_.given[FlagName(*given.option)] = {""};
    }
  }

  // Refuses one of several words that may be meant as a second value of the option before it.
  Result<void> check_second_values() const {
    for (const GivenOption& given : scan_.options) {
      const auto word = std::ranges::find(words_, given.value_position + 1, &GivenWord::position);
      if (word == words_.end()) continue;
      const bool is_setting = given.value.contains('=') && word->text.contains('=');
      const bool is_topic = given.option->repeated && given.option->value.starts_with("topic");
      if (!is_setting && !is_topic) continue;
      return mistake(
          "'{0}' may be a {1} or a second value of {2}. Repeat {2} for each value, or put each {1} before the options.",
          shown(*word), plain_.name, given.option->name);
    }
    return {};
  }

  Result<void> bind_values() {
    if (words_.empty()) return {};
    const size_t count = plain_.form == PlainArgument::repeated ? words_.size() : 1;
    if (count > 1) TRY_VOID(check_second_values());
    for (const GivenWord& word : std::span(words_).first(count)) {
      parsed_.add(*find_option(plain_.option),
                  plain_.form == PlainArgument::quoted ? fmt::format("\\Q{}\\E", word.text) : word.text);
    }
    words_.erase(words_.begin(), words_.begin() + static_cast<ptrdiff_t>(count));
    is_strict_ = true;
    return {};
  }

  const Scan& scan_;
  Parsed& parsed_;
  const ToolSpec& spec_;
  const PlainArgument& plain_;
  std::vector<GivenWord> words_;
  // The line has a spelling that Apache Kafka lacks, or its script refuses stray words too.
  bool is_strict_ = spec_.dialect != Dialect::joptsimple;
};

}  // namespace

Result<std::string> bind_plain_arguments(const Scan& scan, Parsed& parsed) { return WordBinder(scan, parsed).run(); }

}  // namespace castellan::cli
