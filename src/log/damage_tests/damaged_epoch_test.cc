// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A batch's checksum does not cover its leader epoch. One damaged value, in a batch or in the leader epoch checkpoint,
// must not change the epochs of committed records.

#include <gtest/gtest.h>

#include "log/damage_testing.h"
#include "log/log_testing.h"
#include "log/segment.h"

namespace castellan::log {
namespace damaged_epoch_test {

using Entries = std::vector<EpochEntry>;

class DamagedEpoch : public LogTest {
 protected:
  void SetUp() override {
    bench_.config.is_partition = true;
    bench_.config.index_interval_bytes = 1;
    log_ = bench_.open();
  }
  void copy(int32_t epoch, int records = 1) {
    Bytes batch = bench_.batch(records);
    record::set_base_offset(batch, log_->log_end_offset());
    record::set_leader_epoch(batch, epoch);
    ASSERT_TRUE(log_->append_as_follower(batch, WallTime{1000}));
  }
  void stop() {
    ASSERT_TRUE(log_->close());
    bench_.options = {.clean_shutdown = true,
                      .recovery_point = log_->log_end_offset(),
                      .log_start_offset = log_->log_start_offset(),
                      .now = WallTime{1000}};
    log_.reset();
  }
  void flip_epoch_of(size_t batch, uint8_t bits) {
    flip_bits(bench_.files, bench_.path(segment_file_name(0, log_suffix)), batch * bench_.batch(1).size() + 15, bits);
  }

