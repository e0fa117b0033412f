// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/controller/test_unclean_recovery.h"

namespace castellan::controller {
namespace outdated_reports_test {

using namespace std::chrono_literals;

class OutdatedReports : public unclean_recovery_test::UncleanRecoveryTest {
 protected:
  void expect_refused_registration(int32_t id) {
    EXPECT_EQ(cluster_.register_broker(TestCluster::registration_of(id, ++incarnation_)).error_code,
              static_cast<int16_t>(ErrorCode::DUPLICATE_BROKER_REGISTRATION));
  }
};

TEST_P(OutdatedReports, a_registration_does_not_elect_by_the_report_of_the_previous_process) {
  stop_all();
  start_with(1, 90);
  start_with(2, 80);
  send(3, {report_of(50)}, true);
  pass(10s, {1, 2});
  restart(3);
  EXPECT_EQ(leader(), -1) << "an operator may have restored the folder";
  report(3, 100);
  EXPECT_EQ(leader(), 3);
}

TEST_P(OutdatedReports, an_election_waits_for_a_broker_whose_registration_is_refused) {
  stop_all();
  start_with(1, 50);
  start_with(2, 50);
  expect_refused_registration(2);
  start_with(3, 50);
  EXPECT_EQ(leader(), -1) << "an operator may have restored the folder of broker 2";
  pass(10s, {1, 3});
  start_with(2, 100);
  EXPECT_EQ(leader(), 2);
}

TEST_P(OutdatedReports, a_better_log_is_awaited_without_limit_after_a_refused_registration) {
  stop_all();
  start_with(1, 50);
  start_with(2, 100);
  expect_refused_registration(2);
  pass(10s, {1});
  start_with(3, 50);
  pass(60s, {1, 3});
  EXPECT_EQ(leader(), -1);
}

TEST_P(OutdatedReports, other_processes_with_the_same_node_id_do_not_extend_the_timeout) {
  stop_all();
  start_with(3, 50);
  for (int second = 0; second < 35 && leader() == -1; ++second) {
    expect_refused_registration(3);
    pass(1s, {3});
    report(3, 50);
  }
  EXPECT_EQ(leader(), 3);
}

INSTANTIATE_TEST_SUITE_P(Elr, OutdatedReports, testing::Bool());

}  // namespace outdated_reports_test
}  // namespace castellan::controller
