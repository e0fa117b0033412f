// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/group/consumer/expressions.h"

#include <re2/re2.h>

#include "common/base/re2_syntax.h"
#include "protocol/wire/messages/consumer_group_regular_expression_value.h"

namespace castellan::group::consumer {

namespace {

// Topic names are ASCII. A class such as \p{L} needs far less memory in Latin-1, where an ASCII pattern means the same.
std::unique_ptr<RE2> compile_expression(const std::string& expression) {
  RE2::Options options;
  options.set_log_errors(false);
  options.set_never_capture(true);
  options.set_max_mem(2 << 20);
  const std::string pattern = in_re2_syntax(expression);
  auto compiled = std::make_unique<RE2>(pattern, options);
  const bool is_ascii = std::ranges::all_of(pattern, [](unsigned char byte) { return byte < 0x80; });
  if (compiled->error_code() != RE2::ErrorPatternTooLarge || !is_ascii) return compiled;
  options.set_encoding(RE2::Options::EncodingLatin1);
  return std::make_unique<RE2>(pattern, options);
}

std::vector<std::string> topics_matching(const std::string& expression, const image::Topics& topics) {
  const auto compiled = compile_expression(expression);
  std::string first, last;
  const bool is_bounded = compiled->ok() && compiled->PossibleMatchRange(&first, &last, 32);
  std::vector<std::string> names;
  for (auto at = topics.ids.lower_bound(is_bounded ? first : ""); at != topics.ids.end(); ++at) {
    const std::string& name = (*at).key;
    if (is_bounded && name > last) break;
    if (RE2::FullMatch(name, *compiled)) names.push_back(name);
  }
  return names;
}

}  // namespace

Result<void> check_expression(const std::string& expression) {
  const auto compiled = compile_expression(expression);
  if (compiled->ok()) return {};
  return fail(ErrorCode::INVALID_REGULAR_EXPRESSION, "SubscribedTopicRegex `{}` is not a valid regular expression: {}.",
              expression.substr(0, 500), compiled->error());
}

bool match_expressions(Edit& edit, const security::Rights& rights) {
  const ModernGroup& group = edit.group();
  const bool is_stale =
      group.soft.names_revision != edit.metadata.names_revision() && edit.now.monotonic >= group.soft.next_match;
  if (is_stale) {
    edit.soft().names_revision = edit.metadata.names_revision();
    edit.soft().next_match = edit.now.monotonic + std::chrono::seconds(1);
  }
  bool changed = false;
  for (const auto& [expression, members] : group.index.expressions) {
    const auto* known = group.matches.find(expression);
    if (known && !is_stale) continue;
    wire::ConsumerGroupRegularExpressionValue value;
    value.topics = topics_matching(expression, edit.metadata.image().topics);
    std::erase_if(value.topics, [&](const std::string& name) {
      return !rights.has(security::AclOperation::DESCRIBE, security::Resource::topic(name));
    });
    if (known && *known == value.topics) continue;
    changed |= known || !value.topics.empty();
    value.version = edit.metadata.image().last_offset.value;
    value.timestamp = edit.now.wall.milliseconds;
    edit.write(GroupPart::MATCHES, expression, value_of(value));
  }
  return changed;
}

}  // namespace castellan::group::consumer
