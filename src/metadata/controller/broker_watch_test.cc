// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/controller/broker_watch.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <iterator>
#include <set>

namespace castellan::controller {
namespace broker_watch_test {

using std::chrono::milliseconds;
using Outcome = BrokerWatch::Outcome;
using Gone = std::vector<BrokerWatch::Whose>;

// Brokers 1 and 2 listen on ports 101, 102 and 201, 202; this process is node 9.
class BrokerWatchTest : public testing::Test {
 protected:
  void SetUp() override {
    for (const int32_t id : {1, 2}) {
      put(id, 10 * id);
      for (const int port : {1, 2}) listening.insert(static_cast<uint16_t>(100 * id + port));
    }
    run(milliseconds(0));
  }
  void put(int32_t id, int64_t epoch, bool fenced = false) {
    image::BrokerRegistration broker{.id = NodeId{id}, .epoch = BrokerEpoch{epoch}, .fenced = fenced};
    for (const int port : {1, 2})
      broker.endpoints.push_back(
          {.name = "L" + std::to_string(port), .host = "host", .port = static_cast<uint16_t>(100 * id + port)});
    cluster.brokers.set(NodeId{id}, std::move(broker));
    watch.follow(cluster, now);
  }
  // Tries what is wanted for that long; returns who is gone.
  Gone run(milliseconds time) {
    const MonotonicTime until = now + time;
    Gone gone;
    for (;;) {
      for (const auto& attempt : watch.take_attempts(now)) {
        ++attempts;
        const Outcome outcome = silent.contains(attempt.port)      ? Outcome::SILENT
                                : listening.contains(attempt.port) ? Outcome::ACCEPTED
                                                                   : Outcome::REFUSED;
        watch.tried(attempt.number, outcome, now, "10.0.0.1");
      }
      std::ranges::copy(watch.take_gone(), std::back_inserter(gone));
      const MonotonicTime next = watch.next_deadline();
      if (next > until) break;
      EXPECT_GT(next, now) << "what is due was to be taken";
      now = std::max(now, next);
    }
    now = until;
    return gone;
  }
  void lose(int32_t id) { watch.lost_touch(NodeId{id}, cluster.broker(NodeId{id})->epoch, now); }

