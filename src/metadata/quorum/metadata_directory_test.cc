// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The table of metadata_directory.h, line by line.

#include "metadata/quorum/metadata_directory.h"

#include <gtest/gtest.h>

#include "metadata/image/image.h"
#include "log/metadata_snapshot.h"
#include "metadata/quorum/acknowledged.h"
#include "metadata/quorum/testing.h"
#include "protocol/record/batch.h"
#include "protocol/wire/codec.h"
#include "protocol/wire/messages/fetch_response.h"

namespace castellan::quorum {
namespace metadata_directory_test {

// A node that has written some of its log, and is down.
class MetadataDirectoryTest : public testing::Test {
 protected:
  void live(TestNode& node, std::chrono::seconds time = std::chrono::seconds(30)) {
    const auto started = node.start();
    ASSERT_TRUE(started) << started.error().message;
    ASSERT_TRUE(node.run_until_active());
    world.run_for(time);
    ASSERT_TRUE(node.set_quota(std::to_string(node.life())));
    ASSERT_TRUE(node.stop());
  }
  void SetUp() override {
    node.format();
    live(node);
  }

  std::string log_file() const { return node.folder + "/00000000000000000000.log"; }
  uint64_t size_of(const std::string& path) { return *(*files.open(path, io::OpenMode::read_only))->size(); }
  void flip(const std::string& path, uint64_t position) { flip_in(files, path, position); }
  void flip_in(io::MemoryFileSystem& where, const std::string& path, uint64_t position) {
    const auto file = *where.open(path, io::OpenMode::read_write);
    uint8_t byte = 0;
    ASSERT_TRUE(file->read_at(position, std::span(&byte, 1)));
    byte ^= 0x40;
    ASSERT_TRUE(file->write_at(position, std::span(&byte, 1)));
  }
  void cut(const std::string& path, uint64_t size) { ASSERT_TRUE((*files.open(path, io::OpenMode::read_write))->truncate(size)); }
  std::string refusal(TestNode& refused) {
    const auto started = refused.start();
    return started ? "" : started.error().message;
  }
  bool told(const TestNode& told_node, const std::string& text) {
    return std::ranges::any_of(told_node.lines, [&](const std::string& line) { return line.find(text) != std::string::npos; });
  }

