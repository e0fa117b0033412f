// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include <gtest/gtest.h>

#include "common/base/planted_fault.h"
#include "coordinator/group/fuzzing/driver.h"

namespace castellan::group {
namespace fuzz_test {

TEST(GroupFuzz, no_sequence_of_requests_reaches_a_check_or_stays_without_a_response) {
  const char* given = std::getenv("FUZZ_SEEDS");
  auto counts = runtime::run_seeds<FuzzDriver>(given ? std::stoull(given) : 300, 6000);
  for (const char* what : {"roll-backs", "failovers", "static leaders replaced", "consumer assignments",
                           "share assignments", "streams assignments"})
    EXPECT_GT(counts[what], 20U) << what;
}

TEST(GroupFuzz, finds_a_static_member_that_is_told_of_an_outdated_generation) {
  const ScopedFault fault(Fault::join_protocol_unchecked);
  EXPECT_DEATH(runtime::run_seeds<FuzzDriver>(1000, 6000), "protocol");
}

}  // namespace fuzz_test
}  // namespace castellan::group
