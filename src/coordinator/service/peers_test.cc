// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/service/peers.h"

#include <gtest/gtest.h>

#include "protocol/wire/api.h"
#include "protocol/wire/messages/init_producer_id_request.h"
#include "protocol/wire/messages/init_producer_id_response.h"
#include "protocol/wire/messages/list_offsets_request.h"
#include "protocol/wire/messages/list_offsets_response.h"
#include "replica/manager/context.h"
#include "system/io/memory/memory_file_system.h"
#include "system/io/test_channel.h"

namespace castellan::coordinator {
namespace peers_test {

constexpr NodeId self{1}, other{2};
constexpr int16_t list_offsets = 2, api_versions = 18, init_producer_id = 22;

class Surroundings final : public io::Clock, public io::Loop, public io::Workers, public io::ControllerChannel {
 public:
  MonotonicTime monotonic() const override { return {0}; }
  WallTime wall() const override { return {0}; }
  void post(Task task) override { tasks_.push_back(std::move(task)); }
  void wake_at(MonotonicTime) override {}
  void run(Task) override { ADD_FAILURE() << "no worker is needed"; }
  void call(io::ControllerRequest, Callback) override { ADD_FAILURE() << "no controller is needed"; }

  void run_posted() {
    for (; !tasks_.empty(); tasks_.pop_front()) tasks_.front()();
  }

 private:
  std::deque<Task> tasks_;
};

config::ServerConfigPtr server_config() {
  auto server = config::ServerConfig::parse({{"process.roles", "broker"},
                                             {"node.id", "1"},
                                             {"listeners", "PLAINTEXT://127.0.0.1:9092"},
                                             {"controller.listener.names", "CONTROLLER"},
                                             {"controller.quorum.bootstrap.servers", "127.0.0.1:9093"},
                                             {"request.timeout.ms", "1234"}});
  return std::make_shared<config::ServerConfig>(std::move(server).value());
}

class PeersTest : public testing::Test {
 protected:
  PeersTest() { restart_other(); }

  void restart_other() {
    auto image = std::make_shared<image::Image>();
    image->cluster.brokers.set(other, {.id = other,
                                       .incarnation_id = IncarnationId{context_.prng.uuid()},
                                       .endpoints = {{"PLAINTEXT", "other", 9092}}});
    context_.metadata = std::move(image);
  }

  template <class Request = wire::ListOffsetsRequest, class Response = wire::ListOffsetsResponse>
  void ask(NodeId broker = other) {
    peers_.ask<Response>(broker, Request{}, [this](const Result<Response>& response) {
      outcomes_.push_back(response ? ErrorCode::NONE : response.error().code);
    });
  }

