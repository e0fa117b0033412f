// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Changes of feature levels through the whole node: snapshots, the files that remain, crashes, and levels that the
// node does not support (KIP-778).

#include <gtest/gtest.h>

#include <cerrno>

#include "log/metadata_snapshot.h"
#include "metadata/image/image.h"
#include "metadata/image/later_release.h"
#include "metadata/quorum/downgrade_marker.h"
#include "metadata/quorum/feature_levels.h"
#include "metadata/quorum/logged_access.h"
#include "metadata/quorum/testing.h"
#include "protocol/wire/codec.h"
#include "protocol/wire/messages/alter_user_scram_credentials_request.h"
#include "protocol/wire/messages/controller_registration_request.h"
#include "protocol/wire/messages/fetch_response.h"
#include "protocol/wire/messages/update_features_request.h"
#include "protocol/wire/messages/update_features_response.h"

namespace castellan::quorum {
namespace level_changes_test {

using std::chrono::seconds;
using Operation = io::MemoryFileSystem::Operation;

constexpr const char* unstable = "unstable.feature.versions.enable=true\n";

// The only voter of a cluster, without the records that an idle controller writes.
struct Cluster {
  explicit Cluster(int16_t level = 33, const std::string& properties = "", uint64_t seed = 5,
                   bool static_voters = false)
      : world(seed),
        node(world, files,
             {.extra_properties = "metadata.max.idle.interval.ms=0\n" + properties,
              .static_voters = static_voters,
              .metadata_version = level}) {
    node.format();
    start();
  }
  void start() {
    ASSERT_TRUE(node.start());
    ASSERT_TRUE(node.run_until_active());
    world.run_for(seconds(1));
  }
  static Bytes request_for(int16_t level, int8_t type) {
    wire::UpdateFeaturesRequest request;
    request.feature_updates.push_back(
        {.feature = "metadata.version", .max_version_level = level, .upgrade_type = type});
    if (level < 23)
      request.feature_updates.push_back(
          {.feature = "eligible.leader.replicas.version", .max_version_level = 0, .upgrade_type = 3});
    return *wire::encode_to_bytes(request, 2);
  }
  bool set_level(int16_t to) {
    const auto body = node.call(wire::UpdateFeaturesRequest::info().key, 2, request_for(to, to < level() ? 3 : 1));
    return body && wire::decode_exactly<wire::UpdateFeaturesResponse>(2, *body)->error_code == 0;
  }
  void add_user() {
    wire::AlterUserScramCredentialsRequest request;
    request.upsertions.push_back(
        {.name = "carol", .mechanism = 1, .iterations = 4096, .salt = {1}, .salted_password = Bytes(32, 2)});
    ASSERT_TRUE(node.call(request.info().key, 0, *wire::encode_to_bytes(request, 0)));
  }
  // Those who may log in before the quorum has a leader. The node is down.
  size_t users_in_files() {
    DirectoryOptions options{.directory = node.directory,
                             .cluster_id = node.cluster_id,
                             .self = {NodeId{1}, node.directory_id},
                             .is_controller = true};
    return logged_access(files, open_metadata_directory(files, options).value()).value().scram.size();
  }
  int16_t level() { return node.node().image()->features.version_or_minimum().level(); }
  std::vector<log::SnapshotId> snapshots() { return *log::list_snapshots(files, node.folder); }
  bool has_first_segment() const { return files.exists(node.folder + "/00000000000000000000.log"); }
  bool has_only_new_files() {
    return !has_first_segment() && snapshots().size() == 1 && !has_downgrade_marker(files, node.folder);
  }

