// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "common/config/properties.h"

#include <gtest/gtest.h>

namespace castellan::config {
namespace properties_test {

ConfigMap parse(std::string_view text) {
  auto map = parse_properties(text, "test.properties");
  EXPECT_TRUE(map.has_value()) << (map ? "" : map.error().message);
  return map.value_or(ConfigMap{});
}

TEST(Properties, separators_are_equals_colon_or_blank) {
  EXPECT_EQ(parse("a=1\nb:2\nc 3\nd = 4\ne : 5\nf\t6\n"), (ConfigMap{{"a", "1"}, {"b", "2"}, {"c", "3"}, {"d", "4"}, {"e", "5"}, {"f", "6"}}));
}

TEST(Properties, comments_and_empty_lines_do_not_count) { EXPECT_EQ(parse("# a=1\n! b=2\n\n  # c=3\n  d=4"), (ConfigMap{{"d", "4"}})); }

TEST(Properties, only_the_first_separator_ends_the_key) {
  EXPECT_EQ(parse("listeners=PLAINTEXT://:9092\nx==y"), (ConfigMap{{"listeners", "PLAINTEXT://:9092"}, {"x", "=y"}}));
}

TEST(Properties, a_key_without_a_value_has_an_empty_one) { EXPECT_EQ(parse("a\nb=\nc:"), (ConfigMap{{"a", ""}, {"b", ""}, {"c", ""}})); }

TEST(Properties, a_backslash_at_the_end_joins_lines) {
  EXPECT_EQ(parse("a=1,\\\n   2,\\\r\n\t3\nb=x\\\\\nc=last\\"), (ConfigMap{{"a", "1,2,3"}, {"b", "x\\"}, {"c", "last"}}));
}

TEST(Properties, a_secret_setting_is_not_joined_to_a_value_that_may_be_shown) {
  for (const char* secret : {"ssl.keystore.password = two words", "ssl.key.password: two words", "  listener.name.a.plain.sasl.jaas.config two words"}) {
    const auto map = parse_properties(fmt::format("a=1\nlog.dirs=/a,\\\n/b\\\n{}\n", secret), "f");
    ASSERT_FALSE(map) << secret;
    const std::string& message = map.error().message;
    EXPECT_TRUE(message.starts_with("f, line 2: a backslash") && message.contains("the value of log.dirs") && !message.contains("words")) << message;
  }
  EXPECT_EQ(parse("sasl.jaas.config=m \\\nssl.truststore.password=a\nown.jaas=m \\\nssl.key.password=b\nc=\\\n1\nssl.key.password=d").size(), 4U);
}

TEST(Properties, a_secret_setting_that_is_appended_to_a_last_line_is_refused_without_its_value) {
  for (const char* secret : {"ssl.key.password = two words", "ssl.keystore.password:words", "listener.name.a.plain.sasl.jaas.config two words"}) {
    const auto map = parse_properties(fmt::format("a=1\nlog.retention.hours=3{}\n", secret), "f");
    ASSERT_FALSE(map) << secret;
    const std::string& message = map.error().message;
    EXPECT_TRUE(message.starts_with("f, line 2: ") && message.contains("the value of log.retention.hours") && !message.contains("words")) << message;
  }
  EXPECT_EQ(parse("log.dirs=${a:ssl.key.password:b}\nbroker.rack=ssl.key.password\nmy.own=ssl.key.password=a").size(), 3U);
}

TEST(Properties, a_comment_line_is_not_continued) { EXPECT_EQ(parse("# a \\\nb=1"), (ConfigMap{{"b", "1"}})); }

TEST(Properties, escapes_are_resolved_in_keys_and_values) {
  EXPECT_EQ(parse("a\\ b\\=c=\\t\\n\\q\\u00e9\\u20AC"), (ConfigMap{{"a b=c", "\t\nq\u00e9\u20ac"}}));
  EXPECT_EQ(parse("a=\\ud83d\\ude00"), (ConfigMap{{"a", "\U0001f600"}}));
}

TEST(Properties, trailing_blanks_belong_to_the_value) { EXPECT_EQ(parse("a=1  "), (ConfigMap{{"a", "1  "}})); }

TEST(Properties, the_last_of_two_lines_with_one_key_wins) { EXPECT_EQ(parse("a=1\na=2"), (ConfigMap{{"a", "2"}})); }

TEST(Properties, a_malformed_escape_names_the_file) {
  auto map = parse_properties("a=\\u12g4", "server.properties");
  ASSERT_FALSE(map.has_value());
  EXPECT_NE(map.error().message.find("server.properties"), std::string::npos);
}

TEST(Properties, a_malformed_escape_names_the_line_and_the_key_and_never_the_value) {
  const auto map = parse_properties("# one\r\na=1,\\\n 2\nsasl.jaas.config=M \\\n username=\"CORP\\ulrich\" password=\"hunter2\";", "f");
  ASSERT_FALSE(map.has_value());
  EXPECT_TRUE(map.error().message.starts_with("f, line 4: malformed \\uxxxx in the value of sasl.jaas.config:")) << map.error().message;
  for (const char* text : {"a=hunter2\\u", "hunter2\\u=1", "\"hunter2\" \\u"}) {
    EXPECT_FALSE(parse_properties(text, "f").error().message.contains("hunter2")) << text;
  }
}

TEST(Properties, a_line_that_is_not_utf8_is_latin1) {
  EXPECT_EQ(parse("# \xe4\na=pa\xa7w\xf6rt\nb=pa\u00a7w\u00f6rt"), (ConfigMap{{"a", "pa\u00a7w\u00f6rt"}, {"b", "pa\u00a7w\u00f6rt"}}));
  EXPECT_EQ(parse("overlong=\xc0\xaf\ntruncated=\xe2\x82"), (ConfigMap{{"overlong", "\u00c0\u00af"}, {"truncated", "\u00e2\xc2\x82"}}));
}

TEST(Properties, a_byte_order_mark_is_skipped_also_in_concatenated_files) {
  EXPECT_EQ(parse("\ufeff# a\nb=1\n\ufeffc=2"), (ConfigMap{{"b", "1"}, {"c", "2"}}));
}

TEST(Properties, utf16_is_refused) {
  using namespace std::string_view_literals;
  for (const auto text : {"\xff\xfek\0"sv, "\xfe\xff\0k"sv, "k\0=\0"sv}) EXPECT_TRUE(parse_properties(text, "f").error().message.contains("UTF-16"));
}

TEST(Properties, a_formatted_key_may_begin_with_nul_or_the_character_of_a_byte_order_mark) {
  for (const std::string& key : {std::string(1, '\0'), std::string("\xef\xbb\xbfkey")}) {
    EXPECT_EQ(parse(format_property(key, "1")), (ConfigMap{{key, "1"}}));
  }
}

TEST(Properties, what_is_formatted_reads_back) {
  ConfigMap map{{"a b", " x = y:#!\\ \t"}, {"plain", "w\u00e4rme"}, {"empty", ""}};
  std::string text;
  for (const auto& [key, value] : map) text += format_property(key, value);
  EXPECT_EQ(parse(text), map);
}

}  // namespace properties_test
}  // namespace castellan::config
