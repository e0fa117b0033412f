// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The fixture of the tests in which a controller compares the logs that brokers report. One thread.

#pragma once

#include <gtest/gtest.h>

#include "metadata/controller/test_cluster.h"
#include "protocol/wire/log_reports.h"
#include "protocol/wire/messages/assign_replicas_to_dirs_request.h"
#include "protocol/wire/messages/assign_replicas_to_dirs_response.h"
#include "protocol/wire/messages/elect_leaders_request.h"

namespace castellan::controller {
namespace unclean_recovery_test {

using namespace std::chrono_literals;
using wire::LogCondition;

constexpr int64_t new_disk = -1;

// Topic t has the replicas 1, 2 and 3. The parameter says whether ELR is enabled.
class UncleanRecoveryTest : public testing::TestWithParam<bool> {
 protected:
  UncleanRecoveryTest()
      : cluster_({{"metadata.version", 33}, {"eligible.leader.replicas.version", GetParam() ? 1 : 0}},
                 {{"metadata.max.idle.interval.ms", "0"}}) {
    for (const int32_t id : {1, 2, 3}) cluster_.add_broker(id);
    cluster_.create_assigned("t", {{1, 2, 3}});
  }

  int32_t leader() const { return cluster_.partition("t").leader().value; }

  // Broker 3 is the last leader.
  void stop_all() {
    for (const int32_t id : {1, 2, 3}) send(id, {}, true);
    pass(10s);
  }
  void restart(int32_t id, bool can_report = true, std::optional<Uuid> directory = {}, bool is_clean = false) {
    auto request = TestCluster::registration_of(id, ++incarnation_);
    if (can_report) request.unknown_tagged_fields.push_back(wire::encode_log_reports({}));
    if (directory) request.log_dirs = {*directory};
    if (is_clean) request.previous_broker_epoch = cluster_.heartbeat_of(id).broker_epoch;
    ASSERT_EQ(cluster_.register_broker(request).error_code, 0);
  }
  wire::LogReport report_of(int64_t end) const {
    return {.partition = {cluster_.image.topics.by_name("t")->id, 0},
            .leader_epoch = cluster_.partition("t").leader_epoch().value,
            .condition = end == new_disk ? LogCondition::replaced : LogCondition::intact,
            .end = end == new_disk ? wire::LogEnd{} : wire::LogEnd{.last_epoch = 0, .offset = end}};
  }
  wire::BrokerHeartbeatResponse send(int32_t id, const std::vector<wire::LogReport>& reports, bool fenced = false) {
    auto request = cluster_.heartbeat_of(id);
    request.want_fence = fenced;
    request.unknown_tagged_fields.push_back(wire::encode_log_reports(reports));
    return cluster_.heartbeat(request);
  }
  void report(int32_t id, int64_t end) { send(id, {report_of(end)}); }
  void start_with(int32_t id, int64_t end) {
    restart(id);
    report(id, end);
  }
  // These brokers send heartbeats without reports meanwhile.
  void pass(std::chrono::milliseconds time, const Ids& alive = {}) {
    for (; time > 0ms; time -= 500ms) {
      cluster_.advance(500ms);
      for (const int32_t id : alive) send(id, {});
      cluster_.tick();
    }
  }
  void fail_over() {
    cluster_.controller.renounce();
    cluster_.controller.claim(cluster_.image, cluster_.now.monotonic);
  }
  void assign(int32_t id, Uuid directory) {
    wire::AssignReplicasToDirsRequest request{.broker_id = id, .broker_epoch = cluster_.heartbeat_of(id).broker_epoch};
    request.directories.push_back(
        {.id = directory, .topics = {{.topic_id = cluster_.image.topics.by_name("t")->id.value, .partitions = {{}}}}});
    cluster_.call<wire::AssignReplicasToDirsResponse>(request);
  }
  bool force_is_postponed(Duration postponed_for) {
    wire::ElectLeadersRequest request{.election_type = 1};
    request.topic_partitions = {{{.topic = "t", .partitions = {0}}}};
    Context context = cluster_.context();
    context.postponed_for = postponed_for;
    cluster_.take(cluster_.controller.handle(Request::of(request, 2), context));
    return cluster_.last.is_postponed;
  }

  TestCluster cluster_;
  uint64_t incarnation_ = 1;
  const Uuid new_directory_{7000, 7};
};

}  // namespace unclean_recovery_test
}  // namespace castellan::controller
