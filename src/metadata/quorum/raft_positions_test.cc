// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What the acknowledged and the committed position decide at the next start.

#include <gtest/gtest.h>

#include "log/metadata_snapshot.h"
#include "metadata/quorum/raft_loop.h"
#include "metadata/quorum/testing.h"
#include "protocol/record/batch.h"

namespace castellan::quorum {
namespace raft_positions_test {

using std::chrono::milliseconds;

// The node has a snapshot and some batches behind it. It has just committed the last one, which is a change.
class RecordedPositions : public testing::Test {
 protected:
  struct Batch {
    Offset base;
    size_t position = 0;
    size_t size = 0;
  };

  void SetUp() override {
    node.format();
    ASSERT_TRUE(node.start());
    ASSERT_TRUE(world.run_until([&] { return log::list_snapshots(files, node.folder)->size() > 1; }));
    snapshot_end = Offset{log::list_snapshots(files, node.folder)->back().end_offset};
    ASSERT_TRUE(world.run_until([&] { return node.node().view().high_watermark >= snapshot_end + 5; }));
    ASSERT_TRUE(node.set_quota("last"));
    end = node.node().view().high_watermark;
    const Bytes bytes = *files.read_file(segment);
    record::BatchScanner scanner(bytes);
    while (const auto batch = *scanner.next())
      batches.push_back({Offset{batch->base_offset()}, scanner.position() - batch->size(), batch->size()});
    copy_as_after_kill();
  }

  void copy_as_after_kill() {
    copy = std::make_unique<io::MemoryFileSystem>();
    ASSERT_TRUE(copy->make_directories(node.folder));
    for (const std::string& folder : {node.directory, node.folder}) {
      const auto entries = *files.list(folder);
      for (const auto& entry : entries) {
        const std::string path = io::join(folder, entry.name);
        ASSERT_TRUE(entry.is_directory || copy->replace_file(path, *files.read_file(path)));
      }
    }
  }

  void erase(const Batch& batch) {
    ASSERT_TRUE((*copy->open(segment, io::OpenMode::read_write))->write_at(batch.position, Bytes(batch.size, 0)));
  }

  void acknowledge(Offset offset) {
    const Acknowledged record{node.cluster_id, node.directory_id, {offset, Epoch{1}}};
    ASSERT_TRUE(AcknowledgedFile(*copy, node.directory).write(record));
  }

  Result<MetadataDirectory> open(int voter_count) {
    std::vector<raft::Voter> voters;
    for (int id = 1; id <= voter_count; ++id) voters.push_back({.key = {.id = NodeId{id}}});
    return open_metadata_directory(*copy, {.directory = node.directory,
                                           .cluster_id = node.cluster_id,
                                           .self = {NodeId{1}, node.directory_id},
                                           .is_controller = true,
                                           .static_voters = raft::VoterSet(voters)});
  }

  // The candidate's log is ahead in any case, so only the damage decides.
  bool votes() {
    auto opened = open(3);
    EXPECT_TRUE(opened) << opened.error().message;
    raft::Core core({.id = NodeId{1}, .directory = node.directory_id}, opened->recovered, world.now());
    const raft::VoteRequest vote{.epoch = Epoch{9}, .replica = {.id = NodeId{2}}, .last = {end, Epoch{1}}};
    core.step(world.now(), raft::Request{.body = vote});
    return core.election_state().voted.has_value();
  }

  const Batch& third_last() const { return batches[batches.size() - 3]; }