  io::MemoryFileSystem files;
  World world;
  TestNode node;
};

TEST(LevelChange, an_upgrade_is_followed_by_a_snapshot_and_deletes_nothing) {
  Cluster cluster(25);
  ASSERT_TRUE(cluster.set_level(25));
  cluster.world.run_for(seconds(1));
  EXPECT_EQ(cluster.snapshots().size(), 1u) << "neither the first levels nor the same one are a change";
  ASSERT_TRUE(cluster.set_level(29));
  cluster.world.run_for(seconds(1));
  EXPECT_EQ(cluster.snapshots().back().end_offset, cluster.node.node().image()->last_offset.value + 1);
  EXPECT_TRUE(cluster.has_first_segment());
}

TEST(LevelChange, an_upgrade_of_kraft_version_is_followed_by_a_snapshot) {
  for (const bool is_replayed : {false, true}) {
    Cluster cluster(33, "", 5, true);
    const int64_t before = cluster.node.node().image()->last_offset.value + 1;
    if (is_replayed) cluster.node.snapshot_writer().occupy_for(seconds(30));
    wire::UpdateFeaturesRequest upgrade;
    upgrade.feature_updates.push_back({.feature = "kraft.version", .max_version_level = 1, .upgrade_type = 1});
    ASSERT_TRUE(cluster.node.call(upgrade.info().key, 2, *wire::encode_to_bytes(upgrade, 2)));
    if (is_replayed) {
      cluster.node.kill();
      cluster.start();
    }
    cluster.world.run_for(seconds(1));
    ASSERT_FALSE(cluster.snapshots().empty());
    EXPECT_GT(cluster.snapshots().back().end_offset, before);
  }
}

TEST(LevelChange, after_a_downgrade_the_log_starts_at_a_snapshot) {
  Cluster cluster(29);
  ASSERT_TRUE(cluster.set_level(25));
  ASSERT_TRUE(cluster.world.run_until([&] { return cluster.has_only_new_files(); }, seconds(1)));
  const auto body = cluster.node.fetch_as_observer(1, 1, 1 << 20);
  const auto response = wire::decode_exactly<wire::FetchResponse>(TestNode::fetch_version, *body);
  EXPECT_EQ(response->responses.at(0).partitions.at(0).snapshot_id.end_offset, cluster.snapshots()[0].end_offset);
}

TEST(LevelChange, a_bootstrap_checkpoint_of_a_higher_level_is_removed) {
  Cluster cluster(29);
  const std::string path = cluster.node.directory + "/bootstrap.checkpoint";
  const Bytes bootstrap = *cluster.files.read_file(log::snapshot_path(cluster.node.folder, log::bootstrap_snapshot));
  const auto is_kept_by_a_start = [&] {
    EXPECT_TRUE(cluster.node.stop());
    EXPECT_TRUE(cluster.files.replace_file(path, bootstrap));
    cluster.start();
    return cluster.files.exists(path);
  };
  ASSERT_TRUE(cluster.set_level(30));
  EXPECT_TRUE(is_kept_by_a_start());
  ASSERT_TRUE(cluster.set_level(25));
  ASSERT_TRUE(cluster.world.run_until([&] { return cluster.has_only_new_files(); }, seconds(1)));
  EXPECT_FALSE(cluster.files.exists(path));
  EXPECT_FALSE(is_kept_by_a_start()) << "the node has only a snapshot of the lower level";
}

TEST(LevelChange, a_clean_stop_waits_for_the_files_of_a_downgrade) {
  Cluster cluster(29);
  cluster.node.snapshot_writer().occupy_for(seconds(2));
  ASSERT_TRUE(cluster.set_level(25));
  ASSERT_TRUE(cluster.node.stop());
  EXPECT_TRUE(cluster.has_only_new_files());
}

TEST(LevelChange, a_stop_that_cannot_wait_warns_and_the_next_start_finishes) {
  Cluster cluster(29);
  cluster.node.snapshot_writer().occupy_for(seconds(30));
  ASSERT_TRUE(cluster.set_level(25));
  ASSERT_TRUE(cluster.node.stop());
  ASSERT_EQ(cluster.node.lines.size(), 1u);
  EXPECT_TRUE(cluster.node.lines[0].contains("the downgrade is not complete"));
  cluster.start();
  EXPECT_TRUE(cluster.has_only_new_files());
}

TEST(LevelChange, a_power_cut_at_any_step_leaves_everything_or_a_downgrade_that_is_finished_later) {
  std::set<int16_t> outcomes;
  bool was_finished = false;
  for (int steps = 0; !was_finished; ++steps) {
    for (uint64_t seed = 1; seed <= 4; ++seed) {
      SCOPED_TRACE(fmt::format("step {}, seed {}", steps, seed));
      Cluster cluster(33, "", seed);
      cluster.add_user();
      cluster.node.node().handle({.api_key = 57, .api_version = 2, .body = Cluster::request_for(7, 3)},
                                 [](const auto&) {});
      for (int i = 0; i < steps; ++i) cluster.world.run_one();
      was_finished = cluster.has_only_new_files();
      Prng random(seed + static_cast<uint64_t>(steps) * 4);
      cluster.node.kill(&random);
      const size_t users_at_start = cluster.users_in_files();
      cluster.start();
      ASSERT_EQ(users_at_start, cluster.node.node().image()->scram.size());
      outcomes.insert(cluster.level());
      ASSERT_EQ(cluster.node.node().image()->scram.size(), cluster.level() == 33 ? 1u : 0u);
      ASSERT_EQ(cluster.has_first_segment(), cluster.level() == 33);
      ASSERT_EQ(cluster.snapshots().front() == log::bootstrap_snapshot, cluster.level() == 33);
    }
    ASSERT_LT(steps, 200);
  }
  EXPECT_EQ(outcomes, (std::set<int16_t>{7, 33}));
}

TEST(LevelChange, a_transaction_whose_end_gives_way_to_the_quorums_records_is_aborted) {
  Cluster cluster(33, "", 5, true);
  cluster.add_user();
  wire::UpdateFeaturesRequest upgrade;
  upgrade.feature_updates.push_back({.feature = "kraft.version", .max_version_level = 1, .upgrade_type = 1});
  std::optional<Result<Bytes>> response;
  cluster.node.node().handle({.api_key = 57, .api_version = 2, .body = Cluster::request_for(7, 3)},
                             [&](Result<Bytes> body) { response = std::move(body); });
  ASSERT_TRUE(cluster.node.call(57, 2, *wire::encode_to_bytes(upgrade, 2)));
  ASSERT_TRUE(response && !*response);
  EXPECT_EQ(response->error().code, ErrorCode::NOT_CONTROLLER);
  EXPECT_EQ(cluster.node.node().image()->scram.size(), 1u);
  ASSERT_TRUE(cluster.set_level(7)) << "as the tool asks again";
  EXPECT_EQ(cluster.level(), 7);
}

TEST(LevelChange, a_full_disk_only_delays_the_deletion) {
  for (const std::string suffix : {".part", "downgrade-in-progress", ".log"}) {
    SCOPED_TRACE(suffix);
    Cluster cluster(29);
    cluster.files.fail_when([&](Operation operation, const std::string& path) -> std::optional<int> {
      const bool is_new_file = operation == Operation::open && !path.ends_with("00000000000000000000.log");
      return is_new_file && path.ends_with(suffix) ? std::optional(ENOSPC) : std::nullopt;
    });
    ASSERT_TRUE(cluster.set_level(25));
    cluster.world.run_for(seconds(30));
    EXPECT_TRUE(cluster.has_first_segment());
    EXPECT_EQ(cluster.node.lines.size(), 1u) << "one warning a minute";
    cluster.files.fail_when(nullptr);
    EXPECT_TRUE(cluster.world.run_until([&] { return cluster.has_only_new_files(); }, seconds(61)));
    EXPECT_EQ(cluster.node.fatal, std::vector<std::string>());
  }
}

TEST(LevelChange, a_controller_that_has_left_stops_counting_after_ten_seconds) {
  Cluster cluster(25);
  wire::ControllerRegistrationRequest request;
  request.controller_id = 9;
  request.features.push_back({.name = "metadata.version", .min_supported_version = 7, .max_supported_version = 25});
  ASSERT_TRUE(cluster.node.call(request.info().key, 0, *wire::encode_to_bytes(request, 0)));
  EXPECT_FALSE(cluster.set_level(26)) << "it may not have found this leader yet";
  cluster.world.run_for(seconds(20));
  ASSERT_TRUE(cluster.node.fetch_as_observer(1, 1, 1000));
  cluster.world.run_for(seconds(9));
  EXPECT_FALSE(cluster.set_level(26));
  cluster.world.run_for(seconds(2));
  EXPECT_TRUE(cluster.set_level(26));
}

TEST(UnsupportedLevel, stops_the_node_wherever_it_is_met) {
  const image::LaterRelease later_release;
  for (const std::string place : {"bootstrap records", "log", "snapshot"}) {
    SCOPED_TRACE(place);
    io::MemoryFileSystem files;
    World world(3);
    TestNode newer(world, files, {.extra_properties = unstable, .metadata_version = 34});
    newer.format();
    if (place != "bootstrap records") {
      ASSERT_TRUE(newer.start() && newer.run_until_active());
      if (place == "snapshot") {
        wire::UpdateFeaturesRequest request;
        request.feature_updates.push_back({.feature = "group.version", .max_version_level = 0, .upgrade_type = 2});
        ASSERT_TRUE(newer.call(request.info().key, 2, *wire::encode_to_bytes(request, 2)));
      }
      world.run_for(seconds(1));
      ASSERT_TRUE(newer.stop());
    }
    TestNode older(world, files, {});
    ASSERT_TRUE(older.start());
    ASSERT_TRUE(world.run_until([&] { return !older.fatal.empty(); }, seconds(1)));
    EXPECT_TRUE(older.fatal[0].contains("metadata.version at level 34 (4.5-IV0)")) << older.fatal[0];
    EXPECT_TRUE(older.node().image()->empty());
    EXPECT_TRUE(older.stop()) << "a signal that comes meanwhile";
  }
}

TEST(UnsupportedLevel, is_named_with_the_way_out) {
  const auto refusal = [](const std::string& role, std::string_view feature, int16_t level) {
    const std::string listener = role == "broker" ? "PLAINTEXT://h:1" : "CONTROLLER://h:1";
    const auto server = config::ServerConfig::parse({{"process.roles", role},
                                                     {"node.id", "4"},
                                                     {"listeners", listener},
                                                     {"controller.listener.names", "CONTROLLER"},
                                                     {"controller.quorum.bootstrap.servers", "h:2"}});
    const auto checked = check_node_supports(server.value(), feature, level);
    return checked ? "" : checked.error().message;
  };
  EXPECT_EQ(refusal("broker", "later.version", 0), "");
  EXPECT_TRUE(refusal("broker", "metadata.version", 34).contains("Install a newer release"));
  EXPECT_TRUE(refusal("broker", "metadata.version", 99)
                  .ends_with("kafka-cluster.sh unregister --bootstrap-server HOST:PORT --id 4"));
  EXPECT_TRUE(refusal("controller", "metadata.version", 6).contains("the software that wrote this metadata"));
  EXPECT_EQ(refusal("controller", "later.version", 1),
            "the metadata has later.version at level 1, but node 4 does not know this feature. Install a newer release "
            "that supports the level, or lower it with the software that has set it.");
}

}  // namespace level_changes_test
}  // namespace castellan::quorum
