// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Compaction leaves a segment alone if it would write the same bytes again.

#include <gtest/gtest.h>

#include <cerrno>

#include "log/compaction/cleaner_testing.h"

namespace castellan::log {
namespace unchanged_segments_test {

using Operation = io::MemoryFileSystem::Operation;

// Six full segments with four records each, and an active one. The last sealed one has the keys of `updated` again.
struct Segments : CleanerBench {
  explicit Segments(const std::vector<int>& updated) {
    constexpr int32_t batch_bytes = 75;
    config.segment_bytes = 4 * batch_bytes;
    config.is_partition = true;
    log = open();
    for (size_t offset = 0; offset <= 24; ++offset) {
      const bool is_update = offset >= 20 && offset - 20 < updated.size();
      const std::string key = fmt::format("k{:02}", is_update ? updated[offset - 20] : static_cast<int>(offset));
      model[key] = fmt::format("v{:03}", offset);
      put(*log, key, model[key]);
    }
    EXPECT_TRUE(log->flush());
    EXPECT_EQ(log->segments().count(), 7U);
  }

  std::set<int64_t> bases_with(std::string_view suffix) const {
    std::set<int64_t> bases;
    for (const auto& entry : files.list(directory).value_or(std::vector<io::DirectoryEntry>{})) {
      if (entry.name.ends_with(suffix)) bases.insert(parse_segment_file_name(entry.name).value_or(-1));
    }
    return bases;
  }

  std::unique_ptr<CleanTask> run_task() {
    auto task = log->cleaner().begin(log->cleaner().candidate(checkpoint, now).value(), now).value();
    OffsetMap map(map_memory);
    EXPECT_TRUE(task->run(map));
    return task;
  }

  std::unique_ptr<Log> log;
  Model model;
};

TEST(UnchangedSegments, a_pass_that_removes_nothing_writes_nothing) {
  Segments bench({});
  bench.files.fail_when([](Operation operation, const std::string& path) {
    EXPECT_TRUE(operation != Operation::write && operation != Operation::rename) << path;
    return std::nullopt;
  });
  const CleanStats stats = bench.clean(*bench.log).value();
  bench.files.fail_when(nullptr);
  EXPECT_EQ(stats.end_offset, 24);
  EXPECT_EQ(stats.bytes_kept, stats.bytes_read);
  EXPECT_EQ(bench.contents(*bench.log), bench.model);
}

TEST(UnchangedSegments, only_segments_that_change_are_written_with_their_earlier_batches) {
  Segments bench({6, 15});
  const auto task = bench.run_task();
  EXPECT_EQ(bench.bases_with(".log.cleaned"), (std::set<int64_t>{4, 12}));
  ASSERT_TRUE(bench.log->cleaner().finish(*task, bench.now));
  EXPECT_EQ(bench.contents(*bench.log), bench.model);
  EXPECT_EQ(bench.records(*bench.log).size(), 23U);
}

// Apache Kafka would delete the segment between them.
TEST(UnchangedSegments, no_segment_that_stays_lies_between_two_swap_files) {
  Segments bench({1, 6, 15});
  const auto task = bench.run_task();
  for (const std::set<int64_t>& expected : {std::set<int64_t>{0, 4}, std::set<int64_t>{12}}) {
    ASSERT_TRUE(task->has_new_segments());
    ASSERT_TRUE(bench.log->cleaner().begin_swap(*task));
    EXPECT_EQ(bench.bases_with(".log.swap"), expected);
    ASSERT_TRUE(bench.log->cleaner().finish_swap({}, bench.now));
  }
  EXPECT_FALSE(task->has_new_segments());
}

TEST(UnchangedSegments, they_keep_their_entries_and_the_next_flush_stores_them) {
  Segments bench({6, 15});
  const ManifestContent before = bench.log->integrity().manifest().content();
  ASSERT_TRUE(bench.clean(*bench.log));
  ASSERT_TRUE(bench.log->close());
  bench.options = {.clean_shutdown = true, .recovery_point = 25, .high_watermark = 25, .now = bench.now};
  bench.log = bench.open();
  const ManifestContent& after = bench.log->integrity().manifest().content();
  for (const int64_t base : {0, 8, 16, 20}) {
    EXPECT_TRUE(after.segments.at(base).digest);
    EXPECT_EQ(after.segments.at(base), before.segments.at(base));
  }
  EXPECT_LT(after.segments.at(4).size, before.segments.at(4).size);
}

TEST(UnchangedSegments, a_truncation_between_two_swaps_costs_only_the_later_one) {
  Segments bench({6, 15});
  auto task = bench.run_task();
  ASSERT_TRUE(bench.log->cleaner().begin_swap(*task) && bench.log->cleaner().finish_swap({}, bench.now));
  ASSERT_TRUE(bench.log->truncate_to(21, bench.now));
  EXPECT_EQ(bench.log->cleaner().begin_swap(*task).error().code, ErrorCode::OPERATION_NOT_ATTEMPTED);
  task.reset();
  EXPECT_TRUE(bench.bases_with(".cleaned").empty());
  EXPECT_EQ(bench.contents(*bench.log).at("k15"), "v015");
}

TEST(UnchangedSegments, a_crash_anywhere_in_several_swaps_loses_no_key) {
  for (int fail_at = 0, left = -1; left < 0; ++fail_at) {
    SCOPED_TRACE(fail_at);
    Segments bench({3, 10, 18});
    left = fail_at;
    bench.files.fail_when([&](Operation operation, const std::string& /*path*/) {
      return operation != Operation::read && --left < 0 ? std::optional(EIO) : std::nullopt;
    });
    const bool has_ended = bench.clean(*bench.log).has_value();
    EXPECT_TRUE(has_ended || left < 0);
    bench.log.reset();
    bench.files.fail_when(nullptr);
    Prng random(static_cast<uint64_t>(fail_at));
    bench.files.crash(&random);
    bench.options = {.recovery_point = 25, .high_watermark = 25, .now = bench.now};
    bench.log = bench.open();
    ASSERT_TRUE(bench.log);
    EXPECT_EQ(bench.contents(*bench.log), bench.model);
    EXPECT_TRUE(bench.log->integrity().damaged_ranges().empty());
    EXPECT_TRUE(bench.bases_with(".swap").empty() && bench.bases_with(".cleaned").empty());
  }
}

}  // namespace unchanged_segments_test
}  // namespace castellan::log
