// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Regular expressions as operators write them for Java, by PCRE2: unlike RE2 it looks ahead and refers back. A match
// that takes too many steps is an error, never a miss, since a later rule might give other rights.
//
// A value; any number of threads.

#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "common/base/result.h"

struct pcre2_real_code_8;

namespace castellan::java_compat {

class Pattern {
 public:
  // INVALID_CONFIG with the expression and the place.
  static Result<Pattern> compile(std::string_view expression);

  // The text as a whole.
  Result<bool> matches(std::string_view text) const;
  // Matcher.replaceAll or replaceFirst: $1, ${name}, \$. The number of a group that does not exist stands for itself.
  Result<std::string> replace(std::string_view text, std::string_view replacement, bool all) const;
  // The replacement with the groups of the match that matches() finds. The text must match.
  Result<std::string> replace_whole(std::string_view text, std::string_view replacement) const;

 private:
  std::shared_ptr<pcre2_real_code_8> code_;
};

// `letter` is 'L' for lower case or 'U' for upper, of any alphabet; another leaves the text as it is.
Result<std::string> in_case(std::string_view text, char letter);

}  // namespace castellan::java_compat
