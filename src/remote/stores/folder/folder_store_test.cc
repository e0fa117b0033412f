// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/stores/folder/folder_store.h"

#include <gtest/gtest.h>

#include "remote/stores/make_store.h"
#include "remote/stores/test_transport.h"
#include "system/io/memory/memory_file_system.h"

namespace castellan::stores::folder_store_test {

using Operation = io::MemoryFileSystem::Operation;

struct FolderObjects : testing::Test {
  void SetUp() override { ASSERT_TRUE(files.make_directories("/root") && files.sync_directory("/")); }
  Result<void> put(const std::string& key) {
    return await(future_of<void>([&](const auto& done) { store->put(key, to_bytes("123456789"), done); }));
  }
  Result<Bytes> get(const std::string& key, uint64_t position = 0, uint64_t length = UINT64_MAX) {
    return await(future_of<Bytes>([&](const auto& done) { store->get(key, position, length, done); }));
  }
  Result<void> remove(const std::string& key) {
    return await(future_of<void>([&](const auto& done) { store->remove(key, done); }));
  }
  static Result<Bytes> add(io::ObjectUpload& upload, std::string_view part) {
    return await(future_of<Bytes>([&](const auto& done) { upload.add_part(to_bytes(part), done); }));
  }
  static Result<void> complete(io::ObjectUpload& upload) {
    return await(future_of<void>([&](const auto& done) { upload.complete(done); }));
  }
  std::string list(const std::string& prefix) {
    const auto listed =
        await(future_of<std::vector<io::ObjectInfo>>([&](const auto& done) { store->list(prefix, done); }));
    std::string text;
    for (const auto& o : listed.value()) text += fmt::format("{}:{}{} ", o.key, o.size, o.is_unfinished ? "?" : "");
    return text;
  }

