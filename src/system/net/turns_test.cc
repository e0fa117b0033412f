// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/net/turns.h"

#include <gtest/gtest.h>
#include <spdlog/sinks/ostream_sink.h>
#include <spdlog/spdlog.h>

#include <sstream>

#include "system/net/listener_testing.h"

namespace castellan::net {
namespace turns_test {

using namespace std::chrono_literals;

Turns::Clock::time_point test_time;

class TurnsTest : public testing::Test {
 protected:
  TurnsTest() {
    test_time = Turns::Clock::time_point(1h);
    spdlog::set_default_logger(
        std::make_shared<spdlog::logger>("test", std::make_shared<spdlog::sinks::ostream_sink_mt>(log_)));
  }
  ~TurnsTest() override { spdlog::set_default_logger(logger_); }

  void run_posted() {
    const auto task = std::move(posted_.front());
    posted_.pop_front();
    task();
  }

  std::shared_ptr<spdlog::logger> logger_ = spdlog::default_logger();
  std::ostringstream log_;
  std::deque<Task> posted_;
  Turns turns_{[this](Task task) { posted_.push_back(std::move(task)); }, [] { return test_time; }};
};

TEST_F(TurnsTest, deferred_tasks_run_after_the_outermost_handler_without_a_poll) {
  std::string order;
  turns_.run([&] {
    turns_.run([&] {
      turns_.defer([&] {
        turns_.defer([&] { order += 'd'; });
        order += 'c';
      });
      order += 'a';
    });
    order += 'b';
  });
  EXPECT_EQ(order, "abcd");
  EXPECT_TRUE(posted_.empty());
}

TEST_F(TurnsTest, tasks_behind_the_input_share_one_later_turn_and_its_slice) {
  std::string order;
  for (const char name : {'a', 'b', 'c'})
    turns_.run([&] { turns_.defer_behind_input([&, name] { order += name, test_time += Turns::slice; }); });
  EXPECT_EQ(order, "");
  ASSERT_EQ(posted_.size(), 1U);
  run_posted();
  EXPECT_EQ(order, "ab");
  run_posted();
  turns_.defer_behind_input([&] { order += 'd'; });
  run_posted();
  EXPECT_EQ(order, "abcd");
}

TEST_F(TurnsTest, a_task_deferred_outside_a_turn_is_posted) {
  bool ran = false;
  turns_.defer([&] { ran = true; });
  EXPECT_FALSE(ran);
  run_posted();
  EXPECT_TRUE(ran);
}

TEST_F(TurnsTest, many_deferred_tasks_yield_and_do_not_delay_those_of_other_handlers) {
  int ran = 0;
  turns_.run([&] {
    for (int i = 0; i < 1000; ++i) turns_.defer([&] { ++ran, test_time += 1ms; });
  });
  EXPECT_EQ(ran, 3);
  bool bystander = false;
  turns_.run([&] { turns_.defer([&] { bystander = true; }); });
  EXPECT_TRUE(bystander);
  EXPECT_EQ(ran, 3);
  while (!posted_.empty()) run_posted();
  EXPECT_EQ(ran, 1000);
  EXPECT_EQ(turns_.longest(), 3ms);
}

void defer_slow_task(Turns& turns) {
  turns.defer([] { test_time += 150ms; });
}

TEST_F(TurnsTest, a_stall_is_logged_with_the_work_that_took_most_of_it) {
  turns_.run([&] { test_time += 100ms; });
  EXPECT_EQ(log_.str(), "");
  turns_.run([&] { turns_.run([] { test_time += 120ms; }, [] { return "a Fetch request"; }), test_time += 5ms; });
  EXPECT_TRUE(log_.str().contains("stalled for 125 ms, of which 120 ms were spent in a Fetch request")) << log_.str();
  turns_.run([&] { defer_slow_task(turns_); });
  EXPECT_TRUE(log_.str().contains("in a task of net::turns_test::defer_slow_task\n")) << log_.str();
  EXPECT_EQ(turns_.stalls(), 2U);
}

TEST_F(TurnsTest, the_longest_turn_is_forgotten_after_two_minutes) {
  turns_.run([&] { test_time += 30ms; });
  test_time += 1min;
  turns_.run([&] { test_time += 10ms; });
  EXPECT_EQ(turns_.longest(), 30ms);
  test_time += 1min;
  EXPECT_EQ(turns_.longest(), 10ms);
}

TEST_F(ListenerTest, the_next_request_does_not_run_inside_the_response_to_the_previous_one) {
  open();
  std::promise<Request> first;
  bool responding = false;
  sink_.handler = [&](Request request) {
    if (request.start().correlation_id == 1) return first.set_value(std::move(request));
    EXPECT_FALSE(responding);
    Sink::respond(std::move(request));
  };
  Client client(listener_->port());
  Bytes both = frame(1);
  std::ranges::copy(frame(2), std::back_inserter(both));
  client.send(both);
  Request waiting = first.get_future().get();
  in_loop([&] {
    responding = true;
    Sink::respond(std::move(waiting));
    responding = false;
  });
  EXPECT_EQ(correlation(client.response()), 1);
  EXPECT_EQ(correlation(client.response()), 2);
}

}  // namespace turns_test
}  // namespace castellan::net
