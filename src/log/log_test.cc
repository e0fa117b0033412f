// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The life of a log: appended to, read, rolled, reopened.

#include "log/log.h"

#include <gtest/gtest.h>

#include "log/log_testing.h"
#include "log/segment.h"

namespace castellan::log {
namespace log_test {

TEST_F(LogTest, what_is_appended_is_read_from_its_offset) {
  auto log = bench_.open();
  for (int i = 0; i < 10; ++i) {
    const auto appended = bench_.append(*log, 3);
    EXPECT_EQ(appended.first_offset, i * 3);
    EXPECT_EQ(appended.last_offset, i * 3 + 2);
  }
  EXPECT_EQ(log->log_end_offset(), 30);
  for (int64_t offset = 0; offset < 30; ++offset) {
    const auto data = log->read(offset, 1 << 20, 30, false);
    ASSERT_TRUE(data.has_value());
    const Bytes bytes = *data->load();
    const auto batch = record::check_batch(bytes);
    ASSERT_TRUE(batch.has_value());
    EXPECT_EQ(batch->base_offset(), offset / 3 * 3);
    EXPECT_EQ(batch->leader_epoch(), 0);
  }
}

TEST_F(LogTest, look_ups_far_from_the_tail_end_where_the_first_ones_did) {
  auto log = bench_.open();
  constexpr int64_t batches = 300;  // more than a segment keeps of what was appended last
  for (int64_t i = 0; i < batches; ++i) bench_.append(*log, 3);
  const auto position_of = [&](int64_t offset) { return log->read(offset, 1, batches * 3, true)->position; };
  std::vector<uint64_t> positions;
  for (int64_t offset = 0; offset < batches * 3; ++offset) positions.push_back(position_of(offset));
  EXPECT_TRUE(std::ranges::is_sorted(positions));
  for (int64_t offset = batches * 3 - 1; offset >= 0; --offset) EXPECT_EQ(position_of(offset), positions[static_cast<size_t>(offset)]) << offset;
  // Several readers at once.
  for (int64_t offset = 0; offset < 100; ++offset) {
    for (int64_t reader = 0; reader < 6; ++reader) EXPECT_EQ(position_of(offset + reader * 100), positions[static_cast<size_t>(offset + reader * 100)]);
  }
  // What was looked up is not found any more when it is gone.
  ASSERT_TRUE(*log->truncate_to(150));
  bench_.append(*log, 5);
  EXPECT_EQ(position_of(151), positions[150]);
  EXPECT_EQ(position_of(154), positions[150]);
}

TEST_F(LogTest, reads_outside_are_out_of_range_and_beyond_the_limit_empty) {
  auto log = bench_.open();
  bench_.append(*log, 5);
  bench_.append(*log, 5);
  EXPECT_EQ(log->read(11, 100, 10, true).error().code, ErrorCode::OFFSET_OUT_OF_RANGE);
  EXPECT_EQ(log->read(-1, 100, 10, true).error().code, ErrorCode::OFFSET_OUT_OF_RANGE);
  EXPECT_EQ(log->read(10, 100, 10, true)->length, 0u);
  EXPECT_EQ(log->read(7, 100, 5, true)->length, 0u);
  const auto limited = log->read(0, 1 << 20, 5, true);
  EXPECT_EQ(bench_.offsets(*limited), (std::vector<int64_t>{0}));
}

TEST_F(LogTest, the_first_batch_comes_whole_or_not_at_all) {
  auto log = bench_.open();
  bench_.append(*log, 50);
  const auto whole = log->read(0, 10, 50, true);
  EXPECT_EQ(bench_.offsets(*whole), (std::vector<int64_t>{0}));
  const auto none = log->read(0, 10, 50, false);
  EXPECT_EQ(none->length, 0u);
  EXPECT_TRUE(none->first_batch_too_large);
}

TEST_F(LogTest, segments_roll_by_size_and_reads_go_on_in_the_next) {
  bench_.config.segment_bytes = 1000;
  auto log = bench_.open();
  for (int i = 0; i < 40; ++i) bench_.append(*log, 2);
  EXPECT_GT(log->segments().count(), 3u);
  for (const auto& segment : log->segments().list()) EXPECT_LE(segment.size, 1000u);
  EXPECT_EQ(bench_.read_all(*log).size(), 40u);
  EXPECT_TRUE(bench_.files.exists(bench_.path(segment_file_name(log->segments().list()[1].base_offset, ".snapshot"))));
}

TEST_F(LogTest, segments_roll_by_age_of_their_first_batch) {
  bench_.config.segment_ms = 1000;
  auto log = bench_.open();
  bench_.append(*log, 1, {}, 5000);
  bench_.append(*log, 1, {}, 6000);
  EXPECT_EQ(log->segments().count(), 1u);
  bench_.append(*log, 1, {}, 6001);
  EXPECT_EQ(log->segments().count(), 2u);
}

TEST_F(LogTest, segments_roll_when_an_index_is_full) {
  bench_.config.segment_index_bytes = 24;  // 3 offsets, or one time and the last
  bench_.config.index_interval_bytes = 0;
  auto log = bench_.open();
  for (int i = 0; i < 12; ++i) bench_.append(*log, 1);
  EXPECT_GT(log->segments().count(), 2u);
  EXPECT_EQ(bench_.read_all(*log).size(), 12u);
}

TEST_F(LogTest, a_stop_after_a_clean_stop_syncs_nothing_when_nothing_came) {
  auto log = bench_.open();
  bench_.append(*log, 2, {.producer_id = 5, .producer_epoch = 0, .base_sequence = 0});
  ASSERT_TRUE(log->close().has_value());
  const auto reopen = [&] {
    log.reset();
    bench_.options = {.clean_shutdown = true, .recovery_point = 2, .high_watermark = 2, .now = WallTime{7000}};
    log = bench_.open();
  };
  reopen();
  int syncs = 0;
  bench_.files.fail_when([&](io::MemoryFileSystem::Operation operation, const std::string&) -> std::optional<int> {
    syncs += operation == io::MemoryFileSystem::Operation::sync || operation == io::MemoryFileSystem::Operation::sync_directory;
    return std::nullopt;
  });
  ASSERT_TRUE(log->close().has_value());
  EXPECT_EQ(syncs, 0);

  reopen();
  bench_.append(*log, 2, {.producer_id = 5, .producer_epoch = 0, .base_sequence = 2});
  ASSERT_TRUE(log->truncate_to(2).has_value());  // ends where it did, but the file was written
  syncs = 0;
  ASSERT_TRUE(log->close().has_value());
  EXPECT_GT(syncs, 0);
  bench_.files.crash();
  reopen();
  EXPECT_EQ(log->log_end_offset(), 2);
  EXPECT_TRUE(log->folder().take_notices().empty());
}

TEST_F(LogTest, a_clean_stop_is_reopened_as_it_was) {
  bench_.config.segment_bytes = 2000;
  auto log = bench_.open();
  for (int i = 0; i < 30; ++i) bench_.append(*log, 2, {.producer_id = 5, .producer_epoch = 0, .base_sequence = i * 2});
  const auto before = bench_.read_all(*log);
  const auto producers = log->producers().all();
  ASSERT_TRUE(log->close().has_value());
  EXPECT_EQ(log->recovery_point(), 60);
  log.reset();
  bench_.files.crash();  // all of it was synced
  bench_.options = {.clean_shutdown = true, .recovery_point = 60, .high_watermark = 60, .now = WallTime{7000}};
  log = bench_.open();
  EXPECT_EQ(log->log_end_offset(), 60);
  EXPECT_EQ(log->high_watermark(), 60);
  EXPECT_EQ(bench_.read_all(*log), before);
  ASSERT_EQ(log->producers().all().size(), 1u);
  EXPECT_EQ(log->producers().find(5)->last_sequence(), producers.at(5).last_sequence());
  EXPECT_TRUE(log->folder().take_notices().empty());
  // A duplicate of the last batch is still one.
  EXPECT_TRUE(bench_.append(*log, 2, {.producer_id = 5, .producer_epoch = 0, .base_sequence = 58}).duplicate);
  EXPECT_EQ(bench_.append(*log, 2, {.producer_id = 5, .producer_epoch = 0, .base_sequence = 60}).first_offset, 60);
}

TEST_F(LogTest, an_unclean_stop_recovers_what_was_synced) {
  bench_.config.segment_bytes = 2000;
  auto log = bench_.open();
  for (int i = 0; i < 30; ++i) bench_.append(*log, 2, {.producer_id = 5, .producer_epoch = 0, .base_sequence = i * 2});
  ASSERT_TRUE(log->flush().has_value());
  const auto before = bench_.read_all(*log);
  bench_.append(*log, 2);
  log.reset();
  bench_.files.crash();
  bench_.options.recovery_point = 10;
  log = bench_.open();
  EXPECT_EQ(bench_.read_all(*log), before);
  EXPECT_EQ(log->producers().find(5)->last_sequence(), 59);
}

TEST_F(LogTest, times_lead_to_the_first_record_that_is_as_late) {
  bench_.config.segment_bytes = 700;
  bench_.config.index_interval_bytes = 0;
  auto log = bench_.open();
  for (int i = 0; i < 20; ++i) bench_.append(*log, 3, {}, 1000 + (i % 2 ? i * 10 : i * 10 - 15));  // out of order
  for (int64_t timestamp = 980; timestamp < 1195; ++timestamp) {
    std::optional<TimestampOffset> expected;
    for (const auto& [at, time] : bench_.records(*log))
      if (!expected && time >= timestamp) expected = TimestampOffset{time, at, 0};
    EXPECT_EQ(*offset_for_timestamp(*log, timestamp), expected) << timestamp;
  }
  const auto newest = offset_of_max_timestamp(*log);
  EXPECT_EQ(newest->value(), (TimestampOffset{1192, 59, 0}));
  EXPECT_EQ(offset_of_max_timestamp(*bench_.open("empty"))->has_value(), false);
  auto timeless = bench_.open("timeless");
  for (int i = 0; i < 2; ++i) bench_.append(*timeless, 1, {}, -1);
  EXPECT_EQ(offset_of_max_timestamp(*timeless)->value().offset, 0);
}

TEST_F(LogTest, a_full_disk_refuses_the_append_and_leaves_the_log_whole) {
  auto log = bench_.open();
  bench_.append(*log, 3);
  bench_.files.set_capacity(0);
  const auto refused = bench_.try_append(*log, 3);
  ASSERT_FALSE(refused.has_value());
  EXPECT_EQ(refused.error().code, ErrorCode::KAFKA_STORAGE_ERROR);
  EXPECT_TRUE(io::is_no_space(refused.error()));
  EXPECT_EQ(log->log_end_offset(), 3);
  bench_.files.set_capacity(1 << 20);
  EXPECT_EQ(bench_.append(*log, 3).first_offset, 3);
  EXPECT_EQ(bench_.read_all(*log).size(), 2u);
}

TEST_F(LogTest, every_crash_leaves_a_prefix_with_what_was_flushed) {
  for (uint64_t seed = 0; seed < 300; ++seed) {
    SCOPED_TRACE(fmt::format("seed {}", seed));
    Prng random(seed);
    LogBench bench;
    bench.config.segment_bytes = 700;
    bench.config.index_interval_bytes = 100;
    bench.config.retention_ms = -1;
    auto log = bench.open();
    ASSERT_TRUE(bench.files.sync_directory("/").has_value() && bench.files.sync_directory("/data").has_value());
    int countdown = static_cast<int>(random.below(200));
    bench.files.fail_when([&](auto, const std::string&) { return --countdown < 0 ? std::optional(EIO) : std::nullopt; });
    std::vector<Bytes> appended;
    int64_t flushed = 0;
    for (int i = 0; i < 60; ++i) {
      Bytes bytes = bench.batch(2, {.producer_id = 3, .producer_epoch = 0, .base_sequence = i * 2});
      if (!log->append_as_leader(bytes, i / 20, WallTime{1})) break;
      appended.push_back(bytes);
      if (random.chance(0.2)) {
        if (!log->flush()) break;
        flushed = log->log_end_offset();
      }
    }
    log.reset();
    bench.files.fail_when(nullptr);
    bench.files.crash(&random);
    bench.options.recovery_point = random.chance(0.5) ? flushed : 0;
    log = bench.open();
    ASSERT_GE(log->log_end_offset(), flushed);
    // A power cut may take the end of a segment that was not synced yet and leave the next one: what is whole stays, the hole is known.
    for (const DamagedRange& range : log->integrity().damaged_ranges()) EXPECT_GE(range.first_offset, flushed);
    const bool hole = std::ranges::any_of(log->folder().take_notices(), [](const Notice& notice) { return notice.text.contains("are missing"); });
    if (hole || !log->integrity().damaged_ranges().empty()) continue;
    const auto read = bench.read_all(*log);
    ASSERT_LE(read.size(), appended.size() + 1);
    for (size_t i = 0; i < std::min(read.size(), appended.size()); ++i) ASSERT_EQ(read[i], appended[i]);
    const auto count = static_cast<int32_t>(read.size());
    if (count > 0) {
      EXPECT_EQ(log->producers().find(3)->last_sequence(), count * 2 - 1);
    }
    // And it goes on.
    EXPECT_EQ(bench.append(*log, 2, {.producer_id = 3, .producer_epoch = 0, .base_sequence = count * 2}).first_offset, count * 2);
  }
}

TEST_F(LogTest, each_piece_that_appends_fill_is_given_once) {
  auto log = bench_.open();
  // Appends so many MiB and a little more, as one batch; answers the numbers of the pieces that there are then.
  const auto filled_by = [&](size_t mebibytes) {
    record::BatchBuilder builder({});
    builder.append(1000, as_bytes("key"), Bytes(mebibytes << 20));
    Bytes batch = builder.finish();
    EXPECT_TRUE(log->append_as_leader(batch, 0, WallTime{1000}));
    std::vector<uint64_t> numbers;
    for (auto piece = take_filled_piece(*log); piece.file; piece = take_filled_piece(*log)) numbers.push_back(piece.position / piece.length);
    return numbers;
  };
  using Numbers = std::vector<uint64_t>;
  EXPECT_EQ(filled_by(3), Numbers{});
  EXPECT_EQ(filled_by(6), (Numbers{0, 1}));
  EXPECT_EQ(filled_by(1), Numbers{});

  ASSERT_TRUE(log->truncate_to(1));
  EXPECT_EQ(filled_by(2), Numbers{0}) << "what is cut is filled anew";

  ASSERT_TRUE(log->close());
  log = bench_.open();
  EXPECT_EQ(filled_by(3), Numbers{1}) << "not what an earlier process has filled";

  ASSERT_TRUE(log->roll(WallTime{1000}));
  EXPECT_EQ(filled_by(4), Numbers{0});
}

}  // namespace log_test
}  // namespace castellan::log