  io::MemoryFileSystem files;
  World world{5};
  TestNode node{world,
                files,
                {.extra_properties = "metadata.log.max.record.bytes.between.snapshots=1500\n", .static_voters = true}};
  const std::string segment = node.folder + "/00000000000000000000.log";
  std::unique_ptr<io::MemoryFileSystem> copy;
  std::vector<Batch> batches;
  Offset snapshot_end;
  Offset end;
};

TEST_F(RecordedPositions, are_exact_after_a_kill) {
  const auto opened = open(1);
  EXPECT_EQ(opened->recovered.acknowledged->offset, end);
  EXPECT_EQ(opened->recovered.committed, end);
}

TEST_F(RecordedPositions, the_acknowledged_one_outlasts_a_power_failure_right_after_a_commit) {
  for (int round = 0; round < 3; ++round) {
    ASSERT_TRUE(node.run_until_active() && node.set_quota(std::to_string(round)));
    end = node.node().view().high_watermark;
    node.kill();
    ASSERT_GE((*AcknowledgedFile(files, node.directory).read())->position.offset, end);
    ASSERT_TRUE(node.start());
  }
}

// As in a copy of a running node, which takes the log first.
TEST_F(RecordedPositions, a_log_that_lacks_only_no_ops_starts_and_votes) {
  const std::string file = io::join(node.directory, acknowledged_name);
  world.run_for(milliseconds(3000));
  ASSERT_GT(node.node().view().high_watermark, end);
  ASSERT_TRUE(copy->replace_file(file, *files.read_file(file)));
  EXPECT_TRUE(open(1));
  EXPECT_TRUE(votes());

  ASSERT_TRUE(node.set_quota("later"));
  ASSERT_TRUE(copy->replace_file(file, *files.read_file(file)));
  EXPECT_FALSE(open(1));
  EXPECT_FALSE(votes());
}

TEST_F(RecordedPositions, a_damaged_voter_votes_only_if_a_snapshot_covers_all_of_its_damage) {
  for (const bool has_earlier_damage : {false, true}) {
    for (const Batch& batch : batches) {
      copy_as_after_kill();
      if (has_earlier_damage) erase(batches[2]);
      erase(batch);
      EXPECT_EQ(votes(), batch.base < snapshot_end) << batch.base.value;
      EXPECT_EQ(votes(), batch.base < snapshot_end) << batch.base.value << " at the second start";
    }
  }
}

TEST_F(RecordedPositions, a_hole_behind_the_acknowledged_position_is_truncated_and_kept) {
  for (const int voter_count : {1, 3}) {
    copy_as_after_kill();
    acknowledge(third_last().base);
    erase(third_last());
    const Bytes torn = *copy->read_file(segment);
    const auto opened = open(voter_count);
    ASSERT_TRUE(opened) << opened.error().message;
    EXPECT_EQ(opened->recovered.log.end, third_last().base);
    EXPECT_EQ(*copy->read_file(segment + ".damaged"), torn);
    EXPECT_TRUE(votes());
  }
}

TEST_F(RecordedPositions, a_hole_is_damage_if_it_was_acknowledged_or_if_that_is_unknown) {
  acknowledge(third_last().base + 1);
  erase(third_last());
  const Bytes damaged = *copy->read_file(segment);
  ASSERT_FALSE(open(1));
  ASSERT_TRUE(copy->remove(io::join(node.directory, acknowledged_name)));
  const auto refused = open(1);
  ASSERT_FALSE(refused);
  EXPECT_TRUE(refused.error().message.contains("--truncate-at-damage")) << refused.error().message;
  EXPECT_EQ(*copy->read_file(segment), damaged);
}

// Apache Kafka appends to the log, and leaves the acknowledged position as it was.
TEST_F(RecordedPositions, a_hole_behind_the_acknowledged_position_is_damage_after_a_clean_shutdown) {
  ASSERT_TRUE(node.stop());
  copy_as_after_kill();
  acknowledge(snapshot_end);
  erase(third_last());
  for (int start = 0; start < 2; ++start) EXPECT_FALSE(open(1));
  for (int start = 0; start < 2; ++start) EXPECT_FALSE(votes());
}

TEST_F(RecordedPositions, a_downloaded_snapshot_replaces_a_shorter_log_of_a_later_epoch) {
  const log::SnapshotId downloaded{end.value + 10, 0};
  const auto writer = *log::SnapshotWriter::create(*copy, node.folder, downloaded);
  ASSERT_TRUE(writer->append(log::snapshot_header_batch(downloaded, 0, nullptr, nullptr, 0)));
  ASSERT_TRUE(writer->append(log::snapshot_footer_batch(downloaded, 1, 0)));
  ASSERT_TRUE(writer->freeze());
  const auto opened = open(3);
  ASSERT_TRUE(opened) << opened.error().message;
  EXPECT_EQ(opened->recovered.log.start.value, downloaded.end_offset);
}

TEST_F(RecordedPositions, offsets_that_are_missing_between_two_segments_are_damage) {
  const Bytes bytes = *copy->read_file(segment);
  ASSERT_TRUE(copy->replace_file(segment, BytesView(bytes).first(third_last().position)));
  ASSERT_TRUE(copy->replace_file(fmt::format("{}/{:020}.log", node.folder, batches.back().base.value),
                                 BytesView(bytes).subspan(batches.back().position)));
  EXPECT_FALSE(open(1));
  EXPECT_FALSE(votes());
  EXPECT_EQ(open(3)->recovered.log.end, third_last().base);
}

TEST_F(RecordedPositions, the_committed_one_counts_unless_the_log_contradicts_it) {
  const auto committed_with = [&](raft::LogPosition position) {
    EXPECT_TRUE(AcknowledgedFile(*copy, node.folder, committed_name).write({"c", node.directory_id, position}));
    return open(1)->recovered.committed;
  };
  EXPECT_EQ(committed_with({end + 10, Epoch{2}}), end);
  EXPECT_EQ(committed_with({end - 1, Epoch{2}}), Offset{0});
  ASSERT_TRUE(copy->replace_file(io::join(node.folder, committed_name), as_bytes("garbage")));
  EXPECT_EQ(open(1)->recovered.committed, Offset{0});
}

TEST_F(RecordedPositions, a_full_disk_is_logged_once_and_any_other_error_stops_the_node) {
  for (const int error : {ENOSPC, EIO}) {
    files.fail_when([error](auto, const std::string& path) {
      return path.ends_with(committed_name) ? std::optional(error) : std::nullopt;
    });
    node.lines.clear();
    world.run_for(milliseconds(3000));
    EXPECT_EQ(node.lines.size(), 1u);
    EXPECT_EQ(node.fatal.empty(), error == ENOSPC);
  }
}

}  // namespace raft_positions_test
}  // namespace castellan::quorum
