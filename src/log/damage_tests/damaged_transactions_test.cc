// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Random transactions, damage, restarts and truncations, and then a repair or a salvage. A read_committed consumer must
// get what it would get from an undamaged log.

#include <gtest/gtest.h>

#include "common/base/prng.h"
#include "log/integrity/repair.h"
#include "log/integrity/salvage.h"
#include "log/lost_files_testing.h"
#include "protocol/record/control.h"

namespace castellan::log {
namespace damaged_transactions_test {

constexpr WallTime now{1000};

// Each batch has one offset.
struct Written {
  Bytes bytes;
  int64_t producer_id = -1;
  std::optional<bool> commits;  // set for a marker
};

enum class Harm : uint8_t { flipped_bit, overwritten, lost_tail };

class World {
 public:
  explicit World(uint64_t seed) : random_(seed), bumps_epochs_(random_.chance(0.5)) {
    bench_.config.segment_bytes = static_cast<int32_t>(random_.between(200, 900));
    bench_.config.is_partition = true;
    bench_.options.is_reopened = true;  // Damage above the recovery point then stays.
    log_ = bench_.open();
    append_some();
    append_some();
  }

  void disturb(std::span<const Harm> harms) {
    for (int64_t rounds = random_.between(1, 3); rounds > 0; --rounds) {
      restart([&] { damage(harms[random_.below(harms.size())]); });
      append_some();
      if (random_.chance(0.3)) truncate();
      if (random_.chance(0.5)) restart([] {});
      expect_no_wrong_outcome();
    }
  }

  // One segment at a time, in any order, while the log is used.
  void repair() {
    verify();
    for (int round = 0; !log_->integrity().damaged_ranges().empty(); ++round) {
      ASSERT_LT(round, 10);
      const auto damage = log_->integrity().damaged_ranges();
      const auto task = RepairTask::begin(*log_, damage[random_.below(damage.size())], now).value();
      ASSERT_TRUE(task->scan());
      while (const auto offset = task->wanted()) ASSERT_TRUE(task->add(written_.at(*offset).bytes, false));
      ASSERT_TRUE(task->finish());
      restart([&] { ASSERT_TRUE(task->install()); });
      verify();
      append_some();
      expect_no_wrong_outcome();
    }
    damaged_.clear();
  }

  void give_up() {
    restart([&] { unknown_ = salvage(bench_.files, bench_.directory, bench_.options, true).value().unknown_outcomes; });
  }

  // Also in a replica that copies this one.
  void expect_all_outcomes() {
    for (int64_t id = 1; id <= 3; ++id) {
      if (is_open(id)) append_marker(id);
    }
    const auto copy = bench_.open("t-1");
    for (const Bytes& batch : bench_.read_all(*log_)) ASSERT_TRUE(copy->append_as_follower(batch, now));
    for (Log* log : {log_.get(), copy.get()}) {
      if (unknown_.empty() || !allows_reported_) {
        EXPECT_EQ(log->producers().first_undecided_offset(), std::nullopt);
      }
      for (int64_t offset = 0; offset < end(); ++offset) {
        if (damaged_.contains(offset) || written_[offset].commits || is_reported(offset)) continue;
        ASSERT_EQ(is_aborted(*log, offset), !*commits(offset)) << offset << " of " << log->folder().directory();
      }
    }
  }

  // The salvage may then have assumed a wrong outcome only for what it has reported.
  void allow_reported() { allows_reported_ = true; }

 private:
  int64_t end() const { return std::ssize(written_); }

  bool is_open(int64_t id) const {
    const auto last = std::ranges::find(written_.rbegin(), written_.rend(), id, &Written::producer_id);
    return last != written_.rend() && !last->commits;
  }

  std::optional<bool> commits(int64_t offset) const {
    for (int64_t later = offset; later < end(); ++later) {
      if (written_[later].producer_id == written_[offset].producer_id && written_[later].commits)
        return written_[later].commits;
    }
    return std::nullopt;
  }

  // Whether an undamaged marker of the producer lies in [from, to).
  bool has_marker(int64_t producer_id, int64_t from, int64_t to) const {
    for (int64_t offset = from; offset < to; ++offset) {
      if (written_[offset].producer_id == producer_id && written_[offset].commits && !damaged_.contains(offset))
        return true;
    }
    return false;
  }

  bool is_reported(int64_t offset) const {
    return allows_reported_ && std::ranges::any_of(unknown_, [&](const UnknownOutcome& outcome) {
             // The outcome may name a later batch of the same transaction.
             return outcome.producer_id == written_[offset].producer_id && outcome.offset >= offset &&
                    !has_marker(outcome.producer_id, offset, outcome.offset);
           });
  }

  void append(Written batch) {
    record::set_base_offset(batch.bytes, end());
    record::set_leader_epoch(batch.bytes, 0);
    ASSERT_TRUE(log_->append_as_follower(batch.bytes, now));
    written_.push_back(std::move(batch));
  }

  void append_marker(int64_t id) {
    const bool commit = random_.chance(0.5);
    if (bumps_epochs_) ++epochs_[id];
    append({record::end_transaction_batch(1000, id, epochs_[id], {.commit = commit}), id, commit});
  }