  image::Cluster cluster;
  BrokerWatch watch{NodeId{9}};
  MonotonicTime now{1'000'000'000};
  std::set<uint16_t> listening, silent;
  int attempts = 0;
  const Gone first_gone{{NodeId{1}, BrokerEpoch{10}}};
};

TEST_F(BrokerWatchTest, who_refuses_twice_after_its_connection_ended_is_gone) {
  watch.claim(now);
  watch.heard_from(NodeId{1}, BrokerEpoch{10});
  watch.heard_from(NodeId{2}, BrokerEpoch{20});
  listening.clear();
  EXPECT_TRUE(run(milliseconds(1000)).empty()) << "while the connections last nobody is asked";
  lose(1);
  EXPECT_TRUE(run(milliseconds(49)).empty());
  EXPECT_EQ(run(milliseconds(1)), first_gone);
}

TEST_F(BrokerWatchTest, a_new_active_controller_asks_for_all_it_has_not_heard_from) {
  listening = {201, 202};
  EXPECT_TRUE(run(milliseconds(1000)).empty()) << "not this node's business yet";
  watch.claim(now);
  EXPECT_EQ(run(milliseconds(60)), first_gone);
  put(1, 10, true);
  listening.clear();
  EXPECT_EQ(run(milliseconds(600)), (Gone{{NodeId{2}, BrokerEpoch{20}}})) << "it died before its first heartbeat here";
}

TEST_F(BrokerWatchTest, a_process_that_starts_late_and_listens_briefly_replaces_its_predecessor) {
  put(3, 30);
  watch.claim(now);
  EXPECT_TRUE(run(milliseconds(3500)).empty());
  listening.insert(301);
  watch.on_duplicate_registration(NodeId{3}, now);
  EXPECT_TRUE(run(milliseconds(200)).empty()) << "an address that accepts may be the predecessor's";
  listening.erase(301);
  EXPECT_EQ(run(milliseconds(200)), (Gone{{NodeId{3}, BrokerEpoch{30}}}));
}

TEST_F(BrokerWatchTest, a_duplicate_registration_alone_fences_nobody) {
  put(3, 30);
  watch.claim(now);
  watch.heard_from(NodeId{1}, BrokerEpoch{10});
  listening.erase(101);
  for (const int32_t id : {1, 3}) watch.on_duplicate_registration(NodeId{id}, now);
  EXPECT_TRUE(run(milliseconds(5000)).empty()) << "1 sends heartbeats, and no address of 3 has accepted";
}

TEST_F(BrokerWatchTest, a_later_address_that_refuses_says_nothing) {
  watch.claim(now);
  for (const int32_t id : {1, 2}) watch.heard_from(NodeId{id}, cluster.broker(NodeId{id})->epoch);
  listening = {101};
  lose(1);
  EXPECT_TRUE(run(milliseconds(5000)).empty());
  listening.clear();
  EXPECT_EQ(run(milliseconds(600)), first_gone) << "it is looked after until its next heartbeat";
}

TEST_F(BrokerWatchTest, a_load_balancer_behind_the_first_address_does_not_keep_a_broker) {
  watch.claim(now);
  listening.erase(101);
  EXPECT_EQ(run(milliseconds(60)), first_gone);
}

TEST_F(BrokerWatchTest, a_later_address_is_watched_if_the_first_never_accepted) {
  listening.insert(302);
  put(3, 30);
  run(milliseconds(0));
  watch.claim(now);
  EXPECT_TRUE(run(milliseconds(5000)).empty());
  listening.erase(302);
  EXPECT_EQ(run(milliseconds(600)), (Gone{{NodeId{3}, BrokerEpoch{30}}}));
}

TEST_F(BrokerWatchTest, a_listener_that_the_broker_has_removed_is_not_watched) {
  image::BrokerRegistration changed = *cluster.broker(NodeId{1});
  changed.endpoints.erase(changed.endpoints.begin());
  cluster.brokers.set(NodeId{1}, std::move(changed));
  watch.follow(cluster, now);
  listening.erase(101);
  run(milliseconds(0));
  watch.claim(now);
  EXPECT_TRUE(run(milliseconds(5000)).empty());
  listening.erase(102);
  EXPECT_EQ(run(milliseconds(600)), first_gone);
}

TEST_F(BrokerWatchTest, silence_says_nothing) {
  watch.claim(now);
  silent = {101, 201};
  listening.clear();
  EXPECT_TRUE(run(milliseconds(5000)).empty());
}

TEST_F(BrokerWatchTest, an_address_that_never_accepted_says_nothing) {
  listening.clear();
  put(3, 30);
  EXPECT_TRUE(run(milliseconds(600'000)).empty());
  const int tried = attempts;
  run(milliseconds(600'000));
  EXPECT_EQ(attempts, tried) << "it is not asked for ever";
  watch.claim(now);
  for (const auto& [id, epoch] : run(milliseconds(1000))) EXPECT_NE(id, NodeId{3});
}

TEST_F(BrokerWatchTest, listeners_that_open_late_are_found) {
  put(3, 30);
  run(milliseconds(1000));
  listening.insert({301, 302});
  run(milliseconds(10'000));
  listening.clear();
  lose(3);
  EXPECT_TRUE(run(milliseconds(100)).empty()) << "only the active controller looks after brokers";
  watch.claim(now);
  EXPECT_EQ(run(milliseconds(60)).size(), 3u);
}

TEST_F(BrokerWatchTest, a_heartbeat_ends_the_suspicion) {
  watch.claim(now);
  listening = {201, 202};
  run(milliseconds(0));
  watch.heard_from(NodeId{1}, BrokerEpoch{10});
  EXPECT_TRUE(run(milliseconds(5000)).empty());
  lose(1);
  run(milliseconds(0));
  watch.heard_from(NodeId{1}, BrokerEpoch{9});
  EXPECT_EQ(run(milliseconds(60)), first_gone) << "one of an earlier registration does not";
}

TEST_F(BrokerWatchTest, a_new_registration_starts_again) {
  watch.claim(now);
  listening.clear();
  run(milliseconds(0));
  put(1, 11);
  watch.lost_touch(NodeId{1}, BrokerEpoch{10}, now);
  for (const auto& [id, epoch] : run(milliseconds(1000))) EXPECT_EQ(id, NodeId{2});
  put(2, 20, true);
  EXPECT_TRUE(run(milliseconds(1000)).empty()) << "a fenced broker is nobody's concern";
  put(9, 90);
  listening.insert({901, 902});
  const int tried = attempts;
  run(milliseconds(0));
  EXPECT_EQ(attempts, tried) << "nor is this process";
}

TEST_F(BrokerWatchTest, no_more_than_a_hundred_connections_are_made_at_a_time) {
  for (int32_t id = 10; id < 400; ++id) put(id, id);
  std::vector<BrokerWatch::Attempt> first = watch.take_attempts(now);
  EXPECT_GE(first.size(), 100u);
  EXPECT_LE(first.size(), 101u);
  EXPECT_TRUE(watch.take_attempts(now).empty());
  EXPECT_EQ(watch.next_deadline(), MonotonicTime::never());
  watch.tried(first[0].number, Outcome::ACCEPTED, now);
  watch.tried(first[1].number, Outcome::ACCEPTED, now);
  EXPECT_FALSE(watch.take_attempts(now).empty());
}

}  // namespace broker_watch_test
}  // namespace castellan::controller
