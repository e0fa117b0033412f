// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/node/threads/usable_memory.h"

#include <gtest/gtest.h>

namespace castellan::node::usable_memory_test {

MemoryLimits limits_with(size_t usable, config::ConfigMap settings = {}) {
  settings.merge(config::ConfigMap{{"process.roles", "broker"},
                                   {"node.id", "1"},
                                   {"listeners", "PLAINTEXT://127.0.0.1:9092"},
                                   {"controller.listener.names", "CONTROLLER"},
                                   {"controller.quorum.bootstrap.servers", "127.0.0.1:9093"},
                                   {"log.dirs", "/data"}});
  return memory_limits(config::ServerConfig::parse(settings).value(), usable);
}

TEST(MemoryLimits, the_defaults_fit_the_usable_memory) {
  for (size_t usable = size_t{64} << 20; usable <= size_t{1} << 40; usable += usable / 3) {
    const MemoryLimits limits = limits_with(usable);
    EXPECT_LT(limits.all_requests + limits.cluster_requests + limits.stored_state + limits.stored_state / 12, usable);
    EXPECT_LT(limits.fetch_sessions + limits.fetch_sessions / 4 + limits.cleaner + limits.remote_reads,
              limits.stored_state);
  }
}

TEST(MemoryLimits, stored_state_gets_what_a_smaller_pool_leaves) {
  constexpr size_t usable = 1024 << 20;
  EXPECT_EQ(limits_with(usable).stored_state, 384U << 20);
  EXPECT_EQ(limits_with(usable, {{"castellan.request.memory.max.bytes", "134217728"}}).stored_state, 816U << 20);
  EXPECT_EQ(limits_with(usable, {{"castellan.request.memory.max.bytes", "4000000000"}}).stored_state, 384U << 20);
}

}  // namespace castellan::node::usable_memory_test
