// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/state/leader_session.h"

#include <gtest/gtest.h>

#include "protocol/wire/messages/fetch_request.h"

namespace castellan::partition {
namespace leader_session_test {

const TopicIdPartition first{TopicId{Uuid{1, 1}}, 0};
const TopicIdPartition second{TopicId{Uuid{1, 1}}, 1};

std::string named(const wire::FetchRequest& request) {
  std::string all = std::to_string(request.session_id) + "/" + std::to_string(request.session_epoch);
  for (const auto& topic : request.topics) {
    for (const auto& partition : topic.partitions)
      all += " " + std::to_string(partition.partition) + "@" + std::to_string(partition.fetch_offset);
  }
  for (const auto& topic : request.forgotten_topics_data) {
    for (const int32_t partition : topic.partitions) all += " -" + std::to_string(partition);
  }
  return all;
}

std::string next(LeaderSession& session) {
  wire::FetchRequest request;
  session.fill(request);
  return named(request);
}

TEST(LeaderSession, names_everything_once_and_then_only_what_is_new) {
  LeaderSession session;
  session.set(first, {.offset = 5});
  session.set(second, {.offset = 7});
  EXPECT_EQ(next(session), "0/0 0@5 1@7");
  EXPECT_TRUE(session.on_response(ErrorCode::NONE, 44));
  EXPECT_EQ(next(session), "44/1");
  EXPECT_TRUE(session.on_response(ErrorCode::NONE, 44));
  session.set(first, {.offset = 6});
  session.set(second, {.offset = 7});
  EXPECT_EQ(next(session), "44/2 0@6");
  EXPECT_TRUE(session.on_response(ErrorCode::NONE, 44));
  session.remove(second);
  EXPECT_EQ(next(session), "44/3 -1");
}

TEST(LeaderSession, starts_again_when_the_leader_has_forgotten_it_and_after_silence) {
  LeaderSession session;
  session.set(first, {.offset = 5});
  next(session);
  session.on_response(ErrorCode::NONE, 44);
  next(session);
  EXPECT_FALSE(session.on_response(ErrorCode::FETCH_SESSION_ID_NOT_FOUND, 0));
  EXPECT_EQ(next(session), "0/0 0@5");
  EXPECT_TRUE(session.on_response(ErrorCode::NONE, 45));
  next(session);
  session.on_no_response();
  EXPECT_EQ(next(session), "45/0 0@5") << "the leader is told which session to drop";
}

TEST(LeaderSession, restarts_with_the_next_request_also_while_one_is_in_flight) {
  LeaderSession session;
  session.set(first, {.offset = 5});
  next(session);
  session.restart();
  session.on_response(ErrorCode::NONE, 44);
  EXPECT_EQ(next(session), "44/0 0@5");
  session.on_response(ErrorCode::NONE, 45);
  EXPECT_EQ(next(session), "45/1");
}

TEST(LeaderSession, asks_for_everything_each_time_while_the_leader_has_no_room_for_it) {
  LeaderSession session;
  session.set(first, {.offset = 5});
  next(session);
  EXPECT_TRUE(session.on_response(ErrorCode::NONE, 0));
  EXPECT_EQ(next(session), "0/0 0@5");
}

TEST(LeaderSession, ignores_a_response_for_a_fetch_position_that_has_changed) {
  LeaderSession session;
  session.set(first, {.offset = 5});
  next(session);
  ASSERT_NE(session.asked(first), nullptr);
  EXPECT_EQ(session.asked(first)->offset, 5);
  session.set(first, {.offset = 9});
  EXPECT_EQ(session.asked(first), nullptr);
  session.remove(first);
  session.set(first, {.offset = 5});
  EXPECT_EQ(session.asked(first), nullptr) << "it went and came back meanwhile";
}

TEST(LeaderSession, without_a_session_partitions_that_got_records_go_last) {
  LeaderSession session;
  session.set(first, {.offset = 5});
  session.set(second, {.offset = 7});
  EXPECT_EQ(next(session), "0/0 0@5 1@7");
  session.on_response(ErrorCode::NONE, 0);
  session.set(first, {.offset = 6});
  EXPECT_EQ(next(session), "0/0 1@7 0@6");
  session.on_response(ErrorCode::NONE, 0);
  session.set(second, {.offset = 8});
  EXPECT_EQ(next(session), "0/0 0@6 1@8");
}

}  // namespace leader_session_test
}  // namespace castellan::partition
