// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/state/folder_state.h"

#include <gtest/gtest.h>

#include <array>

namespace castellan::partition {
namespace folder_state_test {

using enum FolderState;
using enum FolderEvent;

constexpr std::array states{absent, lost, whole, records_lost, archive_unchecked, incomplete_copy, stray};
constexpr std::array events{created,        created_again,    loss_found, elected_without_proof, in_sync, copy_closed,
                            original_found, original_missing, adopted};

TEST(FolderStates, only_a_new_replica_or_the_isr_ends_the_doubt_about_records) {
  for (const FolderState state : states) {
    for (const FolderEvent event : events) {
      const auto after = next(state, event);
      if (!after || !may_lack_records(state) || may_lack_records(*after)) continue;
      EXPECT_TRUE((state == absent && event == created) || (state == records_lost && event == in_sync))
          << static_cast<int>(state) << " " << static_cast<int>(event);
    }
  }
}

TEST(FolderStates, only_an_operator_brings_a_stray_back) {
  for (const FolderEvent event : events)
    EXPECT_EQ(next(stray, event), event == adopted ? std::optional(records_lost) : std::nullopt);
}

TEST(FolderStates, only_a_copy_beside_its_original_is_deleted) {
  for (const FolderState state : states) {
    for (const FolderEvent event : events)
      EXPECT_EQ(next(state, event) == absent, state == incomplete_copy && event == original_found);
  }
}

TEST(FolderStates, each_folder_that_serves_has_a_row_for_each_event_of_a_running_broker) {
  for (const FolderState state : {whole, records_lost, archive_unchecked}) {
    EXPECT_EQ(next(state, loss_found), records_lost);
    EXPECT_EQ(next(state, elected_without_proof), state == whole ? archive_unchecked : state);
    EXPECT_EQ(next(state, in_sync), whole);
  }
}

}  // namespace folder_state_test
}  // namespace castellan::partition
