// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/quorum/mailbox.h"

#include <gtest/gtest.h>

#include <atomic>
#include <thread>

#include "system/io/posix/posix_file_system.h"

namespace castellan::quorum {
namespace mailbox_test {

struct Alarm : Loop {
  explicit Alarm(Mailbox& mailbox, const io::Clock& clock) : mailbox(mailbox), clock(clock) {}
  MonotonicTime next_deadline() const override { return next; }
  void wake() override {
    EXPECT_LE(next.nanoseconds, clock.monotonic().nanoseconds);
    next = ++rings < 100 ? clock.monotonic() + std::chrono::microseconds(50) : MonotonicTime::never();
    if (rings == 100) mailbox.close();
  }
  Mailbox& mailbox;
  const io::Clock& clock;
  MonotonicTime next;
  int rings = 0;
};

TEST(Mailbox, runs_what_each_thread_posts_in_the_order_of_its_posts_and_nothing_twice) {
  constexpr int each = 20'000, threads = 4;
  const std::unique_ptr<io::Clock> system_clock = io::make_system_clock();
  const io::Clock& clock = *system_clock;
  Mailbox mailbox;
  std::vector<std::vector<int>> seen(threads);
  std::thread runner([&] { mailbox.run(clock); });
  std::vector<std::thread> posters;
  for (int t = 0; t < threads; ++t) {
    posters.emplace_back([&, t] {
      for (int i = 0; i < each; ++i) {
        mailbox.post([&seen, t, i] { seen[t].push_back(i); });
        if (i % 64 == 0) std::this_thread::yield();
      }
    });
  }
  for (auto& poster : posters) poster.join();
  mailbox.close();
  runner.join();
  for (const auto& of_one : seen) {
    ASSERT_EQ(of_one.size(), static_cast<size_t>(each));
    EXPECT_TRUE(std::ranges::is_sorted(of_one));
  }
}

TEST(Mailbox, wakes_its_loop_at_each_deadline_and_not_before_while_others_post) {
  const std::unique_ptr<io::Clock> system_clock = io::make_system_clock();
  const io::Clock& clock = *system_clock;
  Mailbox mailbox;
  Alarm alarm(mailbox, clock);
  alarm.next = clock.monotonic();
  std::atomic<bool> over = false;
  std::thread poster([&] {
    while (!over) {
      mailbox.post([] {});
      std::this_thread::yield();
    }
  });
  mailbox.run(clock, &alarm);
  over = true;
  poster.join();
  EXPECT_EQ(alarm.rings, 100);
}

TEST(Mailbox, drops_what_comes_after_its_end) {
  const std::unique_ptr<io::Clock> system_clock = io::make_system_clock();
  const io::Clock& clock = *system_clock;
  Mailbox mailbox;
  bool before = false, after = false;
  mailbox.post([&] { before = true; });
  mailbox.close();
  mailbox.post([&] { after = true; });
  mailbox.run(clock);
  EXPECT_TRUE(before);
  EXPECT_FALSE(after);
}

}  // namespace mailbox_test
}  // namespace castellan::quorum
