// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/admin/topic_selection.h"

#include <algorithm>
#include <set>

#include "common/base/trimmed.h"
#include "tools/admin/topic_filter.h"
#include "tools/usage/suggestions.h"

namespace castellan::cli::admin {
namespace {

bool has_only_name_characters(std::string_view text) {
  return !text.empty() && std::ranges::all_of(text, [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '.' || c == '_' || c == '-';
  });
}

// Splits a pattern at each comma and bar, and removes what TopicFilter::parse ignores.
Names alternatives_of(std::string_view pattern) {
  std::string text(trimmed(pattern, " \t\r\n\"'"));
  std::erase(text, ' ');
  std::ranges::replace(text, '|', ',');
  return split(text, ',');
}

// Escapes the dots in each alternative that is a name: "a.b,c.*" becomes "a\.b,c.*".
std::string with_literal_names(std::string_view pattern) {
  Names alternatives = alternatives_of(pattern);
  for (std::string& one : alternatives) {
    if (!has_only_name_characters(one)) continue;
    for (size_t at = one.find('.'); at != one.npos; at = one.find('.', at + 2)) one.insert(at, "\\");
  }
  return joined(alternatives);
}

// Fails before any topic is changed if one is missing.
Result<Names> named_topics(const Invocation& run, const Topics& all, const Names& named) {
  Names names;
  for (const std::string& name : std::set<std::string>(named.begin(), named.end())) {
    if (all.by_name.contains(name)) {
      names.push_back(name);
    } else if (!run.has("if-exists")) {
      return mistake("Topic '{}' does not exist.{}", name,
                     has_only_name_characters(name) ? usage::did_you_mean(name, all.names)
                                                    : " For a regular expression, use --topic.");
    }
  }
  return names;
}

}  // namespace

Result<Names> chosen_topics(Invocation& run, const Topics& all, const Uuid& id) {
  if (run.has("name")) return named_topics(run, all, run.given.values("name"));
  std::string pattern = run.has("topic") && id.is_zero() ? run.value("topic") : ".*";
  const bool changes_topics = run.given.count({"list", "describe"}) == 0;
  const Names alternatives = alternatives_of(pattern);
  if (run.is_native() && changes_topics) {
    if (has_only_name_characters(pattern) || pattern.empty()) return named_topics(run, all, {pattern});
    pattern = with_literal_names(pattern);
  }
  TRY(const auto filter, TopicFilter::parse(pattern));
  Names names;
  Names skipped;
  for (const auto& [name, topic] : all.by_name) {
    if (topic.internal && run.has("exclude-internal")) continue;
    if (id.is_zero() ? !filter.matches(name) : topic.id != id) continue;
    const bool is_internal = topic.internal || name == "__remote_log_metadata";
    (changes_topics && is_internal && !contains(alternatives, name) ? skipped : names).push_back(name);
  }
  if (!skipped.empty()) {
    const std::string reason =
        fmt::format("A pattern selects no internal topic. To change {}, give its name.", joined(skipped, " or "));
    if (names.empty() && !run.has("if-exists")) return mistake("{}", reason);
    run.warn("{}\n", reason);
  }
  if (!names.empty() || run.has("list") || run.has("if-exists")) return names;
  if (!id.is_zero()) return mistake("TopicId '{}' does not exist as expected", id.text());
  if (!run.value("topic").empty()) return mistake("Topic '{}' does not exist as expected", run.value("topic"));
  return names;
}

}  // namespace castellan::cli::admin
