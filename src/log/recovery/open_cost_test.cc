// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A broker opens all its logs before it serves, so each file operation of an open counts 100,000 times.

#include "log/log_testing.h"
#include "log/segment.h"

namespace castellan::log {
namespace open_cost_test {

using Operation = io::MemoryFileSystem::Operation;

class OpenCost : public LogTest {
 protected:
  OpenCost() { bench_.config.is_partition = true; }

  void append(Log& log, int32_t epoch, int records) {
    for (int i = 0; i < 10; ++i) {
      Bytes batch = bench_.batch(records, {}, 1000 + log.log_end_offset());
      ASSERT_TRUE(log.append_as_leader(batch, epoch, WallTime{1000}));
    }
  }

  std::unique_ptr<Log> open_and_count(const OpenOptions& options) {
    counts_.clear();
    bench_.files.fail_when([this](Operation operation, const std::string& /*path*/) {
      ++counts_[operation];
      return std::optional<int>();
    });
    auto log = Log::open(bench_.files, bench_.directory, bench_.config, options);
    bench_.files.fail_when(nullptr);
    return std::move(log).value();
  }

  std::map<Operation, int> counts_;
};

TEST_F(OpenCost, an_open_lists_the_folder_once_and_neither_writes_nor_syncs) {
  auto log = open_and_count({.clean_shutdown = true});
  EXPECT_EQ(counts_[Operation::list], 1);
  append(*log, 1, 100);
  ASSERT_TRUE(log->close());
  for (const bool is_clean : {true, false}) {
    log = open_and_count({.clean_shutdown = is_clean, .recovery_point = 1000});
    EXPECT_EQ(counts_[Operation::list], 1);
    for (const Operation change : {Operation::write, Operation::truncate, Operation::sync, Operation::sync_directory})
      EXPECT_EQ(counts_[change], 0) << "operation " << static_cast<int>(change) << ", clean: " << is_clean;
    if (is_clean) append(*log, 2, 100);
  }
  EXPECT_EQ(log->leader_epochs().latest(), (EpochEntry{2, 1000}));
  ASSERT_TRUE(log->flush());
  EXPECT_EQ(LeaderEpochCache::read(bench_.files, bench_.path(leader_epochs_name))->latest(), (EpochEntry{2, 1000}));
}

TEST_F(OpenCost, a_clean_open_uses_the_callers_listing_and_opens_each_file_once) {
  auto log = open_and_count({.clean_shutdown = true});
  append(*log, 1, 1);
  ASSERT_TRUE(log->close());
  const auto listing = bench_.files.list(bench_.directory).value();
  log = open_and_count({.clean_shutdown = true, .recovery_point = 10, .listing = listing});
  EXPECT_EQ(counts_[Operation::list], 0);
  EXPECT_EQ(counts_[Operation::open], std::ssize(listing));
  EXPECT_FALSE(log->integrity().begin_verify(1 << 20));
}

TEST_F(OpenCost, a_small_segment_with_a_changed_record_is_not_taken_for_verified) {
  auto log = open_and_count({.clean_shutdown = true});
  append(*log, 1, 1);
  ASSERT_TRUE(log->close());
  const auto file = log->segments().active().file().value();
  ASSERT_TRUE(file->write_at(record::batch_header_size, as_bytes("xx")));
  log = open_and_count({.clean_shutdown = true, .recovery_point = 10});
  auto task = log->integrity().begin_verify(1 << 20).value();
  task.run();
  ASSERT_TRUE(log->integrity().finish_verify(task));
  EXPECT_EQ(log->integrity().damaged_ranges().size(), 1U);
}

// While a log directory is behind, a reactor cannot read a file that is not open.
TEST_F(OpenCost, a_prepared_append_reads_no_file) {
  auto log = open_and_count({.clean_shutdown = true});
  append(*log, 1, 300);
  ASSERT_TRUE(log->close());
  log = open_and_count({.clean_shutdown = true, .recovery_point = 3000});
  log->segments().prepare_append();
  bench_.files.fail_when([](Operation operation, const std::string& /*path*/) {
    return operation == Operation::read ? std::optional(EAGAIN) : std::nullopt;
  });
  append(*log, 1, 300);
}

TEST_F(OpenCost, the_index_entries_from_before_a_crash_do_not_come_back) {
  for (const bool rolls : {false, true}) {
    ASSERT_TRUE(bench_.files.remove_all(bench_.directory));
    auto log = open_and_count({.clean_shutdown = true});
    append(*log, 1, 300);
    ASSERT_TRUE(log->close());
    const std::string segment = bench_.path(segment_file_name(0, log_suffix));
    ASSERT_TRUE(bench_.files.open(segment, io::OpenMode::read_write).value()->truncate(0));
    log = open_and_count({});
    append(*log, 2, 1);
    if (rolls) {
      ASSERT_TRUE(log->roll(WallTime{1000}));
    }
    ASSERT_TRUE(rolls ? log->flush() : log->close());
    EXPECT_EQ(bench_.files.read_file(bench_.path(segment_file_name(0, index_suffix)))->size(), 0U);
    EXPECT_EQ(bench_.files.read_file(bench_.path(segment_file_name(0, time_index_suffix)))->size(),
              TimeIndex::entry_size);
  }
}

}  // namespace open_cost_test
}  // namespace castellan::log
