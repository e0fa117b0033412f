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
