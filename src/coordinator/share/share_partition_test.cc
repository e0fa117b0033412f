// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/share/share_partition.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <set>

#include "common/base/prng.h"
#include "common/config/values.h"
#include "protocol/record/builder.h"

namespace castellan::share {
namespace share_partition_test {

using namespace std::chrono_literals;
using Type = AcknowledgeType;
using Ranges = std::vector<Acquired>;

// A share partition between a log and what a share coordinator would keep.
struct World {
  Ranges fetch(const Demand& demand = {"a", 500, 500}) {
    const auto offset = partition.next_offset();
    if (!offset) return {};
    return partition.acquire(now, demand,
                             {std::ranges::lower_bound(log, *offset, {}, &LogBatch::last_offset), log.end()});
  }
  ErrorCode acknowledge(const std::vector<Acknowledgement>& all, std::string_view member = "a") {
    const auto result = partition.acknowledge(now, member, all);
    return result ? ErrorCode::NONE : result.error().code;
  }
  void store(const State& write) {
    stored.start_offset = write.start_offset;
    stored.state_batches = combine(stored.state_batches, write.state_batches, write.start_offset);
  }
  void write(bool succeeds = true) {
    const auto state = partition.take_write();
    if (state && succeeds) store(*state);
    if (state) partition.on_written(succeeds);
  }

  MonotonicTime now;
  std::vector<LogBatch> log{{0, 9}};
  State stored{.start_offset = 0};
  SharePartition partition{stored, {}};
};

struct Sharing : testing::Test, World {};

TEST_F(Sharing, AcknowledgementsHoldAllOrNotAtAll) {
  EXPECT_EQ(acknowledge({{0, 0}}), ErrorCode::INVALID_RECORD_STATE);
  fetch();
  EXPECT_EQ(acknowledge({{0, 3}}, "b"), ErrorCode::INVALID_RECORD_STATE);
  EXPECT_EQ(acknowledge({{0, 3}, {3, 4}}), ErrorCode::INVALID_RECORD_STATE);
  EXPECT_EQ(acknowledge({{0, 3}, {4, INT64_MAX}}), ErrorCode::INVALID_REQUEST);
  partition.configure({.may_renew = false});
  EXPECT_EQ(acknowledge({{0, 3}, {4, 4, Type::renew}}), ErrorCode::INVALID_RECORD_STATE);
  EXPECT_TRUE(partition.all_written());
}

TEST_F(Sharing, AFailedWriteLeavesRecordsWithTheirMemberUntilTheLockRunsOut) {
  fetch();
  acknowledge({{0, 9}});
  EXPECT_EQ(partition.expire(now + 30s), 0);
  write(false);
  now = now + 20s;
  EXPECT_EQ(acknowledge({{0, 3, Type::renew}}), ErrorCode::NONE);
  EXPECT_EQ(partition.expire(now + 10s), 6);
  EXPECT_EQ(partition.next_deadline(), now + 30s);
  write(false);
  EXPECT_EQ(fetch(), (Ranges{{4, 9, 2}}));
}

TEST_F(Sharing, TheStartOffsetIsWrittenUntilItIsStored) {
  stored.start_offset = -1;
  partition.keep_start_offset();
  write(false);
  EXPECT_FALSE(partition.all_written());
  write();
  EXPECT_EQ(stored.start_offset, 0);

  log = {{0, 9, true}};
  fetch();
  write(false);
  write();
  EXPECT_EQ(stored.start_offset, 10);
  EXPECT_TRUE(partition.all_written());
}

TEST_F(Sharing, WhatCompactionHasTakenHoldsNothingUp) {
  fetch();
  partition.release("a");
  write();
  constexpr int64_t far = int64_t{1} << 40;
  log = {{5, 6}, {far, far}};
  EXPECT_EQ(fetch(), (Ranges{{5, 6, 2}, {far, far, 1}}));
  acknowledge({{5, 6}, {far, far}});
  write();
  EXPECT_EQ(partition.start_offset(), far + 1);
}

TEST_F(Sharing, NothingComesFromBeforeTheLogsStart) {
  fetch();
  acknowledge({{0, 9, Type::release}});
  partition.on_log_start(6);
  write();
  EXPECT_EQ(fetch(), (Ranges{{6, 9, 2}}));
}

TEST_F(Sharing, TheNextLeaderSendsTheDeadLettersThatAreLeft) {
  partition.configure({.dead_letter_topic = "dlq.a"});
  fetch();
  acknowledge({{0, 9, Type::reject}});
  EXPECT_TRUE(partition.dead_letters().empty());
  write();
  partition = SharePartition(stored, {});
  EXPECT_EQ(fetch(), Ranges{});
  partition.archive(partition.dead_letters().at(0));
  write();
  EXPECT_EQ(partition.start_offset(), 10);
}

TEST(Acknowledgements, MustBeWellFormed) {
  const auto add = [](int64_t first, int64_t last, const std::vector<int8_t>& types) {
    std::vector<Acknowledgement> all{{0, 4}};
    return add_acknowledgements(first, last, types, false, all) ? all.size() - 1 : 0;
  };
  EXPECT_EQ(add(5, 8, {1, 1, 2, 1}), 3U);
  EXPECT_EQ(
      add(6, 5, {1}) + add(3, 5, {1}) + add(5, 5, {}) + add(5, INT64_MAX, {1, 1}) + add(5, 5, {4}) + add(5, 5, {-1}),
      0U);
}

TEST(Settings, AreTheGroupsWithinTheBrokersBounds) {
  const config::ConfigMap group{{"share.delivery.count.limit", "99"},
                                {"share.record.lock.duration.ms", "soon"},
                                {"share.auto.offset.reset", "by_duration:p1DT1h1M1.5S"},
                                {"errors.deadletterqueue.topic.name", "dlq.a"}};
  const Settings settings = settings_of(group, config::Values{}, 1);
  EXPECT_EQ(settings.delivery_limit, 10);
  EXPECT_EQ(settings.lock_duration, 30s);
  EXPECT_EQ(settings.reset_duration, 25h + 1min + 1500ms);
  EXPECT_EQ(settings.dead_letter_topic, "");
}

TEST(DeadLetters, FitTheirTopicThoughTheirRecordsDoNot) {
  record::BatchBuilder builder({.compression = record::Compression::lz4});
  for (const size_t size : {300U, 5000U, 300U}) builder.append(0, std::nullopt, Bytes(size));
  const Bytes log = builder.finish();
  for (const auto& [first, next] : {std::pair{0, 1}, {1, 3}, {3, 4}}) {
    const auto batch = dead_letter_batch({"g", "t", 0}, std::vector<DeadLetters>{{first, 9, 1}}, log, 1000, {});
    EXPECT_EQ(batch.next_offset, next);
    EXPECT_LE(batch.bytes.size(), 1000U);
  }
}

// Members that do anything, writes that fail or only seem to, leaders that die.
class Storm : World {
 public:
  explicit Storm(uint64_t seed) : prng_(seed) {
    log.clear();
    for (int64_t first = 0; first < 300; first = log.back().last_offset + (prng_.chance(0.2) ? 9 : 1)) {
      log.push_back({first, first + prng_.between(0, 12), prng_.chance(0.1)});
      for (int64_t offset = first; !log.back().aborted && offset <= log.back().last_offset; ++offset)
        owed_.insert(offset);
    }
    deliverable_ = owed_;
    reload();
  }

