// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/controller/test_unclean_recovery.h"

namespace castellan::controller {
namespace outdated_reports_test {

using namespace std::chrono_literals;

class OutdatedReports : public unclean_recovery_test::UncleanRecoveryTest {};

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

INSTANTIATE_TEST_SUITE_P(Elr, OutdatedReports, testing::Bool());

}  // namespace outdated_reports_test
}  // namespace castellan::controller
