// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What the offline tools decide on metadata logs that are written here batch by batch.

#include <gtest/gtest.h>

#include "log/directory/directory.h"
#include "log/directory/partition_metadata.h"
#include "log/metadata_snapshot.h"
#include "log/quorum_state_file.h"
#include "metadata/image/snapshot.h"
#include "metadata/quorum/acknowledged.h"
#include "metadata/quorum/drop_plan.h"
#include "metadata/quorum/dropped_epochs.h"
#include "metadata/quorum/history_comparison.h"
#include "metadata/quorum/recover.h"
#include "metadata/raft/control_records.h"
#include "protocol/record/builder.h"
#include "protocol/wire/messages/quorum_state_data.h"
#include "system/io/memory/memory_file_system.h"

namespace castellan::quorum {
namespace rebuild_test {

using Record = image::MetadataRecord;

constexpr Uuid orders{7, 7};
constexpr WallTime recovery_time{1'800'000'000'000};
const std::string cluster = "cluster-cluster-cluste";

Record setting(const std::string& name, const std::string& value, int8_t type = 2) {
  return {.message = wire::ConfigRecord{
              .resource_type = type, .resource_name = type == 2 ? "orders" : "2", .name = name, .value = value}};
}
Record election(int32_t leader, int32_t partition = 0) {
  return {.message = wire::PartitionChangeRecord{.partition_id = partition, .topic_id = orders, .leader = leader}};
}
const Record isr_shrink{
    .message = wire::PartitionChangeRecord{.partition_id = 0, .topic_id = orders, .isr = std::vector{1, 2}}};
const Record producer_ids{.message = wire::ProducerIdsRecord{.next_producer_id = 1000}};
const Record no_op{.message = wire::NoOpRecord{}};

// A copy continues as another history.
struct Log {
  Log& begin_epoch(int32_t step = 1) {
    epoch += step;
    const raft::ControlRecords records{.leader_change = raft::LeaderChange{.leader = NodeId{1}}};
    std::ranges::copy(raft::encode_control_batch(Offset{end++}, Epoch{epoch}, WallTime{++time}, records),
                      std::back_inserter(bytes));
    return *this;
  }
  Log& add(const image::MetadataRecords& records) {
    record::BatchBuilder builder({.base_offset = end, .leader_epoch = epoch});
    ++time;
    for (const Record& record : records) builder.append(time, std::nullopt, image::encode_metadata_record(record));
    end += std::ssize(records);
    std::ranges::copy(builder.finish(), std::back_inserter(bytes));
    return *this;
  }
  Log restored() const {
    Log copy = *this;
    copy.time += 1000;
    return copy.begin_epoch();
  }

  Bytes bytes;
  int64_t end = 0;
  int32_t epoch = 0;
  int64_t time = 0;
};

// Partition 0 has the replicas 1 to 3, and partition 1 only replica 1.
Log common_history() {
  const auto partition = [](int32_t index, const std::vector<int32_t>& replicas) {
    return Record{.message = wire::PartitionRecord{.partition_id = index,
                                                   .topic_id = orders,
                                                   .replicas = replicas,
                                                   .isr = replicas,
                                                   .leader = 1,
                                                   .leader_epoch = 0,
                                                   .partition_epoch = 0}};
  };
  const wire::FeatureLevelRecord version{.name = "metadata.version",
                                         .feature_level = image::MetadataVersion::level_latest_production};
  Log log;
  log.begin_epoch().add({{.message = version}});
  return log.add({{.message = wire::TopicRecord{.name = "orders", .topic_id = orders}},
                  partition(0, {1, 2, 3}),
                  partition(1, {1})});
}

class Rebuilding : public testing::Test {
 protected:
  static std::string directory(int node) { return fmt::format("/node{}", node); }
  static std::string folder(int node) { return directory(node) + "/__cluster_metadata-0"; }
  static std::string segment(int node) { return folder(node) + "/00000000000000000000.log"; }

