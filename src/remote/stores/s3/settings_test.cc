// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/stores/s3/settings.h"

#include <gtest/gtest.h>

#include "remote/stores/test_transport.h"

namespace castellan::stores::settings_test {

using Values = std::map<std::string, std::string>;

Result<S3Settings> parse(Values values, Values variables = {}) {
  values.insert({{"s3.bucket.name", "logs"}, {"s3.region", "eu-west-1"}});
  Properties properties(values, "p.");
  return parse_s3_settings(properties, environment_of(std::move(variables)));
}

std::string url(Values values, Values variables = {}) {
  return parse(std::move(values), std::move(variables)).value().bucket_url.text();
}

TEST(S3Settings, BucketIsInTheHostWhereThatCanWork) {
  EXPECT_EQ(url({}), "https://logs.s3.eu-west-1.amazonaws.com");
  EXPECT_EQ(url({{"s3.region", "cn-north-1"}}), "https://logs.s3.cn-north-1.amazonaws.com.cn");
  EXPECT_EQ(url({{"s3.bucket.name", "a.b.c"}}), "https://s3.eu-west-1.amazonaws.com/a.b.c");
  EXPECT_EQ(url({{"s3.endpoint.url", "http://store:9000/"}}), "http://logs.store:9000");
  EXPECT_EQ(url({{"s3.endpoint.url", "http://127.0.0.1:9000/"}}), "http://127.0.0.1:9000/logs");
  EXPECT_EQ(url({{"s3.endpoint.url", "http://store/s3"}, {"s3.path.style.access.enabled", "True "}}),
            "http://store/s3/logs");
  EXPECT_EQ(url({}, {{"AWS_ENDPOINT_URL", "http://all"}, {"AWS_ENDPOINT_URL_S3", "http://own"}}), "http://logs.own");
}

TEST(S3Settings, EndpointFollowsThePartitionAndTheSwitchesOfTheSdk) {
  EXPECT_EQ(url({{"s3.region", "eusc-de-east-1"}}), "https://logs.s3.eusc-de-east-1.amazonaws.eu");
  EXPECT_EQ(url({{"s3.region", "us-isob-east-1"}}), "https://logs.s3.us-isob-east-1.sc2s.sgov.gov");
  Values variables{{"AWS_USE_FIPS_ENDPOINT", "TRUE"}};
  const auto sts = [&](const char* region) { return service_endpoint(environment_of(variables), "sts", region)->host; };
  EXPECT_EQ(sts("us-east-2"), "sts-fips.us-east-2.amazonaws.com");
  EXPECT_EQ(sts("us-gov-west-1"), "sts.us-gov-west-1.amazonaws.com");
  variables["AWS_USE_DUALSTACK_ENDPOINT"] = "true";
  EXPECT_EQ(url({}, variables), "https://logs.s3-fips.dualstack.eu-west-1.amazonaws.com");
  variables["aws.useFipsEndpoint"] = "false";
  EXPECT_EQ(sts("us-east-2"), "sts.us-east-2.api.aws");
}

TEST(S3Settings, ArnIsRefusedByName) {
  EXPECT_ERROR(parse({{"s3.bucket.name", "arn:aws:s3:eu-west-1:1:accesspoint/a"}}), INVALID_CONFIG, "an ARN is not");
}

TEST(S3Settings, InvalidValueIsRefusedWithItsKey) {
  for (const auto& [key, value] :
       std::vector<std::pair<std::string, std::string>>{{"s3.bucket.name", ""},
                                                        {"s3.bucket.name", "s3://logs"},
                                                        {"s3.region", " "},
                                                        {"s3.endpoint.url", "store:9000"},
                                                        {"s3.endpoint.url", "http://store/?a"},
                                                        {"s3.path.style.access.enabled", "yes"},
                                                        {"s3.storage.class", "standard"},
                                                        {"s3.storage.class", "GLACIER"},
                                                        {"s3.multipart.upload.part.size", "5242879"},
                                                        {"s3.api.call.timeout", "0"},
                                                        {"s3.api.call.attempt.timeout", "5s"},
                                                        {"aws.credentials.provider.class", "com.example.Provider"}}) {
    EXPECT_ERROR(parse({{key, value}}), INVALID_CONFIG, "p." + key + ": ");
  }
}

TEST(S3Settings, CredentialsHaveOneSource) {
  EXPECT_ERROR(parse({{"aws.access.key.id", "id"}}), INVALID_CONFIG, "p.aws.secret.access.key");
  EXPECT_ERROR(parse({{"aws.session.token", "token"}}), INVALID_CONFIG, "p.aws.access.key.id");
  EXPECT_ERROR(parse({{"aws.access.key.id", "id"}, {"aws.secret.access.key", "s"}, {"aws.credentials.file", "/f"}}),
               INVALID_CONFIG, "only one");
  const std::string name = "software.amazon.awssdk.auth.credentials.ContainerCredentialsProvider";
  EXPECT_EQ(parse({{"aws.credentials.provider.class", name}})->credentials.kind, CredentialSettings::Kind::container);
}

}  // namespace castellan::stores::settings_test
