// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include <deque>

#include <gtest/gtest.h>

#include "client/records/batch_queue.h"
#include "common/base/prng.h"

namespace castellan::client::records {

namespace batch_queue_test {

// What a leader does with the batches of one producer. A record is its timestamp.
struct Leader {
  ErrorCode append(record::BatchView batch) {
    if (!batch.crc_valid() || batch.producer_epoch() < epoch) return ErrorCode::INVALID_RECORD;
    if (batch.records_count() > 6) return ErrorCode::MESSAGE_TOO_LARGE;
    const std::pair numbers(batch.base_sequence(), batch.last_sequence());
    const bool same = batch.producer_epoch() == epoch;
    if (same && std::find(recent.begin(), recent.end(), numbers) != recent.end()) return ErrorCode::NONE;
    if (epoch >= 0 && numbers.first != (same ? recent.back().second + 1 : 0))
      return ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER;
    if (!same) recent.clear();
    epoch = batch.producer_epoch();
    recent.push_back(numbers);
    if (recent.size() > 5) recent.erase(recent.begin());
    for (int64_t time = batch.base_timestamp(); time <= batch.max_timestamp(); ++time) log.push_back(time);
    return ErrorCode::NONE;
  }

  ErrorCode append_unreliably(record::BatchView batch, Prng& random) {
    if (random.chance(0.15)) return ErrorCode::NOT_LEADER_OR_FOLLOWER;
    const ErrorCode result = append(batch);
    return random.chance(0.15) ? ErrorCode::NETWORK_EXCEPTION : result;
  }

  int16_t epoch = -1;
  std::vector<std::pair<int32_t, int32_t>> recent;
  std::vector<int64_t> log;
};

TEST(BatchQueue, RecordsAreInTheLogOnceAndInOrderWhateverIsLostOnTheWay) {
  constexpr int64_t count = 100;
  for (uint64_t seed = 0; seed < 1000; ++seed) {
    SCOPED_TRACE(seed);
    Prng random(seed);
    const bool retries_forever = seed % 2 == 0;
    const ProducerSettings settings{.retries = retries_forever ? INT32_MAX : 1, .in_flight_max = 5};
    BatchQueue queue(settings);
    for (int64_t time = 0; time < count; ++time) {
      if (time == 0 || random.chance(0.3)) queue.begin_batch({});
      queue.append({.timestamp = time});
    }
    Leader leader;
    std::deque<OutgoingBatch*> flying;
    int64_t told = 0;
    for (int step = 0; step < 10'000 && told < count; ++step) {
      if (random.chance(0.7) && queue.can_send(1, true)) {
        flying.push_back(&queue.send(1, {7, 0}));
      } else if (!flying.empty()) {
        queue.on_response(*flying.front(), {leader.append_unreliably(flying.front()->view(), random)}, 0, {});
        flying.pop_front();
      }
      while (const auto batch = queue.take_done()) {
        ASSERT_EQ(batch->view().base_timestamp(), told);
        if (retries_forever || batch->error.code == ErrorCode::NONE) {
          ASSERT_EQ(std::count(leader.log.begin(), leader.log.end(), told), 1);
        }
        told += batch->view().records_count();
      }
    }
    ASSERT_EQ(told, count);
    ASSERT_EQ(queue.bytes(), 0U);
    ASSERT_TRUE(std::adjacent_find(leader.log.begin(), leader.log.end(), std::greater_equal()) == leader.log.end());
  }
}

}  // namespace batch_queue_test

}  // namespace castellan::client::records
