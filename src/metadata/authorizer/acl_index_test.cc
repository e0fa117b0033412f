// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/authorizer/acl_index.h"

#include <gtest/gtest.h>

#include "common/base/prng.h"
#include "metadata/authorizer/address_range.h"

namespace castellan::security {
namespace acl_index_test {

constexpr Operations read_or_write = operations(AclOperation::READ, AclOperation::WRITE);

std::string short_name(Prng& prng) {
  std::string name;
  for (auto left = prng.between(1, 4); left > 0; --left) name += "ab*"[prng.below(3)];
  return name;
}

void expect_as_a_scan(const AclIndex& index, const std::string& principal, const std::string& name) {
  Operations allowed = 0, denied = 0;
  bool covered = false;
  for (const auto& [id, acl] : index.acls()) {
    const bool is_prefix = AclPattern{acl.pattern_type} == AclPattern::PREFIXED;
    if (AclResourceType{acl.resource_type} != AclResourceType::TOPIC) continue;
    if (is_prefix ? !name.starts_with(acl.resource_name) : acl.resource_name != name && acl.resource_name != "*")
      continue;
    covered = true;
    if ((acl.principal != principal && acl.principal != "User:*") || acl.host == "::2") continue;
    (AclPermission{acl.permission_type} == AclPermission::DENY ? denied : allowed) |= 1 << acl.operation;
  }
  ASSERT_EQ(index.find(principal, "::1", Resource::topic(name)) & read_or_write, allowed & ~denied) << name;
  ASSERT_EQ(index.covers(Resource::topic(name)), covered) << name;
}

TEST(AclIndex, MatchesAScanAfterAnyChangesAndLeavesEarlierOnesAlone) {
  const std::array principals{"User:a", "User:ab", "User:*"};
  const std::array hosts{"*", "0:0:0:0:0:0:0:1", "::2"};
  Prng prng(1);
  const auto either = [&](int first) { return static_cast<int8_t>(prng.between(first, first + 1)); };
  Acls acls;
  AclIndex index;
  for (int round = 0; round < 1000 && !HasFailure(); ++round) {
    for (int i = 0; i < 3; ++i) {
      const Uuid id{0, prng.below(60)};
      if (prng.below(3) == 0) acls.erase(id);
      else
        acls.set(id, {either(2), short_name(prng), either(3), principals[prng.below(3)], hosts[prng.below(3)],
                      either(3), either(2)});
    }
    const AclIndex earlier = std::exchange(index, index.with(acls));
    for (size_t i = 0; i < 20; ++i) expect_as_a_scan(i < 10 ? index : earlier, principals[i % 2], short_name(prng));
  }
}

TEST(AclIndex, KeepsTheOthersWhenManyAreRemoved) {
  Acls acls;
  for (uint64_t i = 0; i < 10'000; ++i) acls.set({0, i}, {2, std::to_string(i), 3, "User:a", "*", 3, 3});
  const AclIndex all = AclIndex().with(acls);
  for (uint64_t i = 0; i < 10'000; i += 2) acls.erase(Uuid{0, i});
  const AclIndex odd = all.with(acls);
  for (int i = 0; i < 10'000; ++i) {
    ASSERT_NE(all.find("User:a", "::1", Resource::topic(std::to_string(i))), 0);
    ASSERT_EQ(odd.find("User:a", "::1", Resource::topic(std::to_string(i))) != 0, i % 2 == 1);
  }
}

TEST(AclIndex, AnAllowanceCountsForSomeTopicUnlessADenialCoversIt) {
  const auto writes_despite = [](const std::string& name, AclPattern pattern) {
    Acls acls;
    acls.set({0, 1}, {2, "pay", 4, "User:a", "*", 4, 3});
    acls.set({0, 2}, {2, name, static_cast<int8_t>(pattern), "User:*", "*", 4, 2});
    return AclIndex().with(acls).allows_on_some("User:a", "::1", AclOperation::WRITE, AclResourceType::TOPIC);
  };
  EXPECT_TRUE(writes_despite("pay", AclPattern::LITERAL));
  EXPECT_TRUE(writes_despite("pay-", AclPattern::PREFIXED));
  EXPECT_FALSE(writes_despite("pa", AclPattern::PREFIXED));
  EXPECT_FALSE(writes_despite("*", AclPattern::LITERAL));
}

TEST(AddressRange, HoldsTheAddressesOfItsFamilyThatBeginLikeIt) {
  const auto holds = [](auto range, auto address) {
    return AddressRange::parse(range).value().contains(AddressRange::parse(address).value());
  };
  EXPECT_TRUE(holds("10.0.0.8/30", "10.0.0.11"));
  EXPECT_FALSE(holds("10.0.0.8/30", "10.0.0.12"));
  EXPECT_TRUE(holds("fe80::/10", "fe80::1%eth0"));
  EXPECT_FALSE(holds("0.0.0.0/0", "::1"));
  for (const char* text : {"", "localhost", "10.0.0.0/33", "10.0.0.0/", "::/-1"})
    EXPECT_FALSE(AddressRange::parse(text)) << text;
}

TEST(AddressRange, EverySpellingOfAnAddressIsTheSame) {
  for (const char* text : {"127.000.000.001", "::ffff:127.0.0.1", "::FFFF:7f00:1", "0:0:0:0:0:ffff:127.00.0.01",
                           "[::ffff:127.0.0.1]", "::ffff:127.0.0.1/128"})
    EXPECT_EQ(AddressRange::parse(text), AddressRange::parse("127.0.0.1").value()) << text;
  EXPECT_EQ(AddressRange::parse("010.0.0.0/8"), AddressRange::parse("10.0.0.0/8").value()) << "not octal";
  EXPECT_EQ(AddressRange::parse("::ffff:10.0.0.0/104"), AddressRange::parse("10.0.0.0/8").value());
  EXPECT_EQ(AddressRange::parse("[fe80::1%eth0]"), AddressRange::parse("FE80:0:0:0:0:0:0:0001").value());
  EXPECT_TRUE(AddressRange::parse("::ffff:0:0/80").value().is_v6);
  for (const char* text : {"0256.0.0.1", "1..0.1", "0x7f.0.0.1", ".", "[", "[]"})
    EXPECT_FALSE(AddressRange::parse(text)) << text;
}

}  // namespace acl_index_test
}  // namespace castellan::security
