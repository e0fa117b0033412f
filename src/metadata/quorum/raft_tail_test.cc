// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A replica beside the only voter, which is restored from an older copy.

#include <gtest/gtest.h>

#include "log/metadata_snapshot.h"
#include "metadata/image/image.h"
#include "metadata/quorum/acknowledged.h"
#include "metadata/quorum/drop_metadata.h"
#include "metadata/quorum/testing.h"
#include "protocol/wire/api_key.h"
#include "protocol/wire/codec.h"
#include "protocol/wire/messages/api_versions_response.h"

namespace castellan::quorum {
namespace raft_tail_test {

using std::chrono::milliseconds;
using std::chrono::seconds;

// Carries the requests of `from` to `to`.
class Link : public io::Channel {
 public:
  void send(const io::Endpoint&, int16_t key, int16_t version, Bytes body, Duration, Callback done) override {
    const auto respond = [this, done, life = from->life()](Result<Bytes> response) {
      from->world().after(milliseconds(1), [this, done, life, response = std::move(response)] {
        if (from->running() && from->life() == life) done(response);
      });
    };
    if (!to->running()) return respond(fail(ErrorCode::NETWORK_EXCEPTION, "the node is down"));
    if (key != static_cast<int16_t>(wire::ApiKey::API_VERSIONS))
      return to->node().handle({.api_key = key, .api_version = version, .body = body, .listener = "CONTROLLER"},
                               respond);
    wire::ApiVersionsResponse versions;
    versions.api_keys.push_back({.api_key = static_cast<int16_t>(wire::ApiKey::FETCH), .max_version = 18});
    versions.api_keys.push_back({.api_key = static_cast<int16_t>(wire::ApiKey::FETCH_SNAPSHOT), .max_version = 1});
    respond(wire::encode_to_bytes(versions, version));
  }

  TestNode* from = nullptr;
  TestNode* to = nullptr;
};

using Files = std::map<std::string, Bytes>;

Files files_in(io::FileSystem& disk, const std::string& folder) {
  Files files;
  const auto entries = *disk.list(folder);
  for (const auto& entry : entries) {
    if (!entry.is_directory) files[entry.name] = *disk.read_file(io::join(folder, entry.name));
  }
  return files;
}

class RestoredLeader : public testing::Test {
 protected:
  void start(const std::string& replica_properties = "") {
    replica.emplace(world, replica_disk,
                    TestNode::Setup{.extra_properties = replica_properties, .id = 2, .channel = &link});
    link.from = &*replica;
    link.to = &leader;
    leader.format();
    replica->format();
    ASSERT_TRUE(leader.start() && leader.run_until_active() && leader.set_quota("kept") && replica->start());
    world.run_for(seconds(20));
  }

  void take_backup() {
    for (const std::string& folder : {leader.directory, leader.folder}) backup[folder] = files_in(leader_disk, folder);
  }

  void restore_leader() {
    leader.kill();
    ASSERT_TRUE(leader_disk.remove_all(leader.directory) && leader_disk.make_directories(leader.folder));
    for (const auto& [folder, files] : backup) {
      for (const auto& [name, bytes] : files) ASSERT_TRUE(leader_disk.replace_file(io::join(folder, name), bytes));
    }
    ASSERT_TRUE(leader_disk.sync_directory("/") && leader.start() && leader.run_until_active());
  }

  void restore_after(seconds time) {
    world.run_for(time);
    ASSERT_TRUE(replica->stop());
    restore_leader();
    ASSERT_TRUE(leader.set_quota("new"));
  }

  void expect_to_join() {
    replica->fatal.clear();
    ASSERT_TRUE(replica->start());
    const auto has_joined = [&] { return *replica->node().image() == *leader.node().image(); };
    EXPECT_TRUE(world.run_until([&] { return has_joined() || !replica->fatal.empty(); }, seconds(10)));
    EXPECT_EQ(replica->fatal, std::vector<std::string>());
  }

  std::string refusal() {
    if (!replica->running()) std::ignore = replica->start();
    world.run_until([&] { return !replica->fatal.empty(); });
    replica->kill();
    return replica->fatal.empty() ? "" : std::exchange(replica->fatal, {}).front();
  }

  Survey survey() {
    const log::MetaProperties identity{
        .version = 1, .cluster_id = replica->cluster_id, .node_id = 2, .directory_id = replica->directory_id.value};
    EXPECT_TRUE(log::write_meta_properties(replica_disk, replica->directory, identity, world.wall()));
    return survey_directory(replica_disk, replica->directory).value();
  }

