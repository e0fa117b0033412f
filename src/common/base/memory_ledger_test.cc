// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "common/base/memory_ledger.h"

#include <gtest/gtest.h>

#include <array>
#include <list>

#include "common/base/prng.h"

namespace castellan::memory_ledger_test {

constexpr size_t mib = 1 << 20;
constexpr std::string_view cluster = MemoryLedger::cluster_owner;
using Tickets = std::vector<MemoryLedger::Ticket>;

TEST(MemoryLedger, no_client_takes_the_reserve_and_the_cluster_may_take_the_rest) {
  MemoryLedger ledger(40 * mib, 5 * mib);
  EXPECT_TRUE(ledger.fits({cluster, 0, 45 * mib}));
  ledger.apply({"alice", 0, 40 * mib});
  EXPECT_FALSE(ledger.fits({"bob", 0, mib}));
  EXPECT_TRUE(ledger.fits({cluster, 0, 5 * mib}));
  EXPECT_FALSE(ledger.fits({cluster, 0, 6 * mib}));
}

TEST(MemoryLedger, small_claims_wait_behind_a_large_one_of_their_owner) {
  MemoryLedger ledger(40 * mib, 0);
  ledger.apply({"alice", 0, 30 * mib});
  const auto large = ledger.enqueue({"alice", 0, 3 * mib});
  const auto small = ledger.enqueue({"alice", 0, mib});
  const auto other = ledger.enqueue({"bob", 0, 3 * mib});
  EXPECT_EQ(ledger.serve(), Tickets{other});
  ledger.apply({"alice", 30 * mib, 0});
  EXPECT_EQ(ledger.serve(), (Tickets{large, small}));
}

TEST(MemoryLedger, a_frame_can_still_grow_when_its_owner_gets_no_further_one) {
  for (const size_t frame : {mib, 2 * mib, 2 * mib + 1, 3 * mib}) {
    MemoryLedger ledger(128 * mib, 0);
    size_t held = 0;
    for (; ledger.fits({"alice", 0, frame}); held += frame) ledger.apply({"alice", 0, frame});
    EXPECT_GT(held, 96 * mib) << "the share does not depend on the size of the frames";
    EXPECT_TRUE(ledger.fits({"alice", frame, 3 * frame}));
  }
}

TEST(MemoryLedger, a_holder_passes_the_waiters_that_need_its_memory) {
  MemoryLedger ledger(40 * mib, 0);
  ledger.apply({"alice", 0, 10 * mib});
  ledger.enqueue({"alice", 0, 15 * mib});
  const auto growth = ledger.enqueue({"alice", 10 * mib, 12 * mib});
  EXPECT_EQ(ledger.serve(), Tickets{growth});
}

TEST(MemoryLedger, nothing_is_spare_while_a_request_waits) {
  MemoryLedger ledger(40 * mib, 4 * mib);
  EXPECT_TRUE(ledger.is_spare({"alice", 0, 10 * mib}));
  EXPECT_FALSE(ledger.is_spare({"alice", 0, 11 * mib}));
  ledger.enqueue({"bob", 0, mib});
  EXPECT_FALSE(ledger.is_spare({"alice", 0, mib}));
  EXPECT_TRUE(ledger.is_spare({cluster, 0, mib}));
}

// Time passes in steps. Each holder ends within `hold` steps: a stalled one because it loses its claim.
class BusyPool {
 public:
  static constexpr int hold = 4;
  static constexpr size_t total = 64 * mib;
  static constexpr size_t reserve = 8 * mib;

  explicit BusyPool(uint64_t seed) : random_(seed) {}

  void step() {
    ++now_;
    std::erase_if(claims_, [this](const Claim& claim) {
      if (claim.ends_at == now_) ledger_.apply({claim.change.owner, claim.change.after, 0});
      return claim.ends_at == now_;
    });
    while (claims_.size() < 80) arrive();
    for (const auto& ticket : ledger_.serve())
      std::ranges::find(claims_, ticket, &Claim::ticket)->ends_at = now_ + static_cast<int>(random_.between(1, hold));
    ASSERT_LE(ledger_.used(), total + reserve);
    for (const Claim& claim : claims_) ASSERT_TRUE(claim.ends_at > 0 || now_ < claim.due) << claim.change.owner;
  }

 private:
  struct Claim {
    MemoryLedger::Change change;
    MemoryLedger::Ticket ticket;
    int due = 0;
    int ends_at = 0;  // 0 while it waits
  };

  // Each earlier waiter costs at most one hold. The cluster's requests come first, and need at most their reserve.
  void arrive() {
    constexpr std::array<std::string_view, 4> owners{"alice", "alice", "bob", "carol"};
    const bool has_follower =
        std::ranges::contains(claims_, cluster, [](const Claim& claim) { return claim.change.owner; });
    MemoryLedger::Change change{owners[random_.below(owners.size())], 0,
                                (random_.chance(0.05) ? random_.between(3, 32) : random_.between(1, 2)) * mib};
    if (!has_follower) change = {cluster, 0, random_.between(1, 8) * mib};
    const int due = has_follower ? now_ + (hold * static_cast<int>(ledger_.waiters() + 1)) + 1 : now_;
    claims_.push_back({change, ledger_.enqueue(change), due});
  }

  Prng random_;
  MemoryLedger ledger_{total, reserve};
  std::list<Claim> claims_;
  int now_ = 0;
};

TEST(MemoryLedger, each_waiter_is_served_within_a_bound_whatever_the_others_ask_for) {
  for (uint64_t seed = 1; seed <= 30 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    BusyPool pool(seed);
    for (int step = 0; step < 1000 && !HasFailure(); ++step) pool.step();
  }
}

}  // namespace castellan::memory_ledger_test
