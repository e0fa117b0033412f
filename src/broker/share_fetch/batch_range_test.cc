// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/share_fetch/batch_range.h"

#include "broker/share_fetch/test_surroundings.h"
#include "protocol/record/builder.h"
#include "protocol/record/control.h"

namespace castellan::share_fetch {
namespace batch_range_test {

const BatchRangeLimits plenty{.records = 1000, .bytes = 1 << 20};

class BatchRangeTest : public testing::Test {
 protected:
  // Two records; in a transaction if there is a producer. Returns the batch's size.
  uint32_t append(int64_t producer = -1) {
    record::BatchBuilder builder(
        producer < 0 ? record::BatchOptions{}
                     : record::BatchOptions{
                           .producer_id = producer, .producer_epoch = 0, .base_sequence = 0, .transactional = true});
    for (int i = 0; i < 2; ++i) builder.append(0, std::nullopt, as_bytes("value"));
    return commit(builder.finish());
  }
  void end_transaction(int64_t producer, bool commits) {
    commit(record::end_transaction_batch(0, producer, 0, {.commit = commits}));
  }
  uint32_t commit(Bytes batch) {
    EXPECT_TRUE(log_->append_as_leader(batch, 0, {}, log::AppendOrigin::coordinator));
    log_->set_high_watermark(log_->log_end_offset());
    return static_cast<uint32_t>(batch.size());
  }

  Result<BatchRange> read(const BatchRangeLimits& limits, const share::State& state = {.start_offset = 0},
                          int64_t max_locks = 2000) {
    return read_batch_range(*log_, share::SharePartition(state, {.locks_max = max_locks}), limits);
  }
  // "0-1 2-3! (4) final": the batches, of which the second is aborted, and the available records.
  static std::string text(const Result<BatchRange>& range) {
    if (!range) return std::string(error_name(range.error().code));
    std::string text;
    for (const auto& batch : range->batches)
      text += fmt::format("{}-{}{} ", batch.first_offset, batch.last_offset, batch.aborted ? "!" : "");
    return fmt::format("{}({}){}", text, range->available, range->is_final ? " final" : "");
  }

