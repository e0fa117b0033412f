// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/catalog/events.h"

#include <gtest/gtest.h>

#include <fstream>

#include "common/base/prng.h"
#include "protocol/record/reader.h"
#include "remote/catalog/retention.h"
#include "remote/catalog/test_segments.h"

namespace castellan::catalog {
namespace events_test {

// Apache Kafka 4.4.0 wrote these, into a topic with five partitions. Partition 3 has no record.
constexpr std::array golden_partitions{0, 1, 2, 4};

std::vector<Bytes> golden_values(int partition) {
  const std::string name = fmt::format("tiered/data/__remote_log_metadata-{}/00000000000000000000.log", partition);
  std::ifstream in(CASTELLAN_SOURCE_DIR "/test/golden/" + name, std::ios::binary);
  const Bytes file(std::istreambuf_iterator<char>(in), {});
  EXPECT_FALSE(file.empty()) << "cannot read test/golden/" << name;
  std::vector<Bytes> values;
  record::BatchScanner scanner(file);
  while (const auto batch = scanner.next().value()) {
    record::RecordReader reader(*batch);
    for (record::Record record; reader.next(record).value();) values.push_back(to_bytes(record.value.value()));
  }
  return values;
}

TopicIdPartition named(std::string_view topic_id, int32_t index) { return {TopicId{*Uuid::parse(topic_id)}, index}; }

TEST(Events, apache_kafkas_records_are_written_again_byte_for_byte_and_to_the_same_partition) {
  size_t records = 0;
  for (const int partition : golden_partitions) {
    std::map<Uuid, RemoteSegment> segments;
    for (const Bytes& value : golden_values(partition)) {
      const Event event = decode_event(value).value();
      RemoteSegment segment;
      if (const auto* update = std::get_if<SegmentUpdate>(&event)) {
        segment = in_state(segments.at(update->id), update->state);
        segment.event_timestamp = update->event_timestamp;
        segment.custom_metadata = update->custom_metadata;
      } else {
        segment = std::get<RemoteSegment>(event);
        segments[segment.id] = segment;
      }
      EXPECT_EQ(encode_event(segment), value);
      EXPECT_EQ(metadata_partition(segment.partition, 5), partition);
      ++records;
    }
  }
  EXPECT_EQ(records, 32U);
}

TEST(Events, apache_kafkas_records_give_the_segments_of_its_bucket) {
  Catalog catalog;
  for (const int partition : golden_partitions)
    for (const Bytes& value : golden_values(partition)) EXPECT_TRUE(catalog.apply(value).value());
  EXPECT_EQ(std::ranges::count_if(catalog.partitions(), [](const auto& entry) { return entry.second.empty(); }), 1);

  const PartitionCatalog& plain = catalog.of(named("2VxeKIn0QDKmdbiGQw4gQw", 0));
  const auto epochs = epochs_from({{0, 0}, {2, 45}});
  const History history{epochs, 0, 85};
  EXPECT_EQ(plain.covering(history, 0, 85).size(), 4U);
  EXPECT_EQ(plain.uploaded_end(history), 80);
  EXPECT_EQ(remote_size(plain, history), (RemoteSize{9318 + 12424 + 13030 + 12424, 4}));
  const SegmentPtr spanning = plain.holding(history, 59).value().segment;
  EXPECT_EQ(spanning->id.text(), "pvpD5zl0QniVOqnGKiGd7w");
  EXPECT_EQ(spanning->topic, "plain");
  EXPECT_EQ(spanning->epochs, (std::vector<log::EpochEntry>{{0, 35}, {2, 45}}));
  EXPECT_TRUE(spanning->custom_metadata);
  EXPECT_TRUE(spanning->has_no_transaction_index);

  const PartitionCatalog& trimmed = catalog.of(named("A1xOh3XeSZ6RTl00DFSxHQ", 0));
  const auto one_epoch = epochs_from({{0, 0}});
  EXPECT_EQ(trimmed.size(), 2U);
  EXPECT_EQ(trimmed.deleted_end({one_epoch, 0, 60}), 15);
}

TEST(Events, tombstones_and_the_types_2_and_3_are_skipped) {
  for (const Bytes& value : {Bytes{}, Bytes{1, 2, 0, 9}, Bytes{1, 3, 0}})
    EXPECT_TRUE(std::holds_alternative<std::monostate>(decode_event(value).value()));
}

TEST(Events, an_unknown_frame_type_or_version_is_unsupported) {
  for (const Bytes& value : {Bytes{2, 0, 0}, Bytes{1, 4, 0}, Bytes{1, 0, 1}})
    EXPECT_EQ(decode_event(value).error().code, ErrorCode::UNSUPPORTED_VERSION);
}

TEST(Events, an_impossible_segment_is_malformed) {
  RemoteSegment negative_size = test_segment(1, 0, 10), without_epochs = negative_size;
  negative_size.size = -1;
  without_epochs.epochs.clear();
  for (const RemoteSegment& segment :
       {test_segment(1, -1, 10, {{0, 0}}), test_segment(1, 10, 10), negative_size, without_epochs,
        test_segment(1, 0, 10, {{-1, 0}}), test_segment(1, 0, 10, {{0, -1}}), test_segment(1, 0, 10, {{1, 0}, {1, 5}}),
        test_segment(1, 0, 10, {{1, 5}, {2, 0}}), in_state(test_segment(1, 0, 10), SegmentState{4})}) {
    EXPECT_EQ(decode_event(encode_event(segment)).error().code, ErrorCode::CORRUPT_MESSAGE);
  }
}

TEST(Events, epochs_are_sorted_and_an_unknown_tagged_field_is_ignored) {
  Bytes value = encode_event(test_segment(1, 0, 10, {{2, 5}, {1, 0}}));
  ASSERT_EQ(value.back(), 0) << "the count of tagged fields";
  value.pop_back();
  value.insert(value.end(), {1, 77, 1, 0xff});
  EXPECT_EQ(std::get<RemoteSegment>(decode_event(value).value()), test_segment(1, 0, 10, {{1, 0}, {2, 5}}));
}

TEST(Events, truncated_and_changed_records_are_survived) {
  Prng prng(1);
  const auto epochs = epochs_from({{0, 0}, {2, 45}});
  const History history{epochs, 10, INT64_MAX};
  Catalog catalog;
  for (const Bytes& value : golden_values(4)) {
    for (size_t size = 1; size < value.size(); ++size) EXPECT_FALSE(catalog.apply(BytesView(value).first(size)));
    for (int round = 0; round < 500; ++round) {
      Bytes changed = value;
      changed[prng.below(changed.size())] = static_cast<uint8_t>(prng.next());
      const auto applied = catalog.apply(changed);
      EXPECT_TRUE(applied || !applied.error().message.empty());
    }
  }
  for (const auto& [partition, segments] : catalog.partitions()) {
    EXPECT_GE(retained_start(segments, history, {.retention_ms = 0, .retention_bytes = 1}), history.log_start);
    EXPECT_LE(garbage(segments, history, {}).size(), segments.size());
  }
}

}  // namespace events_test
}  // namespace castellan::catalog
