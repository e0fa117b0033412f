// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/transaction/shard.h"

#include <gtest/gtest.h>

namespace castellan::transaction {
namespace shard_test {

using enum ErrorCode;
using namespace std::chrono_literals;

const TopicPartitions both{{"t", 0}, {"t", 1}};

// A shard over a log of its own, with one transactional id.
struct Transactions : testing::Test {
  Transactions() { reload(); }

  void reload() {
    shard.emplace(configuration, ++epoch);
    for (const auto& record : log) ASSERT_TRUE(shard->load({.key = record.key, .value = record.value}, now.wall));
    shard->finish_loading(now);
    perform();
  }
  void begin_with(const Transaction& transaction) {
    log = {record_of({"id", transaction}, 2)};
    reload();
  }
  void step(Input input) {
    shard->step(now, std::move(input));
    perform();
  }
  void perform() {
    for (Action& action : shard->take_actions()) {
      if (auto* reply = std::get_if<Reply>(&action)) outcome = reply->outcome;
      if (auto* sent = std::get_if<SendMarkers>(&action)) markers.push_back(*sent);
      if (auto* append = std::get_if<runtime::Append>(&action)) write(*append);
      if (auto* needs = std::get_if<NeedsProducerId>(&action)) {
        needs->request.unused_producer_id = next_id++;
        step(needs->request);
      }
    }
  }
  void write(const runtime::Append& append) {
    if (!appends) return step(runtime::Appended{append.id, fail(NOT_ENOUGH_REPLICAS, "")});
    const int64_t base = std::ssize(log);
    log.insert(log.end(), append.records.begin(), append.records.end());
    step(runtime::Appended{append.id, base});
    if (commits) step(runtime::CommittedUpTo{std::ssize(log)});
  }
  // None while it waits.
  std::optional<ErrorCode> ask(Command command) {
    outcome.reset();
    step(Request{1, "id", std::move(command)});
    return outcome ? std::optional(outcome->error) : std::nullopt;
  }
  Producer open(int32_t timeout_ms = 5000) {
    EXPECT_EQ(ask(Init{timeout_ms}), NONE);
    const Producer producer = outcome->producer;
    EXPECT_EQ(ask(Add{producer, both}), NONE);
    return producer;
  }
  void pass(std::chrono::milliseconds time) {
    now = {now.monotonic + time, now.wall + time};
    if (shard->next_deadline() <= now.monotonic) step(runtime::Tick{});
  }
  void write_markers() { step(MarkersWritten{"id", both}); }
  State state() const { return shard->committed("id")->state; }

