// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What a controller gives to those who copy its log and its snapshots.

#include <gtest/gtest.h>

#include "log/metadata_snapshot.h"
#include "metadata/quorum/testing.h"
#include "protocol/record/batch.h"
#include "protocol/wire/codec.h"
#include "protocol/wire/messages/fetch_response.h"
#include "protocol/wire/messages/fetch_snapshot_request.h"
#include "protocol/wire/messages/fetch_snapshot_response.h"

namespace castellan::quorum {
namespace copying_test {

class CopyingTest : public testing::Test {
 protected:
  // An idle controller writes twice a second: batches enough.
  void live(TestNode& node, std::chrono::seconds time) {
    node.format();
    ASSERT_TRUE(node.start());
    ASSERT_TRUE(node.run_until_active());
    world.run_for(time);
  }

  // Sizes of the whole batches that an observer gets which begins at 0.
  std::vector<int32_t> fetched(int32_t max_bytes) {
    const auto answer = node.fetch_as_observer(0, 0, max_bytes);
    EXPECT_TRUE(answer);
    wire::Reader reader(*answer);
    const auto response = wire::decode_as<wire::FetchResponse>(TestNode::fetch_version, reader);
    EXPECT_TRUE(response && response->responses.size() == 1);
    const BytesView records = response->responses[0].partitions[0].records.view;
    std::vector<int32_t> sizes;
    record::BatchScanner scanner(records);
    while (const auto batch = *scanner.next()) sizes.push_back(static_cast<int32_t>(batch->size()));
    EXPECT_LE(records.size(), static_cast<size_t>(std::max(max_bytes, sizes.at(0))));
    return sizes;
  }

  struct Piece {
    ErrorCode error;
    int64_t size;
    Bytes bytes;
  };
  Piece piece(TestNode& of, log::SnapshotId id, int64_t position, int32_t max_bytes) {
    wire::FetchSnapshotRequest request;
    request.replica_id = 9;
    request.max_bytes = max_bytes;
    auto& topic = request.topics.emplace_back();
    topic.name = "__cluster_metadata";
    auto& partition = topic.partitions.emplace_back();
    partition.current_leader_epoch = of.node().view().epoch.value;
    partition.snapshot_id.end_offset = id.end_offset;
    partition.snapshot_id.epoch = id.epoch;
    partition.position = position;
    const auto answer = of.call(59, 1, *wire::encode_to_bytes(request, 1));
    EXPECT_TRUE(answer);
    wire::Reader reader(*answer);
    const auto response = wire::decode_as<wire::FetchSnapshotResponse>(1, reader);
    EXPECT_TRUE(response && response->topics.size() == 1);
    const auto& got = response->topics[0].partitions[0];
    return {static_cast<ErrorCode>(got.error_code), got.size, to_bytes(got.unaligned_records.view)};
  }

