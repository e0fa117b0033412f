// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "common/base/memory_pool.h"

#include <gtest/gtest.h>

#include "common/base/metered.h"
#include "common/base/unmetered.h"

namespace castellan::memory_pool_test {

constexpr size_t mib = 1 << 20;

class RequestMemory : public testing::Test {
 public:
  MemoryPool pool{40 * mib};
  const std::string alice = "alice";
  const std::string bob = "bob";
};

TEST_F(RequestMemory, one_request_gets_half_of_the_pool_and_returns_it) {
  {
    MemoryClaim claim(pool, alice);
    EXPECT_TRUE(claim.grow_to(20 * mib));
    const auto refused = claim.grow_to((20 * mib) + 1);
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().cause, Cause::unspecified);
    EXPECT_EQ(claim.failure(), refused.error());
    const MemoryClaim moved = std::move(claim);
    EXPECT_EQ(pool.used(), 20 * mib);
  }
  EXPECT_EQ(pool.used(), 0U);
}

TEST_F(RequestMemory, a_large_request_leaves_room_for_small_ones_and_for_other_owners) {
  MemoryClaim large(pool, alice);
  ASSERT_TRUE(large.grow_to(20 * mib));
  const auto second = MemoryClaim(pool, alice).grow_to(11 * mib);
  ASSERT_FALSE(second);
  EXPECT_EQ(second.error().cause, Cause::busy);
  EXPECT_TRUE(MemoryClaim(pool, alice).grow_to(2 << 20));
  EXPECT_TRUE(MemoryClaim(pool, bob).grow_to(10 * mib));
  large.set(0);
  EXPECT_TRUE(MemoryClaim(pool, alice).grow_to(11 * mib));
}

TEST_F(RequestMemory, small_requests_of_one_owner_do_not_exhaust_the_pool) {
  std::vector<MemoryClaim> claims;
  while (claims.emplace_back(pool, alice).grow_to(mib)) ASSERT_LE(pool.used(), 32 * mib);
  EXPECT_TRUE(MemoryClaim(pool, alice).grow_to(MemoryPool::uncounted_bytes));
  EXPECT_TRUE(MemoryClaim(pool, bob).grow_to(4 * mib));
}

TEST_F(RequestMemory, a_waiter_is_woken_once_and_one_that_leaves_returns_what_it_was_given) {
  MemoryClaim holder(pool, alice);
  holder.set(30 * mib);
  MemoryClaim patient(pool, alice);
  MemoryClaim leaving(pool, alice);
  int wakes = 0;
  for (MemoryClaim* claim : {&patient, &leaving}) ASSERT_FALSE(claim->grow_in_turn(5 * mib, [&] { ++wakes; }));
  EXPECT_FALSE(MemoryClaim(pool, alice).grow_in_turn(mib, nullptr));
  EXPECT_EQ(pool.waiters(), 2U);
  holder.set(0);
  EXPECT_EQ(wakes, 2);
  leaving.stop_waiting();
  EXPECT_TRUE(patient.grow_in_turn(5 * mib, nullptr));
  EXPECT_EQ(pool.used(), 5 * mib);
}

TEST_F(RequestMemory, a_meter_keeps_the_result_in_the_claim_and_not_what_was_freed) {
  MemoryClaim claim(pool, alice);
  const auto text = metered(&claim, [] {
    std::string last;
    for (int i = 0; i < 30; ++i) last = std::string(mib, 'x');
    return last;
  });
  ASSERT_TRUE(text);
  EXPECT_NEAR(static_cast<double>(claim.size()), mib, 8192);
}

TEST_F(RequestMemory, a_meter_stops_a_function_at_the_limit) {
  MemoryClaim claim(pool, alice);
  size_t reached = 0;
  const auto stopped = metered(&claim, [&] {
    std::vector<std::string> texts;
    for (; reached < 100; ++reached) texts.emplace_back(mib, 'x');
    return texts;
  });
  ASSERT_FALSE(stopped);
  EXPECT_EQ(stopped.error().code, ErrorCode::INVALID_REQUEST);
  EXPECT_EQ(reached, 19U);
  EXPECT_EQ(pool.used(), 0U);
  EXPECT_TRUE(metered(&claim, [] { return std::string(mib, 'x'); }));
}

TEST_F(RequestMemory, a_meter_does_not_interrupt_an_unmetered_scope) {
  MemoryClaim claim(pool, alice);
  std::string log;
  EXPECT_FALSE(metered(&claim, [&] {
    {
      const UnmeteredScope unmetered;
      log.resize(30 * mib);
    }
    return std::string(30 * mib, 'x');
  }));
  EXPECT_EQ(log.size(), 30 * mib);
}

TEST_F(RequestMemory, a_meter_survives_allocations_in_destructors_and_a_swallowed_exception) {
  struct Allocates {
    std::string& text;
    ~Allocates() { text.resize(1000); }
  };
  MemoryClaim claim(pool, alice);
  std::string text;
  EXPECT_FALSE(metered(&claim, [&] {
    try {
      const Allocates allocates{text};
      return std::string(30 * mib, 'x');
    } catch (const std::bad_alloc&) {
      return std::string();
    }
  }));
  EXPECT_EQ(text.size(), 1000U);
}

}  // namespace castellan::memory_pool_test
