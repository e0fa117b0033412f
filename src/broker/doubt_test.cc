// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/doubt.h"

#include <gtest/gtest.h>

#include "broker/test_broker.h"
#include "broker/test_requests.h"

namespace castellan::broker {
namespace doubt_test {

using namespace std::chrono_literals;

class DoubtTest : public testing::Test {
 protected:
  DoubtTest() {
    test_.start();
    test_.create_topic("t", 1);
    test_.pass(1ms);
  }

  // The loop sleeps until its alarms, as a real one does.
  void idle(Duration time) {
    const MonotonicTime end = test_.clock.now.monotonic + time;
    while (test_.broker->deadlines().next() <= end) {
      test_.clock.now.monotonic = test_.broker->deadlines().next();
      test_.pass(0ms);
    }
    test_.clock.now.monotonic = end;
  }
  std::shared_ptr<TestRequest> send_record() { return test_.send(produce("t", 0, batch_, 1), 9); }

  TestBroker test_;
  Bytes batch_ = batch_of({"a"});
};

TEST_F(DoubtTest, a_heartbeat_without_a_response_is_not_a_pause) {
  test_.controller.silent = true;
  idle(20s);
  EXPECT_EQ(error_of(TestBroker::read<wire::ProduceResponse>(*send_record())), ErrorCode::NONE);
}

TEST_F(DoubtTest, after_a_pause_records_wait_for_the_controller) {
  test_.clock.advance(10s);
  const auto records = produce("t", 0, batch_, 1);
  const auto request = std::make_shared<TestRequest>(wire::ProduceRequest::info(), &records, 9);
  test_.broker->handle(request);
  EXPECT_FALSE(request->answered());
  test_.loop.run();
  EXPECT_EQ(error_of(TestBroker::read<wire::ProduceResponse>(*request)), ErrorCode::NONE);
}

TEST_F(DoubtTest, after_a_pause_records_wait_three_seconds_for_a_silent_controller) {
  test_.controller.silent = true;
  test_.clock.advance(10s);
  const auto request = send_record();
  idle(2900ms);
  EXPECT_FALSE(request->answered());
  idle(200ms);
  EXPECT_EQ(error_of(TestBroker::read<wire::ProduceResponse>(*request)), ErrorCode::NONE);
}

TEST_F(DoubtTest, a_second_pause_does_not_use_up_the_wait) {
  test_.controller.silent = true;
  test_.clock.advance(10s);
  const auto request = send_record();
  test_.pass(10s);
  EXPECT_FALSE(request->answered());
  idle(3100ms);
  EXPECT_TRUE(request->answered());
}

}  // namespace doubt_test
}  // namespace castellan::broker
