// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/stores/s3/signature.h"

#include <gtest/gtest.h>

namespace castellan::stores::signature_test {

// The examples of Amazon's "Signature Calculations for the Authorization Header", with their documented keys.
std::string signature_of(std::string_view url, Headers headers) {
  HttpRequest request{.url = *parse_url(url), .headers = std::move(headers)};
  sign(request, {"example", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"}, "us-east-1",
       *parse_iso_time("2013-05-24T00:00:00Z"));
  const std::string& header = request.headers.at("authorization");
  return header.substr(header.rfind('=') + 1);
}

TEST(Signature, MatchesTheDocumentedExamples) {
  const std::string bucket = "https://examplebucket.s3.amazonaws.com/";
  EXPECT_EQ(signature_of(bucket + "test.txt", {{"range", "bytes=0-9"}}),
            "f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41");
  EXPECT_EQ(signature_of(bucket + query_text({{"lifecycle", ""}}), {}),
            "fea454ca298b7da1c68078a5d1bdbfbbe0d65c699e0f91ac7a200a0136783543");
  EXPECT_EQ(signature_of(bucket + query_text({{"prefix", "J"}, {"max-keys", "2"}}), {}),
            "34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7");
}

TEST(Signature, BodyWithAChecksumIsNotHashed) {
  HttpRequest request{.method = "PUT", .headers = {{"content-md5", "x"}}, .body = std::make_shared<Bytes>(9)};
  sign(request, {"id", "secret", "token"}, "region", {});
  EXPECT_EQ(request.headers.at("x-amz-content-sha256"), "UNSIGNED-PAYLOAD");
  EXPECT_TRUE(request.headers.at("authorization")
                  .contains("SignedHeaders=content-md5;host;x-amz-content-sha256;x-amz-date;x-amz-security-token,"));
}

TEST(Signature, ChecksumsHaveTheirCheckValues) {
  EXPECT_EQ(checksum_of(Checksum::crc32c, as_bytes("123456789")), "4waSgw==");
  EXPECT_EQ(checksum_of(Checksum::md5, {}), "1B2M2Y8AsgTpgAmY7PhCfg==");
}

}  // namespace castellan::stores::signature_test
