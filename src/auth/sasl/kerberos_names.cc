// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "auth/sasl/kerberos_names.h"

#include "common/base/parse_number.h"
#include "common/base/words.h"

namespace castellan::sasl {
namespace {

// $0 is the realm, $1 and $2 are the parts of the name.
Result<std::string> formatted_name(std::string_view format, const std::vector<std::string_view>& parts) {
  const auto pieces = words::split(format, '$');
  std::string name(pieces.front());
  for (const std::string_view piece : std::span(pieces).subspan(1)) {
    const std::string_view digits = piece.substr(0, piece.find_first_not_of("0123456789"));
    const size_t number = parse_number<size_t>(digits).value_or(parts.size());
    if (number >= parts.size())
      return fail(ErrorCode::INVALID_CONFIG, "${} of {} is no part of the principal", digits, format);
    name.append(parts[number]).append(piece.substr(digits.size()));
  }
  return name;
}

}  // namespace

Result<KerberosNames::Rule> KerberosNames::parse_rule(std::string_view text) {
  Rule rule;
  if (text == "DEFAULT") return rule;
  auto invalid = fail(ErrorCode::INVALID_CONFIG,
                      "Invalid rule: `{}`. A rule is DEFAULT or RULE:[n:format](pattern)s/from/to/", text);
  const auto up_to = [&](char end) -> Result<std::string_view> {
    const size_t at = text.find(end);
    if (at == text.npos) return invalid;
    return std::exchange(text, text.substr(at + 1)).substr(0, at);
  };
  if (!words::skip(text, "RULE:[")) return invalid;
  TRY(const auto count, up_to(':'));
  rule.parts = parse_number<size_t>(count);
  TRY(rule.format, up_to(']'));
  if (words::skip(text, "(")) {
    TRY(const auto expression, up_to(')'));
    TRY(rule.match, java_compat::Pattern::compile(expression));
  }
  if (words::skip(text, "s/")) {
    TRY(const auto expression, up_to('/'));
    TRY(rule.from, java_compat::Pattern::compile(expression));
    TRY(rule.to, up_to('/'));
    rule.everywhere = words::skip(text, "g");
  }
  words::skip(text, "/");
  if (!rule.parts || (!text.empty() && text != "L" && text != "U")) return invalid;
  rule.letter_case = text.empty() ? '\0' : text.front();
  return rule;
}

Result<KerberosNames> KerberosNames::parse(const std::vector<std::string>& rules, std::string default_realm) {
  KerberosNames names;
  names.default_realm_ = std::move(default_realm);
  for (const std::string& text : rules) {
    TRY(names.rules_.emplace_back(), parse_rule(text));
  }
  return names;
}

Result<std::string> KerberosNames::user_of(std::string_view principal) const {
  auto none =
      fail(ErrorCode::INVALID_CONFIG, "no rule of sasl.kerberos.principal.to.local.rules makes a simple name of {}",
           words::printable(principal));
  const auto halves = words::split(principal, '@');
  auto parts = words::split(halves.front(), '/');
  if (halves.size() != 2 || parts.size() > 2) return none;
  parts.insert(parts.begin(), halves.back());
  for (const Rule& rule : rules_) {
    if (!rule.parts && parts[0] == default_realm_) return std::string(parts[1]);
    if (rule.parts != parts.size() - 1) continue;
    TRY(auto name, formatted_name(rule.format, parts));
    TRY(const bool matches, rule.match ? rule.match->matches(name) : Result<bool>(true));
    if (!matches) continue;
    if (rule.from) {
      TRY(name, rule.from->replace(name, rule.to, rule.everywhere));
    }
    if (name.find_first_of("/@") != name.npos) break;
    return java_compat::in_case(name, rule.letter_case);
  }
  return none;
}

}  // namespace castellan::sasl
