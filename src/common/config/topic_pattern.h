// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A regular expression for the whole name of a topic. The syntax is RE2's, which is Java's without lookaround and back
// references. `(?!...)` and `(?=...)` work at the beginning, where people use them to leave topics out.
// An immutable value; any thread.

#pragma once

#include <memory>
#include <vector>

#include "common/base/result.h"

namespace castellan::config {

class TopicPattern {
 public:
  // The error is INVALID_CONFIG.
  static Result<TopicPattern> compile(const std::string& pattern);
  bool matches(const std::string& topic) const;

 private:
  struct Rule;
  std::vector<std::shared_ptr<const Rule>> rules_;  // all must hold
};

}  // namespace castellan::config
