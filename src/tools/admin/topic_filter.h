// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What --topic means where it is a pattern: a regular expression for the whole name, in which a comma is "or" and
// blanks and quotes around it do not count. The syntax is RE2's, which is Java's without looking around and back
// references; but `(?!...)` and `(?=...)` are understood at the beginning, where people use them to leave topics out.
// Pure.

#pragma once

#include <memory>
#include <vector>

#include "common/base/result.h"

namespace castellan::cli::admin {

class TopicFilter {
 public:
  static Result<TopicFilter> parse(std::string_view text);
  // Commas, blanks and quotes stand for themselves.
  static Result<TopicFilter> compile(const std::string& pattern);
  bool matches(const std::string& topic) const;

 private:
  struct Rule;
  std::vector<std::shared_ptr<const Rule>> rules_;  // all must hold
};

}  // namespace castellan::cli::admin