  void store(int node, const Log& log, std::optional<int64_t> committed = {}, const std::string& cluster_id = cluster) {
    const Uuid id{9, static_cast<uint64_t>(node)};
    ASSERT_TRUE(files.remove_all(directory(node)) && files.make_directories(folder(node)));
    ASSERT_TRUE(log::write_meta_properties(files, directory(node),
                                           {.cluster_id = cluster_id, .node_id = node, .directory_id = id}, {}));
    AcknowledgedFile file(files, folder(node), committed_name);
    ASSERT_TRUE(file.write({cluster_id, DirectoryId{id}, {Offset{committed.value_or(log.end)}, Epoch{log.epoch}}}));
    ASSERT_TRUE(file.sync() && log::write_partition_metadata(files, folder(node), metadata_topic_id));
    ASSERT_TRUE(files.replace_file(segment(node), log.bytes) && files.sync_directory("/"));
  }

  void replace_by_snapshot(int node) {
    const StoredLog stored = read(node);
    const log::SnapshotId id{stored.survey.end.offset.value, stored.survey.end.epoch.value};
    record::BatchBuilder builder({.base_offset = 1, .leader_epoch = id.epoch});
    image::snapshot_records(stored.image, [&](BytesView value) { builder.append(0, std::nullopt, value); });
    const Bytes footer = log::snapshot_footer_batch(id, 1 + builder.records_count(), 0);
    const auto writer = log::SnapshotWriter::create(files, folder(node), id).value();
    ASSERT_TRUE(writer->append(log::snapshot_header_batch(id, 0, nullptr, nullptr, 0)));
    ASSERT_TRUE(writer->append(builder.finish()) && writer->append(footer) && writer->freeze());
    ASSERT_TRUE(files.remove(segment(node)));
  }

  std::string store_replica(int32_t partition, int32_t last_epoch) {
    const std::string path = fmt::format("/node1/orders-{}", partition);
    record::BatchBuilder builder({.leader_epoch = last_epoch});
    builder.append(0, std::nullopt, as_bytes("value"));
    EXPECT_TRUE(files.make_directories(path) && log::write_partition_metadata(files, path, TopicId{orders}));
    EXPECT_TRUE(files.replace_file(path + "/00000000000000000000.log", builder.finish()));
    EXPECT_TRUE(files.set_modified_ms(path + "/00000000000000000000.log", recovery_time.milliseconds));
    return path;
  }

  void see_recovered_leader() {
    ASSERT_TRUE(log::write_quorum_state(files, folder(1), wire::QuorumStateData{.leader_epoch = 1002}, 1));
  }

  StoredLog read(int node) { return read_stored_log(files, survey_log(files, directory(node)).value()).value(); }
  HistoryComparison compare(const Log& first, const Log& second) {
    store(1, first);
    store(2, second);
    return compare_histories(read(1), read(2));
  }
  Result<RecoveryPlan> plan(const std::string& source = "/node2") {
    TRY(options.source, survey_log(files, source));
    return plan_recovery(files, directory(1), options);
  }
  Result<std::string> rebuild(WallTime now = recovery_time) {
    TRY(const RecoveryPlan planned, plan());
    return recover(files, planned, now);
  }
  Result<DropPlan> drop(std::optional<Offset> from, std::vector<std::string> log_dirs = {"/node1"}) {
    return plan_drop(files, survey_directory(files, directory(1)).value(), {from, std::move(log_dirs)});
  }