  const std::string many_snapshots = "metadata.log.max.record.bytes.between.snapshots=500\n";
  const std::string segment = "00000000000000000000.log";
  io::MemoryFileSystem leader_disk;
  io::MemoryFileSystem replica_disk;
  World world{7};
  Link link;
  TestNode leader{world, leader_disk, {}};
  std::optional<TestNode> replica;
  std::map<std::string, Files> backup;
};

TEST_F(RestoredLeader, a_tail_of_no_ops_is_given_up) {
  start();
  take_backup();
  restore_after(seconds(5));
  expect_to_join();
  EXPECT_TRUE(std::ranges::any_of(replica->lines, [](const auto& line) { return line.contains("gives up offsets"); }));
  replica->kill();
  expect_to_join();
}

TEST_F(RestoredLeader, snapshots_in_that_tail_are_given_up_with_it) {
  start(many_snapshots);
  take_backup();
  restore_after(seconds(60));
  ASSERT_GT(log::list_snapshots(replica_disk, replica->folder)->back().end_offset,
            leader.node().view().high_watermark.value + 50);
  expect_to_join();
  replica->kill();
  expect_to_join();
}

TEST_F(RestoredLeader, the_log_is_replayed_if_the_only_snapshot_is_in_that_tail) {
  start("metadata.log.max.snapshot.interval.ms=40000\nmetadata.max.retention.ms=-1\n");
  take_backup();
  restore_after(seconds(30));
  ASSERT_EQ(log::list_snapshots(replica_disk, replica->folder)->size(), 2u);
  expect_to_join();
}

// The leader has registered again in both histories, with different records at the same offsets.
TEST_F(RestoredLeader, an_epoch_that_was_led_twice_is_given_up_as_a_whole) {
  for (const seconds head_start : {seconds(0), seconds(20)}) {
    if (!replica) start();
    take_backup();
    ASSERT_TRUE(leader.stop() && leader.start());
    restore_after(seconds(10));
    world.run_for(head_start);
    expect_to_join();
    const Bytes own = files_in(replica_disk, replica->folder).at(segment);
    EXPECT_TRUE(as_text(files_in(leader_disk, leader.folder).at(segment)).starts_with(as_text(own)));
  }
}

TEST_F(RestoredLeader, a_process_that_has_applied_the_tail_joins_at_its_next_start) {
  start();
  take_backup();
  world.run_for(seconds(5));
  restore_leader();
  EXPECT_TRUE(refusal().contains("Start the node again"));
  expect_to_join();
}

TEST_F(RestoredLeader, a_tail_that_a_snapshot_has_replaced_is_refused) {
  start(many_snapshots + "metadata.max.retention.bytes=1\n");
  take_backup();
  restore_after(seconds(60));
  EXPECT_TRUE(refusal().contains("a snapshot has replaced the records"));
  ASSERT_TRUE(drop_metadata(replica_disk, survey(), true));
  expect_to_join();
}

TEST_F(RestoredLeader, changes_are_listed_and_kept_until_the_operator_drops_them) {
  start();
  take_backup();
  ASSERT_TRUE(leader.set_quota("lost") && leader.set_quota("lost-too"));
  restore_after(seconds(5));
  const Bytes before = files_in(replica_disk, replica->folder).at(segment);
  for (int attempt = 0; attempt < 2; ++attempt) {
    const std::string reason = refusal();
    EXPECT_TRUE(reason.contains("lacks these changes: 2 ClientQuotaRecords from")) << reason;
    EXPECT_TRUE(reason.contains("castellan quorum drop-metadata")) << reason;
  }
  ASSERT_TRUE(check_may_drop(survey(), {}, false));
  const std::string copy = drop_metadata(replica_disk, survey(), true).value();
  EXPECT_EQ(files_in(replica_disk, copy).at(segment), before);
  EXPECT_TRUE(survey().lost_acknowledged()) << "it does not vote with an empty log";
  expect_to_join();
  EXPECT_FALSE(survey().lost_acknowledged());
}

// The first message covers only the epoch that was led twice.
TEST_F(RestoredLeader, changes_before_a_dropped_tail_are_listed_at_the_next_start) {
  start();
  take_backup();
  ASSERT_TRUE(leader.set_quota("lost-first"));
  ASSERT_TRUE(leader.stop() && leader.start() && leader.run_until_active() && leader.set_quota("lost-second"));
  restore_after(seconds(10));
  world.run_for(seconds(30));
  for (int round = 0; round < 2; ++round) {
    const std::string reason = refusal();
    ASSERT_TRUE(reason.contains("lacks these changes: ClientQuotaRecord at")) << round << ": " << reason;
    constexpr std::string_view option = "--from-offset ";
    const Offset from{std::stoll(reason.substr(reason.find(option) + option.size()))};
    ASSERT_TRUE(replica_disk.remove(io::join(replica->folder, committed_name))) << "the command does not need it";
    ASSERT_TRUE(drop_metadata_tail(replica_disk, survey(), true, from, world.wall()));
  }
  expect_to_join();
}

TEST_F(RestoredLeader, replicas_are_replaced_if_the_records_before_the_listed_changes_cannot_be_compared) {
  start(many_snapshots);
  take_backup();
  ASSERT_TRUE(leader.set_quota("lost"));
  restore_after(seconds(60));
  const auto ids = *log::list_snapshots(replica_disk, replica->folder);
  for (const log::SnapshotId id : ids) {
    if (id.end_offset == 0 || id == ids.back()) continue;
    ASSERT_TRUE(replica_disk.replace_file(log::snapshot_path(replica->folder, id), as_bytes("damaged")));
  }
  const std::string reason = refusal();
  EXPECT_TRUE(reason.contains("ClientQuotaRecord") && reason.contains("--yes` on this node")) << reason;
}

TEST_F(RestoredLeader, an_interrupted_drop_is_completed_by_a_second_run) {
  start(many_snapshots);
  take_backup();
  ASSERT_TRUE(leader.set_quota("lost"));
  restore_after(seconds(5));
  EXPECT_FALSE(refusal().empty());
  for (int failures = 0;; ++failures) {
    const Survey found = survey();
    replica_disk.fail_when([left = 1](auto operation, const std::string&) mutable {
      const bool is_rename = operation == io::MemoryFileSystem::Operation::rename;
      return is_rename && --left < 0 ? std::optional(EIO) : std::nullopt;
    });
    const bool is_done = drop_metadata(replica_disk, found, true).has_value();
    replica_disk.fail_when(nullptr);
    ASSERT_TRUE(failures > 0 || !is_done);
    if (is_done) break;
  }
  expect_to_join();
}

TEST_F(RestoredLeader, a_replica_of_a_much_later_epoch_names_the_cause_and_the_command) {
  start();
  take_backup();
  for (int restart = 0; restart < 3; ++restart)
    ASSERT_TRUE(leader.stop() && leader.start() && leader.run_until_active());
  restore_after(seconds(10));
  ASSERT_TRUE(replica->start());
  world.run_for(seconds(10));
  EXPECT_TRUE(std::ranges::any_of(replica->lines, [](const auto& line) { return line.contains("recover --config"); }));
  ASSERT_TRUE(replica->stop() && drop_metadata(replica_disk, survey(), true));
  expect_to_join();
}

TEST_F(RestoredLeader, a_replica_whose_snapshots_are_damaged_or_missing_starts_after_the_command) {
  start(many_snapshots + "metadata.max.retention.bytes=1\ninternal.metadata.log.segment.bytes=1024\n");
  ASSERT_TRUE(replica->stop());
  const auto ids = *log::list_snapshots(replica_disk, replica->folder);
  for (const bool is_missing : {false, true}) {
    for (const log::SnapshotId id : ids) {
      const std::string path = log::snapshot_path(replica->folder, id);
      ASSERT_TRUE(is_missing ? replica_disk.remove(path) : replica_disk.replace_file(path, as_bytes("damaged")));
    }
    const auto started = replica->start();
    ASSERT_FALSE(started);
    EXPECT_TRUE(started.error().message.contains("drop-metadata")) << started.error().message;
  }
  ASSERT_TRUE(check_may_drop(survey(), {}, false) && drop_metadata(replica_disk, survey(), true));
  expect_to_join();
}

TEST(DropMetadata, refuses_the_only_voter) {
  Survey survey;
  survey.meta.node_id = 1;
  const raft::Voter own{.key = {.id = NodeId{1}}};
  EXPECT_FALSE(check_may_drop(survey, raft::VoterSet({own}), true));
  survey.election = raft::ElectionState{.epoch = Epoch{3}, .leader = NodeId{1}};
  EXPECT_FALSE(check_may_drop(survey, {}, false));
  survey.voters = raft::VoterSet({own, {.key = {.id = NodeId{2}}}});
  EXPECT_TRUE(check_may_drop(survey, raft::VoterSet({own}), true));
}

}  // namespace raft_tail_test
}  // namespace castellan::quorum