  Surroundings surroundings_;
  io::MemoryFileSystem files_;
  io::ParallelWorkers workers_{nullptr};
  metrics::Registry registry_;
  store::Context context_{.files = files_,
                          .clock = surroundings_,
                          .loop = surroundings_,
                          .workers = surroundings_,
                          .readers = surroundings_,
                          .cleaners = workers_,
                          .log_loaders = workers_,
                          .controller = surroundings_,
                          .node_id = self,
                          .static_settings = server_config(),
                          .settings = server_config(),
                          .prng = Prng(1),
                          .metrics = store::Metrics(registry_)};
  io::RecordingChannel channel_, loopback_;
  Peers peers_{context_, channel_, [this](int16_t api_key, int16_t version, Bytes body, io::Channel::Callback done) {
                 loopback_.send({}, api_key, version, std::move(body), {}, std::move(done));
               }};
  std::vector<ErrorCode> outcomes_;
};

// Apache Kafka 4.0 offers ListOffsets up to version 10, and 4.4 up to 11.
TEST_F(PeersTest, a_request_has_the_latest_version_of_both_brokers) {
  const int16_t latest = wire::find_api(list_offsets)->valid.last;
  for (int16_t offered = 1; offered <= latest + 1; ++offered) {
    restart_other();
    ask();
    ASSERT_EQ(channel_.in_flight.at(0).api_key, api_versions);
    EXPECT_EQ(channel_.in_flight.at(0).version, 0);
    EXPECT_EQ(channel_.in_flight.at(0).timeout, std::chrono::milliseconds(1234));
    channel_.offer(list_offsets, {1, offered});
    EXPECT_EQ(channel_.in_flight.at(0).to, (io::Endpoint{"other", 9092}));
    EXPECT_EQ(channel_.in_flight.at(0).version, std::min(offered, latest));
    EXPECT_EQ(channel_.in_flight.at(0).timeout, std::chrono::milliseconds(1234));
    channel_.respond(wire::ListOffsetsResponse{});
    EXPECT_EQ(std::exchange(outcomes_, {}), std::vector{ErrorCode::NONE});
  }
}

TEST_F(PeersTest, an_unstable_version_is_not_used) {
  const wire::ApiInfo& api = *wire::find_api(init_producer_id);
  ASSERT_TRUE(api.latest_unstable);
  for (const NodeId broker : {self, other}) ask<wire::InitProducerIdRequest, wire::InitProducerIdResponse>(broker);
  channel_.offer(init_producer_id, api.valid);
  surroundings_.run_posted();
  EXPECT_EQ(channel_.in_flight.at(0).version, api.valid.last - 1);
  EXPECT_EQ(loopback_.in_flight.at(0).version, api.valid.last - 1);
}

TEST_F(PeersTest, versions_are_requested_once_and_requests_in_flight_are_limited) {
  for (size_t i = 0; i <= Peers::max_in_flight; ++i) ask();
  ASSERT_EQ(channel_.in_flight.size(), 1U);
  channel_.offer(list_offsets, {1, 10});
  EXPECT_EQ(channel_.in_flight.size(), Peers::max_in_flight);
  channel_.complete(fail(ErrorCode::REQUEST_TIMED_OUT, "no response"));
  EXPECT_EQ(outcomes_, std::vector{ErrorCode::REQUEST_TIMED_OUT});
  EXPECT_EQ(channel_.in_flight.size(), Peers::max_in_flight);
  EXPECT_EQ(channel_.in_flight.back().api_key, list_offsets);
}

TEST_F(PeersTest, a_request_that_cannot_be_sent_fails_in_a_later_turn) {
  ask();
  channel_.offer(api_versions, {0, 4});
  ask(no_node);
  EXPECT_TRUE(outcomes_.empty());
  surroundings_.run_posted();
  EXPECT_EQ(outcomes_, (std::vector{ErrorCode::UNSUPPORTED_VERSION, ErrorCode::BROKER_NOT_AVAILABLE}));
  EXPECT_TRUE(channel_.in_flight.empty());
}

TEST_F(PeersTest, no_request_is_sent_to_a_broker_that_has_only_later_versions) {
  ask();
  channel_.offer(list_offsets, {100, 101});
  surroundings_.run_posted();
  EXPECT_EQ(outcomes_, std::vector{ErrorCode::UNSUPPORTED_VERSION});
  EXPECT_TRUE(channel_.in_flight.empty());
}

TEST_F(PeersTest, a_failed_negotiation_fails_the_requests_and_the_next_one_starts_another) {
  ask();
  channel_.complete(fail(ErrorCode::BROKER_NOT_AVAILABLE, "refused"));
  ask();
  channel_.respond(wire::ApiVersionsResponse{});
  surroundings_.run_posted();
  EXPECT_EQ(outcomes_, (std::vector{ErrorCode::BROKER_NOT_AVAILABLE, ErrorCode::NETWORK_EXCEPTION}));
  ask();
  EXPECT_EQ(channel_.in_flight.at(0).api_key, api_versions);
}

TEST_F(PeersTest, a_malformed_response_is_a_network_error_and_nothing_completes_after_stop) {
  ask();
  ask();
  channel_.offer(list_offsets, {1, 10});
  channel_.complete(Bytes{1});
  peers_.stop();
  channel_.respond(wire::ListOffsetsResponse{});
  EXPECT_EQ(outcomes_, std::vector{ErrorCode::NETWORK_EXCEPTION});
}

}  // namespace peers_test
}  // namespace castellan::coordinator
