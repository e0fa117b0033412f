// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Repairs and salvages of a log whose transaction markers the cleaner has removed, on this replica or on its leader.

#include <gtest/gtest.h>

#include "log/cleaner_testing.h"
#include "log/repair.h"
#include "log/salvage.h"
#include "log/segment.h"
#include "protocol/record/control.h"

namespace castellan::log {
namespace compacted_markers_test {

struct Replica : CleanerBench {
  explicit Replica(bool is_compacted = true) {
    config.is_partition = true;
    config.cleanup_compact = is_compacted;
    config.segment_bytes = 100000;
    options.now = now;
    options.repairs_gaps = true;
    log = open();
  }

  void add(Bytes bytes) {
    record::set_base_offset(bytes, log->log_end_offset());
    record::set_leader_epoch(bytes, 0);
    ASSERT_TRUE(log->append_as_follower(bytes, now));
    log->set_high_watermark(log->log_end_offset());
  }
  void data(std::string_view key, std::string_view value, int64_t producer = -1, int16_t epoch = 0) {
    const record::BatchOptions transactional{
        .producer_id = producer, .producer_epoch = epoch, .base_sequence = 0, .transactional = true};
    record::BatchBuilder builder(producer < 0 ? record::BatchOptions{} : transactional);
    builder.append(now.milliseconds, as_bytes(key), as_bytes(value));
    add(builder.finish());
  }
  void marker(int64_t producer, int16_t epoch, bool commit) {
    add(record::end_transaction_batch(now.milliseconds, producer, epoch, {.commit = commit}));
  }
  void roll() { ASSERT_TRUE(log->roll(now)); }

  void compact(int rounds) {
    for (; rounds > 0; --rounds) {
      checkpoint.reset();
      ASSERT_TRUE(clean(*log));
      options.now.milliseconds = now.milliseconds += 5000;
    }
  }
  void expire_producers() { log->expire_producers(WallTime{now.milliseconds + 90'000'000}); }
  void set_segment_bytes(int32_t bytes) {
    config.segment_bytes = bytes;
    log->set_config(config);
  }

  std::shared_ptr<io::File> segment_file(int64_t base) {
    return *files.open(path(segment_file_name(base, log_suffix)), io::OpenMode::read_write);
  }
  // Beyond what a checksum can correct.
  void damage(std::initializer_list<int64_t> offsets) {
    std::vector<FetchData> batches;
    for (const int64_t offset : offsets) batches.push_back(*log->read(offset, 1, log->log_end_offset(), true));
    for (const FetchData& batch : batches)
      ASSERT_TRUE(segment_file(batch.segment_base_offset)->write_at(batch.position + record::header::crc, Bytes(4)));
  }

  void stop() {
    options.clean_shutdown = true;
    options.high_watermark = options.recovery_point = log->log_end_offset();
    ASSERT_TRUE(log->close());
    log.reset();
  }
  void start() {
    log = open();
    while (auto task = log->begin_verify(1 << 20)) {
      task->run();
      ASSERT_TRUE(log->finish_verify(*task));
    }
  }
  void repair_from(Replica& leader) {
    stop();
    start();
    const auto task = log->begin_repair(log->damaged_ranges().at(0), now).value();
    ASSERT_TRUE(task->scan());
    while (const auto offset = task->wanted())
      ASSERT_TRUE(task->add(*leader.log->read(*offset, 1 << 20, leader.log->log_end_offset(), true)->load(), false));
    ASSERT_TRUE(task->finish());
    unknown = task->unknown_outcomes();
    stop();
    ASSERT_TRUE(task->install());
    start();
  }
  void give_up() {
    options.repairs_gaps = false;
    unknown = salvage(files, directory, options, true).value().unknown_outcomes;
    start();
  }
  bool has_open_transaction() const { return log->producers().first_undecided_offset().has_value(); }

