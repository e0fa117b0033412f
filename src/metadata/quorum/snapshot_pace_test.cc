// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/quorum/snapshot_pace.h"

#include <gtest/gtest.h>

namespace castellan::quorum {
namespace snapshot_pace_test {

using std::chrono::minutes;

constexpr MonotonicTime begun{1'000'000'000};

SnapshotPace pace(const config::ConfigMap& more) {
  config::ConfigMap given{{"process.roles", "controller"}, {"node.id", "1"}, {"controller.listener.names", "CONTROLLER"}, {"listeners", "CONTROLLER://:9093"},
                          {"controller.quorum.bootstrap.servers", "localhost:9093"}};
  given.insert(more.begin(), more.end());
  const auto config = config::ServerConfig::parse(given);
  EXPECT_TRUE(config) << config.error().message;
  SnapshotPace pace(*config);
  pace.restart(begun);
  return pace;
}

TEST(SnapshotPace, is_20_MiB_or_an_hour_with_records) {
  SnapshotPace by_default = pace({});
  EXPECT_FALSE(by_default.due(begun + minutes(600)));
  by_default.read((20 << 20) - 1);
  EXPECT_FALSE(by_default.due(begun + minutes(59)));
  EXPECT_TRUE(by_default.due(begun + minutes(60)));
  by_default.read(1);
  EXPECT_TRUE(by_default.due(begun));
  by_default.restart(begun);
  EXPECT_FALSE(by_default.due(begun));
}

TEST(SnapshotPace, waits_for_as_much_as_a_large_snapshot_has) {
  SnapshotPace by_default = pace({});
  by_default.set_size(50 << 20);
  by_default.read((50 << 20) - 1);
  EXPECT_FALSE(by_default.due(begun));
  by_default.read(1);
  EXPECT_TRUE(by_default.due(begun));
}

TEST(SnapshotPace, is_what_it_is_configured_to_be) {
  SnapshotPace configured = pace({{"metadata.log.max.record.bytes.between.snapshots", "20971520"}, {"metadata.log.max.snapshot.interval.ms", "0"}});
  configured.set_size(50 << 20);
  configured.read((20 << 20) - 1);
  EXPECT_FALSE(configured.due(begun + minutes(6000)));
  configured.read(1);
  EXPECT_TRUE(configured.due(begun));
}

}  // namespace snapshot_pace_test
}  // namespace castellan::quorum
