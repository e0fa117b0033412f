// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include <ranges>

#include "common/base/crc32c.h"
#include "log/journal/journal_testing.h"

namespace castellan::log {
namespace journal_test {

using Offsets = std::vector<int64_t>;
using Operation = io::MemoryFileSystem::Operation;

TEST_F(JournalTest, entries_of_many_partitions_share_one_write_and_survive_a_power_failure) {
  for (const int64_t offset : {0, 1, 2})
    ASSERT_TRUE(add(first_partition, offset) && add(second_partition, offset + 10));
  EXPECT_EQ(offsets(first_partition), Offsets{});
  work();
  EXPECT_EQ(groups_, 1);
  ASSERT_EQ(written_.size(), 2U);
  EXPECT_EQ(std::pair(written_[1].first_offset, written_[1].end_offset), (std::pair<int64_t, int64_t>(10, 13)));
  ASSERT_TRUE(add(first_partition, 3));
  lose_power();
  EXPECT_EQ(offsets(first_partition), (Offsets{0, 1, 2}));
  EXPECT_EQ(offsets(second_partition), (Offsets{10, 11, 12}));
  EXPECT_EQ(damage_, "");
}

TEST_F(JournalTest, a_full_journal_refuses_entries_until_the_oldest_one_is_released) {
  write(second_partition, 0, 1);
  int64_t end = 0;
  for (; add(first_partition, end); ++end) {
    work();
    journal_->release(first_partition, end + 1);
    work();
  }
  EXPECT_GT(end, 50);
  EXPECT_FALSE(bench_.files.exists("/data/castellan.journal.8"));
  EXPECT_EQ(offsets(second_partition), Offsets{0});
  journal_->release(second_partition, 1);
  work();
  write(first_partition, end, end + 2);
  lose_power();
  EXPECT_EQ(offsets(first_partition), (Offsets{end, end + 1}));
  EXPECT_EQ(offsets(second_partition), Offsets{});
  EXPECT_EQ(damage_, "");
}

TEST_F(JournalTest, a_light_load_reuses_two_files) {
  for (int64_t offset = 0; offset < 200; ++offset) {
    write(first_partition, offset, offset + 1);
    journal_->release(first_partition, offset);
  }
  EXPECT_FALSE(bench_.files.exists("/data/castellan.journal.3"));
}

TEST_F(JournalTest, a_cut_or_a_later_entry_replaces_the_records_from_its_offset_on) {
  write(first_partition, 0, 5);
  write(second_partition, 0, 5);
  journal_->cut(first_partition, 3);
  write(second_partition, 2, 3, 1);
  for (int round = 0; round < 2; ++round) {
    EXPECT_EQ(offsets(first_partition), (Offsets{0, 1, 2}));
    EXPECT_EQ(offsets(second_partition), (Offsets{0, 1, 2}));
    lose_power();
  }
}

TEST_F(JournalTest, a_cut_reaches_entries_that_are_released_but_still_on_disk) {
  write(second_partition, 0, 1);
  write(first_partition, 0, 3);
  journal_->release(first_partition, 3);
  journal_->cut(first_partition, 1);
  work();
  lose_power();
  EXPECT_EQ(offsets(first_partition), Offsets{0});
}

TEST_F(JournalTest, a_torn_last_group_is_no_damage_but_a_bad_group_before_another_is) {
  write(first_partition, 0, 3);
  flip("/data/castellan.journal.0", (2 * journal_block_bytes) + 100);
  start();
  EXPECT_EQ(damage_, "");
  EXPECT_EQ(offsets(first_partition), (Offsets{0, 1}));
  // The first block also tells where its file begins.
  flip("/data/castellan.journal.0", 14);
  start();
  EXPECT_EQ(damage_, "the groups before byte 4096 of /data/castellan.journal.0 are damaged");
  EXPECT_EQ(offsets(first_partition), Offsets{1});
}

TEST_F(JournalTest, a_missing_file_or_header_is_damage_and_the_rest_is_read) {
  write(first_partition, 0, 10);
  ASSERT_TRUE(bench_.files.remove("/data/castellan.journal"));
  start();
  EXPECT_EQ(damage_, "/data/castellan.journal is missing or damaged");
  EXPECT_EQ(offsets(first_partition).size(), 10U);
  journal_->store_run(wire::SyncedRun{.broker_epoch = 5});
  work();
  ASSERT_TRUE(bench_.files.remove("/data/castellan.journal.1"));
  start();
  EXPECT_EQ(damage_, "/data/castellan.journal.1 is missing or empty");
  EXPECT_EQ(offsets(first_partition).size(), 8U);
}

TEST_F(JournalTest, either_copy_of_the_header_has_the_run) {
  const wire::SyncedRun run{17, {first_partition.topic}};
  journal_->store_run(run);
  EXPECT_FALSE(journal_->is_run_stored());
  work();
  EXPECT_TRUE(journal_->is_run_stored());
  flip("/data/castellan.journal", 20);
  lose_power();
  EXPECT_EQ(header_.value().run, run);
  EXPECT_EQ(damage_, "");
}

TEST_F(JournalTest, a_header_of_a_later_version_is_refused) {
  ASSERT_TRUE(bench_.files.replace_file("/data/castellan.journal", encode_journal_header({.version = 2})));
  EXPECT_EQ(read_journal(bench_.files, "/data").error().message,
            "/data/castellan.journal has version 2, and this release reads version 1. Start the release that wrote it, "
            "and stop it cleanly");
}

TEST_F(JournalTest, after_a_failed_write_it_refuses_entries_until_the_queue_is_written) {
  for (const Operation failing : {Operation::write, Operation::sync}) {
    const auto end = std::ssize(offsets(first_partition));
    failed_.clear();
    bench_.files.fail_when([failing](Operation operation, const std::string& /*path*/) {
      return operation == failing ? std::optional(ENOSPC) : std::nullopt;
    });
    ASSERT_TRUE(add(first_partition, end));
    work();
    EXPECT_EQ(failed_.size(), 1U);
    EXPECT_FALSE(add(first_partition, end + 1));
    bench_.files.fail_when(nullptr);
    journal_->resume();
    work();
    write(first_partition, end + 1, end + 2);
  }
  lose_power();
  EXPECT_EQ(offsets(first_partition), (Offsets{0, 1, 2, 3}));
  EXPECT_EQ(damage_, "");
}

TEST_F(JournalTest, without_space_for_another_file_it_keeps_the_ones_that_it_has) {
  bench_.files.set_capacity(48 << 10);
  int64_t end = 0;
  for (; add(first_partition, end); ++end) work();
  EXPECT_EQ(upkeep_failures_, 1);
  EXPECT_GT(end, 0);
  bench_.files.set_capacity(1 << 30);
  journal_->resume();
  work();
  write(first_partition, end, end + 20);
}

TEST_F(JournalTest, it_is_removed_only_when_no_partition_needs_it) {
  write(first_partition, 0, 12);
  journal_->stop();
  ASSERT_TRUE(journal_->remove_if_empty());
  EXPECT_TRUE(bench_.files.exists("/data/castellan.journal"));
  journal_->release(first_partition, 12);
  ASSERT_TRUE(journal_->remove_if_empty());
  EXPECT_TRUE(bench_.files.list("/data").value().empty());
}

// The power fails at a random operation, many times, while the journal wraps.
TEST_F(JournalTest, each_entry_that_was_reported_and_not_released_survives) {
  Prng random(1);
  int64_t released = 0;
  for (int round = 0; round < 300; ++round) {
    const Offsets before = offsets(first_partition);
    int64_t end = before.empty() ? released : std::max(released, before.back() + 1);
    int64_t durable = end;
    written_.clear();
    bench_.files.fail_when([left = random.between(1, 60)](Operation, const std::string&) mutable {
      return --left < 0 ? std::optional(EIO) : std::nullopt;
    });
    for (int step = 0; step < 30; ++step) {
      for (int64_t count = random.between(1, 60); count > 0 && add(first_partition, end); --count) ++end;
      work();
      if (!written_.empty()) durable = written_.back().end_offset;
      if (random.chance(0.3)) journal_->release(first_partition, released = random.between(released, durable));
    }
    lose_power(&random);
    ASSERT_EQ(damage_, "") << round;
    const Offsets after = offsets(first_partition);
    ASSERT_TRUE(std::ranges::includes(after, std::views::iota(released, durable))) << round;
    ASSERT_TRUE(after.empty() || after.back() < end) << round;
  }
  EXPECT_GT(journal_->usage().end, 5 * journal_->usage().max_bytes);
}

TEST(JournalFormat, a_group_has_the_bytes_that_its_page_describes) {
  Bytes entries;
  append_journal_entry(entries, {{TopicId{Uuid{1, 2}}, 3}, 4, 5, 6, as_bytes("b")});
  Bytes group(journal_block_bytes, 0xff);
  encode_journal_group(group, 0x0a, 0x1000, entries);
  EXPECT_EQ(to_hex(BytesView(group).subspan(4, 20)), "00 00 00 00 00 00 00 0a 00 00 00 00 00 00 10 00 00 00 00 2d");
  EXPECT_EQ(load_big_endian<uint32_t>(group.data()), crc32c(BytesView(group).subspan(4, 24)));
  EXPECT_EQ(load_big_endian<uint32_t>(group.data() + 24), crc32c(entries));
  EXPECT_EQ(to_hex(BytesView(group).subspan(28, 46)),
            "00 00 00 00 00 00 00 01 00 00 00 00 00 00 00 02 00 00 00 03 00 00 00 00 00 00 00 04 "
            "00 00 00 00 00 00 00 05 00 00 00 06 00 00 00 01 62 00");
}

}  // namespace journal_test
}  // namespace castellan::log
