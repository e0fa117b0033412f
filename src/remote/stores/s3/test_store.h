// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// An S3 store on a scripted transport.

#pragma once

#include <gtest/gtest.h>

#include "remote/stores/s3/s3_store.h"
#include "remote/stores/test_transport.h"

namespace castellan::stores {

using Lines = std::vector<std::string>;

struct ScriptedS3 : testing::Test {
  // The first operation makes the store, so a test may change `settings` before it.
  io::ObjectStore& store() {
    const auto source = [this](const io::Done<Credentials>& done) {
      done(Credentials{"the-key-id", "the-secret", fmt::format("token-{}", ++credentials_fetched)});
    };
    if (!made) made = make_s3_store(std::move(owned), settings, source, "p/", 1);
    return *made;
  }

  // The last response is repeated.
  void script(std::vector<TestTransport::Reply> replies) {
    net.requests.clear();
    net.server = [replies = std::move(replies), next = size_t{0}](const HttpRequest&) mutable {
      return replies[std::min(next++, replies.size() - 1)];
    };
  }

  Result<void> put(const std::string& key = "k") {
    return net.result_of<void>([&](const auto& done) { store().put(key, to_bytes("123456789"), done); });
  }
  Result<Bytes> get(uint64_t position, uint64_t length) {
    return net.result_of<Bytes>([&](const auto& done) { store().get("k", position, length, done); });
  }
  Result<uint64_t> head() {
    return net.result_of<uint64_t>([&](const auto& done) { store().head("k", done); });
  }
  Result<void> remove(const std::string& key = "k") {
    return net.result_of<void>([&](const auto& done) { store().remove(key, done); });
  }

  S3Settings settings{.bucket = "b", .region = "r", .bucket_url = *parse_url("http://store/b"), .uses_only_md5 = true};
  int credentials_fetched = 0;
  std::unique_ptr<TestTransport> owned = std::make_unique<TestTransport>();
  TestTransport& net = *owned;
  std::unique_ptr<io::ObjectStore> made;
};

}  // namespace castellan::stores
