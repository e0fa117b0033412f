// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/quorum/metadata_changes.h"

#include <gtest/gtest.h>

#include "metadata/image/metadata_record.h"
#include "metadata/raft/control_records.h"
#include "protocol/record/builder.h"

namespace castellan::quorum {
namespace metadata_changes_test {

Bytes batch_of(const image::MetadataRecords& records) {
  record::BatchBuilder builder({.base_offset = 40, .leader_epoch = 1});
  for (const auto& record : records) builder.append(0, std::nullopt, image::encode_metadata_record(record));
  return builder.finish();
}

std::string changes_in(const Bytes& batch) {
  MetadataChanges changes;
  EXPECT_TRUE(changes.add(record::BatchView(batch)));
  return changes.text();
}

const image::MetadataRecord no_op{.message = wire::NoOpRecord{}};
const image::MetadataRecord fencing{.message = wire::BrokerRegistrationChangeRecord{}};
const image::MetadataRecord partition_change{.message = wire::PartitionChangeRecord{}};

TEST(MetadataChanges, registrations_and_fencing_count_only_by_what_they_do_to_partitions) {
  EXPECT_EQ(changes_in(batch_of({no_op, {.message = wire::RegisterBrokerRecord{}}, fencing})), "");
  EXPECT_EQ(changes_in(batch_of({partition_change, partition_change, fencing})), "2 PartitionChangeRecords from 40");
  EXPECT_EQ(changes_in(batch_of({{.message = wire::UnregisterBrokerRecord{}}})), "UnregisterBrokerRecord at 40");
}

TEST(MetadataChanges, producer_ids_and_changes_of_partitions_need_a_recovery_and_a_new_topic_does_not) {
  const auto needs_recovery = [](const image::MetadataRecords& records) {
    MetadataChanges changes;
    EXPECT_TRUE(changes.add(record::BatchView(batch_of(records))));
    return changes.needs_recovery();
  };
  const image::MetadataRecord topic{.message = wire::TopicRecord{.name = "orders", .topic_id = Uuid{1, 2}}};
  const image::MetadataRecord partition{.message = wire::PartitionRecord{.topic_id = Uuid{1, 2}}};
  EXPECT_FALSE(needs_recovery({topic, partition, partition, partition_change}));
  EXPECT_TRUE(needs_recovery({{.message = wire::ProducerIdsRecord{}}}));
  EXPECT_TRUE(needs_recovery({{.message = wire::PartitionChangeRecord{.leader = 2}}}));
  EXPECT_TRUE(needs_recovery({{.message = wire::PartitionChangeRecord{.isr = std::vector{1}}}}));
}

TEST(MetadataChanges, a_voter_set_counts_and_a_leader_change_does_not) {
  raft::ControlRecords records{.leader_change = raft::LeaderChange{.leader = NodeId{1}}};
  EXPECT_EQ(changes_in(raft::encode_control_batch(Offset{40}, Epoch{1}, {}, records)), "");
  EXPECT_FALSE(has_only_no_ops(raft::encode_control_batch(Offset{40}, Epoch{1}, {}, records)));
  records.voters = raft::VoterSet({raft::Voter{.key = {.id = NodeId{1}}}});
  EXPECT_EQ(changes_in(raft::encode_control_batch(Offset{40}, Epoch{1}, {}, records)), "VotersRecord at 41");
}

TEST(MetadataChanges, the_list_is_bounded) {
  image::MetadataRecords records{
      {.message = wire::ConfigRecord{.resource_type = 2, .resource_name = "t", .name = "retention.ms", .value = "12"}}};
  for (int i = 0; i < 25; ++i) records.push_back({.message = wire::TopicRecord{.name = fmt::format("t{}", i)}});
  const std::string text = changes_in(batch_of(records));
  EXPECT_TRUE(text.starts_with("ConfigRecord retention.ms=12 of t at 40, TopicRecord t0 at 41, ")) << text;
  EXPECT_TRUE(text.ends_with("TopicRecord t18 at 59, and 6 more")) << text;
}

TEST(MetadataChanges, an_unknown_record_is_an_error_and_no_no_op) {
  record::BatchBuilder builder({.base_offset = 40, .leader_epoch = 1});
  builder.append(0, std::nullopt, as_bytes("unknown"));
  const Bytes batch = builder.finish();
  EXPECT_FALSE(MetadataChanges().add(record::BatchView(batch)));
  EXPECT_FALSE(has_only_no_ops(batch));
  EXPECT_FALSE(has_only_no_ops(batch_of({no_op, fencing})));
  EXPECT_TRUE(has_only_no_ops(batch_of({no_op, no_op})));
}

}  // namespace metadata_changes_test
}  // namespace castellan::quorum
