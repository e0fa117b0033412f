// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/integrity/repair_evidence.h"

#include <gtest/gtest.h>

namespace castellan::log::repair_evidence_test {

TEST(RepairEvidence, the_recorded_digest_proves_any_copy) {
  EXPECT_TRUE(proves_copy({.is_compacted = true, .has_recorded_digest = true, .has_unexpected_epoch = true}));
}

TEST(RepairEvidence, another_digest_needs_every_other_fact) {
  constexpr RepairEvidence sufficient{.has_original_size = true, .has_deleted_batches = true};
  EXPECT_TRUE(proves_copy(sufficient));
  for (const auto fact :
       {&RepairEvidence::is_compacted, &RepairEvidence::has_original_size, &RepairEvidence::has_deleted_batches,
        &RepairEvidence::has_unexpected_epoch, &RepairEvidence::has_unconfirmed_offset}) {
    RepairEvidence changed = sufficient;
    changed.*fact = !(sufficient.*fact);
    EXPECT_FALSE(proves_copy(changed));
  }
}

}  // namespace castellan::log::repair_evidence_test
