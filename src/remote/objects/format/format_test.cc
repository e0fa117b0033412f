// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The parsers of the manifest, the list of chunks, the indexes and the custom metadata.

#include "remote/objects/format/indexes.h"
#include "remote/objects/format/keys.h"
#include "remote/objects/format/manifest.h"
#include "remote/objects/test_rig.h"

namespace castellan::objects::testing::format_test {

// It has only what the plug-in requires.
const std::string least_manifest =
    R"({"version":"1","compression":false,"chunkIndex":{"type":"fixed","originalChunkSize":100,)"
    R"("originalFileSize":250,"transformedChunkSize":100,"finalTransformedChunkSize":50},"segmentIndexes":{)"
    R"("offset":{"position":0,"size":8},"timestamp":{"position":8,"size":12},)"
    R"("producerSnapshot":{"position":20,"size":10},"leaderEpoch":{"position":30,"size":9}}})";

Result<Manifest> decode_with(std::string_view old_text, std::string_view new_text) {
  std::string text = least_manifest;
  return decode_manifest(as_bytes(text.replace(text.find(old_text), old_text.size(), new_text)));
}

TEST(Manifest, unknown_fields_and_white_space_are_ignored) {
  const Manifest manifest = must(decode_with("{", "\r\n{ \"later\": [1, {}],\n\"encryption\": null,"));
  EXPECT_EQ(manifest.chunks.count(), 3u);
  EXPECT_EQ(manifest.index_position(index_kinds), 39u);
  EXPECT_FALSE(manifest.segment || manifest.checksums || manifest.encryption);
}

TEST(Manifest, a_field_that_contradicts_the_others_is_named) {
  const std::array<std::string_view, 3> cases[] = {{"\"1\"", "1", "version"},
                                                   {"false", "true", "type"},
                                                   {":100,", ":0,", "originalChunkSize"},
                                                   {":250", ":-1", "originalFileSize"},
                                                   {":250", ":18446744073709551615", "originalFileSize"},
                                                   {":250", ":250.5", "originalFileSize"},
                                                   {":50", ":51", "finalTransformedChunkSize"},
                                                   {":20", ":21", "position"},
                                                   {":9", ":2000000000", "size"},
                                                   {"leaderEpoch", "epoch", "leaderEpoch"},
                                                   {"{", R"({"encryption":{"dataKey":"x"},)", "dataKey"}};
  for (const auto& [old_text, new_text, field] : cases) {
    const auto manifest = decode_with(old_text, new_text);
    ASSERT_EQ(code_of(manifest), ErrorCode::CORRUPT_MESSAGE) << new_text;
    EXPECT_EQ(manifest.error().message, fmt::format("the field {} is missing or invalid", field));
  }
}

TEST(Manifest, a_later_version_is_not_damage) {
  EXPECT_EQ(code_of(decode_with("\"1\"", "\"2\"")), ErrorCode::KAFKA_STORAGE_ERROR);
}

TEST(Manifest, deep_nesting_is_refused) {
  const std::string deep = "{\"x\":" + std::string(100000, '[') + std::string(100000, ']') + ",";
  EXPECT_EQ(code_of(decode_with("{", deep)), ErrorCode::CORRUPT_MESSAGE);
}

TEST(Manifest, no_flipped_bit_changes_what_one_of_ours_says) {
  Rig rig;
  rig.settings.compresses = true;
  Bytes text = rig.object(*rig.uploaded(usual_segment()), manifest_suffix);
  Manifest intact = must(decode_manifest(text));
  for (size_t at = 0; at < text.size(); ++at) {
    text[at] ^= 1 << at % 3;
    // A flip in the name of an optional field only hides that field.
    if (const auto read = decode_manifest(text)) {
      EXPECT_TRUE(!read->checksums && read->chunks == intact.chunks && read->index_sizes == intact.index_sizes) << at;
    }
    text[at] ^= 1 << at % 3;
  }
}

TEST(ChunkSizes, each_width_and_count_is_read_again) {
  const std::vector<std::vector<uint64_t>> cases = {
      {}, {5}, {5, 9}, {7, 14, 21}, {1, 258, 300}, {1, 70000, 70001}, {1, 20'000'000, 20'000'001}};
  for (const auto& ends : cases) {
    const ChunkIndex index{.chunk_size = 1 << 25, .file_size = static_cast<uint32_t>(ends.size() << 25)};
    EXPECT_EQ(must(decode_chunk_sizes(encode_chunk_sizes(ends), index)), ends);
  }
}

TEST(ChunkSizes, a_list_that_does_not_fit_its_segment_is_refused) {
  const Bytes frame = encode_chunk_sizes(std::vector<uint64_t>{900, 1800});
  EXPECT_TRUE(decode_chunk_sizes(frame, {.chunk_size = 1000, .file_size = 2000}));
  EXPECT_FALSE(decode_chunk_sizes(frame, {.chunk_size = 1000, .file_size = 3000}));
  EXPECT_FALSE(decode_chunk_sizes(frame, {.chunk_size = 10, .file_size = 20}));
  EXPECT_FALSE(decode_chunk_sizes(frame, {.chunk_size = 1, .file_size = INT32_MAX}));
  EXPECT_FALSE(decode_chunk_sizes(BytesView(frame).first(frame.size() - 1), {.chunk_size = 1000, .file_size = 2000}));
}

TEST(Indexes, malformed_epochs_and_transactions_are_refused) {
  EXPECT_EQ(must(decode_epochs(as_bytes("0\r\n1\r\n4 7\r\n"))), (std::vector<log::EpochEntry>{{4, 7}}));
  for (const std::string_view text : {"", "1\n0\n", "0\n2\n1 0\n", "0\n2\n1 5\n2 4\n", "0\n1\n1\n", "0\n1\n-1 0\n"})
    EXPECT_EQ(code_of(decode_epochs(as_bytes(text))), ErrorCode::CORRUPT_MESSAGE) << text;
  EXPECT_FALSE(decode_aborted(Bytes(33)));
  using Aborted = std::vector<log::AbortedTransaction>;
  EXPECT_FALSE(decode_aborted(encode_aborted(Aborted{{1, 9, 5, 10}})));
  EXPECT_FALSE(decode_aborted(encode_aborted(Aborted{{1, 1, 5, 6}, {2, 2, 5, 6}})));
}

TEST(CustomMetadata, unknown_fields_are_skipped_and_a_cut_is_refused) {
  const Bytes bytes = {2, 1, 2, 2, 'p', 9, 1, 0};
  EXPECT_EQ(must(decode_custom_metadata(bytes)), CustomMetadata{.prefix = "p"});
  for (size_t size = 0; size < bytes.size(); ++size) EXPECT_FALSE(decode_custom_metadata(BytesView(bytes).first(size)));
}

TEST(CustomMetadata, it_cannot_lead_to_the_objects_of_another_segment) {
  catalog::RemoteSegment segment = LocalSegment(100).segment;
  segment.custom_metadata = encode_custom_metadata({.name = segment_name(LocalSegment(200).segment)});
  EXPECT_EQ(key_stem(segment, "p/"), "p/" + segment_name(segment));
}

}  // namespace castellan::objects::testing::format_test