  io::MemoryFileSystem files_;
  std::unique_ptr<log::Log> log_ = log::Log::open(files_, "/t-0", {}, {}).value();
};

TEST_F(BatchRangeTest, it_ends_at_the_limit_of_records_or_bytes) {
  const uint32_t size = append();
  append();
  append();
  const std::pair<BatchRangeLimits, const char*> cases[] = {
      {plenty, "0-1 2-3 4-5 (6)"},
      {{.records = 1, .bytes = 3 * size}, "0-1 (2)"},
      {{.records = 2, .bytes = 3 * size}, "0-1 (2)"},
      {{.records = 3, .bytes = 3 * size}, "0-1 2-3 (4)"},
      {{.records = 9, .bytes = 2 * size}, "0-1 2-3 (4)"},
      {{.records = 9, .bytes = 2 * size - 1}, "0-1 (2)"},
      {{.records = 9, .bytes = size - 1}, "(0) final"},
      {{.records = 9, .bytes = 1, .one_batch_at_least = true}, "0-1 (2)"}};
  for (const auto& [limits, expected] : cases) {
    const auto range = read(limits);
    EXPECT_EQ(text(range), expected) << limits.records << " records, " << limits.bytes << " bytes";
    EXPECT_EQ(range.value().bytes(), std::ssize(range->batches) * size);
  }
}

TEST_F(BatchRangeTest, only_available_records_count) {
  for (int i = 0; i < 4; ++i) append();
  constexpr auto done = share::DeliveryState::acknowledged;
  const BatchRangeLimits three{.records = 3, .bytes = 1 << 20};
  EXPECT_EQ(text(read(three, {.start_offset = 3})), "2-3 4-5 (3)");
  EXPECT_EQ(text(read(three, {.start_offset = 0, .state_batches = {{1, 4, done, 1}}})), "0-1 2-3 4-5 6-7 (4)");
  EXPECT_EQ(text(read(three, {.start_offset = 8})), "(0)");
  EXPECT_EQ(text(read(plenty, {.start_offset = 0}, 3)), "0-1 2-3 (4)") << "the limit of locks";
}

TEST_F(BatchRangeTest, it_ends_at_the_high_watermark_and_with_its_segment) {
  append();
  ASSERT_TRUE(log_->roll({}));
  append();
  append();
  log_->set_high_watermark(4);
  EXPECT_EQ(text(read(plenty)), "0-1 (2) final");
  EXPECT_EQ(text(read(plenty, {.start_offset = 2})), "2-3 (2)");
}

TEST_F(BatchRangeTest, read_committed_marks_aborted_batches_and_ends_before_an_open_transaction) {
  append(8);
  append(7);
  end_transaction(8, false);
  end_transaction(7, true);
  append(8);
  end_transaction(8, true);
  append(7);
  end_transaction(7, false);
  append(8);
  end_transaction(8, false);
  append(9);
  EXPECT_EQ(text(read({.records = 1000, .bytes = 1 << 20, .read_committed = true})),
            "0-1! 2-3 4-4 5-5 6-7 8-8 9-10! 11-11 12-13! 14-14 (15)");
  EXPECT_EQ(text(read(plenty)), "0-1 2-3 4-4 5-5 6-7 8-8 9-10 11-11 12-13 14-14 15-16 (17)");
}

TEST_F(BatchRangeTest, the_records_are_the_whole_batches_around_what_was_acquired) {
  const uint32_t size = append();
  append();
  append();
  struct Case {
    std::vector<share::Acquired> acquired;
    int64_t base_offset;
    uint32_t batches;
  };
  const BatchRange range = read(plenty).value();
  for (const Case& one :
       {Case{{{0, 5}}, 0, 3}, {{{1, 1}}, 0, 1}, {{{2, 2}}, 2, 1}, {{{3, 4}}, 2, 2}, {{{1, 1}, {5, 5}}, 0, 3}}) {
    const wire::Records records = range.records_of(one.acquired).value();
    ASSERT_EQ(records.size(), one.batches * size);
    EXPECT_EQ(record::BatchView(records.view).base_offset(), one.base_offset);
  }
}

TEST_F(BatchRangeTest, a_batch_whose_last_offset_has_risen_since_its_check_is_damaged) {
  // The damaged batch is the last one of its segment, or only the last one within the byte limit.
  for (const int batches : {2, 3}) {
    ASSERT_TRUE(log_->truncate_fully_and_start_at(0));
    uint32_t size = 0;
    for (int i = 0; i < batches; ++i) size = append();
    const BatchRangeLimits two_batches{.records = 1000, .bytes = 2 * size};
    ASSERT_EQ(text(read(two_batches)), "0-1 2-3 (4)");
    const auto file = files_.open("/t-0/00000000000000000000.log", io::OpenMode::read_write).value();
    ASSERT_TRUE(file->write_at(size + record::header::last_offset_delta + 3, Bytes{3}));
    EXPECT_EQ(text(read(two_batches)), "0-1 (2)") << batches;
    EXPECT_EQ(text(read(two_batches, {.start_offset = 2})), "CORRUPT_MESSAGE") << batches;
    EXPECT_EQ(log_->integrity().damaged_ranges().size(), 1U) << batches;
  }
}

TEST_F(BatchRangeTest, the_last_batch_of_a_segment_is_damaged_if_its_base_offset_has_risen) {
  const uint32_t size = append();
  append();
  ASSERT_TRUE(log_->roll({}));
  ASSERT_EQ(text(read(plenty)), "0-1 2-3 (4) final");
  const auto file = files_.open("/t-0/00000000000000000000.log", io::OpenMode::read_write).value();
  ASSERT_TRUE(file->write_at(size + record::header::base_offset + 5, Bytes{0x80}));
  EXPECT_EQ(text(read(plenty)), "0-1 (2) final");
  EXPECT_EQ(text(read(plenty, {.start_offset = 2})), "CORRUPT_MESSAGE");
}

TEST_F(BatchRangeTest, errors_of_the_log_and_of_the_disk_are_returned) {
  ASSERT_TRUE(log_->truncate_fully_and_start_at(10));
  append();
  EXPECT_EQ(text(read(plenty, {.start_offset = 9})), "OFFSET_OUT_OF_RANGE");
  files_.fail_when([](auto, const std::string&) { return std::optional(EIO); });
  EXPECT_EQ(text(read(plenty, {.start_offset = 10})), "KAFKA_STORAGE_ERROR");
}

TEST_F(BatchRangeTest, a_lowered_base_offset_is_damage_of_that_batch_only) {
  for (const int64_t gap : {0, 4}) {
    ASSERT_TRUE(log_->truncate_fully_and_start_at(0));
    uint32_t size = 0;
    for (const int64_t offset : {int64_t{0}, int64_t{2}, int64_t{4}, 6 + gap}) {
      record::BatchBuilder builder(record::BatchOptions{});
      for (int i = 0; i < 2; ++i) builder.append(0, std::nullopt, as_bytes("value"));
      Bytes batch = builder.finish();
      record::set_base_offset(batch, offset);
      size = static_cast<uint32_t>(batch.size());
      ASSERT_TRUE(log_->append_as_follower(batch, {}));
    }
    log_->set_high_watermark(log_->log_end_offset());
    const BatchRangeLimits one_batch{.records = 1000, .bytes = size};
    ASSERT_EQ(text(read(one_batch, {.start_offset = 2})), "2-3 (2)");
    const auto file = files_.open("/t-0/00000000000000000000.log", io::OpenMode::read_write).value();
    ASSERT_TRUE(file->write_at(2 * size + 7, Bytes{0}));
    EXPECT_EQ(text(read(one_batch, {.start_offset = 2})), "2-3 (2)") << gap;
    EXPECT_EQ(text(read(one_batch, {.start_offset = 4})), "CORRUPT_MESSAGE") << gap;
    for (const auto& range : log_->integrity().damaged_ranges()) EXPECT_EQ(range.position, 2 * size) << range.text();
  }
}

}  // namespace batch_range_test
}  // namespace castellan::share_fetch