  io::MemoryFileSystem files;
  World world{3};
  TestNode node{world, files, {}};
};

TEST_F(MetadataDirectoryTest, a_torn_last_write_is_cut_and_said_in_one_line) {
  // As a crash does it: nothing after the torn write was acknowledged, so what was is not above it.
  ASSERT_TRUE(files.remove(node.directory + "/" + std::string(acknowledged_name)));
  cut(log_file(), size_of(log_file()) - 5);
  node.lines.clear();
  ASSERT_TRUE(node.start());
  ASSERT_TRUE(node.run_until_active());
  EXPECT_TRUE(told(node, log_file())) << "lines: " << node.lines.size();
  EXPECT_EQ(node.node().image()->features.metadata_version->level(), 33);
}

TEST_F(MetadataDirectoryTest, epochs_that_a_power_failure_has_torn_are_rebuilt_without_a_warning) {
  const std::string path = node.folder + "/leader-epoch-checkpoint";
  ASSERT_TRUE(files.replace_file(path, Bytes(size_of(path), 0)));
  node.lines.clear();
  ASSERT_TRUE(node.start());
  ASSERT_TRUE(node.run_until_active());
  EXPECT_EQ(node.lines, std::vector<std::string>());
}

TEST_F(MetadataDirectoryTest, a_flipped_byte_in_the_log_of_the_only_voter_is_refused_by_file_and_position) {
  flip(log_file(), size_of(log_file()) / 2);
  const std::string reason = refusal(node);
  EXPECT_NE(reason.find(log_file()), std::string::npos) << reason;
  EXPECT_NE(reason.find("bring the file back"), std::string::npos) << reason;
}

TEST_F(MetadataDirectoryTest, a_damaged_middle_is_cut_and_kept_aside_where_other_voters_have_the_records) {
  io::MemoryFileSystem others_files;
  TestNode alone{world, others_files, {.static_voters = true}};
  alone.format();
  live(alone);
  flip_in(others_files, log_file(), 300);
  const Bytes damaged = *others_files.read_file(log_file());
  TestNode one_of_three{world, others_files, {.static_voters = true, .voters = {1, 2, 3}}};
  const auto started = one_of_three.start();
  ASSERT_TRUE(started) << started.error().message;
  EXPECT_EQ(*others_files.read_file(log_file() + ".damaged"), damaged);
  EXPECT_LT(others_files.read_file(log_file())->size(), damaged.size());
  EXPECT_TRUE(told(one_of_three, "before this node votes"));
  EXPECT_TRUE(told(one_of_three, log_file() + ": kept as it was as .damaged"));
  world.run_for(std::chrono::seconds(30));
  EXPECT_FALSE(one_of_three.node().view().is_leader);
}

TEST_F(MetadataDirectoryTest, a_log_that_ends_before_what_was_acknowledged_is_refused) {
  const uint64_t half = size_of(log_file()) / 2;
  ASSERT_TRUE(files.exists(node.directory + "/" + std::string(acknowledged_name)));
  cut(log_file(), half);
  const std::string reason = refusal(node);
  EXPECT_NE(reason.find("has acknowledged up to offset"), std::string::npos) << reason;
  EXPECT_NE(reason.find(acknowledged_name), std::string::npos) << reason;
}

// What `storage format --standalone` wrote names one voter; there may be more by now, and who they are was in the log.
TEST_F(MetadataDirectoryTest, a_log_that_is_gone_is_fetched_again_where_others_may_have_it) {
  ASSERT_TRUE(files.remove(log_file()));
  DirectoryOptions options{.directory = node.directory, .cluster_id = node.cluster_id, .self = {NodeId{1}, node.directory_id}, .is_controller = true, .knows_others = true};
  const auto opened = open_metadata_directory(files, options);
  ASSERT_TRUE(opened) << opened.error().message;
  EXPECT_TRUE(opened->recovered.acknowledged);
  EXPECT_TRUE(std::ranges::any_of(opened->notices, [](const auto& notice) { return notice.text.find("does not vote until then") != std::string::npos; }));
  options.knows_others = false;
  const auto refused = open_metadata_directory(files, options);
  ASSERT_FALSE(refused);
  EXPECT_NE(refused.error().message.find("has acknowledged up to offset"), std::string::npos) << refused.error().message;
}

// So it is with a log whose first records are damaged: they said who votes.
TEST_F(MetadataDirectoryTest, a_log_that_is_damaged_where_it_names_the_voters_is_fetched_again_where_others_may_have_it) {
  flip(log_file(), 100);
  DirectoryOptions options{.directory = node.directory, .cluster_id = node.cluster_id, .self = {NodeId{1}, node.directory_id}, .is_controller = true};
  const auto refused = open_metadata_directory(files, options);
  ASSERT_FALSE(refused);
  EXPECT_NE(refused.error().message.find("bring the file back"), std::string::npos) << refused.error().message;
  options.knows_others = true;
  const auto opened = open_metadata_directory(files, options);
  ASSERT_TRUE(opened) << opened.error().message;
  EXPECT_EQ(opened->recovered.log.end, Offset{0});
  EXPECT_GT(opened->recovered.acknowledged->offset, Offset{0}) << "it does not vote before it has them again";
  EXPECT_TRUE(files.exists(log_file() + ".damaged"));
}

TEST_F(MetadataDirectoryTest, what_was_acknowledged_is_on_disk_once_it_is_all_that_is_left) {
  const Acknowledged more{"another", DirectoryId{Uuid{1, 2}}, {Offset{1000}, Epoch{1}}};
  ASSERT_TRUE(AcknowledgedFile(files, node.directory).write(more));  // not synced
  const DirectoryOptions options{.directory = node.directory, .cluster_id = more.cluster_id, .self = {NodeId{1}, more.directory}, .is_controller = true, .knows_others = true};
  ASSERT_TRUE(open_metadata_directory(files, options));
  files.crash(nullptr);
  EXPECT_EQ(*AcknowledgedFile(files, node.directory).read(), more);
}

TEST_F(MetadataDirectoryTest, what_a_killed_process_left_in_the_page_cache_is_on_disk_once_it_is_started_again) {
  const Bytes bytes = *files.read_file(log_file());
  {
    const auto file = *files.open(log_file(), io::OpenMode::read_write);
    ASSERT_TRUE(file->truncate(0));
    ASSERT_TRUE(file->sync());
    ASSERT_TRUE(file->write_at(0, bytes));
  }
  ASSERT_TRUE(node.start());
  node.kill();
  EXPECT_EQ(*files.read_file(log_file()), bytes);
}

TEST_F(MetadataDirectoryTest, a_clean_stop_leaves_exactly_how_far_the_log_went) {
  const auto acknowledged = *AcknowledgedFile(files, node.directory).read();
  ASSERT_TRUE(acknowledged);
  const auto opened = open_metadata_directory(files, {.directory = node.directory, .cluster_id = node.cluster_id, .self = {NodeId{1}, node.directory_id}, .is_controller = true});
  ASSERT_TRUE(opened) << opened.error().message;
  EXPECT_EQ(acknowledged->position, opened->recovered.log.last());
}

// As Linux has it: after a sync that failed the next one succeeds, and reads still show what is lost.
TEST_F(MetadataDirectoryTest, after_a_failed_sync_the_disk_counts_and_not_the_page_cache) {
  ASSERT_TRUE(node.start());
  ASSERT_TRUE(node.run_until_active());
  world.run_for(std::chrono::seconds(5));
  bool failed = false;
  files.fail_when([&](io::MemoryFileSystem::Operation operation, const std::string& path) -> std::optional<int> {
    if (operation != io::MemoryFileSystem::Operation::sync || !path.ends_with(".log")) return std::nullopt;
    failed = true;
    return EIO;
  });
  ASSERT_TRUE(world.run_until([&] { return failed && !node.fatal.empty(); }));
  files.fail_when(nullptr);
  const uint64_t shown = size_of(log_file());
  const DirectoryOptions options{.directory = node.directory, .cluster_id = node.cluster_id, .self = {NodeId{1}, node.directory_id}, .is_controller = true};
  const auto opened = open_metadata_directory(files, options);
  ASSERT_TRUE(opened) << opened.error().message;
  EXPECT_LT(size_of(log_file()), shown);
  EXPECT_TRUE(std::ranges::any_of(opened->notices, [](const auto& notice) { return notice.text.find("what it has counts") != std::string::npos; }));
  const Offset end = opened->recovered.log.end;
  files.crash(nullptr);
  EXPECT_EQ(open_metadata_directory(files, options)->recovered.log.end, end) << "what it says of its log outlives a power cut";
}

TEST_F(MetadataDirectoryTest, a_static_quorum_without_its_list_of_voters_says_which_setting_is_missing) {
  io::MemoryFileSystem static_files;
  TestNode of_static_quorum{world, static_files, {.static_voters = true}};
  of_static_quorum.format();
  live(of_static_quorum);
  TestNode without{world, static_files, {}};
  ASSERT_TRUE(without.start());
  EXPECT_TRUE(told(without, "controller.quorum.voters"));
  EXPECT_FALSE(told(node, "controller.quorum.voters"));
}

TEST_F(MetadataDirectoryTest, a_broker_acknowledges_nothing_and_starts_with_what_it_has) {
  ASSERT_TRUE(files.exists(node.directory + "/" + std::string(acknowledged_name)));
  ASSERT_TRUE(files.remove_all(node.folder));
  const auto opened = open_metadata_directory(files, {.directory = node.directory, .cluster_id = node.cluster_id, .self = {NodeId{1}, node.directory_id}, .static_voters = {}, .log = {}, .now = {}});
  ASSERT_TRUE(opened) << opened.error().message;
  EXPECT_FALSE(opened->recovered.acknowledged);
}

TEST_F(MetadataDirectoryTest, a_wiped_folder_of_a_formatted_directory_is_refused) {
  ASSERT_TRUE(files.remove_all(node.folder));
  const std::string reason = refusal(node);
  EXPECT_NE(reason.find(node.folder), std::string::npos) << reason;
  EXPECT_NE(reason.find("missing"), std::string::npos) << reason;
}

TEST_F(MetadataDirectoryTest, the_folder_of_an_older_format_is_made_at_the_first_start) {
  io::MemoryFileSystem old_files;
  TestNode old{world, old_files, {.static_voters = true}};
  old.format();
  const Bytes bootstrap = *old_files.read_file(log::snapshot_path(old.folder, log::bootstrap_snapshot));
  ASSERT_TRUE(old_files.remove_all(old.folder));
  ASSERT_TRUE(old_files.replace_file(old.directory + "/bootstrap.checkpoint", bootstrap));
  const auto started = old.start();
  ASSERT_TRUE(started) << started.error().message;
  ASSERT_TRUE(old.run_until_active());
  ASSERT_TRUE(world.run_until([&] { return !old.node().image()->empty(); }));
  EXPECT_EQ(old.node().image()->features.metadata_version->level(), 33);
}

TEST_F(MetadataDirectoryTest, a_quorum_state_that_cannot_be_read_is_refused_by_name) {
  for (const std::string content : {"", "{\"leaderId\":1,", "not json", "{\"leaderId\":1,\"data_version\":9}"}) {
    ASSERT_TRUE(files.replace_file(node.folder + "/quorum-state", as_bytes(content)));
    const std::string reason = refusal(node);
    EXPECT_NE(reason.find("quorum-state"), std::string::npos) << reason;
  }
}

TEST_F(MetadataDirectoryTest, without_quorum_state_the_log_says_which_epochs_are_over) {
  ASSERT_TRUE(files.remove(node.folder + "/quorum-state"));
  ASSERT_TRUE(node.start());
  ASSERT_TRUE(node.run_until_active());
  EXPECT_EQ(node.node().view().epoch, Epoch{2});
}

TEST_F(MetadataDirectoryTest, a_damaged_bootstrap_snapshot_is_put_aside_when_the_log_has_everything) {
  const std::string path = log::snapshot_path(node.folder, log::bootstrap_snapshot);
  flip(path, size_of(path) / 2);
  ASSERT_TRUE(node.start());
  ASSERT_TRUE(node.run_until_active());
  EXPECT_TRUE(told(node, path));
  EXPECT_TRUE(files.exists(path + ".damaged"));
  EXPECT_EQ(node.node().view().kraft_version, 1);
}

TEST_F(MetadataDirectoryTest, a_damaged_bootstrap_snapshot_and_no_log_is_refused_by_name) {
  io::MemoryFileSystem fresh_files;
  TestNode fresh{world, fresh_files, {}};
  fresh.format();
  const std::string path = log::snapshot_path(fresh.folder, log::bootstrap_snapshot);
  ASSERT_TRUE((*fresh_files.open(path, io::OpenMode::read_write))->truncate(0));
  const std::string reason = refusal(fresh);
  EXPECT_NE(reason.find(path), std::string::npos) << reason;
}

class WithSnapshots : public MetadataDirectoryTest {
 protected:
  void SetUp() override {
    many.format();
    // An empty record twice a second, about 80 bytes each: a snapshot every ten seconds or so.
    live(many, std::chrono::seconds(60));
    ids = *log::list_snapshots(files, many.folder);
    ASSERT_GE(ids.size(), 3u);
  }
  std::string newest() const { return log::snapshot_path(many.folder, ids.back()); }

