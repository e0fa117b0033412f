// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include <gtest/gtest.h>

#include "metadata/image/image.h"
#include "metadata/quorum/testing.h"
#include "protocol/wire/codec.h"
#include "protocol/wire/log_reports.h"
#include "protocol/wire/messages/broker_heartbeat_request.h"
#include "protocol/wire/messages/broker_registration_request.h"
#include "protocol/wire/messages/create_topics_request.h"
#include "protocol/wire/messages/elect_leaders_request.h"

namespace castellan::quorum {
namespace postponed_election_test {

using namespace std::chrono_literals;

// The last leader 4 is fenced. No broker has reported, and an operator has forced an election.
class PostponedElection : public testing::Test {
 protected:
  void SetUp() override {
    node_.format();
    ASSERT_TRUE(node_.start());
    ASSERT_TRUE(node_.run_until_active());
    for (const int32_t id : {2, 3, 4}) add_broker(id);
    wire::CreateTopicsRequest create;
    create.topics.push_back({.name = "t", .num_partitions = -1, .replication_factor = -1});
    create.topics[0].assignments.push_back({.partition_index = 0, .broker_ids = {2, 3, 4}});
    call(create, 7);
    for (const int32_t id : {2, 3, 4}) heartbeat(id, {}, true);
    for (const int32_t id : {2, 3}) heartbeat(id, {});
    const wire::ElectLeadersRequest force{.election_type = 1, .topic_partitions = std::nullopt};
    node_.node().handle({.api_key = wire::ElectLeadersRequest::info().key,
                         .api_version = 2,
                         .body = wire::encode_to_bytes(force, 2).value()},
                        [this](Result<Bytes> body) { response_ = std::move(body); });
    world_.run_for(1s);
    ASSERT_FALSE(response_);
  }

  template <class Request>
  void call(const Request& request, int16_t version) {
    ASSERT_TRUE(node_.call(Request::info().key, version, wire::encode_to_bytes(request, version).value()));
  }
  void add_broker(int32_t id) {
    const Uuid unique{7, static_cast<uint64_t>(id)};
    wire::BrokerRegistrationRequest request{.broker_id = id, .cluster_id = node_.cluster_id, .incarnation_id = unique};
    request.listeners.push_back({.name = "PLAINTEXT", .host = "localhost", .port = 9092});
    request.log_dirs = {unique};
    for (const auto& [name, range] : image::supported_features(false))
      request.features.push_back(
          {.name = name, .min_supported_version = range.min, .max_supported_version = range.max});
    call(request, 4);
    heartbeat(id, {});
  }
  void heartbeat(int32_t id, const std::vector<wire::LogReport>& reports, bool want_fence = false) {
    const auto image = node_.node().image();
    wire::BrokerHeartbeatRequest request{.broker_id = id,
                                         .broker_epoch = image->cluster.broker(NodeId{id})->epoch.value,
                                         .current_metadata_offset = image->last_offset.value,
                                         .want_fence = want_fence};
    request.unknown_tagged_fields.push_back(wire::encode_log_reports(reports));
    call(request, 1);
  }
  void report(int32_t id, int64_t end) {
    const auto image = node_.node().image();
    heartbeat(id, {{.partition = {image->topics.by_name("t")->id, 0},
                    .leader_epoch = image->topics.partition("t", 0)->leader_epoch().value,
                    .end = {.last_epoch = 0, .offset = end}}});
  }
  bool has_response_within(Duration time) {
    return world_.run_until([this] { return response_.has_value(); }, time);
  }
  NodeId leader() { return node_.node().image()->topics.partition("t", 0)->leader(); }

  io::MemoryFileSystem files_;
  World world_{3};
  std::optional<Result<Bytes>> response_;
  TestNode node_{world_, files_, {}};
};

TEST_F(PostponedElection, is_decided_when_the_last_report_is_there) {
  report(2, 90);
  report(3, 100);
  heartbeat(4,
            {{.partition = {node_.node().image()->topics.by_name("t")->id, 0},
              .leader_epoch = node_.node().image()->topics.partition("t", 0)->leader_epoch().value,
              .condition = wire::LogCondition::offline}},
            true);
  EXPECT_TRUE(has_response_within(200ms));
  EXPECT_EQ(leader(), NodeId{3});
}

TEST_F(PostponedElection, is_decided_after_five_seconds_without_it) {
  report(3, 100);
  EXPECT_FALSE(has_response_within(3500ms));
  EXPECT_TRUE(has_response_within(1s));
  EXPECT_EQ(leader(), NodeId{3});
}

TEST_F(PostponedElection, is_refused_when_the_controller_stops) {
  ASSERT_TRUE(node_.stop());
  ASSERT_TRUE(response_);
  EXPECT_EQ(response_->error().code, ErrorCode::NOT_CONTROLLER);
}

}  // namespace postponed_election_test
}  // namespace castellan::quorum
