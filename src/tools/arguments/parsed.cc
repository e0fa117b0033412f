// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/arguments/parsed.h"

#include <fmt/ranges.h>

#include "common/base/parse_number.h"
#include "common/base/words.h"
#include "tools/arguments/script_texts.h"
#include "tools/exceptions.h"

namespace castellan::cli {

namespace {

template <class Number>
Result<Number> flag_number(const Parsed& parsed, FlagName flag, Number otherwise) {
  if (!parsed.has(flag)) return otherwise;
  const std::string_view text = parsed.values(flag).back();
  if (const auto number = parse_number<Number>(text.substr(text.starts_with('+') ? 1 : 0))) return *number;
  return mistake("Cannot parse argument '{}' of option {}", text, flag);
}

}  // namespace

void Parsed::add(const Option& option, std::string value) {
  const FlagName name(option);
  given[name].push_back(std::move(value));
  order.push_back(name);
}

size_t Parsed::count(FlagNames flags) const {
  return static_cast<size_t>(std::ranges::count_if(flags, [this](FlagName flag) { return has(flag); }));
}

bool Parsed::holds(const Condition& condition) const {
  const auto is_present = [this](std::string_view word) {
    if (word == "POSITIONAL") return !positionals.empty();
    return word.starts_with("--") ? given.contains(word.substr(2)) : !word.empty() && word == command;
  };
  return std::ranges::any_of(words::split(condition.words, ' '), is_present) == condition.holds_if_present;
}

const std::vector<std::string>& Parsed::values(FlagName flag) const {
  static const std::vector<std::string> none;
  const auto found = given.find(flag);
  return found == given.end() ? none : found->second;
}

std::optional<std::string> Parsed::find(FlagName flag) const {
  return has(flag) ? std::optional(values(flag).back()) : std::nullopt;
}

std::string Parsed::value(FlagName flag, std::string_view otherwise) const {
  return has(flag) && !values(flag).back().empty() ? values(flag).back() : std::string(otherwise);
}

int64_t Parsed::integer(FlagName flag, int64_t otherwise) const {
  return parse_number<int64_t>(value(flag)).value_or(otherwise);
}

Result<int32_t> Parsed::number(FlagName flag, int32_t otherwise) const { return flag_number(*this, flag, otherwise); }

Result<int64_t> Parsed::long_number(FlagName flag, int64_t otherwise) const {
  return flag_number(*this, flag, otherwise);
}

std::unexpected<Error> Parsed::usage(std::string_view reason) const {
  std::string message = usage_error_text(*spec, nullptr, *reporter, reason);
  message.pop_back();  // Whoever prints an error ends its line.
  return mistake("{}", message);
}

Result<void> Parsed::require(FlagNames flags) const {
  for (const FlagName flag : flags) {
    if (!has(flag)) return usage(fmt::format("Missing required argument \"[{}]\"", flag));
  }
  return {};
}

Result<void> Parsed::exclude(FlagName used, FlagNames others) const {
  for (const FlagName other : others) {
    if (other == used || !has(used) || !has(other)) continue;
    if (spec->dialect != Dialect::joptsimple) return usage(fmt::format("--{} cannot be used with --{}", used, other));
    return usage(fmt::format(R"(Option "[{}]" can't be used with option "[{}]")", used, other));
  }
  return {};
}

Result<void> Parsed::exactly_one(FlagNames flags) const {
  if (count(flags) == 1) return {};
  return usage(fmt::format("Exactly one of the following arguments is required: [{}]", fmt::join(flags, "], [")));
}

}  // namespace castellan::cli
