// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "protocol/wire/synced_run.h"

#include <gtest/gtest.h>

namespace castellan::wire::synced_run_test {

const SyncedRun run{.broker_epoch = 7, .unsynced_topics = {TopicId{Uuid{1, 2}}, TopicId{Uuid{3, 4}}}};

TEST(SyncedRun, is_read_as_it_was_written) {
  EXPECT_EQ(decode_synced_run(std::vector{encode_synced_run(run)}), run);
  EXPECT_EQ(decode_synced_run(std::vector{encode_synced_run({.broker_epoch = 7})}), SyncedRun{.broker_epoch = 7});
  EXPECT_FALSE(decode_synced_run({}));
}

TEST(SyncedRun, a_field_of_another_length_claims_nothing) {
  const RawTaggedField whole = encode_synced_run(run);
  for (size_t size = 0; size <= whole.bytes.size() + 16; ++size) {
    std::vector fields{whole};
    fields.front().bytes.resize(size);
    EXPECT_EQ(decode_synced_run(fields).has_value(), size == whole.bytes.size()) << size;
  }
}

}  // namespace castellan::wire::synced_run_test
