// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Follows the rule through every result of every question, and checks where each path ends.

#include "broker/tier/ownership_rule.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <set>

namespace castellan::tier::ownership::ownership_rule_test {

using enum Lookup;
using Visit = std::function<void(const Evidence&, const Step&)>;

void explore(const Evidence& evidence, const Visit& visit);

template <class Field>
void try_each(Evidence evidence, Field Evidence::* field, Field last, const Visit& visit) {
  ASSERT_EQ(evidence.*field, Field::unasked) << "a question is repeated";
  for (int value = 1; value <= static_cast<int>(last); ++value) {
    evidence.*field = static_cast<Field>(value);
    explore(evidence, visit);
  }
}

void explore(const Evidence& evidence, const Visit& visit) {
  const Step step = decide(evidence);
  if (!std::holds_alternative<Question>(step)) return visit(evidence, step);
  const auto look_up = [&](Lookup Evidence::* field) { try_each(evidence, field, failed, visit); };
  switch (std::get<Question>(step)) {
    case Question::own_object: return look_up(&Evidence::own_object);
    case Question::described_object: return look_up(&Evidence::described_object);
    case Question::earlier_prefix_object: return look_up(&Evidence::earlier_prefix_object);
    case Question::take_over: return look_up(&Evidence::take_over);
    case Question::segments: return look_up(&Evidence::segments);
    case Question::later_upload: return look_up(&Evidence::later_upload);
    case Question::leader_objects: return look_up(&Evidence::leader_objects);
    case Question::position: return try_each(evidence, &Evidence::position, Position::undecided, visit);
    case Question::catalog: return try_each(evidence, &Evidence::catalog, CatalogState::has_segments, visit);
    case Question::leaders: return try_each(evidence, &Evidence::leaders, Leaders::none, visit);
  }
}

void for_each_path(const Visit& visit) {
  for (int standing = 0; standing <= static_cast<int>(Standing::replaced); ++standing) {
    for (int bits = 0; bits < 512; ++bits) {
      explore({.standing = static_cast<Standing>(standing),
               .is_restored = (bits & 1) != 0,
               .is_first_catalog = (bits & 2) != 0,
               .has_claimed = (bits & 4) != 0,
               .names_successor = (bits & 8) != 0,
               .is_other_cluster = (bits & 64) != 0,
               .is_other_restore = (bits & 128) != 0,
               .checks_take_over = (bits & 16) != 0,
               .is_recent = (bits & 32) != 0,
               .may_have_writer = (bits & 256) != 0},
              visit);
    }
  }
}

bool has_object(const Evidence& seen) {
  return seen.own_object == present || seen.described_object == present || seen.earlier_prefix_object == present;
}

bool has_current_object(const Evidence& seen) {
  const bool is_lineage_open = seen.take_over == absent || (seen.take_over == denied && !seen.checks_take_over);
  const bool is_own = seen.position == Position::own || (seen.position == Position::unknown && !seen.is_other_restore);
  return has_object(seen) && !seen.names_successor && is_lineage_open && is_own;
}

TEST(OwnershipRule, a_denial_or_a_failure_only_waits) {
  for_each_path([](const Evidence& seen, const Step& step) {
    const std::set<Lookup> results{seen.own_object, seen.described_object, seen.earlier_prefix_object,
                                   seen.segments,   seen.later_upload,     seen.leader_objects};
    const bool is_denied = results.contains(denied) || (seen.take_over == denied && seen.checks_take_over);
    if (!is_denied && !results.contains(failed) && seen.take_over != failed) return;
    ASSERT_TRUE(std::holds_alternative<Wait>(step));
    EXPECT_EQ(std::get<Wait>(step), is_denied ? Wait::denied : Wait::store);
  });
}

TEST(OwnershipRule, either_record_of_a_take_over_ends_any_standing) {
  for_each_path([](const Evidence& seen, const Step& step) {
    if (!has_object(seen) || (!seen.names_successor && seen.take_over != present)) return;
    ASSERT_TRUE(std::holds_alternative<Refuse>(step));
    EXPECT_EQ(standing_after(std::get<Refuse>(step)), Standing::replaced);
  });
}

TEST(OwnershipRule, another_cluster_that_describes_its_topic_has_taken_over) {
  for_each_path([](const Evidence& seen, const Step& step) {
    if (seen.described_object != present || !seen.is_other_cluster) return;
    ASSERT_TRUE(std::holds_alternative<Refuse>(step));
    EXPECT_EQ(std::get<Refuse>(step), Refuse::taken_over);
  });
}

TEST(OwnershipRule, a_restored_owner_with_the_same_cluster_id_is_a_successor_unless_its_position_is_found) {
  const Step step = decide({.own_object = absent,
                            .described_object = present,
                            .is_other_restore = true,
                            .take_over = absent,
                            .position = Position::unknown});
  ASSERT_TRUE(std::holds_alternative<Refuse>(step));
  EXPECT_EQ(std::get<Refuse>(step), Refuse::taken_over);
}

TEST(OwnershipRule, only_its_own_current_object_makes_an_owner) {
  for_each_path([](const Evidence& seen, const Step& step) {
    const bool is_right_store = seen.standing == Standing::owner || seen.is_recent || seen.segments == present ||
                                seen.catalog == CatalogState::no_segment ||
                                seen.catalog == CatalogState::no_tiered_topic;
    const bool is_owner = seen.own_object == present && has_current_object(seen) && is_right_store;
    EXPECT_EQ(std::holds_alternative<Accept>(step), is_owner && !seen.may_have_writer);
    EXPECT_EQ(std::holds_alternative<Observe>(step), is_owner && seen.may_have_writer);
  });
}

bool is_proven(Claim claim, const Evidence& seen) {
  switch (claim) {
    case Claim::earlier_object: return has_current_object(seen);
    case Claim::own_segments: return seen.segments == present && seen.later_upload == absent;
    case Claim::leader_objects: return seen.catalog == CatalogState::no_segment && seen.leader_objects == present;
    case Claim::nothing_uploaded: break;
  }
  if (seen.catalog == CatalogState::no_tiered_topic) return seen.later_upload == absent;
  return seen.catalog == CatalogState::no_segment && seen.leaders != Leaders::offloaded &&
         (seen.is_first_catalog || seen.leaders == Leaders::whole);
}

TEST(OwnershipRule, a_claim_replaces_no_object_and_has_its_proof) {
  std::set<Claim> claims;
  for_each_path([&](const Evidence& seen, const Step& step) {
    if (!std::holds_alternative<Claim>(step)) return;
    const Claim claim = *claims.insert(std::get<Claim>(step)).first;
    EXPECT_TRUE(seen.own_object == absent && !seen.is_restored && !seen.has_claimed);
    EXPECT_TRUE(seen.standing != Standing::replaced && seen.standing != Standing::owner);
    EXPECT_EQ(has_object(seen), claim == Claim::earlier_object);
    EXPECT_TRUE(is_proven(claim, seen));
  });
  EXPECT_EQ(claims.size(), 4U);
}

TEST(OwnershipRule, an_owner_without_its_object_is_suspended) {
  for_each_path([](const Evidence& seen, const Step& step) {
    EXPECT_EQ(std::holds_alternative<Suspend>(step), seen.standing == Standing::owner && seen.own_object == absent);
  });
}

}  // namespace castellan::tier::ownership::ownership_rule_test
