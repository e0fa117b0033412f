// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "common/config/typed_key.h"

#include <gtest/gtest.h>

#include "common/config/values.h"

namespace castellan::config {
namespace typed_key_test {

// A literal converts by evaluating named() at compile time.
template <class Key, const char* name>
concept Compiles = requires { typename std::integral_constant<size_t, Key::named(name).index()>; };

constexpr char number[] = "fetch.max.bytes", misspelt[] = "fetch.max.byte", after_all[] = "zz",
               of_topic[] = "segment.ms";

static_assert(Compiles<IntegerKey, number> && Compiles<AnyKey, number> && Compiles<TopicKey<int64_t>, of_topic>);
static_assert(!Compiles<IntegerKey, misspelt> && !Compiles<AnyKey, misspelt> && !Compiles<AnyKey, after_all>);
static_assert(!Compiles<BooleanKey, number> && !Compiles<RealKey, number> && !Compiles<TextKey, number> &&
              !Compiles<ListKey, number>);
static_assert(!Compiles<IntegerKey, of_topic> && !Compiles<GroupKey<>, of_topic>);
static_assert(!std::is_constructible_v<IntegerKey, std::string_view> && !std::is_constructible_v<IntegerKey, AnyKey>);

TEST(TypedKey, the_extracted_declarations_are_the_rows_of_the_table) {
  for (const Scope scope : {Scope::broker, Scope::topic, Scope::group, Scope::client_metrics}) {
    const auto declarations = declarations_of(scope);
    ASSERT_EQ(declarations.size(), keys_of(scope).size());
    for (size_t i = 0; i < declarations.size(); ++i) {
      EXPECT_EQ(declarations[i].name, keys_of(scope)[i].name);
      EXPECT_EQ(declarations[i].type, keys_of(scope)[i].type) << declarations[i].name;
    }
  }
}

TEST(TypedKey, finds_the_given_value_or_the_default) {
  Values values;
  EXPECT_EQ(values.integer("num.partitions"), 1);
  values.set("num.partitions", int64_t{2});
  values.set("broker.rack", std::string("west"));
  values.set("num.partitions", int64_t{3});
  EXPECT_EQ(values.integer("num.partitions"), 3);
  EXPECT_EQ(values.text(TextKey::named(std::string("broker.rack"))), "west");

  const auto topic = Values::parse(Scope::topic, {{"segment.ms", "7"}});
  EXPECT_EQ(topic->of_topic<int64_t>("segment.ms"), 7);
  EXPECT_FALSE(topic->of_topic<bool>("preallocate"));
}

TEST(TypedKeyDeathTest, a_wrong_computed_name_fails_a_check) {
  EXPECT_DEATH(AnyKey::named(misspelt), "no configuration key fetch.max.byte");
  EXPECT_DEATH(TextKey::named(number), "fetch.max.bytes has another type");
}

}  // namespace typed_key_test
}  // namespace castellan::config
