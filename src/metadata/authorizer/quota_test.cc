// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/authorizer/quota.h"

#include <gtest/gtest.h>

namespace castellan::security {
namespace quota_test {

using namespace std::chrono_literals;

TEST(Quota, TheMostSpecificEntityCounts) {
  const image::QuotaEntity::value_type user{"user", "a"}, users{"user", std::nullopt}, client{"client-id", "c"},
      clients{"client-id", std::nullopt};
  const std::vector<image::QuotaEntity> rising{{clients},       {client}, {users},         {users, clients},
                                               {users, client}, {user},   {user, clients}, {user, client}};
  image::Image image;
  double limit = 0;
  for (const auto& entity : rising) {
    image.client_quotas.set(entity, {{"rate", ++limit}});
    const Quota quota = quota_of(image, "rate", "User:a", "c").value();
    EXPECT_EQ(quota.limit, limit);
    EXPECT_EQ(quota.user.has_value(), entity.contains("user"));
    EXPECT_EQ(quota.client_id.has_value(), entity.contains("client-id"));
  }
  EXPECT_FALSE(quota_of(image, "other", "User:a", "c"));
}

TEST(QuotaMeter, WhoWaitsAsToldGetsTheLimit) {
  for (const double piece : {10.0, 500.0}) {
    QuotaMeter meter(11, 1s);
    meter.limit = 1000;
    double all = 0;
    for (MonotonicTime now; now < MonotonicTime{} + 600s; now = now + 1ms + meter.delay(now)) {
      meter.add(now, piece);
      all += piece;
    }
    EXPECT_NEAR(all / 600, 1000, 100);
  }
}

TEST(QuotaMeter, WhatIsHeldBackDoesNotCountAndWhatNeverFitsComesAfterItsWait) {
  QuotaMeter meter(11, 1s);
  meter.limit = 1000;
  const MonotonicTime start;
  EXPECT_EQ(meter.try_add(start, 30'000), 20s);
  EXPECT_EQ(meter.per_second(start), 0);
  EXPECT_GT(meter.try_add(start + 19s, 30'000), 0s);
  EXPECT_EQ(meter.try_add(start + 20s, 30'000), 0s);
  EXPECT_GT(meter.try_add(start + 20s, 1), 0s);
  EXPECT_TRUE(meter.is_idle(start + 31s));
}

TEST(QuotaMeter, ARaisedQuotaShortensTheWaitOfWhatStillNeverFits) {
  QuotaMeter meter(11, 1s);
  meter.limit = 10;
  const MonotonicTime start;
  EXPECT_EQ(meter.try_add(start, 30'000), 2990s);
  meter.limit = 1000;
  EXPECT_EQ(meter.try_add(start, 30'000), 20s);
  EXPECT_EQ(meter.try_add(start + 20s, 30'000), 0s);
}

}  // namespace quota_test
}  // namespace castellan::security
