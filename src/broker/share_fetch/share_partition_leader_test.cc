// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The leaders of share partitions, and the manager that opens and closes them.

#include "broker/share_fetch/test_surroundings.h"
#include "log/damage_testing.h"
#include "log/segment.h"
#include "protocol/wire/messages/produce_response.h"

namespace castellan::share_fetch {
namespace share_partition_leader_test {

using namespace std::chrono_literals;
using enum ErrorCode;
using share::AcknowledgeType;
using share::DeliveryState;
using Batches = std::vector<share::StateBatch>;
using Outcomes = std::vector<ErrorCode>;

struct Leader : TestSurroundings {
  SharePartitionLeaderPtr open() { return leader = manager().open("g", partition()).value(); }

  // Member "a" holds the offsets 0 to 3.
  void acquire() {
    append(4);
    open();
    respond_to_read({.start_offset = 0});
    const share::LogBatch batch{0, 3};
    EXPECT_EQ(leader->acquire({.member = "a", .records_max = 4}, {&batch, 1}).size(), 1U);
  }

  void acknowledge(int64_t offset, AcknowledgeType type = AcknowledgeType::accept, int32_t index = 0) {
    manager().acknowledge(*session, partition(index), {{offset, offset, type}},
                          [this](const Result<void>& result) { outcomes.push_back(code_of(result)); });
    run();
  }

  ErrorCode close_reason() const { return *leader->close_reason() ? (*leader->close_reason())->code : NONE; }

