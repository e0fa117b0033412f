// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/producers/producer_states.h"
#include "protocol/record/old_format_testing.h"
#include "remote/objects/format/keys.h"
#include "remote/objects/test_rig.h"

namespace castellan::objects::testing::reader_test {

Bytes batches(const LocalSegment& local, size_t first, size_t end) {
  const size_t until = end == local.positions.size() ? local.bytes.size() : local.positions[end];
  return to_bytes(BytesView(local.bytes).first(until).subspan(local.positions[first]));
}

TEST(Reader, each_transformation_and_chunk_size_gives_back_the_segment) {
  LocalSegment local = usual_segment();
  local.add_batches(1, 5, 5000);
  local.add_batches(30, 1, 1);
  const auto size = static_cast<uint32_t>(local.bytes.size());
  for (int form = 0; form < 4; ++form) {
    for (const uint32_t chunk_size : {37u, 4096u, 10000u, size - 1, size, size + 1}) {
      SCOPED_TRACE(fmt::format("form {}, chunks of {}", form, chunk_size));
      Rig rig(chunk_size);
      rig.settings.chunk_size = chunk_size;
      rig.settings.compresses = form & 1;
      if (form & 2) add_key_pair(rig.settings, "first", 1);
      const auto segment = rig.uploaded(local);
      must(rig.verify(segment));
      EXPECT_EQ(rig.object(*segment, log_suffix) == local.bytes, form == 0);
      const auto consumed = rig.consume(segment);
      must(consumed.outcome);
      EXPECT_EQ(consumed.bytes, local.bytes);
      rig.restart_reader();
      EXPECT_EQ(rig.consume(segment, 252).bytes, batches(local, 30, local.positions.size()));
    }
  }
}

TEST(Reader, the_heuristic_leaves_compressed_batches_as_they_are) {
  Rig rig;
  rig.settings.compresses = rig.settings.skips_compressed_segments = true;
  LocalSegment compressed(500);
  compressed.add_batches(10, 5, 200, record::Compression::lz4);
  EXPECT_EQ(rig.object(*rig.uploaded(compressed), log_suffix), compressed.bytes);
  const LocalSegment plain = usual_segment();
  EXPECT_LT(rig.object(*rig.uploaded(plain), log_suffix).size(), plain.bytes.size());
}

TEST(Reader, an_earlier_key_pair_still_decrypts) {
  Rig rig;
  const LocalSegment local = usual_segment();
  add_key_pair(rig.settings, "first", 1);
  const auto segment = rig.uploaded(local);
  add_key_pair(rig.settings, "second", 2);
  EXPECT_EQ(rig.consume(segment).bytes, local.bytes);
}

TEST(Reader, a_cold_read_begins_with_the_batch_of_its_offset) {
  Rig rig;
  const LocalSegment local = usual_segment();
  const auto segment = rig.uploaded(local);
  for (int64_t offset = 100; offset < 300; ++offset) {
    rig.restart_reader();
    const size_t batch = (offset - 100) / 5;
    const auto read = must(rig.read(segment, offset, 1));
    EXPECT_EQ(must(read.data.load()), batches(local, batch, batch + 1)) << offset;
    EXPECT_EQ(read.data.first_offset, offset / 5 * 5);
    EXPECT_EQ(read.end_offset, offset / 5 * 5 + 5);
  }
}

TEST(Reader, a_read_keeps_its_limits) {
  Rig rig;
  const LocalSegment local = usual_segment();
  const auto segment = rig.uploaded(local);
  must(rig.consume(segment).outcome);
  const auto ten = static_cast<uint32_t>(local.positions[10]);
  EXPECT_EQ(must(must(rig.read(segment, 100, ten)).data.load()), batches(local, 0, 10));
  EXPECT_EQ(must(rig.read(segment, 100, ten - 1)).end_offset, 145);
  EXPECT_EQ(must(rig.read(segment, 100, ten, 114)).end_offset, 110);
  EXPECT_EQ(must(rig.read(segment, 100, ten, 104)).data.length, 0u);
  EXPECT_EQ(must(rig.read(segment, 300)).data.length, 0u);
  const auto too_large = must(rig.read(segment, 100, 10, INT64_MAX, false));
  EXPECT_TRUE(too_large.data.first_batch_too_large);
  EXPECT_EQ(too_large.data.length, 0u);
}

TEST(Reader, gaps_of_compaction_are_passed) {
  Rig rig;
  LocalSegment local;
  for (int i = 0; i < 10; ++i) {
    local.segment.end_offset += 10;
    local.add_batches(2, 5, 200);
  }
  local.segment.end_offset += 10;
  const auto segment = rig.uploaded(local);
  for (int64_t offset = 100; offset < 300; offset += 20) {
    rig.restart_reader();
    EXPECT_EQ(must(rig.read(segment, offset + 3, 1)).data.first_offset, offset + 10);
  }
  EXPECT_EQ(must(rig.read(segment, 303)).data.length, 0u);
  EXPECT_EQ(rig.consume(segment).bytes, local.bytes);
}

TEST(Reader, messages_of_the_old_formats_are_served) {
  Rig rig;
  rig.settings.block_bytes = 32;
  LocalSegment local;
  local.source.index_interval_bytes = 1;
  local.add(record::old_message({.offset = 100, .magic = 0}), 101);
  const auto inner = [](int64_t offset) { return record::old_message({.offset = offset, .value = "x"}); };
  local.add(record::old_compressed({.offset = 102}, record::Compression::gzip, {inner(0), inner(1)}), 103);
  local.add_batches(1, 5, 10);
  const auto segment = rig.uploaded(local);
  EXPECT_EQ(rig.consume(segment, 101).bytes, batches(local, 1, 3));
  EXPECT_EQ(rig.consume(segment).bytes, local.bytes);
}

TEST(Reader, indexes_come_without_a_download_of_batches) {
  LocalSegment local = usual_segment();
  record::BatchBuilder open({.base_offset = 120, .producer_id = 9, .producer_epoch = 0, .transactional = true});
  open.append(1, std::nullopt, std::nullopt);
  log::ProducerStates producers;
  const Bytes idle = producers.encode_snapshot();
  producers.update(record::BatchView(open.finish()));
  local.source.aborted = {{7, 90, 110, 111}, {8, 130, 140, 120}};
  const std::pair<Bytes, std::optional<int64_t>> cases[] = {
      {producers.encode_snapshot(), 120}, {idle, 300}, {{}, std::nullopt}, {{1, 2, 3}, std::nullopt}};
  for (const auto& [snapshot, stable_end] : cases) {
    Rig rig;
    add_key_pair(rig.settings, "first", 1);
    local.source.producer_snapshot = snapshot;
    const auto segment = rig.uploaded(local);
    const auto indexes = must(rig.wait_for([&] { return rig.reader().indexes(segment); }));
    EXPECT_EQ(indexes->aborted, local.source.aborted);
    EXPECT_EQ(indexes->leader_epochs, local.source.leader_epochs);
    EXPECT_EQ(indexes->producer_snapshot, snapshot);
    EXPECT_EQ(indexes->stable_end, stable_end);
    EXPECT_EQ(rig.count(Operation::get, log_suffix), 0);
  }
}

TEST(Reader, a_lookup_by_time_is_exact_to_the_record) {
  Rig rig;
  LocalSegment local = usual_segment();
  local.add_batches(20, 5, 200, record::Compression::zstd);
  const auto segment = rig.uploaded(local);
  const auto find = [&](int64_t timestamp, int64_t from = 0, int64_t limit = INT64_MAX) {
    return must(rig.wait_for([&] { return rig.reader().find_time(segment, timestamp, from, limit); }));
  };
  for (int64_t offset = 100; offset < 400; offset += 7) {
    rig.restart_reader();
    EXPECT_EQ(find(10 * offset), (log::TimestampOffset{10 * offset, offset, 3}));
    EXPECT_EQ(find(10 * offset - 9), (log::TimestampOffset{10 * offset, offset, 3}));
  }
  EXPECT_EQ(find(0, 203), (log::TimestampOffset{2030, 203, 3}));
  EXPECT_EQ(find(2030, 0, 203), std::nullopt);
  EXPECT_EQ(find(3991), std::nullopt);
}

TEST(Reader, a_lookup_by_time_finds_the_first_of_timestamps_that_are_out_of_order) {
  Rig rig;
  LocalSegment local;
  local.source.index_interval_bytes = 1;
  std::vector<int64_t> timestamps;
  for (Prng random(5); timestamps.size() < 200;) {
    record::BatchBuilder builder({.base_offset = local.segment.end_offset, .leader_epoch = 3});
    for (int i = 0; i < 2; ++i)
      builder.append(timestamps.emplace_back(random.below(50) + timestamps.size()), std::nullopt, std::nullopt);
    local.add(builder.finish(), local.segment.end_offset + 2);
  }
  const auto segment = rig.uploaded(local);
  for (const int64_t wanted : timestamps) {
    const auto first = std::ranges::find_if(timestamps, [&](int64_t one) { return one >= wanted; });
    const auto found = must(rig.wait_for([&] { return rig.reader().find_time(segment, wanted, 0, INT64_MAX); }));
    EXPECT_EQ(found, (log::TimestampOffset{*first, 100 + (first - timestamps.begin()), 3}));
  }
}

TEST(Reader, nothing_is_called_after_stop) {
  for (int steps = 0; steps < 30; ++steps) {
    Rig rig(steps);
    const auto segment = rig.uploaded(usual_segment());
    rig.writer().stop();
    ASSERT_EQ(code_of(rig.reader().read(segment, 100, 1, 300, true, nullptr)), ErrorCode::OPERATION_NOT_ATTEMPTED);
    for (int i = 0; i < steps; ++i) rig.step();
    rig.reader().stop();
    rig.reader().on_progress = [](const TopicIdPartition&) { ADD_FAILURE(); };
    EXPECT_EQ(code_of(rig.read(segment, 100)), ErrorCode::KAFKA_STORAGE_ERROR);
    rig.settle();
    EXPECT_EQ(rig.deadlines.size(), 0u);
  }
}

}  // namespace castellan::objects::testing::reader_test
