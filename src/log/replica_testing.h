// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// For tests: a partition's replica that is written, compacted, damaged, restarted, repaired and salvaged.

#pragma once

#include <gtest/gtest.h>

#include "log/compaction/cleaner_testing.h"
#include "log/integrity/repair.h"
#include "log/integrity/salvage.h"
#include "log/segment.h"
#include "protocol/record/control.h"

namespace castellan::log {

struct Replica : CleanerBench {
  explicit Replica(bool is_compacted = true) {
    config.is_partition = true;
    config.cleanup_compact = is_compacted;
    config.segment_bytes = 100000;
    options.now = now;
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
      ASSERT_TRUE(log->flush());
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
    while (auto task = log->integrity().begin_verify(1 << 20)) {
      task->run();
      ASSERT_TRUE(log->integrity().finish_verify(*task));
    }
  }
  // Everything up to the installation. The leader sends one batch at a time.
  std::unique_ptr<RepairTask> copy_from(Replica& leader, RepairTask::Purpose purpose = RepairTask::Purpose::repair) {
    auto task = RepairTask::begin(*log, log->integrity().damaged_ranges().at(0), now, purpose).value();
    EXPECT_TRUE(task->scan());
    while (const auto offset = task->wanted()) {
      auto data = leader.log->read(*offset, 1, leader.log->log_end_offset(), true);
      if (data) data->corrected_epoch.reset();  // as a leader of Apache Kafka
      const auto step = data ? task->add(*data->load(), false, leader.log->high_watermark()) : task->keep();
      EXPECT_TRUE(step || task->may_widen()) << step.error().message;
      if (!step) break;
    }
    EXPECT_TRUE(task->finish());
    if (task->improved() || !task->may_widen()) return task;
    task->discard();
    return copy_from(leader, RepairTask::Purpose::repair_whole_log);
  }
  void repair_from(Replica& leader, RepairTask::Purpose purpose = RepairTask::Purpose::repair) {
    stop();
    start();
    const auto task = copy_from(leader, purpose);
    ASSERT_TRUE(task->improved() && task->is_current(*log));
    stop();
    ASSERT_TRUE(task->install());
    start();
  }
  void give_up() {
    unknown = salvage(files, directory, options, true).value().unknown_outcomes;
    start();
  }
  bool has_open_transaction() const { return log->producers().first_undecided_offset().has_value(); }

  std::unique_ptr<Log> log;
  std::vector<UnknownOutcome> unknown;
};

}  // namespace castellan::log
