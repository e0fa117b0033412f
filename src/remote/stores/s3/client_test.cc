// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/stores/s3/client.h"

#include "remote/stores/s3/test_store.h"

namespace castellan::stores::client_test {

using namespace std::chrono_literals;
using S3Retries = ScriptedS3;

TEST_F(S3Retries, TransientFailuresAreRetried) {
  script({fail(ErrorCode::KAFKA_STORAGE_ERROR, "reset"), s3_error(500, "InternalError"), s3_error(400, "BadDigest"),
          respond(200)});
  EXPECT_TRUE(put());
  EXPECT_GE(net.elapsed, 350ms);
}

TEST_F(S3Retries, AttemptsAreBounded) {
  script({respond(503, "<html>down</html>")});
  EXPECT_ERROR(put(), KAFKA_STORAGE_ERROR, "cannot upload s3://b/k at store: HTTP status 503");
  EXPECT_EQ(net.requests.size(), 4U);
  EXPECT_LT(net.elapsed, 1s);
}

TEST_F(S3Retries, PermanentFailuresAreNotRetried) {
  script({s3_error(403, "AccessDenied")});
  EXPECT_ERROR(put(), KAFKA_STORAGE_ERROR, "403, AccessDenied: why");
  EXPECT_EQ(net.requests.size(), 1U);
  script({s3_error(301, "PermanentRedirect", {{"x-amz-bucket-region", "elsewhere"}})});
  EXPECT_ERROR(put(), KAFKA_STORAGE_ERROR, "s3.region is elsewhere");
}

TEST_F(S3Retries, ThrottlingWaitsLonger) {
  script({s3_error(503, "SlowDown"), respond(429, "", {{"retry-after", "7"}}), respond(200)});
  EXPECT_TRUE(put());
  EXPECT_GE(net.elapsed, 7500ms);
}

TEST_F(S3Retries, CallTimeoutBoundsAttemptsAndPauses) {
  settings.call_timeout = 3s;
  settings.attempt_timeout = 2s;
  script({respond(429, "", {{"retry-after", "2"}})});
  EXPECT_FALSE(put());
  ASSERT_EQ(net.requests.size(), 2U);
  EXPECT_EQ(net.requests[0].timeout, 2s);
  EXPECT_EQ(net.requests[1].timeout, 1s);
}

TEST_F(S3Retries, WrongClockIsCorrectedByTheStore) {
  script({s3_error(403, "RequestTimeTooSkewed", {{"date", "Fri, 24 May 2013 03:00:00 GMT"}}), respond(200)});
  EXPECT_TRUE(put() && put());
  EXPECT_EQ(net.requests.at(0).headers.at("x-amz-date"), "20130524T000000Z");
  EXPECT_EQ(net.requests.at(2).headers.at("x-amz-date"), "20130524T030000Z");
}

TEST_F(S3Retries, ExpiredTokenIsReplacedOnce) {
  script({s3_error(400, "ExpiredToken")});
  EXPECT_FALSE(put());
  ASSERT_EQ(net.requests.size(), 2U);
  EXPECT_EQ(net.requests[1].headers.at("x-amz-security-token"), "token-2");
}

TEST_F(S3Retries, MessageDoesNotRepeatCredentials) {
  script({respond(403, "<Error><Code>X</Code><Message>the-key-id the-secret\ntoken-1</Message></Error>")});
  EXPECT_ERROR(put(), KAFKA_STORAGE_ERROR, "X: [hidden] [hidden]?[hidden]");
}

TEST_F(S3Retries, WritesThatHangAreBoundedAndDoNotDelayReads) {
  net.server = [](const HttpRequest& request) {
    return request.method == "PUT" ? TestTransport::Reply()
                                   : respond(200, "", {{"content-length", "9"}, {"etag", "e"}});
  };
  std::vector<Result<void>> results;
  for (int i = 0; i < 100; ++i)
    store().put("k", {}, [&](Result<void> result) { results.push_back(std::move(result)); });
  EXPECT_EQ(head(), 9U);
  ASSERT_EQ(net.held.size(), S3Client::max_writes);

  net.elapsed += 3min;
  for (const auto& done : std::exchange(net.held, {})) done(fail(ErrorCode::KAFKA_STORAGE_ERROR, "stalled"));
  net.run();
  ASSERT_EQ(results.size(), 100U);
  EXPECT_ERROR(std::move(results.back()), KAFKA_STORAGE_ERROR, "timed out");
  script({respond(200)});
  EXPECT_TRUE(put());
}

}  // namespace castellan::stores::client_test
