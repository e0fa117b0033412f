// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/membership/load_reporter.h"

#include <gtest/gtest.h>

#include "broker/testing/test_broker.h"
#include "protocol/wire/codec.h"
#include "protocol/wire/messages/broker_heartbeat_request.h"
#include "protocol/wire/messages/broker_heartbeat_response.h"

namespace castellan::broker {
namespace load_reporter_test {

using namespace std::chrono_literals;
using Reports = std::vector<wire::LoadReport>;

// A broker whose controller has a balancer.
struct ReportingBroker : TestBroker {
  explicit ReportingBroker(config::ConfigMap settings = {}) : TestBroker(std::move(settings)) {
    start();
    controller.on_call = [this](const io::ControllerRequest& request) -> Result<Bytes> {
      if (request.api_key != wire::BrokerHeartbeatRequest::info().key || is_unreachable)
        return fail(ErrorCode::NOT_CONTROLLER, "no response");
      const auto heartbeat = wire::decode_exactly<wire::BrokerHeartbeatRequest>(request.api_version, request.body);
      if (const auto report = wire::decode_load_report(heartbeat->unknown_tagged_fields).value()) {
        reports.push_back(*report);
        wants_listing = wants_listing && !report->begins_listing;
      }
      wire::BrokerHeartbeatResponse response{.is_caught_up = true, .is_fenced = false};
      if (is_on) response.unknown_tagged_fields.push_back(wire::encode_load_request({2000, wants_listing}));
      return wire::encode_to_bytes(response, request.api_version);
    };
  }
  Reports after_interval() {
    pass(2s);
    return std::exchange(reports, {});
  }

  Reports reports;
  bool is_on = true;
  bool wants_listing = true;
  bool is_unreachable = false;
};

TEST(LoadReporter, lists_all_replicas_and_then_reports_only_changes_while_it_is_asked) {
  ReportingBroker test;
  const TopicId topic = test.create_topic("t", 2);
  test.produce("t", 1);
  const wire::LoadReport listing = test.after_interval().at(0);
  const int64_t batch = listing.used_bytes;
  EXPECT_TRUE(listing.begins_listing && listing.ends_listing && batch > 0 && listing.free_bytes > 0);
  using Loads = std::vector<wire::ReplicaLoad>;
  EXPECT_EQ(listing.replicas, (Loads{{{topic, 0}, batch, -1}, {{topic, 1}, 0, -1}}));
  test.after_interval();
  EXPECT_EQ(test.after_interval().at(0).replicas, Loads());
  test.produce("t", 2);
  test.produce("t", 3);
  EXPECT_EQ(test.after_interval().at(0).replicas, (Loads{{{topic, 0}, 3 * batch, batch}}));
  EXPECT_EQ(test.after_interval().at(0).replicas, (Loads{{{topic, 0}, 3 * batch, 0}}));
  test.wants_listing = true;
  EXPECT_EQ(test.after_interval().at(0).replicas.size(), 2);
  test.is_on = false;
  EXPECT_EQ(test.after_interval(), Reports());
}

TEST(LoadReporter, the_write_rate_counts_what_retention_has_removed_from_the_size) {
  ReportingBroker test({{"log.retention.check.interval.ms", "1000"}, {"log.initial.task.delay.ms", "0"}});
  test.create_topic("t", 1, {{"internal.segment.bytes", "100"}, {"retention.bytes", "300"}, {"retention.ms", "-1"}});
  wire::ReplicaLoad load;
  for (int round = 0; round < 10; ++round) {
    test.produce("t", 1);
    test.produce("t", 1);
    const wire::LoadReport report = test.after_interval().at(0);
    if (!report.replicas.empty()) load = report.replicas.front();
  }
  EXPECT_LT(load.bytes, 600);
  EXPECT_GT(load.bytes_per_second, 60);
}

TEST(LoadReporter, a_new_replica_has_no_size_and_fails_when_its_disk_is_nearly_full) {
  ReportingBroker test;
  const TopicId topic = test.create_topic("t", 1);
  test.produce("t", 1);
  wire::PartitionChangeRecord change{.partition_id = 0, .topic_id = topic.value, .leader = 2};
  change.isr = std::vector{2};
  change.replicas = std::vector{1, 2};
  change.adding_replicas = std::vector{1};
  change.directories = {{test_directory, Uuid{5, 5}}};
  test.apply(change, 1);
  test.publish();
  EXPECT_TRUE(test.after_interval().at(0).replicas.empty());
  test.files->set_capacity(1);
  EXPECT_TRUE(test.after_interval().at(0).replicas.at(0).has_failed);
  test.apply(wire::PartitionChangeRecord{.partition_id = 0, .topic_id = topic.value, .leader = -1}, 0);
  test.publish();
  EXPECT_TRUE(test.after_interval().at(0).replicas.empty());
}

TEST(LoadReporter, a_long_listing_takes_several_heartbeats_and_survives_a_lost_one) {
  ReportingBroker test;
  test.create_topic("t", LoadReporter::replicas_per_report + 1);
  auto respond = test.controller.on_call;
  int calls = 0;
  test.controller.on_call = [&](const io::ControllerRequest& request) {
    test.is_unreachable = request.api_key == wire::BrokerHeartbeatRequest::info().key && ++calls == 3;
    return respond(request);
  };
  const wire::LoadReport first = test.after_interval().at(0);
  EXPECT_TRUE(first.begins_listing && !first.ends_listing);
  const wire::LoadReport second = test.after_interval().at(0);
  EXPECT_TRUE(!second.begins_listing && second.ends_listing);
  EXPECT_EQ(second.replicas.size(), 1);
}

}  // namespace load_reporter_test
}  // namespace castellan::broker
