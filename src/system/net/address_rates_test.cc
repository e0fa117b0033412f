// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/net/address_rates.h"

#include <gtest/gtest.h>

namespace castellan::net {
namespace address_rates_test {

using std::chrono::milliseconds;

MonotonicTime at(int64_t ms) { return MonotonicTime{} + milliseconds(ms); }

TEST(AddressRates, without_a_quota_everybody_may_come) {
  AddressRates rates;
  for (int i = 0; i < 1000; ++i) EXPECT_EQ(rates.take("127.0.0.1", at(0)), Duration::zero());
}

TEST(AddressRates, a_burst_is_let_in_and_then_the_rate_holds) {
  AddressRates rates;
  rates.set({.of_any = 2, .of_address = {}, .burst_seconds = 3});
  for (int i = 0; i < 6; ++i) EXPECT_EQ(rates.take("1.2.3.4", at(0)), Duration::zero()) << i;
  EXPECT_NEAR(static_cast<double>(rates.take("1.2.3.4", at(0)).count()), 500e6, 10);
  EXPECT_EQ(rates.take("1.2.3.5", at(0)), Duration::zero()) << "each address has its own";
  EXPECT_GT(rates.take("1.2.3.4", at(499)), Duration::zero());
  EXPECT_EQ(rates.take("1.2.3.4", at(501)), Duration::zero());
  EXPECT_GT(rates.take("1.2.3.4", at(501)), Duration::zero()) << "who was refused has paid nothing, and gained nothing";
}

TEST(AddressRates, an_address_with_a_quota_of_its_own_does_not_follow_the_default) {
  AddressRates rates;
  rates.set({.of_any = 1, .of_address = {{"::1", 100}, {"0:0:0:0:0:0:0:2", 3}}, .burst_seconds = 1});
  for (int i = 0; i < 100; ++i) EXPECT_EQ(rates.take("::1", at(0)), Duration::zero()) << i;
  EXPECT_GT(rates.take("::1", at(0)), Duration::zero());
  for (int i = 0; i < 3; ++i) EXPECT_EQ(rates.take("::2", at(0)), Duration::zero()) << "another spelling of the same address";
  EXPECT_EQ(rates.take("9.9.9.9", at(0)), Duration::zero());
  EXPECT_GT(rates.take("9.9.9.9", at(0)), Duration::zero());
}

TEST(AddressRates, a_rate_below_one_a_second_lets_one_in) {
  AddressRates rates;
  rates.set({.of_any = 0.01, .of_address = {}, .burst_seconds = 1});
  EXPECT_EQ(rates.take("1.2.3.4", at(0)), Duration::zero());
  EXPECT_GT(rates.take("1.2.3.4", at(99'000)), Duration::zero());
  EXPECT_EQ(rates.take("1.2.3.4", at(101'000)), Duration::zero());
}

TEST(AddressRates, new_quotas_hold_at_once_and_names_are_told) {
  AddressRates rates;
  rates.set({.of_any = 1, .of_address = {}, .burst_seconds = 1});
  rates.take("1.2.3.4", at(0));
  EXPECT_GT(rates.take("1.2.3.4", at(0)), Duration::zero());
  EXPECT_EQ(rates.set({.of_any = std::nullopt, .of_address = {{"example.org", 1}}, .burst_seconds = 1}), std::vector<std::string>{"example.org"});
  for (int i = 0; i < 10; ++i) EXPECT_EQ(rates.take("1.2.3.4", at(0)), Duration::zero());
}

TEST(AddressRates, many_addresses_are_not_remembered_for_ever) {
  AddressRates rates;
  rates.set({.of_any = 1, .of_address = {}, .burst_seconds = 1});
  for (int i = 0; i < 50'000; ++i) EXPECT_EQ(rates.take(std::to_string(i), at(i)), Duration::zero());
}

}  // namespace address_rates_test
}  // namespace castellan::net