  share::SessionPtr session = open_session("a");
  SharePartitionLeaderPtr leader;
  Outcomes outcomes;
};

TEST(SharePartitionLeader, a_new_share_partition_starts_at_the_reset_offset_and_stores_it) {
  struct Case {
    const char* reset;
    int64_t stored;
    int64_t start;
    bool is_written;
  };
  const Case cases[] = {{"earliest", -1, 0, false},           {"latest", -1, 5, true},
                        {"by_duration:PT90S", -1, 2, true},   {"by_duration:PT1S", -1, 5, true},
                        {"by_duration:P99999D", -1, 0, true}, {"latest", 0, 0, false}};
  for (const Case& one : cases) {
    SCOPED_TRACE(one.reset);
    Leader test;
    test.configure_group({{"share.auto.offset.reset", one.reset}});
    for (const int records : {2, 3}) {
      test.append(records);
      test.pass(60s);
    }
    EXPECT_EQ(test.open()->partition(), nullptr);
    test.respond_to_read({.start_offset = one.stored});
    ASSERT_NE(test.leader->partition(), nullptr);
    EXPECT_EQ(test.leader->partition()->start_offset(), one.start);
    ASSERT_EQ(test.pending().size(), one.is_written ? 1U : 0U);
    if (one.is_written) {
      EXPECT_EQ(test.respond_to_write().start_offset, one.start);
    }
  }
}

TEST(SharePartitionLeader, a_reset_by_duration_reports_the_damage_that_it_finds) {
  Leader test;
  test.configure_group({{"share.auto.offset.reset", "by_duration:PT1H"}});
  test.append(2);
  log::flip_bits(test.log().folder().files(), test.log().segments().active().path(), record::batch_header_size + 5, 1);
  test.open();
  test.respond_to_read({.start_offset = -1});
  EXPECT_EQ(test.manager().surroundings().context.metrics.damage_found.value(), 1U);
}

TEST(SharePartitionLeader, a_failed_read_closes_it_with_an_error_that_clients_handle) {
  const std::pair<ErrorCode, ErrorCode> cases[] = {{NOT_COORDINATOR, OFFSET_NOT_AVAILABLE},
                                                   {COORDINATOR_LOAD_IN_PROGRESS, OFFSET_NOT_AVAILABLE},
                                                   {COORDINATOR_NOT_AVAILABLE, OFFSET_NOT_AVAILABLE},
                                                   {FENCED_LEADER_EPOCH, NOT_LEADER_OR_FOLLOWER},
                                                   {FENCED_STATE_EPOCH, NOT_LEADER_OR_FOLLOWER},
                                                   {GROUP_ID_NOT_FOUND, GROUP_ID_NOT_FOUND},
                                                   {UNKNOWN_TOPIC_OR_PARTITION, UNKNOWN_TOPIC_OR_PARTITION},
                                                   {INVALID_REQUEST, UNKNOWN_SERVER_ERROR}};
  for (const auto& [of_coordinator, of_client] : cases) {
    Leader test;
    const auto first = test.open();
    test.pass(coordinator::SharePersister::retry_timeout);
    test.respond_to_read({}, of_coordinator);
    EXPECT_EQ(test.close_reason(), of_client) << error_name(of_coordinator);
    EXPECT_NE(test.open(), first);
  }
}

TEST(SharePartitionLeader, an_acknowledgement_completes_with_its_own_write) {
  Leader test;
  test.acquire();
  for (const int64_t offset : {0, 1, 2}) test.acknowledge(offset);
  EXPECT_EQ(test.outcomes, Outcomes{});
  EXPECT_EQ(test.respond_to_write().state_batches, (Batches{{0, 0, DeliveryState::acknowledged, 1}}));
  EXPECT_EQ(test.outcomes, Outcomes{NONE});
  EXPECT_EQ(test.respond_to_write().state_batches.size(), 2U);
  EXPECT_EQ(test.outcomes, Outcomes(3, NONE));
  test.acknowledge(3, AcknowledgeType::renew);
  EXPECT_EQ(test.outcomes, Outcomes(4, NONE)) << "a renewal needs no write";
  EXPECT_EQ(test.pending(), Names{});
  EXPECT_EQ(test.metrics().acknowledged[static_cast<size_t>(AcknowledgeType::accept)]->value(), 3U);
}

TEST(SharePartitionLeader, a_failed_write_closes_it_unless_the_coordinator_is_unavailable) {
  struct Case {
    ErrorCode of_coordinator;
    Outcomes outcomes;
    ErrorCode close_reason;
  };
  const Case cases[] = {{NOT_COORDINATOR, {COORDINATOR_NOT_AVAILABLE}, NONE},
                        {FENCED_STATE_EPOCH, Outcomes(2, NOT_LEADER_OR_FOLLOWER), NOT_LEADER_OR_FOLLOWER},
                        {INVALID_REQUEST, Outcomes(2, UNKNOWN_SERVER_ERROR), UNKNOWN_SERVER_ERROR}};
  for (const Case& one : cases) {
    Leader test;
    test.acquire();
    test.acknowledge(0);
    test.acknowledge(1);  // waits for the next write
    test.pass(coordinator::SharePersister::retry_timeout);
    test.respond_to_write(one.of_coordinator);
    EXPECT_EQ(test.outcomes, one.outcomes);
    EXPECT_EQ(test.close_reason(), one.close_reason);
    EXPECT_EQ(test.metrics().acknowledged[static_cast<size_t>(AcknowledgeType::accept)]->value(), 0U);
  }
}

TEST(SharePartitionLeader, locks_expire_after_the_duration_of_the_group) {
  Leader test;
  test.configure_group({{"share.record.lock.duration.ms", "20000"}});
  test.acquire();
  test.pass(19999ms);
  EXPECT_EQ(test.pending(), Names{});
  test.pass(1ms);
  EXPECT_EQ(test.respond_to_write().state_batches, (Batches{{0, 3, DeliveryState::available, 1}}));
  EXPECT_EQ(test.metrics().lock_timeouts.value(), 4U);
}

TEST(SharePartitionLeader, a_rejected_record_is_archived_after_its_dead_letter_unless_the_leader_has_changed) {
  for (const bool leader_changes : {false, true}) {
    Leader test;
    test.create_topic("dlq.a", 1, {{"errors.deadletterqueue.group.enable", "true"}});
    test.acquire();
    test.configure_group({{"errors.deadletterqueue.topic.name", "dlq.a"}});
    test.acknowledge(0, AcknowledgeType::reject);
    EXPECT_EQ(test.respond_to_write().state_batches, (Batches{{0, 0, DeliveryState::archiving, 1}}));
    ASSERT_EQ(test.pending(), Names{"Produce"});
    if (leader_changes) test.elect({2});
    test.respond(wire::ProduceResponse{.responses = {{.partition_responses = {{}}}}});
    if (!leader_changes) {
      EXPECT_EQ(test.respond_to_write().state_batches, (Batches{{0, 0, DeliveryState::archived, 1}}));
    }
    EXPECT_EQ(test.pending(), Names{});
  }
}

TEST(SharePartitionManager, a_share_partition_is_closed_if_another_broker_may_have_led) {
  const std::pair<std::function<void(Leader&)>, ErrorCode> cases[] = {
      {[](Leader& test) { test.create_topic("other", 1); }, NONE},
      {[](Leader& test) { test.elect({1}); }, NONE},
      {[](Leader& test) { test.elect({2}); }, NOT_LEADER_OR_FOLLOWER},
      {[](Leader& test) { test.elect({2, 1}); }, NOT_LEADER_OR_FOLLOWER},
      {[](Leader& test) { test.delete_topic(); }, UNKNOWN_TOPIC_ID}};
  for (const auto& one : cases) {
    Leader test;
    test.acquire();
    one.first(test);
    EXPECT_EQ(test.close_reason(), one.second) << &one - cases;
  }
}

TEST(SharePartitionManager, an_acknowledgement_needs_a_share_partition_that_is_served) {
  Leader test;
  test.acknowledge(0);
  test.acknowledge(0, AcknowledgeType::accept, 2);
  test.open();
  test.acknowledge(0);
  test.elect({2});
  test.acknowledge(0);
  test.delete_topic();
  test.acknowledge(0);
  EXPECT_EQ(test.outcomes, (Outcomes{UNKNOWN_TOPIC_OR_PARTITION, UNKNOWN_TOPIC_OR_PARTITION, INVALID_RECORD_STATE,
                                     NOT_LEADER_OR_FOLLOWER, UNKNOWN_TOPIC_ID}));
}

TEST(SharePartitionManager, the_end_of_a_session_releases_its_records_and_the_last_one_closes_the_share_partition) {
  struct Case {
    std::function<void(Leader&)> end;
    bool closes;
  };
  const Case cases[] = {{[](Leader& test) { test.manager().end_session(test.session); }, false},
                        {[](Leader& test) { test.manager().on_closed(1); }, false},
                        {[](Leader& test) {
                           for (const uint64_t id : {1, 2}) test.manager().on_closed(id);
                         },
                         true},
                        {[](Leader& test) { test.set_share_version(0); }, true}};
  for (const Case& one : cases) {
    SCOPED_TRACE(&one - cases);
    Leader test;
    test.open_session("b", 2);
    test.acquire();
    one.end(test);
    EXPECT_EQ(test.close_reason(), NONE) << "before the write";
    EXPECT_EQ(test.respond_to_write().state_batches, (Batches{{0, 3, DeliveryState::available, 1}}));
    const auto first = test.leader;
    EXPECT_EQ(test.open() != first, one.closes);
  }
}

}  // namespace share_partition_leader_test
}  // namespace castellan::share_fetch