  Configuration configuration;
  Now now{{1}, {1'700'000'000'000}};
  std::optional<Shard> shard;
  std::vector<runtime::Record> log;
  std::vector<SendMarkers> markers;
  std::optional<Outcome> outcome;
  bool appends = true;
  bool commits = true;
  int32_t epoch = 0;
  int64_t next_id = 100;
};

TEST_F(Transactions, NothingLeavesBeforeTheDecisionIsCommittedHoweverLongThatTakes) {
  const Producer producer = open();
  commits = false;
  EXPECT_EQ(ask(End{producer, true, 2}), std::nullopt);
  pass(1min);
  EXPECT_EQ(outcome.value().error, COORDINATOR_NOT_AVAILABLE);
  EXPECT_TRUE(markers.empty());
  EXPECT_EQ(state(), State::ONGOING);
  step(runtime::CommittedUpTo{std::ssize(log)});
  EXPECT_EQ(markers.at(0).producer, (Producer{100, 1}));
}

TEST_F(Transactions, TheNextOneWaitsForTheMarkersButNotForLong) {
  ask(End{open(), true, 2});
  const Producer next = outcome->producer;
  EXPECT_EQ(ask(Verify{next, both}), CONCURRENT_TRANSACTIONS);
  EXPECT_EQ(ask(Add{next, both}), std::nullopt);
  pass(Shard::retry_interval);
  EXPECT_EQ(outcome.value().error, CONCURRENT_TRANSACTIONS);
  ask(Add{next, both});
  step(MarkersWritten{"id", {{"t", 0}}});
  EXPECT_FALSE(outcome);
  step(MarkersWritten{"id", {{"t", 1}}});
  EXPECT_EQ(outcome.value().error, NONE);
}

TEST_F(Transactions, ANewCoordinatorSendsTheMarkersAgainInItsOwnEpoch) {
  ask(End{open(), true, 2});
  ask(Init{1000});
  shard->resign();
  perform();
  EXPECT_EQ(outcome.value().error, NOT_COORDINATOR);
  reload();
  EXPECT_EQ(markers.at(1).partitions, both);
  EXPECT_EQ(markers[1].marker.coordinator_epoch, 2);
}

TEST_F(Transactions, WhatCannotBeWrittenIsTakenBackAndACompletionIsTriedAgain) {
  const Producer producer = open();
  appends = false;
  EXPECT_EQ(ask(End{producer, true}), COORDINATOR_NOT_AVAILABLE);
  appends = true;
  EXPECT_EQ(ask(End{producer, false}), NONE);
  appends = false;
  write_markers();
  pass(1s);
  EXPECT_EQ(state(), State::PREPARE_ABORT);
  appends = true;
  pass(1s);
  EXPECT_EQ(state(), State::COMPLETE_ABORT);
}

TEST_F(Transactions, ATimeoutFencesAtEveryLevel) {
  for (const int16_t level : {0, 1, 2}) {
    configuration.level = level;
    const Producer producer = open(25'000);
    pass(20s);
    EXPECT_EQ(state(), State::ONGOING);
    reload();
    pass(10s);
    EXPECT_EQ(markers.at(level).producer.epoch, producer.epoch + 1);
    EXPECT_EQ(log.back().value->at(1), level > 0) << "the version of the record";
    write_markers();
    EXPECT_EQ(state(), State::COMPLETE_ABORT);
    EXPECT_EQ(ask(Add{producer, both}), PRODUCER_FENCED);
  }
}

TEST_F(Transactions, OneOfTwoPhaseCommitStaysOpenAndAnIdleIdExpires) {
  const Producer producer = open(two_phase_timeout_ms);
  pass(24h * 30);
  EXPECT_EQ(ask(End{producer, true}), NONE);
  write_markers();
  pass(24h * 6);
  EXPECT_EQ(ask(End{producer, true}), NONE);
  pass(24h);
  reload();
  EXPECT_EQ(ask(End{producer, true}), INVALID_PRODUCER_ID_MAPPING);
  EXPECT_EQ(ask(Init{1000, producer}), NONE);
}

TEST_F(Transactions, ABumpMayBeRepeatedByWhoAskedForIt) {
  const Producer first = open();
  EXPECT_EQ(ask(Init{1000}), CONCURRENT_TRANSACTIONS);
  write_markers();
  ask(Init{1000});
  const Producer second = outcome->producer;
  EXPECT_EQ(ask(Init{1000, first}), PRODUCER_FENCED);
  EXPECT_EQ(ask(Init{1000, Producer{7, second.epoch}}), PRODUCER_FENCED);
  for (int i = 0; i < 2; ++i) {
    EXPECT_EQ(ask(Init{1000, second}), NONE);
    EXPECT_EQ(outcome->producer.epoch, second.epoch + 1);
    reload();
  }
}

TEST_F(Transactions, ALateBumpLeavesTheTransactionsOfTheNextEpochAlone) {
  ask(Init{1000});
  const Producer first = outcome->producer;
  ask(Init{1000, first});
  const Producer second = outcome->producer;
  ask(Add{second, both});
  EXPECT_EQ(ask(Init{1000, first}), PRODUCER_FENCED);
  EXPECT_EQ(ask(End{second, true}), NONE);
  write_markers();
  EXPECT_EQ(ask(Init{1000, first}), PRODUCER_FENCED);
  EXPECT_EQ(ask(End{second, true}), NONE);
}

TEST_F(Transactions, ACoordinatorThatCannotCommitJudgesNoRequestThatItsSuccessorMayKnowBetter) {
  const Producer producer = open();
  ask(End{producer, true});
  write_markers();
  const Producer later{producer.id, 1};
  for (const Command& command : std::vector<Command>{End{producer, true, 2}, End{producer, true}, End{later, true, 2},
                                                     Add{later, both}, Init{1000, later}}) {
    appends = false;
    EXPECT_EQ(ask(command), COORDINATOR_NOT_AVAILABLE);
    appends = true;
    EXPECT_NE(ask(command), COORDINATOR_NOT_AVAILABLE);
    EXPECT_EQ(state(), State::COMPLETE_COMMIT);
  }
}

TEST_F(Transactions, TheLastEpochEndsWithANewProducerIdAlsoOverAChangeOfCoordinator) {
  const Producer last{7, INT16_MAX - 1}, next{100, 0};
  begin_with({.producer = last, .timeout_ms = 1000});
  ask(Add{last, both, 2});
  ask(End{last, true, 2});
  EXPECT_EQ(outcome->producer, next);
  EXPECT_EQ(markers.at(0).producer, (Producer{7, INT16_MAX}));
  EXPECT_EQ(ask(Verify{next, both}), CONCURRENT_TRANSACTIONS);
  EXPECT_EQ(ask(Init{1000, next}), std::nullopt) << "it waits for the markers";
  reload();
  write_markers();
  EXPECT_EQ(ask(End{last, true, 2}), NONE);
  EXPECT_EQ(outcome->producer, next);
  EXPECT_EQ(ask(Add{last, both}), INVALID_PRODUCER_ID_MAPPING);
  EXPECT_EQ(ask(Add{next, both}), NONE);
}

TEST_F(Transactions, AProducerInItsLastEpochGoesOnAfterABumpAndAfterATimeout) {
  const Producer last{7, INT16_MAX - 1};
  for (const bool times_out : {false, true}) {
    begin_with({.producer = last, .timeout_ms = 1000});
    if (times_out) ask(Add{last, both, 2});
    pass(1min);
    write_markers();
    EXPECT_EQ(ask(Init{1000, last}), NONE);
    EXPECT_EQ(outcome->producer, (Producer{next_id - 1, 0}));
  }
}

TEST(TransactionRules, EndByStateEpochAndVersion) {
  // Commit and abort with the epoch before, with this one, and with the next: . done, + begun, s state, f fenced, c
  // later
  const std::tuple<State, std::string, std::string> table[] = {
      {State::EMPTY, "ffssff", "ffs+ff"},           {State::ONGOING, "ff++ff", "ff++ff"},
      {State::PREPARE_COMMIT, "ffcsff", "csccff"},  {State::PREPARE_ABORT, "ffscff", "fcccff"},
      {State::COMPLETE_COMMIT, "ff.sff", ".ss+ff"}, {State::COMPLETE_ABORT, "ffs.ff", "f.s+ff"}};
  const std::map<ErrorCode, char> letters{
      {NONE, '.'}, {INVALID_TXN_STATE, 's'}, {PRODUCER_FENCED, 'f'}, {CONCURRENT_TRANSACTIONS, 'c'}};
  for (const auto& [state, old_protocol, new_protocol] : table) {
    const Transaction known{.producer = {7, 5}, .state = state};
    std::string found;
    for (const int8_t version : {0, 2})
      for (const int16_t epoch : {4, 5, 6})
        for (const bool commit : {true, false}) {
          const Decision decision = decide(&known, End{{7, epoch}, commit, version}, {});
          found += decision.next ? '+' : letters.at(decision.outcome.error);
        }
    EXPECT_EQ(found, old_protocol + new_protocol) << name_of(state);
  }
}

TEST(TransactionRecords, ThoseOfLaterReleasesAreSkippedAndDamagedOnesRefused) {
  const auto read = [](const runtime::Record& record) { return entry_of({.key = record.key, .value = record.value}); };
  const Transaction transaction{{7, 5}, 6, 8, 4, 1000, State::PREPARE_COMMIT, 2, both, 17, 18};
  auto record = record_of({"id", transaction}, 2);
  EXPECT_EQ(read(record).value()->transaction, transaction);
  EXPECT_TRUE(std::ranges::ends_with(*record.value, Bytes{4, 2, 0, 4})) << "tag 4 has the last epoch";
  while (!record.value->empty()) {
    record.value->pop_back();
    EXPECT_EQ(read(record).error().code, CORRUPT_MESSAGE);
  }
  EXPECT_FALSE(read({record.key, Bytes{0, 9}}).value());
  EXPECT_FALSE(read({Bytes{0, 9}}).value());
  EXPECT_FALSE(read(record_of({"id", Transaction{.state = State::PREPARE_EPOCH_FENCE}}, 2)));
}

}  // namespace shard_test
}  // namespace castellan::transaction
