// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// After a power failure a partition's log is a prefix of what was written, has all that was synced, and is not damaged.

#include "log/replica_testing.h"
#include "log/truncation.h"

namespace castellan::log {
namespace power_failure_test {

std::vector<Bytes> truncated_files(LogBench& bench) {
  std::vector<Bytes> contents;
  for (const auto names = bench.files.list(bench.directory).value(); const auto& entry : names) {
    if (entry.name.ends_with(truncated_suffix)) contents.push_back(*bench.files.read_file(bench.path(entry.name)));
  }
  return contents;
}

// Three segments of two batches, of which nothing is recorded as synced.
struct Unsynced : Replica {
  Unsynced() : Replica(false) {
    set_segment_bytes(150);
    for (const auto* key : {"a", "b", "c", "d", "e", "f"}) data(key, "1");
    batches = read_all(*log);
    log.reset();
  }
  std::vector<Bytes> batches;
};

TEST(PowerFailure, the_log_ends_at_the_first_invalid_unsynced_byte_and_the_rest_is_kept) {
  Unsynced replica;
  const size_t size = replica.batches[0].size();
  ASSERT_TRUE(replica.segment_file(0)->truncate(size + 30));
  replica.start();
  EXPECT_EQ(replica.log->log_end_offset(), 1);
  EXPECT_TRUE(replica.log->integrity().damaged_ranges().empty());
  const auto kept = truncated_files(replica);
  ASSERT_EQ(kept.size(), 3U);
  EXPECT_EQ(kept[0], Bytes(replica.batches[1].begin(), replica.batches[1].begin() + 30));
  EXPECT_EQ(kept[2].size(), 2 * size);
}

TEST(PowerFailure, the_kept_bytes_are_removed_after_three_days_also_by_a_later_process) {
  Unsynced replica;
  ASSERT_TRUE(replica.segment_file(2)->truncate(0));
  replica.start();
  EXPECT_EQ(replica.log->log_end_offset(), 2);
  replica.stop();
  replica.start();
  replica.log->folder().remove_deleted_files(replica.now + std::chrono::hours(71));
  EXPECT_EQ(truncated_files(replica).size(), 1U);
  replica.log->folder().remove_deleted_files(replica.now + std::chrono::hours(72));
  EXPECT_TRUE(truncated_files(replica).empty());
}

TEST(PowerFailure, a_full_disk_does_not_stop_the_truncation) {
  Unsynced replica;
  ASSERT_TRUE(replica.segment_file(0)->write_at(30, Bytes(10, 0xff)));
  replica.files.set_capacity(1);
  replica.start();
  EXPECT_EQ(replica.log->log_end_offset(), 0);
}

TEST(PowerFailure, only_the_recovery_point_makes_a_hole_damage_also_where_every_append_is_synced) {
  for (const bool was_synced : {false, true}) {
    Unsynced replica;
    ASSERT_TRUE(replica.segment_file(4)->write_at(0, Bytes(40)));
    replica.config.flush_messages = 1;
    replica.options.recovery_point = was_synced ? 5 : 4;
    replica.start();
    EXPECT_EQ(replica.log->log_end_offset(), was_synced ? 6 : 4);
    EXPECT_EQ(replica.log->integrity().damaged_ranges().size(), was_synced ? 1U : 0U);
    EXPECT_EQ(truncated_files(replica).size(), was_synced ? 0U : 1U);
  }
}

TEST(PowerFailure, a_salvage_reports_the_torn_tail_that_its_open_has_truncated) {
  Unsynced replica;
  ASSERT_TRUE(replica.segment_file(4)->truncate(30));
  const auto report = salvage(replica.files, replica.directory, replica.options, false).value();
  ASSERT_EQ(report.warnings.size(), 1U);
  EXPECT_TRUE(report.warnings[0].contains("has a torn tail"));
}

// Appends, truncates, deletes, compacts and flushes at random. The power fails at a random file operation.
class RandomWork {
 public:
  explicit RandomWork(uint64_t seed) : random_(seed), replica_(random_.chance(0.5)) {
    replica_.set_segment_bytes(static_cast<int32_t>(random_.between(150, 500)));
  }

