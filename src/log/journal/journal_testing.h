// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What the tests of this folder share: a journal in memory, whose workers run when the test says so.

#pragma once

#include "log/journal/journal.h"
#include "log/log_testing.h"

namespace castellan::log {

class JournalTest : public LogTest, io::Workers, io::Clock {
 protected:
  static constexpr TopicIdPartition first_partition{TopicId{Uuid{7, 7}}, 0};
  static constexpr TopicIdPartition second_partition{TopicId{Uuid{7, 7}}, 1};

  JournalTest() {
    bench_.config.is_partition = true;
    EXPECT_TRUE(bench_.files.make_directories("/data") && bench_.files.sync_directory("/"));
    start();
    // The first entry makes the journal create a file.
    EXPECT_FALSE(add(first_partition, 0));
    work();
  }

  // Reads the journal as a new process does.
  void start() {
    tasks_.clear();
    journal_.reset();
    StoredJournal stored = read_journal(bench_.files, "/data").value();
    damage_ = stored.damage;
    header_ = stored.header;
    const Journal::Listener listener{
        .on_written = [this](auto receipts, uint64_t, Duration) { written_.append_range(receipts), ++groups_; },
        .on_write_failed = [this](auto receipts, const Error&) { failed_.append_range(receipts); },
        .on_header_stored = [] {},
        .on_upkeep_failed = [this](const Error&) { ++upkeep_failures_; }};
    journal_.emplace(Journal::Surroundings{bench_.files, *this, *this, *this, listener}, "/data",
                     JournalLimits::of(256 << 10), std::move(stored), 0x1234);
  }

  void lose_power(Prng* random = nullptr) {
    journal_.reset();
    bench_.files.fail_when(nullptr);
    bench_.files.crash(random, 512);
    start();
  }

  // Runs the tasks, and those that they add.
  void work() {
    journal_->start_writing();
    while (!tasks_.empty()) {
      const auto task = std::move(tasks_.front());
      tasks_.pop_front();
      task();
    }
  }

  Bytes batch_at(int64_t offset, int32_t epoch = 0, int records = 1) const {
    return bench_.batch(records, {.base_offset = offset, .leader_epoch = epoch});
  }

  bool add(const TopicIdPartition& partition, int64_t offset, int32_t epoch = 0, int32_t preceding_epoch = 0) {
    return journal_->add({partition, offset, offset + 1, preceding_epoch, batch_at(offset, epoch)}, {1, 0});
  }

  // Writes a group for each of those offsets.
  void write(const TopicIdPartition& partition, int64_t first, int64_t end, int32_t epoch = 0) {
    for (int64_t offset = first; offset < end; ++offset) {
      EXPECT_TRUE(add(partition, offset, epoch, offset == first ? 0 : epoch)) << offset;
      work();
    }
  }

  std::vector<int64_t> offsets(const TopicIdPartition& partition) const {
    std::vector<int64_t> found;
    EXPECT_TRUE(journal_->read_entries(partition, [&found](const JournalEntry& entry) -> Result<void> {
      for (int64_t offset = entry.first_offset; offset < entry.end_offset; ++offset) found.push_back(offset);
      return {};
    }));
    return found;
  }

  const io::Clock& clock() const { return *this; }

  void flip(const std::string& path, uint64_t position) {
    Bytes bytes = bench_.files.read_file(path).value();
    bytes.at(position) ^= 1U;
    EXPECT_TRUE(bench_.files.replace_file(path, bytes));
  }

  std::optional<Journal> journal_;
  std::optional<JournalHeader> header_;  // as the last start has found it
  std::string damage_;
  std::vector<JournalReceipt> written_;
  std::vector<JournalReceipt> failed_;
  int groups_ = 0;
  int upkeep_failures_ = 0;

 private:
  void run(Task task) override { tasks_.push_back(std::move(task)); }
  MonotonicTime monotonic() const override { return {}; }
  WallTime wall() const override { return {}; }

  std::deque<Task> tasks_;
};

}  // namespace castellan::log
