// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/admin/topic_filter.h"

#include <algorithm>

#include "common/base/trimmed.h"
#include "tools/exceptions.h"

namespace castellan::cli::admin {

Result<TopicFilter> TopicFilter::parse(std::string_view text) {
  std::string pattern(trimmed(text, " \t\r\n\"'"));
  std::erase(pattern, ' ');
  std::ranges::replace(pattern, ',', '|');
  return compile(pattern);
}

Result<TopicFilter> TopicFilter::compile(const std::string& pattern) {
  auto compiled = TopicPattern::compile(pattern);
  if (!compiled) return mistake("{}", compiled.error().message);
  return TopicFilter{std::move(*compiled)};
}

}  // namespace castellan::cli::admin
