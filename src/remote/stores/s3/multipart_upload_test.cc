// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/stores/s3/test_store.h"

namespace castellan::stores::multipart_upload_test {

const HttpResponse created =
    respond(200, "<InitiateMultipartUploadResult><UploadId>u+</UploadId></InitiateMultipartUploadResult>");
const HttpResponse completed = respond(200, " \n<?xml version='1.0'?><CompleteMultipartUploadResult/>");

HttpResponse stored(const std::string& etag) { return respond(200, "", {{"etag", etag}}); }

struct S3Upload : ScriptedS3 {
  Result<Bytes> add(std::string_view part) {
    if (!upload) upload = store().begin_upload("k");
    return net.result_of<Bytes>([&](const auto& done) { upload->add_part(to_bytes(part), done); });
  }
  Result<void> complete() {
    return net.result_of<void>([&](const auto& done) { upload->complete(done); });
  }
  void drop() {
    upload.reset();
    net.run();
  }

  std::shared_ptr<io::ObjectUpload> upload;
};

TEST_F(S3Upload, PartsJoinInTheOrderOfTheCalls) {
  settings.uses_only_md5 = false;
  script({s3_error(400, "BadDigest"), respond(200)});
  ASSERT_TRUE(put());
  script({created, std::nullopt, stored("\"two\""), completed});
  upload = store().begin_upload("k");
  upload->add_part(to_bytes("123456789"), [](const Result<Bytes>& part) { EXPECT_EQ(part, to_bytes("123456789")); });
  EXPECT_TRUE(add(""));
  std::exchange(net.held, {}).at(0)(stored("<one>"));
  EXPECT_TRUE(complete());
  drop();
  ASSERT_EQ(net.lines(), (Lines{"POST /b/k?uploads=", "PUT /b/k?partNumber=1&uploadId=u%2B",
                                "PUT /b/k?partNumber=2&uploadId=u%2B", "POST /b/k?uploadId=u%2B"}));
  EXPECT_EQ(net.requests[0].headers.at("x-amz-checksum-algorithm"), "CRC32C");
  EXPECT_TRUE(
      as_text(*net.requests[3].body)
          .contains("<PartNumber>1</PartNumber><ETag>&lt;one&gt;</ETag><ChecksumCRC32C>4waSgw==</ChecksumCRC32C>"
                    "</Part><Part><PartNumber>2</PartNumber><ETag>\"two\"</ETag>"));
}

TEST_F(S3Upload, StoreThatRefusesCrcOnlyInPartsGetsMd5ForThem) {
  settings.uses_only_md5 = false;
  script({s3_error(400, "BadDigest"), respond(200)});
  ASSERT_TRUE(put());
  for (const auto& refusal : {s3_error(503, "ServiceUnavailable"), s3_error(400, "InvalidArgument")}) {
    script({created, refusal});
    EXPECT_FALSE(add("part"));
    EXPECT_TRUE(net.requests[1].headers.contains("x-amz-checksum-crc32c"));
    drop();
  }
  script({created, stored("one")});
  EXPECT_TRUE(add("part"));
  EXPECT_TRUE(net.requests[1].headers.contains("content-md5"));
}

TEST_F(S3Upload, ErrorInsideASuccessfulResponseIsAFailure) {
  script({created, stored("e"), s3_error(200, "InternalError"), respond(200, "   "), completed});
  EXPECT_TRUE(add("1") && complete());
  EXPECT_EQ(net.requests.size(), 5U);
  drop();

  script({created, stored("e"), s3_error(200, "InternalError")});
  ASSERT_TRUE(add("1"));
  EXPECT_ERROR(complete(), KAFKA_STORAGE_ERROR, "InternalError");
  drop();
  EXPECT_EQ(net.lines().back(), "DELETE /b/k?uploadId=u%2B");
}

TEST_F(S3Upload, UploadWithAFailedPartIsAbortedAndNeverCompleted) {
  script({created, stored("e"), respond(200), respond(204)});
  ASSERT_TRUE(add("1"));
  EXPECT_ERROR(add("2"), KAFKA_STORAGE_ERROR, "part 2");
  EXPECT_FALSE(add("3"));
  EXPECT_FALSE(complete());
  drop();
  ASSERT_EQ(net.requests.size(), 4U);
  EXPECT_EQ(net.lines().back(), "DELETE /b/k?uploadId=u%2B");
}

TEST_F(S3Upload, AbortWaitsForThePartsInFlight) {
  script({created, std::nullopt, respond(204)});
  std::ignore = add("1");
  drop();
  EXPECT_EQ(net.requests.size(), 2U);
  std::exchange(net.held, {}).at(0)(stored("e"));
  net.run();
  EXPECT_EQ(net.lines().back(), "DELETE /b/k?uploadId=u%2B");
}

TEST_F(S3Upload, FailedCreationFailsTheParts) {
  script({s3_error(404, "NoSuchBucket")});
  EXPECT_ERROR(add("1"), KAFKA_STORAGE_ERROR, "NoSuchBucket");
  drop();
  EXPECT_EQ(net.requests.size(), 1U);
}

TEST_F(S3Upload, UploadWithoutPartsMakesAnEmptyObject) {
  script({created, stored("e"), completed});
  upload = store().begin_upload("k");
  EXPECT_TRUE(complete());
}

TEST_F(S3Upload, UploadMayOutliveItsStore) {
  script({created, stored("e")});
  ASSERT_TRUE(add("1"));
  made.reset();
  EXPECT_ERROR(add("2"), UNKNOWN_SERVER_ERROR, "has not run");
}

}  // namespace castellan::stores::multipart_upload_test
