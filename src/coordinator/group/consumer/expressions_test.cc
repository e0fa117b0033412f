// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/group/consumer/expressions.h"

#include <gtest/gtest.h>

#include "common/base/re2_syntax.h"

namespace castellan::group {
namespace expressions_test {

TEST(Expressions, may_use_the_syntax_of_re2j) {
  for (const char* valid : {"(?<team>my)-.*", "(?P<team>my)", "[a](?<b>c)", "[[:alpha:]](?<b>c)", "\\é"})
    EXPECT_TRUE(consumer::check_expression(valid)) << valid;
  for (const char* invalid : {"(?<=a)b", "(?<!a)b", "(?<>a)", "(?<a", "a\\", "["})
    EXPECT_FALSE(consumer::check_expression(invalid)) << invalid;
}

TEST(Expressions, may_repeat_a_unicode_class_for_the_length_of_a_topic_name) {
  EXPECT_TRUE(consumer::check_expression(R"(\p{L}{1,249})"));
  EXPECT_TRUE(consumer::check_expression(R"([\p{L}\p{N}._-]{1,249})"));
}

TEST(Expressions, keep_what_only_looks_like_a_named_group) {
  for (const char* literal : {"\\(?<a>", "[(?<a>]", "[](?<a>]", "[^](?<a>]", "[[:alpha:](?<]", "\\Q(?<a>\\E"})
    EXPECT_EQ(in_re2_syntax(literal), literal);
}

}  // namespace expressions_test
}  // namespace castellan::group
