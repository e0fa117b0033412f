// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/io/memory/memory_object_store.h"

#include <gtest/gtest.h>

#include <deque>

namespace castellan::io::memory_object_store_test {

using Fault = MemoryObjectStore::Fault;
using Operation = MemoryObjectStore::Operation;

struct MemoryStore : testing::Test {
  void run() {
    for (; !queue.empty(); queue.pop_front()) queue.front()();
  }
  void always(Fault fault) {
    store.fault_when([fault](Operation, const std::string&) { return fault; });
  }
  // It returns nothing if the callback has not run.
  template <class T, class Start>
  std::optional<Result<T>> call(Start start) {
    auto result = std::make_shared<std::optional<Result<T>>>();
    start([result](Result<T> value) { *result = std::move(value); });
    EXPECT_FALSE(*result);
    run();
    return *result;
  }
  std::optional<Result<void>> put(const std::string& key) {
    return call<void>([&](Done<> done) { store.put(key, to_bytes("content"), std::move(done)); });
  }
  Result<Bytes> get(const std::string& key, uint64_t position, uint64_t length) {
    return *call<Bytes>([&](Done<Bytes> done) { store.get(key, position, length, std::move(done)); });
  }
  Result<Bytes> add(ObjectUpload& upload, std::string_view part) {
    return *call<Bytes>([&](Done<Bytes> done) { upload.add_part(to_bytes(part), std::move(done)); });
  }
  Result<void> complete(ObjectUpload& upload) {
    return *call<void>([&](Done<> done) { upload.complete(std::move(done)); });
  }

  MemoryBucket bucket;
  std::deque<std::function<void()>> queue;
  MemoryObjectStore store{bucket, [this](std::function<void()> task) { queue.push_back(std::move(task)); }};
};

TEST_F(MemoryStore, RangeEndsWithTheObject) {
  ASSERT_TRUE(*put("a"));
  EXPECT_EQ(get("a", 3, 100), to_bytes("tent"));
  EXPECT_EQ(get("a", 7, 1), Bytes());
  EXPECT_EQ(get("b", 0, 1).error().code, ErrorCode::RESOURCE_NOT_FOUND);
}

TEST_F(MemoryStore, EachFaultHasItsEffect) {
  always(Fault::error);
  EXPECT_FALSE(*put("error"));
  always(Fault::error_after_effect);
  EXPECT_FALSE(*put("after"));
  always(Fault::error_before_effect);
  EXPECT_FALSE(*put("before"));
  always(Fault::lose);
  EXPECT_TRUE(*put("lost"));
  always(Fault::hold);
  EXPECT_FALSE(put("held"));
  always(Fault::flip);
  EXPECT_NE(get("after", 0, 7), to_bytes("content"));
  EXPECT_EQ(bucket.objects.size(), 1U);

  store.fault_when(nullptr);
  store.release();
  run();
  const Bytes content = to_bytes("content");
  EXPECT_EQ(bucket.objects, (std::map<std::string, Bytes>{{"after", content}, {"before", content}, {"held", content}}));
}

TEST_F(MemoryStore, UploadExistsOnlyWhenItIsComplete) {
  store.set_part_bytes(2);
  const auto upload = store.begin_upload("a");
  ASSERT_TRUE(add(*upload, "12") && add(*upload, "3"));
  const auto listed = call<std::vector<ObjectInfo>>([&](const auto& done) { store.list("", done); })->value();
  ASSERT_EQ(listed.size(), 1U);
  EXPECT_TRUE(listed[0].is_unfinished);
  ASSERT_TRUE(complete(*upload));
  EXPECT_EQ(bucket.objects.at("a"), to_bytes("123"));
  EXPECT_TRUE(bucket.uploads.empty());
}

TEST_F(MemoryStore, UploadWithASmallPartFailsAndIsAbortedWhenDestroyed) {
  auto upload = store.begin_upload("a");
  ASSERT_TRUE(add(*upload, "1") && add(*upload, "2"));
  EXPECT_FALSE(complete(*upload));
  upload.reset();
  run();
  EXPECT_TRUE(bucket.uploads.empty() && bucket.objects.empty());
}

TEST_F(MemoryStore, NothingHappensAfterStop) {
  store.put("a", {}, [](const Result<void>&) { ADD_FAILURE(); });
  store.stop();
  EXPECT_FALSE(put("b"));
  EXPECT_TRUE(bucket.objects.empty());
}

}  // namespace castellan::io::memory_object_store_test
