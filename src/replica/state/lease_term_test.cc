// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/state/lease_term.h"

#include <gtest/gtest.h>

namespace castellan::partition {
namespace lease_term_test {

using namespace std::chrono_literals;

Now at(std::chrono::milliseconds time) { return {MonotonicTime{1} + time, WallTime{1'700'000'000'000} + time}; }

LeaseTerm begun() {
  LeaseTerm term(6s);
  term.begin(at(0s));
  return term;
}

TEST(LeaseSettings, the_lease_ends_before_the_session_of_any_controller_can) {
  const auto length = [](Duration session, Duration fetch, Duration heartbeat) {
    return LeaseSettings{session, fetch, heartbeat}.lease_length();
  };
  EXPECT_EQ(length(9s, 2s, 2s), 6s);
  EXPECT_EQ(length(3s, 2s, 500ms), 1750ms);
  EXPECT_EQ(length(600s, 2s, 2s), 594s);
  EXPECT_EQ(length(2s, 2s, 5s), 1980ms);
}

TEST(LeaseTerm, is_not_held_before_it_begins) { EXPECT_FALSE(LeaseTerm(6s).is_held(at(0s))); }

TEST(LeaseTerm, counts_from_the_sending_of_the_heartbeat) {
  LeaseTerm term = begun();
  term.renew(at(2s), at(5s));
  EXPECT_TRUE(term.is_held(at(7999ms)));
  EXPECT_FALSE(term.is_held(at(8s)));
  EXPECT_EQ(term.expires_at(), at(8s).monotonic);
}

TEST(LeaseTerm, a_heartbeat_after_a_gap_needs_a_confirmation) {
  LeaseTerm term = begun();
  term.renew(at(5s), at(6s));
  EXPECT_FALSE(term.is_held(at(6s)));
  EXPECT_TRUE(term.needs_confirmation(at(6s)));
  term.renew(at(7s), at(7s));
  EXPECT_FALSE(term.is_held(at(7s)));
  term.confirm(term.number());
  EXPECT_TRUE(term.is_held(at(7s)));
}

TEST(LeaseTerm, a_confirmation_from_before_another_gap_does_not_count) {
  LeaseTerm term = begun();
  term.renew(at(7s), at(7s));
  const uint64_t number = term.number();
  term.renew(at(20s), at(20s));
  term.confirm(number);
  EXPECT_FALSE(term.is_held(at(20s)));
}

TEST(LeaseTerm, a_heartbeat_from_before_its_end_does_not_renew_it) {
  LeaseTerm term = begun();
  EXPECT_TRUE(term.end(at(3s)));
  EXPECT_FALSE(term.end(at(3s)));
  term.renew(at(2s), at(4s));
  EXPECT_FALSE(term.is_held(at(4s)));
  EXPECT_FALSE(term.needs_confirmation(at(4s)));
}

TEST(LeaseTerm, ends_while_the_machine_is_suspended) {
  EXPECT_FALSE(begun().is_held({at(1s).monotonic, at(60s).wall}));
}

TEST(LeaseTerm, a_shorter_length_applies_at_once) {
  LeaseTerm term = begun();
  term.set_length(2s);
  EXPECT_FALSE(term.is_held(at(3s)));
}

}  // namespace lease_term_test
}  // namespace castellan::partition