  TestNode many{world, files, {.extra_properties = "metadata.log.max.record.bytes.between.snapshots=1500\n"}};
  std::vector<log::SnapshotId> ids;
};

TEST_F(WithSnapshots, an_older_snapshot_and_the_log_stand_in_for_a_damaged_newest_one) {
  for (const auto& damage : {0, 1}) {
    if (damage == 0) cut(newest(), 0);
    else flip(newest(), size_of(newest()) / 2);
    many.lines.clear();
    ASSERT_TRUE(many.start());
    ASSERT_TRUE(many.run_until_active());
    EXPECT_TRUE(told(many, newest()));
    EXPECT_EQ(many.node().image()->features.metadata_version->level(), 33);
    ASSERT_TRUE(many.stop());
    ids = *log::list_snapshots(files, many.folder);
  }
}

TEST_F(WithSnapshots, damage_in_the_log_below_the_newest_snapshot_is_named_once_and_never_served) {
  flip(log_file(), size_of(log_file()) / 2);
  many.lines.clear();
  ASSERT_TRUE(many.start());
  ASSERT_TRUE(many.run_until_active());
  EXPECT_TRUE(told(many, log_file() + " is damaged at byte"));
  EXPECT_TRUE(told(many, "has what was there"));
  EXPECT_EQ(many.lines.size(), 1u);
  // Who asks for what was there is sent to the snapshot.
  const auto answer = many.fetch_as_observer(ids.front().end_offset + 1, 1, 1 << 20);
  ASSERT_TRUE(answer);
  wire::Reader reader(*answer);
  const auto response = wire::decode_as<wire::FetchResponse>(TestNode::fetch_version, reader);
  ASSERT_TRUE(response);
  const auto& partition = response->responses.at(0).partitions.at(0);
  EXPECT_GT(partition.log_start_offset, 0);
  EXPECT_GE(partition.snapshot_id.end_offset, partition.log_start_offset);
  EXPECT_TRUE(partition.records.view.empty());
  EXPECT_TRUE(world.run_until([&] { return !files.exists(log_file()); }, std::chrono::seconds(5))) << "the damaged segment is deleted";
  ASSERT_TRUE(many.stop());
  many.lines.clear();
  ASSERT_TRUE(many.start());
  ASSERT_TRUE(many.run_until_active());
  EXPECT_TRUE(many.lines.empty()) << many.lines.front();
}

TEST_F(WithSnapshots, damage_before_the_log_start_is_named_and_its_segment_is_deleted) {
  ASSERT_TRUE(files.replace_file(many.folder + "/leader-epoch-checkpoint", as_bytes(fmt::format("0\n1\n{} {}\n", ids.back().epoch, ids.back().end_offset))));
  flip(log_file(), size_of(log_file()) / 3);
  ASSERT_TRUE(many.start());
  EXPECT_TRUE(told(many, log_file() + " is damaged at byte"));
  EXPECT_TRUE(world.run_until([&] { return !files.exists(log_file()); }, std::chrono::seconds(10)));
}

TEST_F(WithSnapshots, the_scrub_replaces_a_segment_that_is_damaged_while_the_node_runs) {
  ASSERT_TRUE(many.start());
  ASSERT_TRUE(many.run_until_active());
  // After the newest snapshot: the only voter would refuse to start with it.
  flip(log_file(), size_of(log_file()) - 10);
  ASSERT_TRUE(world.run_until([&] { return !files.exists(log_file()); }, std::chrono::seconds(70)));
  EXPECT_TRUE(told(many, log_file() + " is damaged at byte"));
  ASSERT_TRUE(many.stop());
  many.lines.clear();
  ASSERT_TRUE(many.start());
  ASSERT_TRUE(many.run_until_active());
  world.run_for(std::chrono::minutes(5));
  EXPECT_TRUE(many.lines.empty()) << many.lines.front();
}

TEST_F(WithSnapshots, the_scrub_replaces_a_damaged_newest_snapshot) {
  TestNode rarely{world, files, {}};
  ASSERT_TRUE(rarely.start());
  ASSERT_TRUE(rarely.run_until_active());
  const std::string damaged = newest();
  flip(damaged, size_of(damaged) / 2);
  ASSERT_TRUE(world.run_until([&] { return !files.exists(damaged); }, std::chrono::seconds(70)));
  EXPECT_TRUE(told(rarely, damaged + " is damaged"));
  EXPECT_EQ(log::list_snapshots(files, rarely.folder)->size(), 1u);
}

TEST_F(WithSnapshots, damage_in_the_log_behind_the_newest_snapshot_is_refused) {
  flip(log_file(), size_of(log_file()) - 150);  // in the last batch but one
  const std::string reason = refusal(many);
  EXPECT_NE(reason.find(log_file()), std::string::npos) << reason;
}

// Cleaning leaves a whole segment and the epochs of what it stands for.
TEST(MetadataDirectory, damage_across_the_end_of_the_snapshot_restarts_the_log_there) {
  io::MemoryFileSystem files;
  World world{3};
  TestNode alone{world, files, {.extra_properties = "metadata.log.max.record.bytes.between.snapshots=1500\n", .static_voters = true}};
  alone.format();
  ASSERT_TRUE(alone.start());
  world.run_for(std::chrono::seconds(15));
  ASSERT_TRUE(alone.stop());
  // Everything but the first and the last few batches.
  const auto file = *files.open(alone.folder + "/00000000000000000000.log", io::OpenMode::read_write);
  ASSERT_TRUE(file->write_at(300, Bytes(*file->size() - 500, 0xff)));
  const auto opened = open_metadata_directory(files, {.directory = alone.directory, .cluster_id = alone.cluster_id, .self = {NodeId{1}, alone.directory_id}});
  ASSERT_TRUE(opened) << opened.error().message;
  ASSERT_GT(opened->snapshot->offset, Offset{0});
  EXPECT_EQ(opened->recovered.log.start, opened->snapshot->offset);
  EXPECT_EQ(opened->recovered.log.end, opened->snapshot->offset);
}

TEST_F(WithSnapshots, a_log_that_was_cleaned_within_a_segment_begins_where_its_epochs_do) {
  const auto open_from = [&](log::SnapshotId id) {
    EXPECT_TRUE(files.replace_file(many.folder + "/leader-epoch-checkpoint", as_bytes(fmt::format("0\n1\n{} {}\n", id.epoch, id.end_offset))));
    const DirectoryOptions options{.directory = many.directory, .cluster_id = "another", .self = {NodeId{1}, DirectoryId{Uuid{1, 2}}}, .is_controller = true, .knows_others = true};
    auto opened = open_metadata_directory(files, options);
    EXPECT_TRUE(opened) << opened.error().message;
    return std::pair(opened->recovered.log.start, opened->recovered.log.epochs.entries().front().start);
  };
  const log::SnapshotId middle = ids[ids.size() - 2], last = ids.back();
  EXPECT_EQ(open_from(middle), std::pair(Offset{middle.end_offset}, Offset{middle.end_offset}));
  // Where that snapshot is damaged, the log has everything, and the batches say their epochs.
  flip(newest(), size_of(newest()) / 2);
  EXPECT_EQ(open_from(last), std::pair(Offset{0}, Offset{0}));
}

TEST_F(WithSnapshots, what_a_crash_left_of_snapshots_goes_but_only_when_nothing_is_missed) {
  // The log begins at the middle one, as after cleaning; the one before it was not deleted in time.
  const log::SnapshotId old = ids[ids.size() - 3], middle = ids[ids.size() - 2], last = ids.back();
  const std::string part = many.folder + "/" + last.text() + "-77.checkpoint.part";
  ASSERT_TRUE(files.replace_file(part, as_bytes("half")));
  ASSERT_TRUE(files.replace_file(many.folder + "/leader-epoch-checkpoint", as_bytes(fmt::format("0\n1\n{} {}\n", middle.epoch, middle.end_offset))));
  const std::string base = fmt::format("{}/{:020}", many.folder, middle.end_offset);
  const Bytes all = *files.read_file(log_file());
  record::BatchScanner scanner(all);
  size_t begin = 0;
  while (const auto batch = *scanner.next()) {
    if (batch->next_offset() <= middle.end_offset) begin = scanner.position();
  }
  ASSERT_TRUE(files.replace_file(base + ".log", BytesView(all).subspan(begin)));
  for (const char* name : {".log", ".index", ".timeindex"}) ASSERT_TRUE(files.remove(many.folder + "/00000000000000000000" + name));

  // Without the two that the log needs nothing is touched, and they can be given their names back.
  for (const log::SnapshotId id : {middle, last}) {
    const std::string path = log::snapshot_path(many.folder, id);
    ASSERT_TRUE(files.rename(path, path + ".deleted"));
  }
  EXPECT_NE(refusal(many).find("Bring the .checkpoint files back"), std::string::npos);
  EXPECT_TRUE(files.exists(part));
  for (const log::SnapshotId id : {middle, last}) {
    const std::string path = log::snapshot_path(many.folder, id);
    ASSERT_TRUE(files.rename(path + ".deleted", path));
  }
  EXPECT_EQ(refusal(many), "");
  EXPECT_FALSE(files.exists(part));
  EXPECT_FALSE(files.exists(log::snapshot_path(many.folder, old)));
  EXPECT_TRUE(files.exists(log::snapshot_path(many.folder, middle)));
}

TEST(AcknowledgedFile, survives_a_torn_write_of_its_newer_place) {
  io::MemoryFileSystem files;
  ASSERT_TRUE(files.make_directories("/d"));
  const Acknowledged first{"c", DirectoryId{Uuid{1, 2}}, {Offset{10}, Epoch{1}}}, second{"c", DirectoryId{Uuid{1, 2}}, {Offset{20}, Epoch{1}}};
  AcknowledgedFile file(files, "/d");
  EXPECT_EQ(*file.read(), std::nullopt);
  ASSERT_TRUE(file.write(first));
  ASSERT_TRUE(file.write(second));
  EXPECT_EQ(*AcknowledgedFile(files, "/d").read(), second);
  const uint8_t garbage = 'x';
  ASSERT_TRUE((*files.open(file.path(), io::OpenMode::read_write))->write_at(512 + 4, std::span(&garbage, 1)));
  EXPECT_EQ(*AcknowledgedFile(files, "/d").read(), first);
  ASSERT_TRUE((*files.open(file.path(), io::OpenMode::read_write))->write_at(4, std::span(&garbage, 1)));
  const auto nothing = AcknowledgedFile(files, "/d").read();
  ASSERT_FALSE(nothing);
  EXPECT_NE(nothing.error().message.find(file.path()), std::string::npos);
}

}  // namespace metadata_directory_test
}  // namespace castellan::quorum