  void run() {
    for (int step = 0; step < 500; ++step) {
      const std::string member = std::to_string(prng_.below(3));
      if (prng_.chance(0.5)) take({member, prng_.between(1, 20), prng_.between(0, 9), prng_.chance(0.5)});
      if (!held_.empty()) acknowledge_held(held_[held_.size() - 1 - prng_.below(std::min<size_t>(held_.size(), 5))]);
      if (prng_.chance(0.02)) partition.release(member);
      partition.expire(now = now + 1s);
      if (prng_.chance(0.6)) move_write();
      if (prng_.chance(0.01)) reload();
    }
    reload();
    for (int round = 0; round < 400; ++round, write()) {
      for (const Acquired& range : take({"a", 10, 10})) {
        acknowledge({{range.first_offset, range.last_offset}});
        erase(owed_, range);
      }
    }
    EXPECT_EQ(owed_, std::set<int64_t>{});
    EXPECT_EQ(partition.start_offset(), log.back().last_offset + 1);
    EXPECT_EQ(SharePartition(stored, {}).start_offset(), partition.start_offset());
  }

 private:
  static void erase(std::set<int64_t>& offsets, const Acquired& range) {
    offsets.erase(offsets.lower_bound(range.first_offset), offsets.upper_bound(range.last_offset));
  }

  Ranges take(const Demand& demand) {
    Ranges ranges = fetch(demand);
    int64_t count = 0;
    for (const Acquired& range : ranges) {
      for (int64_t offset = range.first_offset; offset <= range.last_offset; ++offset, ++count)
        EXPECT_TRUE(deliverable_.contains(offset)) << offset;
      EXPECT_LE(range.delivery_count, settings_.delivery_limit);
      if (range.delivery_count == settings_.delivery_limit) erase(owed_, range);
      held_.emplace_back(demand.member, range);
    }
    EXPECT_LE(count, demand.records_max + (demand.record_limit ? 0 : 12));
    return ranges;
  }

  void acknowledge_held(std::pair<std::string, Acquired> held) {
    auto& [member, range] = held;
    if (prng_.chance(0.3)) range.first_offset = prng_.between(range.first_offset, range.last_offset);
    const auto type = static_cast<Type>(prng_.between(1, 4));
    if (acknowledge({{range.first_offset, range.last_offset, type}}, member) != ErrorCode::NONE) return;
    if (type == Type::accept || type == Type::reject) in_next_write_.push_back(range);
  }

  void move_write() {
    if (!writing_) {
      writing_ = partition.take_write();
      in_this_write_ = std::exchange(in_next_write_, {});
      return;
    }
    const bool is_stored = prng_.chance(0.9);
    const bool is_confirmed = is_stored && prng_.chance(0.9);
    if (is_stored) store(*writing_);
    for (const Acquired& range : in_this_write_) {
      if (is_stored) erase(owed_, range);
      if (is_confirmed && range.last_offset >= writing_->start_offset) erase(deliverable_, range);
    }
    writing_.reset();
    partition.on_written(is_confirmed);
  }

  void reload() {
    partition = SharePartition(stored, settings_);
    writing_.reset();
    in_next_write_.clear();
  }

  Prng prng_;
  Settings settings_{.locks_max = 50};
  std::set<int64_t> owed_;         // must come yet
  std::set<int64_t> deliverable_;  // may come yet
  std::vector<std::pair<std::string, Acquired>> held_;
  std::optional<State> writing_;
  Ranges in_this_write_;
  Ranges in_next_write_;
};

TEST(SharingAtRandom, NothingAcknowledgedComesAgainAndNothingIsLost) {
  for (uint64_t seed = 0; seed < 300 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    Storm(seed).run();
  }
}

}  // namespace share_partition_test
}  // namespace castellan::share
