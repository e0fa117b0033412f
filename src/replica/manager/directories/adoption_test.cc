// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/directories/adoption.h"

#include <gtest/gtest.h>

#include "log/directory/directory.h"
#include "log/directory/partition_metadata.h"
#include "log/segment.h"
#include "metadata/image/apply.h"
#include "replica/manager/directories/folder_marks.h"
#include "system/io/memory/memory_file_system.h"

namespace castellan::store {
namespace adoption_test {

const TopicId orders_id{Uuid{7, 7}};
const TopicId other_id{Uuid{8, 8}};
const log::TopicPartition orders{"orders", 0};
const std::string first_segment = log::segment_file_name(0, log::log_suffix);
using Names = std::vector<std::string>;

// Broker 1 with the log directories /a and /b. Its metadata has orders-0.
struct Node {
  Node() {
    for (const std::string& directory : node.log_dirs) EXPECT_TRUE(files.make_directories(directory));
    EXPECT_TRUE(files.sync_directory("/"));
    add_topic("orders", orders_id, 1);
  }

  void add_topic(const std::string& name, TopicId id, int32_t replica) {
    wire::TopicRecord topic;
    topic.name = name;
    topic.topic_id = id.value;
    wire::PartitionRecord partition;
    partition.topic_id = id.value;
    partition.partition_id = 0;
    partition.replicas = partition.isr = {replica};
    partition.leader = replica;
    partition.leader_epoch = partition.partition_epoch = 0;
    EXPECT_TRUE(image::apply(image, {.version = 0, .message = topic}, Offset(1)));
    EXPECT_TRUE(image::apply(image, {.version = 0, .message = partition}, Offset(2)));
  }

  void write(const std::string& path, std::string_view text) { EXPECT_TRUE(files.replace_file(path, as_bytes(text))); }

  std::string add_folder(const std::string& path, TopicId topic, std::string_view records) {
    EXPECT_TRUE(files.make_directories(path));
    EXPECT_TRUE(log::write_partition_metadata(files, path, topic));
    write(io::join(path, first_segment), records);
    EXPECT_TRUE(files.sync_directory(io::parent(path)));
    return path;
  }

  std::string add_stray(const std::string& directory, TopicId topic, std::string_view records,
                        const log::TopicPartition& name = orders) {
    return add_folder(io::join(directory, log::folder_name(name, log::FolderKind::stray, prng.uuid())), topic, records);
  }

  std::string records_in(const std::string& folder) const {
    return std::string(as_text(files.read_file(io::join(folder, first_segment)).value_or(Bytes{})));
  }

  Names records_of_all_folders() const {
    Names all;
    for (const std::string& directory : node.log_dirs) {
      for (const auto& entry : files.list(directory).value_or({})) {
        if (entry.is_directory) all.push_back(records_in(io::join(directory, entry.name)));
      }
    }
    std::ranges::sort(all);
    return all;
  }

  // Without names it adopts all.
  Result<AdoptionPlan> run(const Names& strays = {}) {
    TRY(auto plan, strays.empty() ? plan_adoption_of_all(files, node) : plan_adoption(files, node, strays));
    TRY_VOID(adopt(files, plan, prng));
    return plan;
  }

  void expect_skipped(const std::string& stray, std::string_view reason, bool needs_decision) {
    const auto plan = run();
    ASSERT_TRUE(plan);
    const auto skipped = std::ranges::find(plan->skipped, stray, &AdoptionPlan::Skipped::stray);
    ASSERT_NE(skipped, plan->skipped.end());
    EXPECT_TRUE(skipped->reason.contains(reason)) << skipped->reason;
    EXPECT_EQ(skipped->needs_decision, needs_decision);
    EXPECT_TRUE(files.exists(stray));
  }

  void expect_refused(const Names& strays, std::string_view reason) {
    const auto plan = plan_adoption(files, node, strays);
    ASSERT_FALSE(plan);
    EXPECT_TRUE(plan.error().message.contains(reason)) << plan.error().message;
  }

  io::MemoryFileSystem files;
  image::Image image;
  StoppedNode node{{"/a", "/b"}, NodeId{1}, &image.topics};
  Prng prng{1};
};

// A start with the wrong metadata log has created another topic "orders", and has begun to move it.
struct NodeAfterWrongLog : Node {
  NodeAfterWrongLog() {
    add_folder("/b/orders-0", other_id, "new");
    add_folder("/a/" + log::folder_name(orders, log::FolderKind::future, {1, 1}), other_id, "copy");
    for (const char* mark : {"castellan.kept", "castellan.superseded", "castellan.incomplete-copy"})
      write(io::join(stray, mark), "");
    for (const std::string& path : node.log_dirs) {
      for (const auto name : {log::log_start_name, log::recovery_point_name, log::high_watermark_name})
        EXPECT_TRUE(log::write_checkpoint(files, io::join(path, name), {{orders, 9}, {{"kept", 0}, 5}}));
      EXPECT_TRUE((*log::LogDirectory::open(files, path))->end(3));
    }
  }

