// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A controller whose disk has no room: what can wait does, and the node goes on.

#include <gtest/gtest.h>

#include <cerrno>

#include "log/metadata_snapshot.h"
#include "metadata/quorum/acknowledged.h"
#include "metadata/quorum/testing.h"

namespace castellan::quorum {
namespace shortage_test {

using Operation = io::MemoryFileSystem::Operation;

class ShortageTest : public testing::Test {
 protected:
  void start() {
    node.format();
    ASSERT_TRUE(node.start());
    ASSERT_TRUE(node.run_until_active());
  }
  // From now on no file with that in its path can be written.
  void no_room_for(const std::string& what, int error_number = ENOSPC) {
    files.fail_when([what, error_number](Operation operation, const std::string& path) {
      const bool writes = operation == Operation::write || operation == Operation::open;
      return writes && path.find(what) != std::string::npos ? std::optional(error_number) : std::nullopt;
    });
  }
  size_t snapshots() { return log::list_snapshots(files, node.folder)->size(); }
  bool told(const std::string& text) {
    return std::ranges::any_of(node.lines,
                               [&](const std::string& line) { return line.find(text) != std::string::npos; });
  }

  io::MemoryFileSystem files;
  World world{11};
  // An idle controller writes twice a second: a snapshot every ten seconds or so.
  TestNode node{
      world,
      files,
      {.extra_properties = "metadata.log.max.record.bytes.between.snapshots=1500\nmetadata.max.retention.ms=60000\n"}};
};

TEST_F(ShortageTest, a_snapshot_that_finds_no_room_is_told_and_written_later) {
  for (const int error_number : {ENOSPC, EMFILE}) {
    SCOPED_TRACE(error_number);
    files.fail_when(nullptr);
    if (!node.running()) start();
    no_room_for(".checkpoint.part", error_number);
    world.run_for(std::chrono::seconds(30));
    const size_t before = snapshots();
    world.run_for(std::chrono::seconds(30));
    EXPECT_TRUE(node.fatal.empty()) << node.fatal.front();
    EXPECT_TRUE(told("It is tried again in a minute"));
    EXPECT_LE(snapshots(), before);
    EXPECT_TRUE(node.node().view().active);
    files.fail_when(nullptr);
    world.run_for(std::chrono::seconds(61));
    EXPECT_GT(snapshots(), 0u);
    EXPECT_GT(log::list_snapshots(files, node.folder)->back().end_offset,
              node.node().view().high_watermark.value - 200);
    node.lines.clear();
  }
}

TEST_F(ShortageTest, a_snapshot_that_the_disk_refuses_for_another_reason_ends_the_node) {
  start();
  no_room_for(".checkpoint.part", EIO);
  world.run_for(std::chrono::seconds(30));
  EXPECT_FALSE(node.fatal.empty());
}

// What is cleaned is what makes room.
TEST_F(ShortageTest, a_log_is_cleaned_though_there_is_no_room_for_the_list_of_its_epochs) {
  start();
  no_room_for("leader-epoch-checkpoint");
  world.run_for(std::chrono::minutes(5));
  EXPECT_TRUE(node.fatal.empty()) << node.fatal.front();
  const auto ids = *log::list_snapshots(files, node.folder);
  EXPECT_GT(ids.front().end_offset, node.node().view().high_watermark.value - 200) << "two records in a second";
  files.fail_when(nullptr);
  node.kill();
  ASSERT_TRUE(node.start());
  EXPECT_TRUE(node.run_until_active());
}

TEST(Shortage, snapshots_replace_the_log_before_idle_records_fill_the_volume) {
  io::MemoryFileSystem files;
  World world{11};
  TestNode node{world, files, {.extra_properties = "metadata.max.idle.interval.ms=10\n"}};
  files.set_capacity(10'000'000);
  ASSERT_TRUE(files.replace_file("/filler", Bytes(9'700'000)));
  node.format();
  ASSERT_TRUE(node.start());
  ASSERT_TRUE(node.run_until_active());
  world.run_for(std::chrono::minutes(2));
  ASSERT_TRUE(node.fatal.empty()) << node.fatal.front();
  EXPECT_GT(node.node().view().high_watermark.value * 70, 300'000) << "more bytes of records than were free";
  node.kill();
  ASSERT_TRUE(node.start());
  EXPECT_TRUE(node.run_until_active());
}

TEST_F(ShortageTest, a_new_controller_without_room_for_what_it_acknowledges_serves_all_the_same) {
  node.format();
  no_room_for(std::string(acknowledged_name));
  ASSERT_TRUE(node.start());
  ASSERT_TRUE(node.run_until_active());
  world.run_for(std::chrono::seconds(5));
  EXPECT_TRUE(node.fatal.empty()) << node.fatal.front();
  EXPECT_TRUE(told("it is tried again"));
  files.fail_when(nullptr);
  world.run_for(std::chrono::seconds(60));
  EXPECT_TRUE(files.exists(node.directory + "/" + std::string(acknowledged_name)));
}

TEST_F(ShortageTest, the_acknowledged_position_is_synced_without_a_free_descriptor) {
  start();
  files.fail_when([](Operation operation, const std::string& /*path*/) {
    return operation == Operation::open ? std::optional(EMFILE) : std::nullopt;
  });
  ASSERT_TRUE(node.set_quota("user"));
  const Offset committed = node.node().view().high_watermark;
  node.kill();
  files.fail_when(nullptr);
  EXPECT_GE((*AcknowledgedFile(files, node.directory).read())->position.offset, committed);
}

}  // namespace shortage_test
}  // namespace castellan::quorum
