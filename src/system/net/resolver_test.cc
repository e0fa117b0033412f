// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/net/resolver.h"

#include <gtest/gtest.h>

#include <atomic>
#include <future>

namespace castellan::net {
namespace resolver_test {

using Names = std::vector<std::string>;

// The lookup of "slow" lasts until the test releases it.
class ResolverTest : public testing::Test {
 protected:
  Resolver::Lookup lookup() {
    return [released = release_.get_future().share(), count = lookups_](const std::string& host) {
      ++*count;
      if (host == "slow") released.wait();
      return Resolver::Addresses(Names{host});
    };
  }
  Resolver::Done note(std::function<void()> then = [] {}) {
    return [this, then = std::move(then)](const Resolver::Addresses& addresses) {
      finished_.push_back(addresses.value().front());
      then();
    };
  }

  Reactor reactor_;
  std::promise<void> release_;
  std::shared_ptr<std::atomic<int>> lookups_ = std::make_shared<std::atomic<int>>(0);
  Names finished_;
};

TEST_F(ResolverTest, a_slow_name_takes_one_thread_and_delays_no_other_name) {
  Resolver resolver(reactor_, lookup(), 2);
  resolver.resolve("slow", note());
  resolver.resolve("slow", note([&] { reactor_.stop(); }));
  resolver.resolve("first", note());
  resolver.resolve("queued", note([&] { release_.set_value(); }));
  reactor_.run();
  EXPECT_EQ(finished_, (Names{"first", "queued", "slow", "slow"}));
  EXPECT_EQ(*lookups_, 3);
}

TEST_F(ResolverTest, a_failed_lookup_is_repeated_only_after_its_lifetime) {
  const auto lookups_of_three_attempts = [](std::chrono::milliseconds lifetime) {
    const auto count = std::make_shared<std::atomic<int>>(0);
    const auto failing = [count](const std::string& /*host*/) -> Resolver::Addresses {
      ++*count;
      return fail(ErrorCode::NETWORK_EXCEPTION, "no such name");
    };
    Reactor reactor;
    Resolver resolver(reactor, failing, 1, lifetime);
    int attempts = 0;
    Resolver::Done again = [&](const Resolver::Addresses& addresses) {
      EXPECT_EQ(addresses.error().message, "no such name");
      if (++attempts == 3) reactor.stop();
      else resolver.resolve("missing", again);
    };
    resolver.resolve("missing", again);
    reactor.run();
    return count->load();
  };
  EXPECT_EQ(lookups_of_three_attempts(std::chrono::hours(1)), 1);
  EXPECT_EQ(lookups_of_three_attempts(std::chrono::milliseconds(0)), 3);
}

TEST_F(ResolverTest, its_destruction_does_not_wait_for_a_lookup) {
  Resolver(reactor_, lookup()).resolve("slow", note());
  release_.set_value();
  reactor_.post([&] { reactor_.stop(); });
  reactor_.run();
  EXPECT_EQ(finished_, Names{});
}

}  // namespace resolver_test
}  // namespace castellan::net
