// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/directories/kept_records.h"

#include <gtest/gtest.h>

#include "broker/testing/test_cluster.h"
#include "protocol/wire/messages/partition_change_record.h"

namespace castellan::broker {
namespace kept_records_test {

using Operation = io::MemoryFileSystem::Operation;

// Broker 1 has committed "a" and "b". Broker 2 has only "a", and wins an unclean election.
struct UncleanElection : TestCluster {
  explicit UncleanElection(uint64_t capacity = 1 << 30) : TestCluster(2) {
    enable_directory_assignment();
    create_topic("t", {1, 2});
    EXPECT_EQ(produce(1, "t", "a"), ErrorCode::NONE);
    grants = false;
    cut_off(2);
    elect("t", 1, {1});
    EXPECT_EQ(produce(1, "t", "b"), ErrorCode::NONE);
    disk(1).set_capacity(capacity);
    elect("t", 2, {2});
    reconnect(2);
    grants = true;
    run_for(std::chrono::seconds(5));
  }
  void reassign_to_broker_2() {
    wire::PartitionChangeRecord change{.partition_id = 0, .topic_id = image.topics.by_name("t")->id.value};
    change.replicas = change.isr = std::vector{2};
    change.directories = std::vector{directory_unassigned.value};
    TestBroker::must(image::apply(image, {.version = 1, .message = std::move(change)}, image.last_offset + 1));
    image.last_offset = image.last_offset + 1;
    release_metadata(1);
  }
  std::vector<io::DirectoryEntry> files_of_strays() {
    const auto folders = disk(1).list("/data").value();
    const auto stray = std::ranges::find_if(folders, [](const auto& entry) { return entry.name.ends_with("-stray"); });
    return stray == folders.end() ? std::vector<io::DirectoryEntry>{} : disk(1).list("/data/" + stray->name).value();
  }
  size_t kept_files() {
    run_for(std::chrono::seconds(70));
    return at(1).partitions().logs().kept_records().count();
  }
};

TEST(KeptRecords, stay_on_a_full_disk_and_over_a_restart_until_the_topic_is_deleted) {
  UncleanElection cluster(1);
  EXPECT_EQ(cluster.kept_files(), 1U);
  cluster.restart(1, [] {});
  EXPECT_EQ(cluster.kept_files(), 1U);
  cluster.disk(1).set_capacity(1 << 30);
  EXPECT_EQ(cluster.kept_files(), 1U);
  EXPECT_EQ(cluster.values(1, "t"), std::vector<std::string>{"a"});
  EXPECT_EQ(cluster.isr("t").size(), 2U);
  cluster.delete_topic("t");
  EXPECT_EQ(cluster.kept_files(), 0U);
}

TEST(KeptRecords, are_all_that_stays_of_a_replica_that_leaves_a_full_disk) {
  UncleanElection cluster;
  cluster.disk(1).fail_when([](Operation operation, const std::string& path) {
    const bool takes_space = operation == Operation::make_directory || operation == Operation::open;
    return takes_space && path.contains("-stray") ? std::optional(ENOSPC) : std::nullopt;
  });
  cluster.reassign_to_broker_2();
  EXPECT_EQ(cluster.kept_files(), 1U);
  EXPECT_FALSE(cluster.disk(1).exists("/data/t-0"));
  EXPECT_EQ(cluster.files_of_strays().size(), 1U);
  cluster.restart(1, [&] { cluster.disk(1).fail_when(nullptr); });
  EXPECT_EQ(cluster.kept_files(), 1U);
}

TEST(KeptRecords, outlive_a_reassigned_replica_whose_folder_cannot_be_renamed_or_listed) {
  for (const Operation failing : {Operation::rename, Operation::list}) {
    UncleanElection cluster;
    cluster.disk(1).fail_when([failing](Operation operation, const std::string& path) {
      const bool is_folder = path.ends_with("/t-0") || path.ends_with("-stray");
      return operation == failing && is_folder ? std::optional(ENOSPC) : std::nullopt;
    });
    cluster.reassign_to_broker_2();
    EXPECT_EQ(cluster.kept_files(), 1U);
    EXPECT_EQ(cluster.disk(1).exists("/data/t-0"), failing == Operation::rename);
    cluster.restart(1, [&] { cluster.disk(1).fail_when(nullptr); });
    EXPECT_EQ(cluster.kept_files(), 1U);
  }
}

}  // namespace kept_records_test
}  // namespace castellan::broker