  void run_until_power_fails() {
    int64_t left = random_.between(1, 600);
    replica_.files.fail_when([&left](auto /*operation*/, const std::string& /*path*/) {
      return --left < 0 ? std::optional(EIO) : std::nullopt;
    });
    while (left >= 0 && step()) {
    }
    replica_.files.fail_when(nullptr);
    flush_.reset();
    replica_.log.reset();
    replica_.files.crash(&random_, 64);
    replica_.start();
  }

  void expect_synced_prefix() {
    Log& log = *replica_.log;
    for (const Notice& notice : log.folder().take_notices())
      EXPECT_NE(notice.level, Notice::Level::error) << notice.text;
    ASSERT_TRUE(log.integrity().damaged_ranges().empty());
    EXPECT_GE(log.log_end_offset(), synced_end_);
    const auto batches = replica_.read_all(log);
    std::optional<record::BatchView> before;
    for (const Bytes& bytes : batches) {
      const record::BatchView batch(bytes);
      const auto written = predecessors_.find(batch.max_timestamp());
      ASSERT_NE(written, predecessors_.end());
      const bool follows = before && before->next_offset() == batch.base_offset();
      ASSERT_TRUE(follows || !before || batch.base_offset() <= compacted_end_) << batch.base_offset();
      ASSERT_TRUE(!follows || written->second == before->max_timestamp()) << batch.base_offset();
      before = batch;
    }
    ids_.erase(ids_.lower_bound(log.log_end_offset()), ids_.end());
    for (const Bytes& bytes : batches)
      ids_[record::BatchView(bytes).base_offset()] = record::BatchView(bytes).max_timestamp();
    synced_end_ = std::min(synced_end_, log.log_end_offset());
    log.set_high_watermark(std::max(log.high_watermark(), compacted_end_));
  }

 private:
  bool step() {
    Log& log = *replica_.log;
    const int64_t end = log.log_end_offset();
    const int64_t choice = random_.between(0, 19);
    if (choice < 11) return append();
    if (choice < 14) return flush_in_steps();
    if (choice < 16) {
      const int64_t offset = random_.between(log.high_watermark(), end);
      synced_end_ = std::min(synced_end_, offset);
      ++epoch_;
      return log.truncate_to(offset).has_value();
    }
    log.set_high_watermark(random_.between(log.high_watermark(), end));
    if (choice == 16) {
      if (!log.advance_log_start(random_.between(0, log.high_watermark()))) return false;
      const bool deleted = log.delete_old_segments(replica_.now).has_value();
      log.folder().remove_deleted_files(WallTime{INT64_MAX});
      return deleted;
    }
    if (choice == 17 || !replica_.config.cleanup_compact) return true;
    compacted_end_ = log.high_watermark();
    replica_.checkpoint.reset();
    return replica_.clean(log).has_value();
  }

  // The timestamp identifies a batch.
  bool append() {
    Log& log = *replica_.log;
    const int64_t id = ++last_id_;
    const int64_t offset = log.log_end_offset();
    predecessors_[id] = ids_[offset - 1];
    ids_[offset] = id;
    record::BatchBuilder builder({});
    builder.append(id, as_bytes(std::to_string(random_.below(4))), as_bytes("value"));
    Bytes batch = builder.finish();
    return log.append_as_leader(batch, epoch_, replica_.now).has_value();
  }

  bool flush_in_steps() {
    Log& log = *replica_.log;
    if (!flush_) {
      flush_ = log.begin_flush();
      return true;
    }
    FlushTask task = *std::exchange(flush_, std::nullopt);
    const auto done = task.run();
    log.finish_flush(task, done);
    synced_end_ = std::max(synced_end_, log.recovery_point());
    return done.has_value();
  }

  Prng random_;
  Replica replica_;
  std::optional<FlushTask> flush_;
  std::map<int64_t, int64_t> ids_;           // by offset
  std::map<int64_t, int64_t> predecessors_;  // by id
  int64_t last_id_ = 1000;
  int32_t epoch_ = 0;
  int64_t synced_end_ = 0;
  int64_t compacted_end_ = 0;
};

TEST(PowerFailure, at_any_moment_leaves_a_prefix_with_all_synced_records_and_raises_no_alarm) {
  for (uint64_t seed = 1; seed <= 1500 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    RandomWork work(seed);
    for (int round = 0; round < 3 && !HasFailure(); ++round) {
      work.run_until_power_fails();
      work.expect_synced_prefix();
    }
  }
}

}  // namespace power_failure_test
}  // namespace castellan::log
