// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/image/partition_record_bytes.h"

#include <gtest/gtest.h>

#include "common/base/prng.h"
#include "metadata/image/snapshot.h"

namespace castellan::image {
namespace partition_record_bytes_test {

TEST(PartitionRecordBytes, AreThoseOfTheTableAndOfARecordThatIsUsedAgain) {
  Prng random(1);
  MetadataRecord used;
  const auto nodes = [&](uint64_t most) {
    std::vector<NodeId> all(random.below(most + 1));
    for (NodeId& node : all) node = NodeId(static_cast<int32_t>(random.below(1u << 31)));
    return all;
  };
  for (int round = 0; round < 5000; ++round) {
    const uint64_t most = round % 100 == 0 ? 200 : 4;  // a length may take two bytes
    PartitionState state{.replicas = nodes(most), .directories = {}, .isr = nodes(most), .removing = nodes(most / 2), .adding = nodes(most / 2),
                         .elr = nodes(most / 2), .last_known_elr = nodes(most / 2), .leader = NodeId(static_cast<int32_t>(random.below(9)) - 1)};
    if (random.below(4) > 0) {
      for (size_t i = 0; i < state.replicas.size(); ++i) state.directories.emplace_back(Uuid{random.below(3), random.below(3)});
    }
    state.recovery = static_cast<LeaderRecoveryState>(random.below(2));
    state.leader_epoch = Epoch(static_cast<int32_t>(random.below(1000)));
    state.partition_epoch = static_cast<int32_t>(random.below(1000));
    const PartitionKey key{TopicId(random.uuid()), static_cast<int32_t>(random.below(100'000))};
    const bool elr_enabled = random.below(2) == 1;
    for (const int16_t level : {7, 17, 23, 30}) {
      const MetadataVersion version = *MetadataVersion::from_level(level);
      const MetadataRecord record = partition_record(key, state, version, elr_enabled);
      set_partition_record(used, key, state, version, elr_enabled);
      ASSERT_EQ(used, record);
      const Bytes expected = encode_metadata_record(record);
      ASSERT_EQ(to_hex(PartitionRecordBytes(version, elr_enabled).of(key, Partition(state)), 10'000), to_hex(expected, 10'000)) << "level " << level;
    }
  }
}

}  // namespace partition_record_bytes_test
}  // namespace castellan::image
