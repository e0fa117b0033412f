// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/stores/make_store.h"
#include "remote/stores/s3/test_store.h"
#include "system/io/memory/memory_file_system.h"

namespace castellan::stores::s3_store_test {

using S3Objects = ScriptedS3;

HttpResponse range(std::string_view body, const std::string& text) {
  return respond(206, body, {{"content-range", text}});
}

HttpResponse uploads(std::string_view inner) {
  return respond(200, fmt::format("<ListMultipartUploadsResult>{}</ListMultipartUploadsResult>", inner));
}

HttpResponse objects(std::string_view inner) {
  return respond(200, fmt::format("<?xml version='1.0'?><ListBucketResult>{}</ListBucketResult>", inner));
}

TEST_F(S3Objects, PutHasItsChecksumAndStorageClass) {
  settings.storage_class = "STANDARD_IA";
  script({respond(200)});
  EXPECT_TRUE(put("a b/c=d"));
  EXPECT_EQ(net.lines(), Lines{"PUT /b/a%20b/c%3Dd"});
  EXPECT_EQ(net.requests[0].headers.at("content-md5"), "JfnnlDI7RTiF9RgfG2JNCw==");
  EXPECT_EQ(net.requests[0].headers.at("x-amz-storage-class"), "STANDARD_IA");
}

TEST_F(S3Objects, CrcIsUsedOnceTheStoreHasRejectedAWrongOne) {
  settings.uses_only_md5 = false;
  script({s3_error(503, "ServiceUnavailable"), respond(200), s3_error(400, "BadDigest"), respond(200)});
  EXPECT_TRUE(put() && put() && put());
  const std::string probe = "PUT /b/p/castellan/checksum-probe";
  ASSERT_EQ(net.lines(), (Lines{probe, "PUT /b/k", probe, "PUT /b/k", "PUT /b/k"}));
  EXPECT_TRUE(net.requests[3].headers.contains("content-md5"));
  EXPECT_EQ(net.requests[4].headers.at("x-amz-checksum-crc32c"), "4waSgw==");
}

TEST_F(S3Objects, StoreThatAcceptsAWrongCrcGetsMd5) {
  settings.uses_only_md5 = false;
  script({respond(200)});
  EXPECT_TRUE(put() && put());
  ASSERT_EQ(net.requests.size(), 4U);
  EXPECT_EQ(net.lines()[2], "DELETE /b/p/castellan/checksum-probe");
  EXPECT_TRUE(net.requests[3].headers.contains("content-md5"));
}

TEST_F(S3Objects, ProbeWhoseSignatureIsRefusedIsNotRepeated) {
  settings.uses_only_md5 = false;
  script({s3_error(403, "SignatureDoesNotMatch"), respond(200)});
  EXPECT_TRUE(put() && put());
  EXPECT_EQ(net.requests.size(), 3U);
}

TEST_F(S3Objects, GetReturnsOnlyTheRangeThatWasAskedFor) {
  script({range("345", "bytes 2-4/9")});
  EXPECT_EQ(get(2, 3), to_bytes("345"));
  EXPECT_EQ(net.requests[0].headers.at("range"), "bytes=2-4");
  EXPECT_ERROR(get(3, 3), KAFKA_STORAGE_ERROR, "bytes 2-4/9");
  EXPECT_ERROR(get(2, 4), KAFKA_STORAGE_ERROR, "bytes 2-4/9");
  script({range("89", "bytes 7-8/9")});
  EXPECT_EQ(get(7, UINT64_MAX), to_bytes("89"));
  EXPECT_EQ(net.requests[0].headers.at("range"), "bytes=7-");
  script({respond(200, "123", {{"content-length", "3"}, {"etag", "e"}})});
  EXPECT_EQ(get(0, 100), to_bytes("123"));
  EXPECT_EQ(get(1, 0), Bytes());
  EXPECT_FALSE(get(1, 100));
}

TEST_F(S3Objects, RangeBehindTheEndIsEmpty) {
  script({s3_error(416, "InvalidRange")});
  EXPECT_EQ(get(9, 1), Bytes());
  script({respond(403), s3_error(416, "InvalidRange")});
  EXPECT_EQ(head(), 0U);
}

TEST_F(S3Objects, PageOfAProxyIsNotAnObject) {
  script({respond(200, "page", {{"content-length", "4"}})});
  EXPECT_ERROR(get(0, 100), KAFKA_STORAGE_ERROR, "not an object");
  EXPECT_ERROR(head(), KAFKA_STORAGE_ERROR, "no size");
  const Headers html{{"content-length", "4"}, {"etag", "e"}, {"content-type", "text/html; a=b"}};
  HttpResponse ranged = respond(206, "page", html);
  ranged.headers["content-range"] = "bytes 0-3/4";
  for (const HttpResponse& page : {respond(200, "page", html), ranged}) {
    script({page});
    EXPECT_ERROR(get(0, 100), KAFKA_STORAGE_ERROR, "not a result of S3");
    EXPECT_ERROR(head(), KAFKA_STORAGE_ERROR, "not a result of S3");
  }
}

TEST_F(S3Objects, WriteWithAnErrorOrAPageInItsResponseIsRepeated) {
  const Headers html{{"content-type", "text/html"}};
  for (const HttpResponse& response : {s3_error(200, "InternalError"), respond(200, "page", html)}) {
    script({response});
    EXPECT_FALSE(put());
    EXPECT_FALSE(remove());
    script({response, respond(200, "", html)});
    EXPECT_TRUE(remove());
    EXPECT_EQ(net.requests.size(), 2U);
  }
  script({range("<Error/>", "bytes 0-7/9")});
  EXPECT_EQ(get(0, 8), to_bytes("<Error/>"));
}

TEST_F(S3Objects, OnlyNoSuchKeyMeansThatAnObjectIsAbsent) {
  script({s3_error(404, "NoSuchKey")});
  EXPECT_ERROR(get(0, 1), RESOURCE_NOT_FOUND, "s3://b/k");
  EXPECT_TRUE(remove());
  script({respond(404), s3_error(404, "NoSuchKey")});
  EXPECT_ERROR(head(), RESOURCE_NOT_FOUND, "s3://b/k");
  for (const auto& other : {s3_error(404, "NoSuchBucket"), respond(404, "<html>not here</html>")}) {
    script({respond(404), other});
    EXPECT_ERROR(head(), KAFKA_STORAGE_ERROR, "404");
    EXPECT_ERROR(get(0, 1), KAFKA_STORAGE_ERROR, "404");
    EXPECT_ERROR(remove(), KAFKA_STORAGE_ERROR, "404");
  }
}

TEST_F(S3Objects, OnlyTheCodeAccessDeniedIsADenial) {
  for (const auto& [code, cause] :
       {std::pair("AccessDenied", Cause::locked), {"KMS.AccessDeniedException", Cause::unspecified}}) {
    script({s3_error(403, code)});
    EXPECT_EQ(get(0, 1).error().cause, cause);
    EXPECT_EQ(head().error().cause, cause);
    const auto list = [&](const auto& done) { store().list("AccessDenied/", done); };
    EXPECT_EQ(net.result_of<std::vector<io::ObjectInfo>>(list).error().cause, cause);
  }
}

TEST_F(S3Objects, HeadNeedsASize) {
  script({respond(403), range("1", "bytes 0-0/9")});
  EXPECT_EQ(head(), 9U);
  script({respond(200)});
  EXPECT_ERROR(head(), KAFKA_STORAGE_ERROR, "no size");
}

TEST_F(S3Objects, EmptyKeyDoesNotDeleteTheBucket) {
  EXPECT_FALSE(remove(""));
  EXPECT_TRUE(net.requests.empty());
}

TEST_F(S3Objects, ListingFollowsThePagesOfObjectsAndUploads) {
  script({objects("<IsTruncated>true</IsTruncated><NextContinuationToken>t/=</NextContinuationToken><Contents>"
                  "<Key>p/a&amp;</Key><Size>3</Size><LastModified>1970-01-01T00:00:02.000Z</LastModified></Contents>"),
          objects("<Contents><Key>p/c</Key><Size>4</Size></Contents>"),
          uploads("<IsTruncated>true</IsTruncated><NextKeyMarker>p/a</NextKeyMarker>"
                  "<NextUploadIdMarker>0</NextUploadIdMarker>"),
          uploads("<Upload><Key>p/b</Key><UploadId>1</UploadId></Upload>")});
  const auto listed = net.result_of<std::vector<io::ObjectInfo>>([&](const auto& done) { store().list("p/", done); });
  Lines found;
  for (const auto& o : listed.value())
    found.push_back(fmt::format("{} {} {} {}", o.key, o.size, o.modified_ms, o.is_unfinished));
  EXPECT_EQ(found, (Lines{"p/a& 3 2000 false", "p/b 0 0 true", "p/c 4 0 false"}));
  EXPECT_EQ(net.lines()[1], "GET /b?continuation-token=t%2F%3D&list-type=2&prefix=p%2F");
  EXPECT_EQ(net.lines()[3], "GET /b?key-marker=p%2Fa&prefix=p%2F&upload-id-marker=0&uploads=");
}

TEST_F(S3Objects, ListingThatIsNotWholeFails) {
  for (const auto& page :
       {objects("<IsTruncated>true</IsTruncated>"), objects("<Contents><Key>a</Key></Contents>"),
        objects("<IsTruncated>true</IsTruncated><NextContinuationToken>t</NextContinuationToken>"),
        respond(200, "<ListBucketResult><Contents>"), s3_error(200, "InternalError"), s3_error(403, "AccessDenied")}) {
    script({page});
    EXPECT_ERROR(net.result_of<std::vector<io::ObjectInfo>>([&](const auto& done) { store().list("", done); }),
                 KAFKA_STORAGE_ERROR, "cannot list s3://b/");
  }
}

TEST_F(S3Objects, ListingWithAChangedKeyFails) {
  script({objects("<Contents><Key>p/a</Key><Size>1</Size></Contents>"), uploads("")});
  EXPECT_ERROR(net.result_of<std::vector<io::ObjectInfo>>([&](const auto& done) { store().list("/p/", done); }),
               KAFKA_STORAGE_ERROR, "the store changes keys, and lists p/a");
}

TEST(S3Prefix, SlashThatAStoreMayDropGetsAWarning) {
  const std::map<std::string, std::string> properties{
      {"backend.class", "io.aiven.kafka.tieredstorage.storage.s3.S3Storage"},
      {"s3.bucket.name", "b"},
      {"s3.region", "r"},
      {"s3.endpoint.url", "http://127.0.0.1:1"},
      {"aws.access.key.id", "id"},
      {"aws.secret.access.key", "secret"}};
  io::MemoryFileSystem files;
  for (const auto& [prefix, count] : std::map<std::string, size_t>{{"/a/", 1}, {"a//", 1}, {"a/b/", 0}, {"", 0}}) {
    std::vector<std::string> warnings;
    EXPECT_TRUE(make_store(properties, prefix, files, warnings));
    EXPECT_EQ(warnings.size(), count) << prefix;
  }
}

TEST_F(S3Objects, AbortEndsOnlyTheUploadsOfThatKey) {
  const auto abort = [&] { return net.result_of<void>([&](const auto& done) { store().abort_uploads("k", done); }); };
  const auto listing = uploads(
      "<Upload><Key>k</Key><UploadId>1</UploadId></Upload><Upload><Key>k</Key><UploadId>2</UploadId></Upload>"
      "<Upload><Key>k2</Key><UploadId>3</UploadId></Upload>");
  script({listing, s3_error(404, "NoSuchUpload"), respond(204)});
  EXPECT_TRUE(abort());
  EXPECT_EQ(net.lines(), (Lines{"GET /b?prefix=k&uploads=", "DELETE /b/k?uploadId=2", "DELETE /b/k?uploadId=1"}));
  script({listing, s3_error(500, "InternalError")});
  EXPECT_FALSE(abort());
  for (const auto& refusal : {s3_error(403, "AccessDenied"), s3_error(405, "MethodNotAllowed"), respond(501)}) {
    script({refusal});
    EXPECT_TRUE(abort());
    script({listing, refusal});
    EXPECT_TRUE(abort());
  }
  for (const auto& refusal : {respond(408), respond(429), s3_error(400, "ExpiredToken"), respond(503)}) {
    script({refusal});
    EXPECT_FALSE(abort());
  }
}

}  // namespace castellan::stores::s3_store_test
