// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The objects that Apache Kafka wrote with Aiven's plug-in (test/golden/tiered).

#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>

#include "remote/objects/format/keys.h"
#include "remote/objects/format/manifest.h"
#include "remote/objects/test_rig.h"

namespace castellan::objects::testing::golden_test {

struct Golden : ::testing::Test {
  Golden() {
    const std::filesystem::path root = CASTELLAN_SOURCE_DIR "/test/golden/tiered/bucket";
    for (const auto& entry : std::filesystem::recursive_directory_iterator(root)) {
      if (!entry.is_regular_file()) continue;
      std::ifstream file(entry.path(), std::ios::binary);
      rig.bucket.objects[entry.path().lexically_relative(root)] = Bytes(std::istreambuf_iterator(file), {});
    }
    for (const auto& [key, bytes] : rig.bucket.objects) {
      if (!key.ends_with(manifest_suffix)) continue;
      const auto segment = std::make_shared<catalog::RemoteSegment>(*must(decode_manifest(bytes)).segment);
      segments[fmt::format("{}-{}/{}", segment->topic, segment->partition.index, segment->start_offset)] = segment;
    }
  }
  SegmentIndexes indexes_of(const catalog::SegmentPtr& segment) {
    return *must(rig.wait_for([&] { return rig.reader().indexes(segment); }));
  }

  Rig rig;
  std::map<std::string, catalog::SegmentPtr> segments;
};

TEST_F(Golden, each_segment_is_verified_and_read_from_each_offset) {
  ASSERT_EQ(segments.size(), 12u);
  for (const auto& [name, segment] : segments) {
    SCOPED_TRACE(name);
    must(rig.verify(segment));
    const auto consumed = rig.consume(segment);
    EXPECT_EQ(consumed.end_offset, segment->end_offset);
    EXPECT_EQ(std::ssize(consumed.bytes), segment->size);
    EXPECT_EQ(consumed.bytes == rig.object(*segment, log_suffix), segment->topic != "compressed");
    for (int64_t offset = segment->start_offset; offset < segment->end_offset; ++offset) {
      rig.restart_reader();
      const auto read = must(rig.read(segment, offset, 1));
      EXPECT_TRUE(read.data.first_offset <= offset && offset < read.end_offset) << offset;
    }
  }
}

TEST_F(Golden, epochs_transactions_and_timestamps_are_those_that_apache_kafka_served) {
  const std::vector<log::EpochEntry> epochs = {{0, 0}, {2, 45}};
  EXPECT_EQ(indexes_of(segments.at("plain-0/35")).leader_epochs, epochs);
  EXPECT_EQ(indexes_of(segments.at("transactions-0/0")).aborted.size(), 1u);
  EXPECT_TRUE(indexes_of(segments.at("transactions-0/21")).aborted.empty());
  const SegmentIndexes last = indexes_of(segments.at("transactions-0/37"));
  ASSERT_EQ(last.aborted.size(), 1u);
  EXPECT_EQ(indexes_of(segments.at("transactions-0/21")).stable_end, last.aborted[0].first_offset);
  EXPECT_EQ(last.stable_end, 43);
  const auto segment = segments.at("compressed-0/15");
  EXPECT_EQ(must(rig.wait_for([&] { return rig.reader().find_time(segment, 1798531132857, 0, 35); }))->offset, 15);
}

TEST_F(Golden, an_upload_of_the_same_segment_writes_the_same_objects) {
  for (const auto& [name, segment] : segments) {
    // Apache Kafka was restarted inside this segment, which has moved an entry of its offset index.
    if (name == "plain-0/35") continue;
    SCOPED_TRACE(name);
    const SegmentIndexes indexes = indexes_of(segment);
    LocalSegment local;
    local.segment = *segment;
    local.bytes = rig.consume(segment).bytes;
    local.source = {.producer_snapshot = indexes.producer_snapshot,
                    .leader_epochs = indexes.leader_epochs,
                    .aborted = indexes.aborted};
    Rig ours;
    ours.settings.chunk_size = 4096;
    ours.settings.compresses = segment->topic == "compressed";
    must(ours.upload(local));
    EXPECT_EQ(ours.object(*segment, indexes_suffix), rig.object(*segment, indexes_suffix));
    auto written = nlohmann::json::parse(ours.object(*segment, manifest_suffix));
    auto expected = nlohmann::json::parse(rig.object(*segment, manifest_suffix));
    EXPECT_EQ(written["remoteLogSegmentMetadata"].erase("castellanCrc32c"), 1u);
    // The sizes of the frames depend on the release of zstd.
    EXPECT_EQ(written["chunkIndex"].erase("transformedChunks"), expected["chunkIndex"].erase("transformedChunks"));
    EXPECT_EQ(written.dump(), expected.dump());
  }
}

TEST_F(Golden, custom_metadata_has_the_bytes_of_the_plug_in) {
  const std::string name = "plain-2VxeKIn0QDKmdbiGQw4gQw/0/00000000000000000035-pvpD5zl0QniVOqnGKiGd7w";
  Bytes expected = {3, 0, 3, 0xb8, 0xd8, 1, 1, 8, 8, 't', 'i', 'e', 'r', 'e', 'd', '/', 2, 75, 75};
  expected.insert(expected.end(), name.begin(), name.end());
  const CustomMetadata metadata{13030 + 101 + 721, "tiered/", segment_name(*segments.at("plain-0/35"))};
  EXPECT_EQ(encode_custom_metadata(metadata), expected);
  EXPECT_EQ(must(decode_custom_metadata(expected)), metadata);
}

}  // namespace castellan::objects::testing::golden_test
