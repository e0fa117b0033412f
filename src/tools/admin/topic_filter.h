// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What --topic means where it is a pattern: a config::TopicPattern, in which a comma is "or" and blanks and quotes
// around it do not count. Errors are mistake()s. Pure.

#pragma once

#include "common/config/topic_pattern.h"

namespace castellan::cli::admin {

struct TopicFilter : config::TopicPattern {
  static Result<TopicFilter> parse(std::string_view text);
  // Commas, blanks and quotes stand for themselves.
  static Result<TopicFilter> compile(const std::string& pattern);
};

}  // namespace castellan::cli::admin