  io::MemoryFileSystem files;
  const Log common = common_history();
  const Offset common_end{common.end};
  Log original = common;
  RecoveryOptions options{.node = NodeId{1}, .listeners = {{"CONTROLLER", {"node1", 9093}}}};
};

TEST_F(Rebuilding, a_restored_controller_is_not_longer_by_its_epoch_or_its_routine_records) {
  const Log restored = common.restored().add({election(2)}).add({election(3)}).add({no_op});
  for (const Log& broker : {Log(common).add({no_op}), Log(common).add({isr_shrink}), Log(common).begin_epoch()}) {
    const auto comparison = compare(restored, broker);
    EXPECT_TRUE(comparison.is_second_longer && !comparison.is_conflict());
    EXPECT_EQ(comparison.diverges_at, common_end);
  }
  EXPECT_TRUE(compare(restored, common).is_first_longer) << "a log that only lags is shorter";
}

TEST_F(Rebuilding, a_restored_quorum_has_changes_of_its_own_once_it_was_changed_or_has_served) {
  original.add({isr_shrink});
  EXPECT_TRUE(compare(common.restored().add({setting("retention.ms", "5")}), original).is_conflict());
  EXPECT_TRUE(compare(common.restored().add({producer_ids}), original).is_conflict());
  EXPECT_FALSE(compare(Log(common).begin_epoch(1000).add({producer_ids}), original).is_conflict());
  EXPECT_TRUE(compare(Log(common).begin_epoch(1000).begin_epoch().add({election(2)}), original).is_conflict());
}

TEST_F(Rebuilding, the_uncommitted_end_of_a_deposed_leader_loses_against_a_later_epoch) {
  store(1, original.add({setting("retention.ms", "5")}), common.end);
  store(2, common.restored().add({isr_shrink}));
  const auto comparison = compare_histories(read(1), read(2));
  EXPECT_TRUE(comparison.is_second_longer && !comparison.is_conflict());
  EXPECT_EQ(comparison.first.changes.size(), 1U);
}

TEST_F(Rebuilding, the_list_has_every_change_with_its_value_and_no_secret) {
  for (int number = 0; number < 30; ++number) original.add({setting("retention.ms", std::to_string(number))});
  original.add({setting("listener.name.a.ssl.key.password", "SECRET", 4), setting("of.a.plugin", "SECRET", 4)});
  const Bytes key(as_bytes("SECRET").begin(), as_bytes("SECRET").end());
  original.add({{.message = wire::UserScramCredentialRecord{.name = "alice", .mechanism = 1, .stored_key = key}}});
  const auto changes = compare(original, common).first.changes;
  const std::string text = change_lines(changes);
  EXPECT_EQ(changes.size(), 33U);
  EXPECT_TRUE(text.contains("retention.ms of topic orders to 29 (was 28)") && text.contains("user alice")) << text;
  EXPECT_FALSE(text.contains("SECRET")) << text;
}

TEST_F(Rebuilding, the_rebuilt_log_has_the_sources_changes_and_trusts_no_isr_or_producer_id) {
  store(1, common.restored().add({election(2)}));
  store(2, original.add({setting("retention.ms", "-1")}).add({producer_ids}), common.end + 1);
  const Bytes replaced = files.read_file(segment(1)).value();
  const auto copies = rebuild();
  ASSERT_TRUE(copies) << copies.error().message;
  EXPECT_EQ(files.read_file(*copies + "/00000000000000000000.log").value(), replaced);
  EXPECT_EQ(files.read_file(segment(2)).value(), original.bytes);
  const image::Image image = read(1).image;
  EXPECT_EQ(image.configs.of_topic("orders").at("retention.ms"), "-1");
  EXPECT_GT(image.next_producer_id, int64_t{1} << 32);
  EXPECT_TRUE(image.topics.partition("orders", 0)->isr().empty());
  EXPECT_EQ(image.topics.partition("orders", 0)->leader(), no_node);
  EXPECT_GE(image.topics.partition("orders", 0)->leader_epoch().value, 10'000);
  EXPECT_EQ(image.topics.partition("orders", 1)->leader(), NodeId{1}) << "an only replica has nothing to wait for";
  EXPECT_GE(image.topics.partition("orders", 1)->leader_epoch().value, 10'000) << "a replica may be added later";

  store(1, common);
  options.keeps_isr = true;
  ASSERT_TRUE(rebuild(WallTime{recovery_time.milliseconds + 60'000}));
  EXPECT_GT(read(1).image.next_producer_id, image.next_producer_id + 1'000'000) << "a second recovery of that log";
  EXPECT_EQ(read(1).image.topics.partition("orders", 0)->isr().size(), 3U);
}

TEST_F(Rebuilding, an_open_transaction_is_aborted_before_the_records_of_the_recovery) {
  store(1, common);
  store(2, original.add({{.message = wire::BeginTransactionRecord{}}, setting("retention.ms", "5")}));
  ASSERT_TRUE(rebuild());
  EXPECT_TRUE(read(1).image.configs.of_topic("orders").empty());
  EXPECT_GT(read(1).image.next_producer_id, 0);
}

TEST_F(Rebuilding, a_source_may_be_a_snapshot_in_a_copied_folder_and_the_target_may_lack_its_folder) {
  store(1, common.restored());
  store(2, original.add({setting("retention.ms", "-1")}).add({no_op}).add({no_op}));
  replace_by_snapshot(2);
  ASSERT_TRUE(plan());
  ASSERT_TRUE(files.rename(folder(2), "/copy") && files.remove_all(folder(1)));
  ASSERT_TRUE(recover(files, plan("/copy").value(), recovery_time));
  EXPECT_EQ(read(1).image.configs.of_topic("orders").at("retention.ms"), "-1");
  ASSERT_TRUE(files.remove("/copy/castellan.committed"));
  EXPECT_TRUE(plan("/copy").error().message.contains("which cluster"));
}

TEST_F(Rebuilding, logs_without_a_common_record_are_compared_by_their_metadata) {
  store(1, common.restored().add({setting("retention.ms", "5")}));
  store(2, original.add({no_op}).add({no_op}).add({no_op}));
  replace_by_snapshot(2);
  EXPECT_TRUE(compare_histories(read(1), read(2)).is_second_longer);
  EXPECT_TRUE(plan().error().message.contains("retention.ms of topic orders to 5")) << plan().error().message;
}

TEST_F(Rebuilding, a_wrong_source_is_refused) {
  store(1, original.add({isr_shrink}));
  store(2, common, {}, "another-cluster-anothe");
  EXPECT_TRUE(plan().error().message.contains("is of cluster another"));
  store(2, Log{});
  EXPECT_TRUE(plan().error().message.contains("has no records"));
  store(2, common);
  EXPECT_TRUE(plan().error().message.contains("orders-0: ISR [1, 2]")) << plan().error().message;
  options.gives_up_changes = true;
  EXPECT_TRUE(plan()->text().contains("orders-0: ISR [1, 2]"));
}

TEST_F(Rebuilding, a_second_run_completes_a_rebuild_that_a_power_failure_has_interrupted) {
  original.add({setting("retention.ms", "-1")});
  const Log restored = common.restored().add({election(2)});
  for (int allowed = 0;; ++allowed) {
    SCOPED_TRACE(allowed);
    store(1, restored);
    store(2, original);
    const RecoveryPlan planned = plan().value();
    files.fail_when(
        [left = allowed](auto, const std::string&) mutable { return --left < 0 ? std::optional(EIO) : std::nullopt; });
    const bool is_done = recover(files, planned, recovery_time).has_value();
    files.fail_when(nullptr);
    Prng random(static_cast<uint64_t>(allowed));
    files.crash(&random);
    const auto again = rebuild();
    ASSERT_TRUE(again) << again.error().message;
    ASSERT_EQ(read(1).image.configs.of_topic("orders").at("retention.ms"), "-1");
    const auto entries = files.list(folder(1)).value();
    EXPECT_TRUE(std::ranges::any_of(entries, [&](const auto& entry) {
      return files.read_file(folder(1) + "/" + entry.name + "/00000000000000000000.log") == restored.bytes;
    }));
    if (is_done) break;
  }
}

TEST_F(Rebuilding, a_combined_node_sets_aside_only_what_it_has_written_under_its_restored_log) {
  const Record registration{.message = wire::RegisterBrokerRecord{.broker_id = 1, .broker_epoch = 9}};
  const Record unfencing{.message =
                             wire::BrokerRegistrationChangeRecord{.broker_id = 1, .broker_epoch = 9, .fenced = -1}};
  options.log_dirs = {"/node1"};
  store(1, common.restored().add({election(2)}).add({registration, unfencing}).add({election(1)}));
  store(2, original.add({election(3)}));
  store_replica(0, 1);
  EXPECT_FALSE(plan().error().message.contains("becomes a stray"));
  const std::string replica = store_replica(0, 2);
  EXPECT_TRUE(plan().error().message.contains(replica));
  options.gives_up_changes = true;
  ASSERT_TRUE(rebuild());
  EXPECT_FALSE(files.exists(replica));
}

TEST_F(Rebuilding, a_broker_drops_producer_ids_and_partition_changes_only_after_a_recovery) {
  for (const Record& change : {producer_ids, isr_shrink, election(2)}) {
    store(1, Log(common).add({change}));
    EXPECT_TRUE(drop(common_end).error().message.contains("recover --config FILE --from DIR"));
    EXPECT_FALSE(drop(std::nullopt));
    EXPECT_TRUE(drop(common_end, {})) << "a controller has no partitions";
    see_recovered_leader();
    EXPECT_EQ(drop(common_end).value().changes.size(), 1U);
  }
  store(1, original.add({setting("retention.ms", "5")}));
  EXPECT_TRUE(drop(common_end));
}

TEST_F(Rebuilding, a_reassignment_whose_loss_empties_a_partition_is_dropped_only_on_request) {
  const std::vector moved{2};
  const wire::PartitionChangeRecord change{
      .partition_id = 1, .topic_id = orders, .isr = moved, .leader = 2, .replicas = moved};
  store(1, original.add({{.message = change}}));
  see_recovered_leader();
  EXPECT_TRUE(drop(common_end).error().message.contains("lack a reassignment of orders-1"));
  EXPECT_FALSE(drop(std::nullopt));
  EXPECT_TRUE(plan_drop(files, read(1).survey, {common_end, {"/node1"}, true}));
}

TEST_F(Rebuilding, so_is_one_that_has_removed_only_some_replicas) {
  const std::vector kept{1, 2};
  store(1, original.add({{.message = wire::PartitionChangeRecord{
                              .partition_id = 0, .topic_id = orders, .isr = kept, .replicas = kept}}}));
  see_recovered_leader();
  EXPECT_TRUE(drop(common_end).error().message.contains("lack a reassignment of orders-0"));
}

TEST_F(Rebuilding, a_broker_with_a_damaged_log_drops_it_and_keeps_its_partitions) {
  original.add({election(2)}).add({producer_ids}).add({no_op}).add({setting("retention.ms", "5")});
  original.bytes[original.bytes.size() - 130] ^= 1;
  store(1, original);
  store_replica(0, 1);
  const DropPlan planned = drop(std::nullopt).value();
  EXPECT_TRUE(planned.strays.empty());
  EXPECT_TRUE(planned.text().contains("retention.ms of topic orders to 5")) << planned.text();
}

TEST_F(Rebuilding, a_torn_topic_id_stops_a_drop_only_in_a_folder_with_records) {
  store(1, original.add({election(2), election(1, 1)}));
  see_recovered_leader();
  const std::string replica = store_replica(0, 1);
  ASSERT_TRUE(files.replace_file(replica + "/partition.metadata", as_bytes("version: 0\ntop")));
  EXPECT_TRUE(drop(common_end).error().message.contains("has no topic_id"));
  ASSERT_TRUE(files.remove(replica + "/00000000000000000000.log"));
  EXPECT_TRUE(drop(common_end).value().strays.empty());
}

TEST_F(Rebuilding, a_folder_from_before_a_restore_stays_although_the_restored_controller_has_used_its_epoch) {
  store(1, common.restored().add({election(2)}));
  see_recovered_leader();
  ASSERT_TRUE(files.set_modified_ms(store_replica(0, 1) + "/00000000000000000000.log", common.time + 1));
  EXPECT_TRUE(drop(common_end).value().strays.empty());
}

TEST_F(Rebuilding, only_a_replicated_folder_with_records_of_a_dropped_epoch_becomes_a_stray) {
  store(1, original.add({election(2), election(1, 1)}));
  see_recovered_leader();
  store_replica(0, 0);
  store_replica(1, 1);
  EXPECT_TRUE(drop(common_end).value().strays.empty());
  const std::vector<std::string> replica{store_replica(0, 1)};
  for (const auto from : {std::optional(common_end), std::optional<Offset>()}) {
    EXPECT_TRUE(drop(from).error().message.contains("has stored records under the changes"));
    EXPECT_EQ(plan_drop(files, read(1).survey, {from, {"/node1"}, true}).value().strays, replica);
  }
  EXPECT_TRUE(drop(common_end, {"/node1", "/unmounted"}).error().message.contains("/unmounted is missing"));

  auto state = log::LogDirectory::open(files, "/node1").value();
  state->recovery_points[{"orders", 0}] = 1;
  state->note_made({{TopicId{orders}, 0}, {TopicId{orders}, 1}});
  ASSERT_TRUE(state->write_recovery_points() && state->sync_made() && state->end(9));
  ASSERT_TRUE(set_folders_aside(files, {"/node1"}, replica, recovery_time));
  files.crash();
  state = log::LogDirectory::open(files, "/node1").value();
  EXPECT_EQ(state->folders().front().kind, log::FolderKind::stray);
  EXPECT_FALSE(state->clean_shutdown());
  EXPECT_TRUE(state->recovery_points.empty());
  EXPECT_EQ(state->made_partitions().size(), 2U);
}

}  // namespace rebuild_test
}  // namespace castellan::quorum
