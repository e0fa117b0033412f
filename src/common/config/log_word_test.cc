// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "common/config/log_word.h"

#include <gtest/gtest.h>

#include "common/config/mask_secrets.h"

namespace castellan::config {
namespace log_word_test {

TEST(LogWord, only_a_plain_word_stays_unquoted) {
  EXPECT_EQ(log_word("User:alice"), "User:alice");
  EXPECT_EQ(log_word(""), R"("")");
  EXPECT_EQ(log_word(R"(a" by \ b)"), R"("a\" by \\ b")");
  EXPECT_EQ(log_word(std::string(5000, 'x')).size(), 303);
  EXPECT_EQ(log_word("password=hunter2"), "password=[hidden]");
  EXPECT_EQ(requester_text("User:a b", "/::1"), R"("User:a b" from ::1)");
  EXPECT_EQ(requester_text("", ""), "this node");
}

TEST(LogWord, cannot_make_the_log_hide_the_rest_of_its_line) {
  for (const char* name : {"password='", "password=\"", "a password=", "PRIVATE KEY-----", "secret='...'"})
    EXPECT_TRUE(mask_secrets(log_word(name) + " was removed").ends_with(" was removed")) << name;
}

}  // namespace log_word_test
}  // namespace castellan::config
