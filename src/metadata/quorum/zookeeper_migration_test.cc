// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/quorum/zookeeper_migration.h"

#include <gtest/gtest.h>

#include "log/metadata_snapshot.h"
#include "metadata/image/metadata_record.h"
#include "metadata/quorum/acknowledged.h"
#include "metadata/quorum/testing.h"
#include "protocol/record/builder.h"
#include "system/io/memory/memory_file_system.h"

namespace castellan::quorum {
namespace zookeeper_migration_test {

class ZooKeeperMigration : public testing::Test {
 protected:
  void SetUp() override { ASSERT_TRUE(files.make_directories(folder)); }

  static Bytes batch(int64_t offset, int8_t state) {
    record::BatchBuilder builder({.base_offset = offset, .leader_epoch = 1});
    const wire::ZkMigrationStateRecord change{.zk_migration_state = state};
    builder.append(0, std::nullopt, image::encode_metadata_record({.message = change}));
    return builder.finish();
  }

  void add_segment(int64_t offset, int8_t state) {
    ASSERT_TRUE(files.replace_file(fmt::format("{}/{:020}.log", folder, offset), batch(offset, state)));
  }

  std::string refusal(const std::string& enabled = "false") {
    const auto server = config::ServerConfig::parse({{"process.roles", "controller"},
                                                     {"node.id", "1"},
                                                     {"listeners", "CONTROLLER://node1:9093"},
                                                     {"controller.listener.names", "CONTROLLER"},
                                                     {"controller.quorum.voters", "1@node1:9093"},
                                                     {"log.dirs", "/data"},
                                                     {"zookeeper.metadata.migration.enable", enabled}});
    const auto checked = check_no_zookeeper_migration(files, server.value());
    return checked ? "" : checked.error().message;
  }

  io::MemoryFileSystem files;
  const std::string folder = "/data/__cluster_metadata-0";
};

TEST_F(ZooKeeperMigration, is_refused_by_its_setting) {
  EXPECT_EQ(refusal(), "");
  EXPECT_TRUE(refusal("True").contains("Finish the migration with Apache Kafka 3.9"));
}

TEST_F(ZooKeeperMigration, is_refused_by_the_last_state_in_the_log) {
  add_segment(0, 2);
  EXPECT_TRUE(refusal().contains("state PRE_MIGRATION"));
  add_segment(1, 1);
  EXPECT_TRUE(refusal().contains("state MIGRATION"));
  add_segment(2, 3);
  EXPECT_EQ(refusal(), "");
}

TEST_F(ZooKeeperMigration, is_refused_by_the_state_in_the_snapshot) {
  add_segment(0, 2);
  const log::SnapshotId id{5, 1};
  const auto writer = *log::SnapshotWriter::create(files, folder, id);
  ASSERT_TRUE(writer->append(log::snapshot_header_batch(id, 0, nullptr, nullptr, 0)));
  ASSERT_TRUE(writer->append(batch(1, 1)));
  ASSERT_TRUE(writer->append(log::snapshot_footer_batch(id, 2, 0)));
  ASSERT_TRUE(writer->freeze());
  EXPECT_TRUE(refusal().contains("state MIGRATION"));
}

// A TestNode skips the check before the start, so these records are as new to it as fetched ones.
TEST_F(ZooKeeperMigration, ends_a_controller_that_replays_it_unless_it_is_finished) {
  for (const bool is_finished : {false, true}) {
    io::MemoryFileSystem disk;
    World world{1};
    TestNode node{world, disk, {}};
    node.format();
    ASSERT_TRUE(node.start() && node.run_until_active() && node.stop());
    const int64_t end = AcknowledgedFile(disk, node.directory).read().value().value().position.offset.value;
    ASSERT_TRUE(disk.replace_file(fmt::format("{}/{:020}.log", node.folder, end), batch(end, 2)));
    const Bytes last = batch(end + 1, is_finished ? 3 : 1);
    ASSERT_TRUE(disk.replace_file(fmt::format("{}/{:020}.log", node.folder, end + 1), last));
    ASSERT_TRUE(node.start());
    ASSERT_TRUE(world.run_until([&] { return !node.fatal.empty() || node.node().view().active; }));
    EXPECT_EQ(node.fatal.empty(), is_finished);
    for (const std::string& reason : node.fatal) EXPECT_TRUE(reason.contains("Apache Kafka 3.9")) << reason;
  }
}

TEST_F(ZooKeeperMigration, is_named_for_the_file_of_a_zookeeper_broker) {
  const auto server = config::ServerConfig::parse({{"broker.id", "1"}, {"zookeeper.connect", "zookeeper:2181"}});
  ASSERT_FALSE(server);
  EXPECT_TRUE(server.error().message.contains("Apache Kafka 3.9")) << server.error().message;
}

}  // namespace zookeeper_migration_test
}  // namespace castellan::quorum
