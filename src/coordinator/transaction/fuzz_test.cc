// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include <gtest/gtest.h>

#include "coordinator/transaction/fuzz_driver.h"

namespace castellan::transaction {
namespace fuzz_test {

TEST(TransactionFuzz, no_sequence_of_requests_reaches_a_check_or_stays_without_a_response) {
  const char* given = std::getenv("FUZZ_SEEDS");
  auto counts = runtime::run_seeds<FuzzDriver>(given ? std::stoull(given) : 300, 4000);
  for (const char* what : {"roll-backs", "failovers", "markers"}) EXPECT_GT(counts[what], 20U) << what;
}

}  // namespace fuzz_test
}  // namespace castellan::transaction