  std::unique_ptr<Log> log;
  std::vector<UnknownOutcome> unknown;
};

TEST(CompactedMarkers, an_emptied_marker_of_the_leader_keeps_its_outcome) {
  for (const bool commit : {false, true}) {
    for (const bool is_last : {false, true}) {
      Replica follower, leader;
      for (Replica* replica : {&follower, &leader}) {
        replica->data("x", "1");
        replica->data("a", "in the transaction", 7);
        replica->marker(7, 1, commit);
        if (is_last) replica->roll();
        replica->data("z", "1");
        if (commit) replica->data("a", "later");
        replica->roll();
        replica->data("d", "1");
      }
      leader.compact(3);
      follower.damage({2});
      follower.repair_from(leader);
      EXPECT_FALSE(follower.has_open_transaction());
      EXPECT_EQ(follower.unknown.size(), commit && is_last ? 1U : 0U);
      for (Replica* replica : {&follower, &leader}) {
        replica->data("q", "1", 7, 1);
        replica->marker(7, 2, true);
      }
      EXPECT_EQ(follower.contents(*follower.log), leader.contents(*leader.log));
    }
  }
}

TEST(CompactedMarkers, a_salvage_does_not_open_a_transaction_whose_records_are_compacted_away) {
  Replica replica;
  replica.data("a", "1", 7);
  replica.data("a", "2");
  replica.roll();
  replica.data("b", "1", 8);
  replica.marker(7, 1, true);
  replica.marker(8, 1, false);
  replica.data("c", "1");
  replica.compact(1);
  replica.roll();
  replica.data("d", "1");
  replica.damage({3, 4});
  replica.stop();
  replica.give_up();
  EXPECT_FALSE(replica.has_open_transaction());
}

TEST(CompactedMarkers, a_repair_does_not_open_a_transaction_that_only_an_old_snapshot_has) {
  Replica follower, leader;
  const std::string snapshot = follower.path(segment_file_name(2, snapshot_suffix));
  for (Replica* replica : {&follower, &leader}) {
    replica->data("a", "1", 7);
    replica->data("a", "2");
    replica->roll();
    replica->marker(7, 1, true);
    replica->data("b", "1", 8);
    replica->marker(8, 1, true);
    for (const auto* key : {"c", "c", "e"}) replica->data(key, "1");
    replica->roll();
    replica->data("d", "1");
    ASSERT_TRUE(replica->log->flush());
    const Bytes old = replica->files.read_file(snapshot).value();
    replica->expire_producers();
    replica->set_segment_bytes(380);
    replica->compact(3);
    ASSERT_TRUE(replica->files.replace_file(snapshot, old));
  }
  follower.damage({3});
  follower.repair_from(leader);
  EXPECT_FALSE(follower.has_open_transaction());
}

TEST(CompactedMarkers, a_repair_keeps_the_marker_before_a_batch_with_a_lowered_offset) {
  Replica follower, leader;
  for (Replica* replica : {&follower, &leader}) {
    replica->data("a", "1", 7);
    replica->data("b", "1");
    replica->marker(7, 0, true);
    replica->data("b", "2");
    replica->roll();
    replica->data("c", "1");
    replica->compact(1);
  }
  ASSERT_TRUE(follower.segment_file(0)->write_at(follower.log->read(3, 1, 5, true)->position + 7, Bytes{2}));
  follower.repair_from(leader);
  EXPECT_EQ(follower.read_all(*follower.log), leader.read_all(*leader.log));
}

TEST(CompactedMarkers, a_repair_of_overlapping_batches_does_not_bring_back_a_removed_record) {
  Replica follower, leader;
  for (Replica* replica : {&follower, &leader}) {
    for (const auto* key : {"x", "k", "a", "b"}) replica->data(key, "1");
    replica->roll();
    replica->data("k", "2");
    replica->roll();
    replica->data("z", "1");
  }
  follower.set_segment_bytes(300);
  follower.compact(1);
  const auto before = follower.read_all(*follower.log);
  ASSERT_TRUE(follower.segment_file(0)->write_at(follower.log->read(2, 1, 5, true)->position + 7, Bytes{3}));
  follower.repair_from(leader);
  EXPECT_EQ(follower.read_all(*follower.log), before);
}

TEST(CompactedMarkers, a_replay_does_not_take_former_compaction_for_a_lost_segment_end) {
  Replica replica;
  replica.set_segment_bytes(300);
  replica.data("a", "1");
  replica.data("t", "1", 7);
  replica.data("a", "2");
  replica.roll();
  replica.marker(7, 0, true);
  replica.data("a", "3");
  replica.data("b", "1");
  replica.roll();
  replica.data("c", "1");
  replica.compact(1);
  replica.stop();
  replica.config.cleanup_compact = false;
  for (const int64_t offset : {3, 6, 7})
    ASSERT_TRUE(replica.files.remove(replica.path(segment_file_name(offset, snapshot_suffix))));
  replica.start();
  EXPECT_TRUE(replica.log->damaged_ranges().empty());
}

TEST(CompactedMarkers, a_truncation_right_behind_a_damaged_commit_marker_keeps_the_damage_known) {
  Replica replica(false);
  replica.data("a", "committed", 7);
  replica.roll();
  replica.data("x", "1");
  replica.marker(7, 0, true);
  replica.data("y", "1");
  replica.damage({2});
  ASSERT_TRUE(replica.log->truncate_to(3));
  replica.data("b", "aborted", 7);
  replica.marker(7, 0, false);
  replica.roll();
  replica.data("z", "1");
  replica.stop();
  const auto log = replica.open();
  EXPECT_EQ(log->aborted_transactions(0, *log->read(0, 1, 100, true)).error().code, ErrorCode::CORRUPT_MESSAGE);
}

TEST(CompactedMarkers, a_salvage_reports_a_commit_that_it_assumes_at_a_torn_segment_end) {
  Replica replica(false);
  replica.data("a", "aborted", 7);
  replica.marker(7, 1, false);
  replica.data("x", "1");
  replica.roll();
  replica.data("b", "1", 7, 1);
  replica.marker(7, 2, false);
  const uint64_t marker_position = replica.log->read(1, 1, 5, true)->position;
  replica.log.reset();
  ASSERT_TRUE(replica.segment_file(0)->truncate(marker_position + 30));
  ASSERT_TRUE(replica.files.remove(replica.path(segment_file_name(0, transaction_index_suffix))));
  ASSERT_TRUE(replica.files.remove(replica.path(segment_file_name(3, snapshot_suffix))));
  replica.give_up();
  EXPECT_EQ(replica.unknown, (std::vector<UnknownOutcome>{{7, 0, UnknownOutcome::Assumed::committed}}));
}

}  // namespace compacted_markers_test
}  // namespace castellan::log