  // Checks what must hold from the moment at which the stray has its name.
  void expect_adopted() {
    EXPECT_EQ(records_in("/a/orders-0"), "old");
    EXPECT_EQ(read_folder_state(files, "/a/orders-0")->state, partition::FolderState::records_lost);
    Names names;
    for (const auto& entry : files.list("/a/orders-0").value_or({})) names.push_back(entry.name);
    EXPECT_EQ(names, (Names{first_segment, log::segment_file_name(0, log::rescan_suffix), "castellan.records-lost",
                            "partition.metadata"}));
    for (const std::string& path : node.log_dirs) {
      const auto directory = std::move(*log::LogDirectory::open(files, path));
      const log::OffsetsByPartition others{{{"kept", 0}, 5}};
      EXPECT_TRUE(directory->log_starts == others && directory->recovery_points == others &&
                  directory->high_watermarks == others);
      EXPECT_EQ(directory->clean_shutdown().has_value(), path == "/b");
      for (const log::PartitionFolder& folder : directory->folders())
        EXPECT_TRUE(folder.kind == log::FolderKind::stray || io::join(path, folder.name) == "/a/orders-0");
    }
  }

  const std::string stray = add_stray("/a", orders_id, "old");
};

TEST(Adoption, replaces_the_folders_of_a_topic_that_the_wrong_metadata_log_has_created) {
  NodeAfterWrongLog node;
  ASSERT_TRUE(node.run());
  node.files.crash();
  EXPECT_TRUE((*log::LogDirectory::open(node.files, "/a"))->made(orders_id, 0));
  node.expect_adopted();
  EXPECT_EQ(node.records_of_all_folders(), (Names{"copy", "new", "old"}));
}

// Returns false if the adoption needs fewer operations. Without `crash`, only the process ends.
bool interrupt_adoption(int operations, bool is_named, std::optional<Prng> crash) {
  NodeAfterWrongLog node;
  const Names strays = is_named ? Names{node.stray} : Names{};
  int left = operations;
  node.files.fail_when([&](auto, const auto&) { return --left < 0 ? std::optional(ENOSPC) : std::nullopt; });
  const bool is_done = node.run(strays).has_value();
  node.files.fail_when(nullptr);
  if (crash) node.files.crash(&*crash);
  if (node.files.exists("/a/orders-0")) node.expect_adopted();
  if (node.files.exists("/b/orders-0")) {
    EXPECT_EQ((*log::LogDirectory::open(node.files, "/b"))->log_starts.count(orders), 1U);
  }
  EXPECT_TRUE(node.run(strays));
  node.files.crash();
  node.expect_adopted();
  EXPECT_EQ(node.records_of_all_folders(), (Names{"copy", "new", "old"}));
  return !is_done;
}

TEST(Adoption, is_completed_by_a_second_run_after_an_error_or_a_crash_at_any_operation) {
  for (const bool is_named : {false, true}) {
    int operations = 0;
    for (; interrupt_adoption(operations, is_named, std::nullopt) && !HasFailure(); ++operations) {
      SCOPED_TRACE(operations);
      for (uint64_t seed = 0; seed < 4; ++seed) interrupt_adoption(operations, is_named, Prng(seed));
    }
    EXPECT_GT(operations, 30);
  }
}

TEST(Adoption, lists_no_folder_in_the_journal_while_it_is_a_stray) {
  Node node;
  const std::string stray = node.add_stray("/a", orders_id, "old");
  node.files.fail_when([&](io::MemoryFileSystem::Operation operation, const std::string& path) {
    const bool fails = operation == io::MemoryFileSystem::Operation::rename && (path == stray || path == "/a/orders-0");
    return fails ? std::optional(EIO) : std::nullopt;
  });
  ASSERT_FALSE(node.run({stray}));
  EXPECT_FALSE((*log::LogDirectory::open(node.files, "/a"))->made(orders_id, 0));
}

TEST(Adoption, of_all_replaces_an_unused_folder_and_passes_over_an_unused_stray) {
  Node node;
  node.add_folder("/b/orders-0", orders_id, "");
  node.add_stray("/a", orders_id, "old");
  node.expect_skipped(node.add_stray("/a", orders_id, ""), "no records", false);
  EXPECT_EQ(node.records_in("/a/orders-0"), "old");
  EXPECT_FALSE(node.files.exists("/b/orders-0"));
}

TEST(Adoption, of_all_keeps_a_replica_with_records_and_a_named_stray_replaces_it) {
  Node node;
  node.add_folder("/b/orders-0", orders_id, "new");
  const std::string stray = node.add_stray("/b", orders_id, "old");
  node.expect_skipped(stray, "/b/orders-0 has records of its topic", false);
  ASSERT_TRUE(node.run({stray}));
  EXPECT_EQ(node.records_in("/b/orders-0"), "old");
  EXPECT_EQ(node.records_of_all_folders(), (Names{"new", "old"}));
}

TEST(Adoption, of_all_keeps_a_replica_whose_records_have_expired) {
  Node node;
  const std::string live = node.add_folder("/b/orders-0", orders_id, "");
  ASSERT_TRUE(node.files.rename(io::join(live, first_segment), io::join(live, log::segment_file_name(9, ".log"))));
  node.expect_skipped(node.add_stray("/a", orders_id, "old"), "has records of its topic", false);
}

TEST(Adoption, takes_no_stray_of_another_topic_with_that_name) {
  Node node;
  const std::string other = node.add_stray("/a", other_id, "other");
  node.add_stray("/b", orders_id, "old");
  node.expect_refused({other}, "in the node's metadata");
  node.expect_skipped(other, "in the node's metadata", false);
  EXPECT_EQ(node.records_in("/b/orders-0"), "old");
}

TEST(Adoption, leaves_the_choice_among_several_strays_to_the_operator) {
  Node node;
  const Names strays{node.add_stray("/a", orders_id, "one"), node.add_stray("/b", orders_id, "two")};
  for (const std::string& stray : strays) node.expect_skipped(stray, "2 strays", true);
  node.expect_refused(strays, "only one folder");
}

TEST(Adoption, of_all_passes_over_a_replica_of_another_broker) {
  Node node;
  node.add_topic("moved", other_id, 2);
  const std::string stray = node.add_stray("/a", other_id, "old", {"moved", 0});
  node.expect_skipped(stray, "no such replica", false);
  EXPECT_TRUE(node.run({stray})->adoptions.at(0).is_unassigned);
}

TEST(Adoption, of_all_replaces_no_folder_with_records_if_the_node_has_no_metadata) {
  Node node;
  node.node.topics = nullptr;
  node.add_folder("/b/orders-0", other_id, "new");
  node.add_stray("/a", orders_id, "alone", {"orders", 1});
  node.expect_skipped(node.add_stray("/a", orders_id, "old"), "no metadata", true);
  EXPECT_EQ(node.records_in("/a/orders-1"), "alone");
}

TEST(Adoption, takes_a_stray_without_a_topic_id_only_by_its_name) {
  Node node;
  const std::string stray = node.add_stray("/a", orders_id, "old");
  node.write(io::join(stray, log::partition_metadata_name), "damaged");
  node.expect_skipped(stray, "no topic id", true);
  ASSERT_TRUE(node.run({stray}));
  EXPECT_EQ(node.records_in("/a/orders-0"), "old");
}

TEST(Adoption, takes_a_long_topic_name_from_the_metadata) {
  Node node;
  const log::TopicPartition name{std::string(240, 'x'), 0};
  const std::string stray = node.add_stray("/a", other_id, "old", name);
  node.expect_refused({stray}, "cut off");
  node.add_topic(name.topic, other_id, 1);
  ASSERT_TRUE(node.run({stray}));
  EXPECT_EQ(node.records_in("/a/" + name.text()), "old");
}

TEST(Adoption, refuses_what_is_no_stray_with_records_and_moves_no_folder_of_another_program) {
  Node node;
  node.expect_refused({node.add_stray("/a", orders_id, "")}, "no records");
  node.expect_refused({node.add_folder("/a/orders-0", orders_id, "")}, "is not a stray");
  node.expect_refused({"/a/orders-0.0123-stray"}, "is not a stray");
  ASSERT_TRUE(node.files.make_directories("/b/orders-0/photos"));
  const std::string stray = node.add_stray("/a", orders_id, "old");
  node.expect_refused({stray}, "is in its way");
  node.expect_skipped(stray, "is in its way", true);
}

}  // namespace adoption_test
}  // namespace castellan::store