  io::MemoryFileSystem files;
  World world{5};
  TestNode node{world, files, {}};
};

TEST_F(CopyingTest, a_fetch_brings_as_many_whole_batches_as_fit_and_one_at_least) {
  live(node, std::chrono::seconds(10));
  for (const bool from_disk : {false, true}) {
    SCOPED_TRACE(from_disk);
    if (from_disk) {
      ASSERT_TRUE(node.stop());
      ASSERT_TRUE(node.start());
      ASSERT_TRUE(node.run_until_active());
    }
    const std::vector<int32_t> all = fetched(1 << 20);
    ASSERT_GT(all.size(), 10u);
    EXPECT_EQ(fetched(1).size(), 1u);
    EXPECT_EQ(fetched(all[0] + all[1] + all[2]).size(), 3u);
    EXPECT_EQ(fetched(all[0] + all[1] + all[2] - 1).size(), 2u);
  }
}

TEST_F(CopyingTest, a_damaged_batch_is_never_sent_and_a_snapshot_takes_its_place) {
  TestNode many{world, files, {.extra_properties = "metadata.log.max.record.bytes.between.snapshots=1500\nmetadata.max.retention.ms=-1\n"}};
  live(many, std::chrono::seconds(30));
  ASSERT_TRUE(many.stop() && many.start() && many.run_until_active());
  const std::string segment = many.folder + "/00000000000000000000.log";
  const Bytes bytes = *files.read_file(segment);
  record::BatchScanner scanner(bytes);
  std::optional<record::BatchView> batch;
  for (int i = 0; i < 6; ++i) batch = *scanner.next();
  ASSERT_TRUE((*files.open(segment, io::OpenMode::read_write))->write_at(scanner.position() - 2, Bytes{0x55}));

  const auto fetch = [&] {
    const Bytes body = *many.fetch_as_observer(batch->base_offset(), 1, 1 << 20);
    const auto partition = wire::decode_exactly<wire::FetchResponse>(TestNode::fetch_version, body)->responses.at(0).partitions.at(0);
    EXPECT_TRUE(partition.records.view.empty());
    return partition.snapshot_id.end_offset;
  };
  fetch();
  world.run_for(std::chrono::seconds(2));
  EXPECT_GT(fetch(), batch->base_offset());
  ASSERT_EQ(many.lines.size(), 1u);
  EXPECT_TRUE(many.lines[0].contains("is damaged at byte")) << many.lines[0];
}

TEST_F(CopyingTest, a_snapshot_is_the_same_in_one_piece_and_in_many) {
  TestNode many{world, files, {.extra_properties = "metadata.log.max.record.bytes.between.snapshots=1500\n"}};
  live(many, std::chrono::seconds(30));
  const log::SnapshotId id = log::list_snapshots(files, many.folder)->back();
  const Bytes file = *files.read_file(log::snapshot_path(many.folder, id));
  const auto size = static_cast<int64_t>(file.size());
  const Piece whole = piece(many, id, 0, 1 << 20);
  EXPECT_EQ(whole.bytes, file);
  EXPECT_EQ(whole.size, size);
  Bytes joined;
  while (static_cast<int64_t>(joined.size()) < size) {
    const Piece next = piece(many, id, static_cast<int64_t>(joined.size()), 100);
    ASSERT_EQ(next.error, ErrorCode::NONE);
    ASSERT_FALSE(next.bytes.empty());
    joined.insert(joined.end(), next.bytes.begin(), next.bytes.end());
  }
  EXPECT_EQ(joined, file);
  EXPECT_EQ(piece(many, id, size, 100).error, ErrorCode::POSITION_OUT_OF_RANGE);
  ASSERT_TRUE(log::delete_snapshot(files, many.folder, id));
  EXPECT_EQ(piece(many, id, 0, 100).error, ErrorCode::SNAPSHOT_NOT_FOUND);
}

TEST_F(CopyingTest, who_catches_up_does_not_wait_for_a_snapshot_that_is_being_written) {
  TestNode many{world, files, {.extra_properties = "metadata.log.max.record.bytes.between.snapshots=1500\n"}};
  live(many, std::chrono::seconds(30));
  ASSERT_TRUE(many.stop());  // so that the log is on the disk only
  ASSERT_TRUE(many.start());
  many.snapshot_writer().occupy_for(std::chrono::minutes(2));
  const auto newest = [&] { return log::list_snapshots(files, many.folder)->back(); };
  const log::SnapshotId id = newest();
  world.run_for(std::chrono::minutes(1));
  ASSERT_EQ(newest().end_offset, id.end_offset) << "the next one is due, and takes long";

  const MonotonicTime begun = world.monotonic();
  EXPECT_EQ(piece(many, id, 0, 100).bytes.size(), 100u);
  const auto answer = many.fetch_as_observer(id.end_offset, id.epoch, 1 << 20);
  ASSERT_TRUE(answer);
  const auto response = wire::decode_exactly<wire::FetchResponse>(TestNode::fetch_version, *answer);
  EXPECT_FALSE(response->responses.at(0).partitions.at(0).records.view.empty());
  EXPECT_LT(world.monotonic() - begun, std::chrono::milliseconds(100));
  world.run_for(std::chrono::minutes(2));
  EXPECT_GT(newest().end_offset, id.end_offset);
}

TEST_F(CopyingTest, snapshots_that_are_too_old_go_and_the_log_before_the_next_one_with_them) {
  TestNode many{world, files, {.extra_properties = "metadata.log.max.record.bytes.between.snapshots=1500\nmetadata.max.retention.ms=60000\n"}};
  live(many, std::chrono::minutes(5));
  const auto ids = *log::list_snapshots(files, many.folder);
  ASSERT_FALSE(ids.empty());
  EXPECT_LT(ids.size(), 12u) << "one in ten seconds or so";
  // What a late observer is brought up from.
  EXPECT_EQ(piece(many, ids.back(), 0, 100).error, ErrorCode::NONE);
  const int64_t end = many.node().view().high_watermark.value;
  EXPECT_GT(ids.front().end_offset, end - 200) << "two records in a second";
  many.kill();
  ASSERT_TRUE(many.start());
  EXPECT_TRUE(many.run_until_active());
}

}  // namespace copying_test
}  // namespace castellan::quorum