  io::MemoryFileSystem files;
  std::unique_ptr<io::ObjectStore> store = make_folder_store(files, "/root", 1);
};

TEST_F(FolderObjects, ObjectSurvivesAPowerFailure) {
  ASSERT_TRUE(put("p/topic/0/a.log"));
  files.crash();
  EXPECT_EQ(get("p/topic/0/a.log", 7), to_bytes("89"));
  EXPECT_EQ(get("p/topic/0/a.log", 1, 2), to_bytes("23"));
  EXPECT_EQ(get("p/topic/0/a.log", 9), Bytes());
  EXPECT_EQ(get("p/topic/0/a.log", 10), Bytes());
  EXPECT_ERROR(get("p/topic/1/a.log"), RESOURCE_NOT_FOUND, "p/topic/1/a.log");
}

TEST_F(FolderObjects, FailedWriteIsReportedAndLeavesNoPartialObject) {
  for (const auto failing : {Operation::make_directory, Operation::write, Operation::sync, Operation::rename}) {
    files.fail_when(
        [=](Operation operation, const auto&) { return operation == failing ? EIO : std::optional<int>(); });
    const std::string key = fmt::format("{}/a", static_cast<int>(failing));
    EXPECT_ERROR(put(key), KAFKA_STORAGE_ERROR, "/root/");
    EXPECT_ERROR(get(key), RESOURCE_NOT_FOUND, key);
  }
}

TEST_F(FolderObjects, MissingRootIsNotAMissingObject) {
  ASSERT_TRUE(files.remove("/root"));
  EXPECT_ERROR(get("a"), KAFKA_STORAGE_ERROR, "/root");
  EXPECT_FALSE(remove("a") || put("b/a") || files.exists("/root"));
}

TEST_F(FolderObjects, KeyCannotLeaveTheRoot) {
  EXPECT_ERROR(put("a/../../b"), KAFKA_STORAGE_ERROR, "leads out");
  EXPECT_FALSE(get("/root/a") || remove(""));
}

TEST_F(FolderObjects, RemovalTakesEmptyDirectoriesAlong) {
  ASSERT_TRUE(put("p/a/0/x") && put("p/ab/0/x") && put("p/b"));
  EXPECT_EQ(list("p/a"), "p/a/0/x:9 p/ab/0/x:9 ");
  EXPECT_TRUE(remove("p/a/0/x") && remove("p/a/0/x"));
  EXPECT_FALSE(files.exists("/root/p/a"));
  EXPECT_EQ(list(""), "p/ab/0/x:9 p/b:9 ");
  EXPECT_EQ(list("q/"), "");
}

TEST_F(FolderObjects, UploadIsUnfinishedUntilItIsComplete) {
  const auto upload = store->begin_upload("p/a");
  ASSERT_TRUE(add(*upload, "12") && add(*upload, "3"));
  EXPECT_EQ(list("p/"), "p/a:3? ");
  ASSERT_TRUE(complete(*upload));
  EXPECT_EQ(list("p/"), "p/a:3 ");
  EXPECT_EQ(get("p/a"), to_bytes("123"));
}

TEST_F(FolderObjects, UploadWithAFailedPartDoesNotComplete) {
  const auto upload = store->begin_upload("a");
  files.set_capacity(0);
  EXPECT_FALSE(add(*upload, "12"));
  files.set_capacity(1 << 20);
  EXPECT_TRUE(add(*upload, "3"));
  EXPECT_FALSE(complete(*upload));
}

TEST_F(FolderObjects, AnotherProcessAbortsAnUpload) {
  const auto upload = store->begin_upload("p/a"), other = store->begin_upload("p/a2");
  ASSERT_TRUE(add(*upload, "1") && add(*other, "2"));
  store = make_folder_store(files, "/root", 100);
  EXPECT_TRUE(await(future_of<void>([&](const auto& done) { store->abort_uploads("p/a", done); })));
  EXPECT_EQ(list(""), "p/a2:1? ");
}

TEST_F(FolderObjects, DroppedUploadIsRemoved) {
  ASSERT_TRUE(add(*store->begin_upload("a"), "1"));
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::minutes(1);
  while (!list("").empty()) ASSERT_LT(std::chrono::steady_clock::now(), deadline);
}

TEST_F(FolderObjects, SettingsAreChecked) {
  const std::string package = "io.aiven.kafka.tieredstorage.storage.", name = package + "filesystem.FileSystemStorage";
  std::vector<std::string> warnings;
  const auto make = [&](const std::map<std::string, std::string>& properties, const std::string& prefix = "") {
    return make_store(properties, prefix, files, warnings);
  };
  EXPECT_ERROR(make({}), INVALID_CONFIG, "rsm.config.storage.backend.class: it is not set");
  EXPECT_ERROR(make({{"backend.class", package + "gcs.GcsStorage"}}), INVALID_CONFIG, "Google Cloud Storage");
  EXPECT_ERROR(make({{"backend.class", package + "azure.AzureBlobStorage"}}), INVALID_CONFIG, "Azure Blob Storage");
  EXPECT_ERROR(make({{"backend.class", "com.example.Own"}}), INVALID_CONFIG, "com.example.Own");
  EXPECT_ERROR(make({{"backend.class", name}}), INVALID_CONFIG, "rsm.config.storage.root");
  EXPECT_ERROR(make({{"backend.class", name}, {"root", "/root"}}, "../"), INVALID_CONFIG, "key.prefix");
  EXPECT_TRUE(make({{"backend.class", name}, {"root", "/root"}, {"overwrite.enabled", "true"}, {"rot", "x"}}));
  EXPECT_TRUE(make({{"backend.class", name}, {"root", "/none"}}));
  ASSERT_EQ(warnings.size(), 2U);
  EXPECT_TRUE(warnings[0].starts_with("rsm.config.storage.rot "));
  EXPECT_TRUE(warnings[1].starts_with("rsm.config.storage.root: /none is not a directory"));
}

}  // namespace castellan::stores::folder_store_test
