// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A TieredTest in which follower 2 lacks records that leader 1 has on its disk, and misses the end of tiering.

#pragma once

#include "broker/testing/test_tiered_cluster.h"

namespace castellan::broker {

class LateFollowerTest : public TieredTest {
 protected:
  // All replicas are in sync. The local log of broker 1 starts at offset 1, and that of broker 2 at offset 3.
  void begin_with_late_follower(const std::vector<int32_t>& replicas = {1, 2}) {
    begin(replicas, {{"local.retention.bytes", "200"}}, broker_settings_);
    leave_out(2);
    write_segments({"a", "b", "c"});
    ASSERT_TRUE(eventually([&] { return log(1).local().start_offset() == 1 && list_offset(1, -6) == 3; }));
    cluster_->reconnect(2);
    ASSERT_TRUE(eventually([&] { return cluster_->isr("t").size() == replicas.size(); }));
    ASSERT_EQ(log(2).segments().first_offset(), 3);
  }
  void disable_tiering() {
    cluster_->set_config("t", "remote.log.delete.on.disable", "true");
    cluster_->set_config("t", "remote.storage.enable", "false");
    cluster_->run_for(std::chrono::seconds(20));
  }
  void enable_tiering_without_uploads() {
    cluster_->set_config("t", "remote.log.copy.disable", "true");
    cluster_->set_config("t", "local.retention.bytes", "-1");
    cluster_->set_config("t", "remote.storage.enable", "true");
  }
  // Broker 2 learns of the disabling too late for the leader to take its start. The ISR needs it: broker 3 is away.
  void begin_with_needed_follower(const std::vector<int32_t>& replicas = {1, 2, 3},
                                  const std::string& unclean = "false") {
    begin_with_late_follower(replicas);
    cluster_->set_config("t", "min.insync.replicas", "2");
    cluster_->set_config("t", "unclean.leader.election.enable", unclean);
    for (const int32_t follower : {2, 3}) cluster_->cut_off(follower);
    cluster_->elect("t", 1, {1, 2});
    disable_tiering();
    cluster_->reconnect(2);
    ASSERT_TRUE(eventually([&] { return !cluster_->partition(2, "t").offline() && log(2).log_start_offset() == 1; }));
  }
  bool has_copied_from(int64_t offset) {
    return eventually([&] {
      const auto& follower = cluster_->partition(2, "t");
      return !follower.offline() && log(2).log_start_offset() == offset && follower.damage().empty() &&
             !follower.replica().has_resigned() && std::ranges::count(cluster_->isr("t"), 2) == 1;
    });
  }
  void expect_after_election(const Values& values) {
    cluster_->elect("t", 2, {1, 2});
    cluster_->run_for(std::chrono::seconds(5));
    EXPECT_EQ(consume(2), values);
    EXPECT_EQ(log(1).log_start_offset(), log(2).log_start_offset());
  }

  config::ConfigMap broker_settings_{{"follower.fetch.last.tiered.offset.enable", "true"}};
};

}  // namespace castellan::broker
