// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/node/directories.h"

#include <gtest/gtest.h>

#include "common/base/check.h"
#include "system/io/memory/memory_file_system.h"
#include "log/directory/directory.h"
#include "log/directory/meta_properties.h"

namespace castellan::node {
namespace directories_test {

struct TestEntropy : io::Entropy {
  uint64_t next() override { return 42; }
};

class DirectoriesTest : public testing::Test {
 protected:
  config::ServerConfig config(const std::string& log_dirs) {
    auto parsed = config::ServerConfig::parse({{"process.roles", "broker,controller"},
                                               {"node.id", "1"},
                                               {"listeners", "PLAINTEXT://:9092,CONTROLLER://:9093"},
                                               {"controller.listener.names", "CONTROLLER"},
                                               {"controller.quorum.bootstrap.servers", "localhost:9093"},
                                               {"log.dirs", log_dirs}});
    CHECK(parsed.has_value(), "{}", parsed.error().message);
    return *parsed;
  }
  // Each with an id of its own, from 7 on.
  void format(const std::string& path, const std::string& cluster = "c", int32_t node = 1) { format_as(path, Uuid{next_id_++, 0x8000000000000007}, cluster, node); }
  void format_as(const std::string& path, std::optional<Uuid> id, const std::string& cluster = "c", int32_t node = 1) {
    ASSERT_TRUE(files_.make_directories(path));
    ASSERT_TRUE(log::write_meta_properties(files_, path, {.version = 1, .cluster_id = cluster, .node_id = node, .directory_id = id}, now_));
  }
  Result<ClaimedDirectories> claim(const std::string& log_dirs) {
    auto parsed = config(log_dirs);
    return claim_directories(files_, entropy_, parsed, now_);
  }

  io::MemoryFileSystem files_;
  TestEntropy entropy_;
  uint64_t next_id_ = 7;
  WallTime now_{1'700'000'000'000};
};

TEST_F(DirectoriesTest, formatted_ones_are_claimed_with_their_cluster_and_id) {
  format("/a");
  const auto claimed = claim("/a");
  ASSERT_TRUE(claimed.has_value()) << claimed.error().message;
  EXPECT_EQ(claimed->cluster_id, "c");
  EXPECT_EQ(claimed->metadata_directory_id.value, (Uuid{7, 0x8000000000000007}));
  EXPECT_TRUE(claimed->notes.empty());
}

TEST_F(DirectoriesTest, one_that_is_not_formatted_is_refused_with_the_way_out) {
  ASSERT_TRUE(files_.make_directories("/a"));
  for (const auto* path : {"/a", "/missing"}) {
    const auto claimed = claim(path);
    ASSERT_FALSE(claimed.has_value());
    EXPECT_NE(claimed.error().message.find(path), std::string::npos);
    EXPECT_NE(claimed.error().message.find("castellan storage format"), std::string::npos);
  }
  EXPECT_FALSE(files_.exists("/missing"));
}

TEST_F(DirectoriesTest, one_with_data_that_lost_its_identity_is_not_to_be_formatted) {
  format("/a", "the-cluster");
  ASSERT_TRUE(files_.make_directories("/b/orders-0"));
  ASSERT_TRUE(files_.open("/b/orders-0/00000000000000000000.log", io::OpenMode::create));
  const auto claimed = claim("/a,/b");
  ASSERT_FALSE(claimed.has_value());
  const auto& message = claimed.error().message;
  for (const auto* part : {"/b/meta.properties", "orders-0", "Do not format it", "node.id=1", "cluster.id=the-cluster"}) {
    EXPECT_NE(message.find(part), std::string::npos) << part << " in " << message;
  }
}

TEST_F(DirectoriesTest, a_second_process_is_refused_and_has_written_nothing) {
  format("/a");
  format("/b");
  const auto first = claim("/a,/b");
  ASSERT_TRUE(first.has_value());
  const auto before = *files_.list("/b");
  const auto second = claim("/b,/a");
  ASSERT_FALSE(second.has_value());
  EXPECT_NE(second.error().message.find("another process"), std::string::npos);
  EXPECT_EQ(*files_.list("/b"), before);
}

TEST_F(DirectoriesTest, another_node_or_cluster_is_refused_by_name) {
  format("/a");
  format("/node", "c", 2);
  format("/cluster", "d");
  const auto node = claim("/a,/node");
  ASSERT_FALSE(node.has_value());
  EXPECT_NE(node.error().message.find("/node/meta.properties belongs to node 2"), std::string::npos) << node.error().message;
  const auto cluster = claim("/a,/cluster");
  ASSERT_FALSE(cluster.has_value());
  EXPECT_NE(cluster.error().message.find("cluster d"), std::string::npos) << cluster.error().message;
}

TEST_F(DirectoriesTest, a_data_directory_that_is_not_formatted_is_refused_and_left_alone_since_a_disk_may_be_away) {
  format("/a");
  ASSERT_TRUE(files_.make_directories("/empty"));
  for (const auto* path : {"/empty", "/missing"}) {
    const auto claimed = claim(fmt::format("/a,{}", path));
    ASSERT_FALSE(claimed.has_value()) << path;
    EXPECT_NE(claimed.error().message.find(path), std::string::npos) << claimed.error().message;
    EXPECT_NE(claimed.error().message.find("--ignore-formatted"), std::string::npos) << claimed.error().message;
  }
  EXPECT_FALSE(files_.exists("/missing"));
  EXPECT_FALSE(files_.exists("/empty/meta.properties"));
}

TEST_F(DirectoriesTest, a_data_directory_from_before_there_were_directory_ids_gets_one) {
  format("/a");
  format_as("/old", std::nullopt);
  const auto claimed = claim("/a,/old");
  ASSERT_TRUE(claimed.has_value()) << claimed.error().message;
  EXPECT_EQ(claimed->notes.size(), 1u);
  const auto properties = *log::read_meta_properties(files_, "/old");
  EXPECT_EQ(properties->cluster_id, "c");
  EXPECT_EQ(properties->node_id, 1);
  EXPECT_TRUE(properties->directory_id && !properties->directory_id->is_reserved());
}

TEST_F(DirectoriesTest, ids_that_name_no_directory_or_two_are_refused) {
  format("/a");
  format_as("/copy", Uuid{7, 0x8000000000000007});
  format_as("/reserved", Uuid{0, 1});
  const auto copy = claim("/a,/copy");
  ASSERT_FALSE(copy.has_value());
  EXPECT_NE(copy.error().message.find("/a and /copy"), std::string::npos) << copy.error().message;
  const auto reserved = claim("/a,/reserved");
  ASSERT_FALSE(reserved.has_value());
  EXPECT_NE(reserved.error().message.find("/reserved/meta.properties"), std::string::npos) << reserved.error().message;
}

TEST_F(DirectoriesTest, one_directory_under_two_names_is_refused_by_both) {
  format("/a");
  const auto claimed = claim("/a,/b/../a/");
  ASSERT_FALSE(claimed.has_value());
  EXPECT_NE(claimed.error().message.find("/a and /b/../a/"), std::string::npos) << claimed.error().message;
}

TEST_F(DirectoriesTest, a_data_directory_that_cannot_be_used_is_noted_the_metadata_directory_refused) {
  format("/a");
  format("/bad");
  files_.fail_when([](io::MemoryFileSystem::Operation operation, const std::string& path) {
    return operation == io::MemoryFileSystem::Operation::lock && path.starts_with("/bad") ? std::optional(EACCES) : std::nullopt;
  });
  const auto claimed = claim("/a,/bad");
  ASSERT_TRUE(claimed.has_value()) << claimed.error().message;
  ASSERT_EQ(claimed->notes.size(), 1u);
  EXPECT_NE(claimed->notes[0].find("/bad"), std::string::npos);
  EXPECT_FALSE(claim("/bad,/a").has_value());
}

class MetadataLocation : public DirectoriesTest {
 protected:
  void SetUp() override {
    format("/a");
    format("/b");
  }
  void write(const std::string& directory, const std::string& name) {
    ASSERT_TRUE(files_.make_directories(directory + "/__cluster_metadata-0"));
    ASSERT_TRUE(files_.replace_file(directory + "/__cluster_metadata-0/" + name, as_bytes("content")));
  }
  void expect_refusal(const std::string& log_dirs, std::initializer_list<std::string_view> parts) {
    const auto claimed = claim(log_dirs);
    ASSERT_FALSE(claimed.has_value());
    for (const auto part : parts) EXPECT_TRUE(claimed.error().message.contains(part)) << claimed.error().message;
    EXPECT_FALSE(files_.exists("/a/.lock"));
  }

