// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// How a broker reaches the active controller, with a real quorum.

#include <gtest/gtest.h>
#include <spdlog/spdlog.h>

#include "protocol/wire/messages/create_topics_request.h"
#include "protocol/wire/messages/create_topics_response.h"
#include "sim/cluster/cluster.h"

namespace castellan::sim::cluster {
namespace controller_access_test {

using std::chrono::milliseconds;
using std::chrono::seconds;

class ControllerAccess : public testing::Test, public io::Loop {
 protected:
  void SetUp() override {
    spdlog::set_level(spdlog::level::off);
    cluster.start_all();
    ASSERT_TRUE(becomes_healthy());
  }
  void TearDown() override { spdlog::set_level(level); }
  bool becomes_healthy() {
    return environment.run_until([&] { return cluster.unhealthy_because().empty(); }, seconds(20));
  }
  Node& leader() {
    return (*std::ranges::find_if(cluster.controllers,
                                  [](const auto& each) { return each->node().metadata().view().active; }))
        ->node();
  }

  void post(Task task) override { environment.schedule.after({}, std::move(task)); }
  void wake_at(MonotonicTime due) override {
    if (due == MonotonicTime::never()) return;
    environment.schedule.after(due - environment.schedule.now(),
                               [this] { forwarder->tick(environment.schedule.now()); });
  }

  // Forwards CreateTopics from that node with a request.timeout.ms of 30 s: the error, and how long it took.
  std::pair<ErrorCode, Duration> create_topic(Node& from, int32_t timeout_ms) {
    forwarder.emplace(
        from.metadata(), *this, environment.network.channel(from.id()), [](const io::Endpoint&) {}, from.clock(),
        node::ActiveController::Limits{seconds(30), seconds(30)});
    wire::CreateTopicsRequest request{.topics = {{.name = "topic", .num_partitions = 1, .replication_factor = 1}},
                                      .timeout_ms = timeout_ms};
    const MonotonicTime begun = environment.schedule.now();
    std::optional<ErrorCode> error;
    forwarder->ask<wire::CreateTopicsResponse>(request, 7,
                                               [&](const auto& response) {
                                                 EXPECT_FALSE(error) << "a second response";
                                                 error =
                                                     static_cast<ErrorCode>(response.value().topics.at(0).error_code);
                                               },
                                               {.principal = "User:admin"});
    EXPECT_TRUE(environment.run_until([&] { return error.has_value(); }, seconds(40)));
    const Duration took = environment.schedule.now() - begun;
    environment.run_for(seconds(10));
    return {error.value(), took};
  }

  const spdlog::level::level_enum level = spdlog::get_level();
  Environment environment{1, Plan{.controllers = 3, .brokers = 1}, nullptr};
  Cluster cluster{environment};
  std::optional<node::ActiveController> forwarder;
};

TEST_F(ControllerAccess, without_a_majority_a_forwarded_request_ends_at_its_own_timeout) {
  cluster.controllers[0]->node().kill();
  cluster.controllers[1]->node().kill();
  const auto [error, took] = create_topic(cluster.broker(1).node(), 3000);
  EXPECT_EQ(error, ErrorCode::REQUEST_TIMED_OUT);
  EXPECT_GE(took, seconds(3));
  EXPECT_LT(took, milliseconds(3200));
}

TEST_F(ControllerAccess, a_request_to_the_own_controller_ends_at_its_timeout_too) {
  Node& own = leader();
  own.pause_until(environment.schedule.now() + seconds(6));
  const auto [error, took] = create_topic(own, 3000);
  EXPECT_EQ(error, ErrorCode::REQUEST_TIMED_OUT);
  EXPECT_LT(took, milliseconds(3200));
}

TEST_F(ControllerAccess, a_timeout_that_is_too_short_for_a_commit_does_not_fail_the_request) {
  environment.network.weather = {.slow = 1, .slowest = milliseconds(20)};
  EXPECT_EQ(create_topic(cluster.broker(1).node(), 1).first, ErrorCode::NONE);
}

TEST_F(ControllerAccess, a_request_without_a_timeout_is_retried_for_request_timeout_ms) {
  for (const auto& controller : cluster.controllers) controller->node().kill();
  const auto [error, took] = create_topic(cluster.broker(1).node(), 0);
  EXPECT_EQ(error, ErrorCode::REQUEST_TIMED_OUT);
  EXPECT_GE(took, seconds(30));
}

// quorum-state still names the leader, and no voter set says where it is.
TEST_F(ControllerAccess, a_broker_that_has_lost_its_unsynced_metadata_log_registers_with_the_same_leader) {
  BrokerMachine& broker = cluster.broker(1);
  broker.kill();
  broker.node().crash(nullptr);
  broker.start();
  EXPECT_TRUE(becomes_healthy()) << cluster.unhealthy_because();
}

}  // namespace controller_access_test
}  // namespace castellan::sim::cluster
