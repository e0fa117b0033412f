// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/produce/refused_batches.h"

#include <gtest/gtest.h>

namespace castellan::broker {
namespace refused_batches_test {

constexpr ErrorCode none = ErrorCode::NONE;
constexpr ErrorCode storage = ErrorCode::KAFKA_STORAGE_ERROR;

// Each batch has ten records.
SequencedBatch at(int32_t sequence, int16_t epoch = 0, uint64_t connection = 1) {
  return {{.producer_id = 7}, epoch, sequence, static_cast<int32_t>((int64_t{sequence} + 9) & INT32_MAX), connection};
}

class RefusedBatchesTest : public testing::Test {
 protected:
  // `outcome` is the result if the batch reaches the log.
  ErrorCode send(const SequencedBatch& batch, ErrorCode outcome = none) {
    const ErrorCode held = refused_.check(batch, logged_, now_);
    const ErrorCode error = held == none ? outcome : held;
    refused_.on_response(batch, error, now_);
    return error;
  }

  RefusedBatches refused_{3};
  std::optional<LoggedSequence> logged_;
  MonotonicTime now_;
};

TEST_F(RefusedBatchesTest, later_sequences_get_the_error_until_the_refused_batch_is_stored) {
  for (int round = 0; round < 3; ++round) {
    EXPECT_EQ(send(at(0), storage), storage);
    now_ = now_ + std::chrono::minutes(2);  // a request can wait behind others
    EXPECT_EQ(send(at(10)), storage);
    EXPECT_EQ(send(at(20)), storage);
  }
  EXPECT_EQ(send(at(0)), none);
  EXPECT_EQ(send(at(20)), storage);
  EXPECT_EQ(send(at(10)), none);
  EXPECT_EQ(send(at(20)), none);
  EXPECT_TRUE(refused_.empty());
}

TEST_F(RefusedBatchesTest, the_sequences_of_an_aborted_batch_do_not_stand_in_for_a_refused_one) {
  logged_ = {.epoch = 0, .last_sequence = 9, .is_of_ended_transaction = true};
  send(at(0), storage);
  EXPECT_EQ(refused_.check(at(10), logged_, now_), storage);
  EXPECT_EQ(refused_.check(at(10, 0, 2), logged_, now_), none) << "It was not in flight behind the refused batch.";
  logged_->last_sequence = 19;
  EXPECT_EQ(send(at(20)), none) << "Another leader has stored later batches.";
}

TEST_F(RefusedBatchesTest, a_permanent_error_holds_nothing_back) {
  send(at(0), ErrorCode::MESSAGE_TOO_LARGE);
  EXPECT_TRUE(refused_.empty());
  send(at(0), storage);
  send(at(0), ErrorCode::INVALID_RECORD);
  EXPECT_EQ(send(at(10)), none);
}

TEST_F(RefusedBatchesTest, other_producers_and_partitions_are_not_affected) {
  send(at(0), storage);
  for (const SequencedBatch::Key key : {SequencedBatch::Key{8, 0, 0}, {7, 1, 0}, {7, 0, 1}}) {
    SequencedBatch batch = at(10);
    batch.key = key;
    EXPECT_EQ(send(batch), none);
  }
  EXPECT_EQ(send(at(10)), storage);
}

TEST_F(RefusedBatchesTest, the_log_judges_a_batch_whose_predecessor_it_has) {
  send(at(10), ErrorCode::REQUEST_TIMED_OUT);
  logged_ = {0, 9};
  EXPECT_EQ(send(at(20)), ErrorCode::REQUEST_TIMED_OUT);
  logged_ = {0, 19};  // another leader has stored it
  EXPECT_EQ(send(at(20)), none);
}

TEST_F(RefusedBatchesTest, a_fenced_producer_gets_the_error_of_the_log) {
  send(at(0), storage);
  logged_ = {1, -1};
  EXPECT_EQ(send(at(10), ErrorCode::INVALID_PRODUCER_EPOCH), ErrorCode::INVALID_PRODUCER_EPOCH);
}

TEST_F(RefusedBatchesTest, a_new_epoch_starts_afresh_and_the_old_one_cannot_disturb_it) {
  logged_ = {0, 49};
  send(at(50), storage);
  EXPECT_EQ(send(at(0, 1), ErrorCode::NOT_ENOUGH_REPLICAS), ErrorCode::NOT_ENOUGH_REPLICAS);
  send(at(50), storage);
  send(at(50));
  EXPECT_EQ(send(at(10, 1)), ErrorCode::NOT_ENOUGH_REPLICAS);
  EXPECT_EQ(send(at(0, 2)), none);
  EXPECT_TRUE(refused_.empty());
}

TEST_F(RefusedBatchesTest, a_producer_that_gives_up_the_refused_batch_continues) {
  send(at(0), storage);
  EXPECT_EQ(send(at(10)), storage);
  EXPECT_EQ(send(at(10)), storage);
  now_ = now_ + RefusedBatches::wait_on_same_connection;
  EXPECT_EQ(send(at(10)), none);
  EXPECT_TRUE(refused_.empty());
}

TEST_F(RefusedBatchesTest, a_request_of_a_closed_connection_does_not_make_the_next_one_a_retry) {
  send(at(0, 0, 1), storage);
  send(at(0, 0, 2), storage);
  now_ = now_ + RefusedBatches::wait_on_same_connection;
  EXPECT_EQ(send(at(10, 0, 1)), storage);
  EXPECT_EQ(send(at(10, 0, 2)), storage);
  now_ = now_ + RefusedBatches::wait_on_other_connection;
  EXPECT_EQ(send(at(10, 0, 3)), none);
}

TEST_F(RefusedBatchesTest, sequences_wrap) {
  send(at(INT32_MAX - 4), storage);
  EXPECT_EQ(send(at(5)), storage);
  EXPECT_EQ(send(at(INT32_MAX - 14)), none);  // a duplicate of an earlier batch
  EXPECT_EQ(send(at(5)), storage);
  EXPECT_EQ(send(at(INT32_MAX - 4)), none);
  EXPECT_EQ(send(at(5)), none);
}

TEST_F(RefusedBatchesTest, entries_are_limited_in_number_and_age) {
  const auto of = [](int64_t producer, int32_t sequence) {
    SequencedBatch batch = at(sequence, 0, static_cast<uint64_t>(producer));
    batch.key.producer_id = producer;
    return batch;
  };
  for (const int64_t producer : {1, 2, 3, 1, 4}) send(of(producer, 0), storage);
  EXPECT_NE(refused_.check(of(2, 10), logged_, now_), none);
  EXPECT_TRUE(refused_.must_close(2));
  EXPECT_FALSE(refused_.must_close(1));
  EXPECT_EQ(send(of(1, 10)), storage);
  for (int64_t producer = 10; producer < 20; ++producer) send(of(producer, 0), storage);
  for (const uint64_t connection : {1, 2, 3, 4, 10, 16}) EXPECT_TRUE(refused_.must_close(connection)) << connection;
  EXPECT_FALSE(refused_.must_close(17));
  now_ = now_ + RefusedBatches::expiration;
  send(of(20, 0));
  EXPECT_TRUE(refused_.empty());
}

}  // namespace refused_batches_test
}  // namespace castellan::broker
