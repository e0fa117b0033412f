// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/json.h"

#include <gtest/gtest.h>

namespace castellan::cli {
namespace json_test {

TEST(JsonNode, keeps_the_order_and_the_last_of_two_members) {
  const auto node = JsonNode::parse(R"({"b": 1, "a": [true, null, "x\n", -2, 1.5, {}], "b": "c"} trailing)").value();
  EXPECT_EQ(node.text, R"({"b":"c","a":[true,null,"x\n",-2,1.5,{}]})");
  EXPECT_EQ(node.string_at("b").value(), "c");
}

TEST(JsonNode, nesting_is_refused_before_the_rest_is_read) {
  EXPECT_TRUE(JsonNode::parse(std::string(33, '[') + std::string(33, ']')));
  EXPECT_EQ(JsonNode::parse(std::string(34, '[') + "not JSON").error().message, "it is nested more than 32 deep");
  EXPECT_TRUE(JsonNode::parse("[1,").error().message.starts_with("parse error at line 1"));
}

TEST(JsonNode, many_members_take_no_quadratic_time) {
  std::string text = "{";
  for (int i = 0; i < 100'000; ++i) text += fmt::format("\"key{}\":{},", i, i);
  text.back() = '}';
  const std::clock_t begun = std::clock();
  EXPECT_EQ(JsonNode::parse(text)->int_at("key99999").value(), 99'999);
  EXPECT_LT(std::clock() - begun, 20 * CLOCKS_PER_SEC);  // a search for each member takes minutes
}

}  // namespace json_test
}  // namespace castellan::cli