  const std::string segment_ = "00000000000000000000.log";
  const std::string bootstrap_ = "00000000000000000000-0000000000.checkpoint";
};

TEST_F(MetadataLocation, another_order_of_log_dirs_is_refused) {
  write("/a", segment_);
  expect_refusal("/b,/a", {"/a/__cluster_metadata-0", "is /b (the first entry of log.dirs)", "metadata.log.dir=/a."});
  expect_refusal("/missing,/a", {"metadata.log.dir=/a."});
  EXPECT_TRUE(claim("/a,/b").has_value());
}

TEST_F(MetadataLocation, only_a_folder_without_records_is_named_for_removal) {
  write("/a", "00000000000000000042-0000000001.checkpoint");
  write("/b", bootstrap_);
  expect_refusal("/b,/a", {"metadata.log.dir=/a,", "rm -r /b/__cluster_metadata-0"});
  expect_refusal("/a,/b", {"rm -r /b/__cluster_metadata-0"});
  write("/b", segment_);
  expect_refusal("/a,/b", {"/a/__cluster_metadata-0 has records too"});
  EXPECT_FALSE(claim("/a,/b").error().message.contains("rm -r"));
}

TEST_F(MetadataLocation, the_directory_of_a_zookeeper_broker_is_named_unless_it_was_migrated) {
  const std::string properties = "version=0\nbroker.id=1\ncluster.id=c\ndirectory.id=3Db5QLSqSZieL3rJBUUegA\n";
  ASSERT_TRUE(files_.replace_file("/a/meta.properties", as_bytes(properties)));
  expect_refusal("/a", {"uses ZooKeeper", "Apache Kafka 3.9"});
  write("/a", segment_);
  EXPECT_TRUE(claim("/a").has_value());
}

}  // namespace directories_test
}  // namespace castellan::node
