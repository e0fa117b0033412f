// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "common/config/topic_pattern.h"

#include <re2/re2.h>

#include <algorithm>

#include "common/base/re2_syntax.h"

namespace castellan::config {
namespace {

// The place of the first `wanted` that is in no group and no class of characters.
size_t find_outside_groups(std::string_view pattern, char wanted) {
  int depth = 0;
  bool in_class = false;
  for (size_t i = 0; i < pattern.size(); ++i) {
    const char c = pattern[i];
    if (c == '\\') ++i;
    else if (in_class || c == '[') in_class = c != ']';
    else if (c == wanted && depth == 0) return i;
    else depth += (c == '(') - (c == ')');
  }
  return std::string_view::npos;
}

}  // namespace

struct TopicPattern::Rule {
  Rule(const std::string& text, bool must_match) : pattern(in_re2_syntax(text), RE2::Quiet), wanted(must_match) {}
  RE2 pattern;
  bool wanted;
};

Result<TopicPattern> TopicPattern::compile(const std::string& pattern) {
  std::string_view rest = pattern;
  if (rest.starts_with("^(")) rest.remove_prefix(1);
  TopicPattern filter;
  while ((rest.starts_with("(?!") || rest.starts_with("(?=")) && find_outside_groups(rest, '|') == std::string::npos) {
    const size_t size = find_outside_groups(rest.substr(3), ')');
    if (size == std::string::npos) break;
    filter.rules_.push_back(std::make_shared<Rule>(fmt::format("(?:{}).*", rest.substr(3, size)), rest[2] == '='));
    rest.remove_prefix(size + 4);
  }
  filter.rules_.push_back(std::make_shared<Rule>(std::string(rest), true));
  for (const auto& rule : filter.rules_) {
    if (rule->pattern.error_code() == RE2::ErrorBadPerlOp)
      return fail(ErrorCode::INVALID_CONFIG,
                  "{} is an invalid regex. Only at its beginning may it look ahead, and nowhere back.", pattern);
    if (!rule->pattern.ok()) return fail(ErrorCode::INVALID_CONFIG, "{} is an invalid regex.", pattern);
  }
  return filter;
}

bool TopicPattern::matches(const std::string& topic) const {
  return std::ranges::all_of(rules_,
                             [&](const auto& rule) { return RE2::FullMatch(topic, rule->pattern) == rule->wanted; });
}

}  // namespace castellan::config
