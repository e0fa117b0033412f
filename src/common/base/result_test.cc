// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "common/base/result.h"

#include <gtest/gtest.h>

namespace castellan::result_test {

Result<> write_to_full_disk() { return fail(ErrorCode::KAFKA_STORAGE_ERROR, Cause::no_space, "{} is full", "/data"); }

TEST(Error, keeps_its_code_and_cause_when_it_gets_a_context) {
  EXPECT_EQ(write_to_full_disk().error().with_context("orders-0"),
            (Error{ErrorCode::KAFKA_STORAGE_ERROR, "orders-0: /data is full", Cause::no_space}));
}

TEST(Result, equals_a_result_with_the_same_value_or_error) {
  EXPECT_TRUE(Result<int>(3) == Result<long>(3));
  EXPECT_FALSE(Result<int>(3) == Result<long>(4));
  EXPECT_TRUE(write_to_full_disk() == write_to_full_disk());
  EXPECT_FALSE(write_to_full_disk() == Result<>());
}

}  // namespace castellan::result_test
