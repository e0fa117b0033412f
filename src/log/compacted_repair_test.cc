// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A repair must not undo what compaction has done, nor lose an abort.

#include "log/lost_files_testing.h"
#include "log/repair.h"
#include "protocol/record/builder.h"
#include "protocol/record/control.h"

namespace castellan::log {
namespace compacted_repair_test {

class CompactedRepair : public LostFiles {
 protected:
  CompactedRepair() {
    bench_.config.cleanup_compact = true;
    bench_.config.delete_retention_ms = 0;
  }
  static Bytes batch_at(int64_t offset, std::string_view value = "value", record::BatchOptions options = {}) {
    options.base_offset = offset;
    options.leader_epoch = 0;
    record::BatchBuilder builder(options);
    builder.append(1000, as_bytes("key"), as_bytes(value));
    return builder.finish();
  }
  static Bytes joined(const std::vector<Bytes>& batches) {
    Bytes all;
    for (const Bytes& batch : batches) all.insert(all.end(), batch.begin(), batch.end());
    return all;
  }
  // The first segment has offsets 0, 3 and 4, of which 3 is damaged.
  std::unique_ptr<RepairTask> begin(bool file_ends_there = false) {
    bench_.config.segment_bytes = 250;
    log_ = bench_.open();
    for (const int64_t offset : {0, 3, 4, 5}) EXPECT_TRUE(log_->append_as_follower(batch_at(offset), WallTime{1000}));
    const auto file = *bench_.files.open(bench_.path(segment_file_name(0, log_suffix)), io::OpenMode::read_write);
    EXPECT_TRUE(file->write_at(2 * batch_at(0).size() - 1, Bytes{0xff}));
    if (file_ends_there) {
      EXPECT_TRUE(file->truncate(2 * batch_at(0).size()));
    }
    log_ = bench_.open();
    auto task = *log_->begin_repair(log_->damaged_ranges().at(0), WallTime{INT64_MAX / 2});
    EXPECT_TRUE(task->scan());
    return task;
  }

  std::unique_ptr<Log> log_;
};

TEST_F(CompactedRepair, takes_only_the_damaged_batch_from_a_leader_that_has_compacted_less) {
  const auto task = begin();
  ASSERT_TRUE(task->add(joined({batch_at(1), batch_at(2), batch_at(3)}), true) && task->finish() && task->install());
  EXPECT_EQ(bench_.read_all(*bench_.open()), (std::vector{batch_at(0), batch_at(3), batch_at(4), batch_at(5)}));
}

TEST_F(CompactedRepair, takes_what_followed_a_damaged_batch_at_the_end_of_the_file) {
  const auto task = begin(true);
  ASSERT_TRUE(task->add(joined({batch_at(3), batch_at(4)}), true) && task->finish() && task->install());
  EXPECT_EQ(bench_.read_all(*bench_.open()), (std::vector{batch_at(0), batch_at(3), batch_at(4), batch_at(5)}));
}

TEST_F(CompactedRepair, takes_a_batch_that_a_delete_horizon_has_made_larger) {
  EXPECT_TRUE(begin()->add(batch_at(3, "value", {.delete_horizon = int64_t{1} << 40}), true));
}

TEST_F(CompactedRepair, waits_while_the_leaders_batches_are_larger_than_the_damage) {
  EXPECT_EQ(begin()->add(batch_at(3, "a longer value"), true).error().code, ErrorCode::INVALID_RECORD);
}

TEST_F(CompactedRepair, of_a_lost_abort_marker_leaves_its_transaction_aborted) {
  for (const bool index_is_lost : {false, true}) {
    ASSERT_TRUE(bench_.files.remove_all(bench_.open()->directory()));
    bench_.options = {.now = WallTime{1000}};
    Bytes marker = record::end_transaction_batch(1000, 7, 0, {false, 0});
    record::set_base_offset(marker, 2);
    record::set_leader_epoch(marker, 0);
    log_ = bench_.open();
    const record::BatchOptions of_producer{
        .producer_id = 7, .producer_epoch = 0, .base_sequence = 0, .transactional = true};
    for (const Bytes& batch : {batch_at(0), batch_at(1, "value", of_producer), marker, batch_at(3), batch_at(4)})
      ASSERT_TRUE(log_->append_as_follower(batch, WallTime{1000}));
    ASSERT_TRUE(log_->close());
    remove(2, {log_suffix});
    if (index_is_lost) remove(2, {transaction_index_suffix});
    bench_.options = {.clean_shutdown = true, .recovery_point = 5, .high_watermark = 5, .now = WallTime{1000}};
    log_ = bench_.open();
    const auto task = *log_->begin_repair(log_->damaged_ranges().at(0), WallTime{1000});
    // The leader has compacted offset 3 away.
    ASSERT_TRUE(task->scan() && task->add(joined({marker, batch_at(4)}), true) && task->finish() && task->install());
    log_ = bench_.open();
    EXPECT_EQ(log_->aborted_transactions(0, *log_->read(0, 1000, 5, true))->size(), 1U) << index_is_lost;
  }
}

TEST_F(CompactedRepair, of_the_first_batch_of_an_epoch_corrects_an_outdated_leader_epoch_cache) {
  const auto in_epoch = [](int64_t offset, int32_t epoch, std::string_view value = "value") {
    Bytes batch = batch_at(offset, value);
    record::set_leader_epoch(batch, epoch);
    return batch;
  };
  log_ = bench_.open();
  for (const Bytes& batch : {in_epoch(0, 0), in_epoch(2, 1), in_epoch(3, 1), in_epoch(4, 4)})
    ASSERT_TRUE(log_->append_as_follower(batch, WallTime{1000}));
  const auto file = *bench_.files.open(bench_.path(segment_file_name(0, log_suffix)), io::OpenMode::read_write);
  ASSERT_TRUE(file->write_at(2 * batch_at(0).size() - 1, Bytes{0xff}));
  ASSERT_TRUE(bench_.files.replace_file(bench_.path(leader_epochs_name), as_bytes("0\n1\n0 0\n"), ".tmp", true));
  log_ = bench_.open();
  ASSERT_EQ(log_->leader_epochs().epoch_for_offset(2), 0);

  const auto task = *log_->begin_repair(log_->damaged_ranges().at(0), WallTime{1000});
  ASSERT_TRUE(task->scan() && task->add(joined({in_epoch(2, 1, "v"), in_epoch(3, 1)}), false));
  ASSERT_TRUE(task->finish() && log_->close() && task->install());
  bench_.options = {.clean_shutdown = true, .recovery_point = 5, .high_watermark = 5, .now = WallTime{1000}};
  log_ = bench_.open();
  EXPECT_EQ(log_->leader_epochs().entries(), (std::vector<EpochEntry>{{0, 0}, {1, 2}, {4, 4}}));
}

}  // namespace compacted_repair_test
}  // namespace castellan::log