  void append_some() {
    for (int64_t count = random_.between(1, 10); count > 0; --count) {
      const int64_t id = random_.between(1, 3);
      if (is_open(id) && random_.chance(0.5)) append_marker(id);
      else append({bench_.batch(1, {.producer_id = id, .producer_epoch = epochs_[id], .transactional = true}), id});
    }
  }

  // Never back into damage, and never a marker: its producer would go on in a new epoch.
  void truncate() {
    int64_t offset = end();
    while (offset > 1 && !written_[offset - 1].commits && !damaged_.contains(offset - 1) &&
           !damaged_.contains(offset - 2) && random_.chance(0.7))
      --offset;
    ASSERT_TRUE(log_->truncate_to(offset));
    ASSERT_EQ(log_->log_end_offset(), offset);
    written_.resize(offset);
  }

  void restart(const std::function<void()>& meanwhile) {
    const bool is_clean = random_.chance(0.5);
    ASSERT_TRUE(is_clean ? log_->close() : log_->flush());
    log_.reset();
    bench_.options.clean_shutdown = is_clean;
    bench_.options.recovery_point = is_clean ? end() : random_.between(0, end());
    meanwhile();
    log_ = bench_.open();
    ASSERT_EQ(log_->log_end_offset(), end());
  }

  // A batch that is not the last one. Transaction indexes stay, and only they record an abort.
  void damage(Harm harm) {
    const auto offset = static_cast<int64_t>(random_.below(end() - 1));
    int64_t base = offset;
    while (!bench_.files.exists(bench_.path(segment_file_name(base, log_suffix)))) --base;
    int64_t next_base = offset + 1;
    while (next_base < end() && !bench_.files.exists(bench_.path(segment_file_name(next_base, log_suffix))))
      ++next_base;
    if (damaged_.contains(offset)) return;
    uint64_t position = 0;
    for (int64_t before = base; before < offset; ++before) position += written_[before].bytes.size();
    const auto file = *bench_.files.open(bench_.path(segment_file_name(base, log_suffix)), io::OpenMode::read_write);
    Bytes bytes = written_[offset].bytes;
    damaged_.insert(offset);
    if (harm == Harm::lost_tail && next_base < end()) {
      for (int64_t lost = offset; lost < next_base; ++lost) damaged_.insert(lost);
      ASSERT_TRUE(file->truncate(position));
      return;
    }
    if (harm == Harm::overwritten) std::fill(bytes.begin() + record::header::crc, bytes.end(), 0x55);
    else bytes[random_.between(record::header::crc, std::ssize(bytes) - 1)] ^= 1U << random_.below(8);
    ASSERT_TRUE(file->write_at(position, bytes));
  }

  void verify() {
    while (auto task = log_->integrity().begin_verify(1 << 20)) {
      task->run();
      ASSERT_TRUE(log_->integrity().finish_verify(*task));
    }
  }

  static Result<bool> is_aborted(Log& log, int64_t offset) {
    TRY(const FetchData data, log.read(offset, 1, log.log_end_offset(), true));
    const Bytes bytes = data.load().value();
    TRY(const auto aborted, log.aborted_transactions(offset, data));
    return std::ranges::any_of(aborted, [&](const AbortedTransaction& entry) {
      return entry.producer_id == record::BatchView(bytes).producer_id() && entry.first_offset <= offset;
    });
  }

  // A damaged log may refuse a read.
  void expect_no_wrong_outcome() {
    const int64_t stable_end = log_->producers().first_undecided_offset().value_or(end());
    for (int64_t offset = 0; offset < stable_end; ++offset) {
      if (damaged_.contains(offset) || written_[offset].commits) continue;
      if (const auto aborted = is_aborted(*log_, offset)) {
        ASSERT_EQ(!*aborted, commits(offset)) << offset;
      }
    }
  }

  Prng random_;
  bool bumps_epochs_;  // as transaction version 2 does
  bool allows_reported_ = false;
  LogBench bench_;
  std::unique_ptr<Log> log_;
  std::vector<Written> written_;
  std::map<int64_t, int16_t> epochs_;
  std::set<int64_t> damaged_;
  std::vector<UnknownOutcome> unknown_;
};

constexpr uint64_t seeds = 1000;
constexpr std::array all_harms{Harm::flipped_bit, Harm::overwritten, Harm::lost_tail};

TEST(DamagedTransactions, keep_their_outcomes_through_a_repair) {
  for (uint64_t seed = 1; seed <= seeds && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    World world(seed);
    world.disturb(all_harms);
    world.repair();
    world.expect_all_outcomes();
  }
}

// A truncation believed the damaged last offset of a batch, because the next batch was damaged too.
TEST(DamagedTransactions, a_truncation_behind_two_damaged_batches_keeps_what_lies_between) {
  World world(20551);
  world.disturb(all_harms);
  world.repair();
  world.expect_all_outcomes();
}

TEST(DamagedTransactions, keep_their_outcomes_through_any_salvage_or_are_reported) {
  for (uint64_t seed = 1; seed <= seeds && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    World world(seed);
    world.disturb(all_harms);
    world.give_up();
    world.allow_reported();
    world.expect_all_outcomes();
  }
}

}  // namespace damaged_transactions_test
}  // namespace castellan::log