  std::unique_ptr<Log> log_;
};

TEST_F(DamagedEpoch, the_checkpoint_overrules_one_batch_after_a_clean_shutdown) {
  for (const int32_t epoch : {0, 6, 6}) copy(epoch);
  stop();
  for (const uint8_t bit : {1, 2, 4, 64}) {
    flip_epoch_of(2, bit);
    EXPECT_EQ(bench_.open()->leader_epochs().entries(), (Entries{{0, 0}, {6, 1}})) << int{bit};
    flip_epoch_of(2, bit);
  }
}

TEST_F(DamagedEpoch, it_does_so_too_when_the_log_starts_inside_that_batch) {
  copy(6, 4);
  log_->set_high_watermark(4);
  ASSERT_TRUE(log_->advance_log_start(2));
  stop();
  flip_epoch_of(0, 64);
  EXPECT_EQ(bench_.open()->leader_epochs().entries(), (Entries{{6, 2}}));
}

TEST_F(DamagedEpoch, any_flipped_bit_in_the_checkpoint_is_noticed) {
  for (const int32_t epoch : {0, 0, 0, 2, 2, 6}) copy(epoch);
  stop();
  const std::string path = bench_.path(std::string(leader_epochs_name));
  for (size_t bit = 0; bit < 8 * bench_.files.read_file(path)->size(); ++bit) {
    flip_bits(bench_.files, path, bit / 8, 1 << bit % 8);
    log_ = bench_.open();
    ASSERT_EQ(log_->leader_epochs().entries(), (Entries{{0, 0}, {2, 3}, {6, 5}})) << bit;
    stop();
  }
}

TEST_F(DamagedEpoch, the_next_batch_overrules_a_damaged_one_after_a_crash) {
  for (const int32_t epoch : {0, 2, 6, 6, 6}) copy(epoch);
  stop();
  bench_.options.clean_shutdown = false;
  bench_.options.recovery_point = 0;
  for (size_t batch = 0; batch < 4; ++batch) {
    for (const uint8_t bit : {1, 2, 4, 64}) {
      flip_epoch_of(batch, bit);
      EXPECT_EQ(bench_.open()->leader_epochs().entries(), (Entries{{0, 0}, {2, 1}, {6, 2}})) << batch << int{bit};
      flip_epoch_of(batch, bit);
    }
  }
}

TEST_F(DamagedEpoch, a_batch_overrules_a_checkpoint_and_a_recovery_point_from_before_a_truncation) {
  for (const int32_t epoch : {0, 0, 2}) copy(epoch);
  ASSERT_TRUE(log_->flush());
  ASSERT_TRUE(log_->truncate_to(2));
  copy(1);
  log_.reset();
  bench_.options = {.recovery_point = 3, .now = WallTime{1000}};
  EXPECT_EQ(bench_.open()->leader_epochs().entries(), (Entries{{0, 0}, {1, 2}}));
}

TEST_F(DamagedEpoch, a_lowered_epoch_removes_no_earlier_ones_when_the_checkpoint_is_outdated) {
  for (const int32_t epoch : {0, 4, 4, 5, 5}) copy(epoch);
  stop();
  bench_.options = {.now = WallTime{1000}};
  LeaderEpochCache outdated;
  outdated.assign(0, 0);
  ASSERT_TRUE(outdated.write(bench_.files, bench_.path(std::string(leader_epochs_name)), true));
  flip_epoch_of(3, 4);
  EXPECT_EQ(bench_.open()->leader_epochs().entries(), (Entries{{0, 0}, {4, 1}, {5, 4}}));
}

TEST_F(DamagedEpoch, the_batches_around_it_overrule_a_damaged_one_when_the_checkpoint_is_lost) {
  for (const int32_t epoch : {0, 2, 4, 4}) copy(epoch);
  ASSERT_TRUE(log_->roll(WallTime{1000}));
  for (const int32_t epoch : {4, 5}) copy(epoch);
  stop();
  flip_epoch_of(3, 4);
  ASSERT_TRUE(bench_.files.remove(bench_.path(std::string(leader_epochs_name))));
  EXPECT_EQ(bench_.open()->leader_epochs().entries(), (Entries{{0, 0}, {2, 1}, {4, 2}, {5, 5}}));
}

TEST_F(DamagedEpoch, so_do_they_at_the_end_of_the_log) {
  for (const int32_t epoch : {0, 2, 4, 4, 4}) copy(epoch);
  stop();
  flip_epoch_of(4, 4);
  ASSERT_TRUE(bench_.files.remove(bench_.path(std::string(leader_epochs_name))));
  EXPECT_EQ(bench_.open()->leader_epochs().entries(), (Entries{{0, 0}, {2, 1}, {4, 2}}));
}

// A power loss has brought back the truncated batches of epoch 2.
TEST_F(DamagedEpoch, a_lower_epoch_at_the_start_of_an_unsynced_segment_is_no_damage) {
  for (const int32_t epoch : {0, 0, 0, 0}) copy(epoch);
  ASSERT_TRUE(log_->roll(WallTime{1000}));
  for (const int32_t epoch : {1, 3, 3}) copy(epoch);
  log_.reset();
  for (const size_t batch : {2, 3}) flip_epoch_of(batch, 2);
  ASSERT_FALSE(bench_.files.exists(bench_.path(std::string(leader_epochs_name))));
  EXPECT_EQ(bench_.open()->leader_epochs().entries(), (Entries{{0, 0}, {1, 4}, {3, 5}}));
}

TEST_F(DamagedEpoch, a_read_for_a_follower_ends_with_its_first_epoch) {
  for (const int32_t epoch : {0, 0, 2, 4, 4}) copy(epoch);
  for (const auto& [offset, batches] : {std::pair(0, 2U), {1, 1}, {2, 1}, {3, 2}, {4, 1}}) {
    FetchData data = log_->read(offset, 1 << 20, 5, true).value();
    EXPECT_EQ(end_at_next_epoch(*log_, data).value(), offset < 3) << offset;
    EXPECT_EQ(data.length, batches * bench_.batch(1).size()) << offset;
  }
}

struct Layout {
  std::vector<int32_t> epochs;  // one for each batch
  unsigned rolls = 0;           // bit N: a segment ends with batch N
  int64_t synced = 0;           // batches; a clean shutdown if there are more than the log has
};

// The epochs of the synced offsets after a restart, for which one batch has flipped bits.
std::vector<int32_t> synced_epochs_after_flip(const Layout& layout, int64_t damaged, uint8_t bits) {
  LogBench bench;
  bench.config.is_partition = true;
  auto log = bench.open();
  int64_t damaged_segment = 0;
  for (const int32_t epoch : layout.epochs) {
    const int64_t offset = log->log_end_offset();
    Bytes batch = bench.batch(1);
    record::set_base_offset(batch, offset);
    record::set_leader_epoch(batch, epoch);
    EXPECT_TRUE(log->append_as_follower(batch, WallTime{1000}));
    if (offset == damaged) damaged_segment = log->segments().active_offset();
    EXPECT_TRUE((layout.rolls >> offset & 1) == 0 || log->roll(WallTime{1000}));
    EXPECT_TRUE(offset + 1 != layout.synced || log->flush());
  }
  const bool is_clean = layout.synced > log->log_end_offset();
  EXPECT_TRUE(!is_clean || log->close());
  const int64_t synced = std::min(layout.synced, log->log_end_offset());
  log.reset();
  flip_bits(bench.files, bench.path(segment_file_name(damaged_segment, log_suffix)),
            (damaged - damaged_segment) * bench.batch(1).size() + 15, bits);
  bench.options = {.clean_shutdown = is_clean, .recovery_point = synced, .now = WallTime{1000}};
  log = bench.open();
  std::vector<int32_t> epochs;
  epochs.reserve(synced);
  for (int64_t offset = 0; offset < synced; ++offset)
    epochs.push_back(log->leader_epochs().epoch_for_offset(offset).value_or(-1));
  return epochs;
}

TEST(DamagedEpochSweep, a_flipped_bit_does_not_change_the_epochs_of_synced_offsets) {
  constexpr int64_t batches = 5;
  for (const auto& epochs : {std::vector{0, 2, 2, 2, 2}, {1, 1, 3, 3, 6}, {1, 2, 3, 4, 5}, {0, 4, 4, 5, 5}}) {
    for (unsigned rolls = 0; rolls < 1U << batches; ++rolls) {
      for (int64_t synced = 1; synced <= batches + 1; ++synced) {
        const std::vector expected(epochs.begin(), epochs.begin() + std::min(synced, batches));
        const bool last_has_witness = synced > batches || (synced < batches && epochs[synced] == expected.back() &&
                                                           (rolls >> (synced - 1) & 1) == 0);
        for (int64_t flip = 0; flip < 3 * batches; ++flip) {
          if (flip / 3 == synced - 1 && !last_has_witness) continue;  // it looks like the test of a truncation above
          ASSERT_EQ(synced_epochs_after_flip({epochs, rolls, synced}, flip / 3, 1 << flip % 3), expected)
              << "rolls " << rolls << ", synced " << synced << ", batch " << flip / 3 << ", bit " << flip % 3;
        }
      }
    }
  }
}

}  // namespace damaged_epoch_test
}  // namespace castellan::log
