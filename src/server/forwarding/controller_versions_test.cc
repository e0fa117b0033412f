// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/forwarding/controller_versions.h"

#include <gtest/gtest.h>

#include "protocol/wire/codec.h"
#include "protocol/wire/messages/api_versions_response.h"
#include "protocol/wire/messages/describe_quorum_request.h"
#include "protocol/wire/messages/describe_quorum_response.h"
#include "system/io/test_channel.h"

namespace castellan::node {
namespace controller_versions_test {

constexpr int16_t create_topics = 19, unregister_controller = 96;

class FakeClock : public io::Clock {
 public:
  MonotonicTime monotonic() const override { return {1'000'000'000}; }
  WallTime wall() const override { return {0}; }
};

// Keeps each request until the test responds.
class FakeChannel : public io::Channel {
 public:
  void send(const io::Endpoint& to, int16_t, int16_t, Bytes, Duration, Callback done) override {
    asked.push_back(to.host);
    respond = std::move(done);
  }
  std::vector<std::string> asked;
  Callback respond;
};

Bytes serves_create_topics(int16_t first, int16_t last) {
  wire::ApiVersionsResponse response;
  response.api_keys.push_back({.api_key = create_topics, .min_version = first, .max_version = last});
  return *wire::encode_to_bytes(response, 0);
}

class ControllerVersionsTest : public testing::Test {
 protected:
  const wire::VersionRange own_{2, 7};
  FakeClock clock_;
  FakeChannel channel_;
  ControllerVersions versions_{channel_, clock_};
};

TEST_F(ControllerVersionsTest, are_those_that_both_have_once_the_leader_has_told) {
  EXPECT_EQ(versions_.both(create_topics, own_), own_);
  versions_.on_leader(Epoch{1}, io::Endpoint{"older", 1});
  EXPECT_EQ(versions_.both(create_topics, own_), own_);
  channel_.respond(serves_create_topics(3, 5));
  EXPECT_EQ(versions_.both(create_topics, own_), (wire::VersionRange{3, 5}));
  EXPECT_TRUE(versions_.both(unregister_controller, {0, 0}).empty());
}

TEST_F(ControllerVersionsTest, are_the_brokers_own_again_when_its_node_leads) {
  versions_.on_leader(Epoch{1}, io::Endpoint{"older", 1});
  const auto late = channel_.respond;
  versions_.on_leader(Epoch{2}, std::nullopt);
  late(serves_create_topics(3, 5));
  EXPECT_EQ(versions_.both(create_topics, own_), own_);
}

TEST_F(ControllerVersionsTest, are_asked_for_again_after_a_failure) {
  versions_.on_leader(Epoch{1}, io::Endpoint{"silent", 1});
  channel_.respond(fail(ErrorCode::REQUEST_TIMED_OUT, "silence"));
  const auto due = versions_.next_deadline();
  ASSERT_NE(due, MonotonicTime::never());
  versions_.tick(due);
  EXPECT_EQ(channel_.asked, (std::vector<std::string>{"silent", "silent"}));
  channel_.respond(serves_create_topics(0, 4));
  EXPECT_EQ(versions_.both(create_topics, own_), (wire::VersionRange{2, 4}));
  EXPECT_EQ(versions_.next_deadline(), MonotonicTime::never());
}

class NegotiationTest : public testing::Test {
 protected:
  void SetUp() override {
    versions_.on_leader(Epoch{1}, leader_);
    channel_.complete(fail(ErrorCode::REQUEST_TIMED_OUT, "silence"));
    send();
  }
  void send() {
    versions_.send(leader_, key_, 2, *wire::encode_to_bytes(wire::DescribeQuorumRequest{}, 2), std::chrono::seconds(1),
                   [this](Result<Bytes> body) { response_ = std::move(body); });
  }

  const io::Endpoint leader_{"older", 1};
  const int16_t key_ = wire::DescribeQuorumRequest::info().key;
  FakeClock clock_;
  io::RecordingChannel channel_;
  ControllerVersions versions_{channel_, clock_};
  Result<Bytes> response_;
};

TEST_F(NegotiationTest, a_request_has_the_controllers_version_and_its_response_the_callers) {
  channel_.offer(key_, {0, 1});
  EXPECT_EQ(channel_.in_flight.at(0).version, 1);
  channel_.respond(wire::DescribeQuorumResponse{.error_code = 7});
  EXPECT_EQ(wire::decode_exactly<wire::DescribeQuorumResponse>(2, response_.value()).value().error_code, 7);
  send();
  EXPECT_EQ(channel_.in_flight.at(0).api_key, key_);
  channel_.complete(Bytes{1});
  EXPECT_FALSE(response_);
}

TEST_F(NegotiationTest, a_missing_api_is_named_with_the_controller) {
  channel_.offer(create_topics, {0, 1});
  ASSERT_FALSE(response_);
  EXPECT_EQ(response_.error().code, ErrorCode::UNSUPPORTED_VERSION);
  EXPECT_TRUE(response_.error().message.contains("older:1 cannot take")) << response_.error().message;
  EXPECT_TRUE(channel_.in_flight.empty());
}

TEST_F(NegotiationTest, a_failed_request_for_the_versions_keeps_its_code) {
  channel_.complete(fail(ErrorCode::BROKER_NOT_AVAILABLE, "refused"));
  ASSERT_FALSE(response_);
  EXPECT_EQ(response_.error().code, ErrorCode::BROKER_NOT_AVAILABLE);
}

}  // namespace controller_versions_test
}  // namespace castellan::node
