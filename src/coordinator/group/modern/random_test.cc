// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What must hold for any course of events, and for any group that an assignor is given.

#include "coordinator/group/modern/assignors.h"
#include "coordinator/group/modern/test_members.h"

namespace castellan::group {

namespace modern_random_test {

using enum ErrorCode;
using testing::Harness;

bool is_recorded_alike(const ModernGroup* a, const ModernGroup* b) {
  if (!a || !b) return a == b;
  const auto parts = [](const ModernGroup* g) {
    return std::tie(g->header, g->assignment_epoch, g->assignment_timestamp, g->matches, g->shared_topics, g->index);
  };
  if (parts(a) != parts(b) || a->members.size() != b->members.size()) return false;
  for (const auto& [id, member] : a->members)
    if (!b->member(id) || *member != *b->member(id) || a->target(id) != b->target(id)) return false;
  return true;
}

class Course {
 public:
  Course(GroupType type, uint64_t seed) : type_(type), prng_(seed) {
    Configuration configuration;
    configuration.standby_replicas.value = prng_.between(0, 2);
    if (prng_.chance(0.3)) configuration.assignors = {"range"};
    h_.shard.set_configuration(configuration);
    for (int i = 0; i < 6; ++i) {
      members_.push_back({h_, type, std::to_string(i)});
      members_.back().streams.process_id = std::to_string(i / 2);
      if (i < 2 && type != GroupType::SHARE) members_.back().instance = std::to_string(i);
    }
    change_topics();
  }

  void step() {
    TestMember& member = members_[prng_.below(members_.size())];
    switch (prng_.below(20)) {
      case 0: h_.advance(prng_.between(0, 30'000)); break;
      case 1: h_.advance(1'000); break;
      case 2: change_topics(); break;
      case 3: member.send(); break;  // the response is lost
      case 4:
        member.topics = prng_.chance(0.5) ? std::vector<std::string>{"t", "u"} : std::vector<std::string>{"t"};
        break;
      case 5: member.expression = std::array{"", "u|log", "nothing"}[prng_.below(3)]; break;
      case 6: respond_to_share_changes(h_, prng_.chance(0.3) ? std::optional(Error{}) : std::nullopt); break;
      case 7: fail_append(); break;
      case 8:
        member.leave(member.instance ? away_epoch : leaving_epoch);
        member.id += "'";
        break;
      default: member.beat();
    }
  }

  void check_owners() const {
    if (type_ == GroupType::SHARE) return;
    std::set<Unit> active;
    std::set<std::pair<std::string, Unit>> in_process;
    for (const TestMember& member : members_) {
      if (!group_in(h_) || !group_in(h_)->member(member.id)) continue;
      for (const Unit& unit : member.owned) {
        ASSERT_TRUE(unit.role != Role::ACTIVE || active.insert(unit).second);
        ASSERT_TRUE(in_process.emplace(*member.streams.process_id, unit.as(Role::ACTIVE)).second);
      }
    }
  }

  // The cleaner may have taken any record that a later one replaces, also while the log is read (KAFKA-19862).
  void check_reload() {
    std::map<Bytes, const Record*> last;
    for (const Record& record : h_.log) last[record.key] = &record;
    Harness compacted, next;
    for (const Record& record : h_.log)
      if (last[record.key] == &record || !record.value || prng_.chance(0.3)) compacted.log.push_back(record);
    compacted.reload_into(next);
    ASSERT_TRUE(is_recorded_alike(group_in(h_), group_in(next)));
  }

  void check_that_it_settles() {
    for (int round = 0; round < 20; ++round) {
      for (TestMember& member : members_) member.beat();
      respond_to_share_changes(h_);
      h_.advance(5'000);
    }
    ASSERT_EQ(group_in(h_)->state(), "Stable");
    std::set<Unit> active;
    for (const TestMember& member : members_) {
      ASSERT_TRUE(member.owned == group_in(h_)->target(member.id));
      for (const Unit& unit : member.owned) active.insert(unit.as(Role::ACTIVE));
    }
    int32_t all = type_ == GroupType::STREAMS ? partitions_ : 0;
    for (const auto& topic : group_in(h_)->index.topics) all += h_.topics.metadata.partition_count(topic.key);
    EXPECT_EQ(std::ssize(active), all);
    h_.advance(45'000);
    EXPECT_TRUE(group_in(h_)->members.empty() && group_in(h_)->index == ModernGroup::Index{});
  }

 private:
  void change_topics() {
    h_.topics.set("t", ++partitions_);
    h_.topics.set("log", partitions_);
    h_.topics.set("u", prng_.chance(0.3) ? 0 : 3);
  }

  void fail_append() {
    const GroupPointer before = h_.shard.state().find("g");
    h_.appends_at_once = false;
    std::map<Token, TestMember*> waiting;
    for (TestMember& member : members_) waiting[member.send()] = &member;
    if (!h_.appends.empty()) h_.fail_next(NOT_ENOUGH_REPLICAS);
    h_.appends_at_once = true;
    for (const auto& [token, member] : waiting) member->receive(token);
    EXPECT_TRUE(is_recorded_alike(as_modern(before), group_in(h_)));
  }

  GroupType type_;
  Prng prng_;
  Harness h_;
  std::vector<TestMember> members_;
  int32_t partitions_ = 0;
};

TEST(ModernRandom, NothingHasTwoOwnersAndTheLogTellsWhatMemoryHas) {
  for (uint64_t seed = 0; seed < 60 && !HasFailure(); ++seed) {
    SCOPED_TRACE(fmt::format("seed {}", seed));
    Course course(std::array{GroupType::CONSUMER, GroupType::SHARE, GroupType::STREAMS}[seed % 3], seed);
    for (int i = 1; i <= 300 && !HasFailure(); ++i) {
      course.step();
      course.check_owners();
      if (i % 100 == 0) course.check_reload();
    }
    course.check_that_it_settles();
  }
}

struct Assignors : ::testing::Test {
  testing::Topics topics;
  ModernGroup group{"g", GroupType::CONSUMER};
  size_t moved = 0;

  void join(const std::string& id, std::vector<std::string> names, std::optional<std::string> instance = {}) {
    group.set_member(id, std::make_shared<Member>(
                             Member{{.instance_id = std::move(instance), .topics = sorted_set(std::move(names))}}));
  }
  // Returns the sizes that occur.
  std::set<size_t> assign(decltype(assign_uniform) assignor) {
    const auto targets = assignor(group, topics.metadata);
    std::set<size_t> sizes;
    moved = 0;
    auto target = targets.begin();
    for (const auto& member : group.members) {
      sizes.insert(target->size());
      moved += united(*target, group.target(member.key)).size() - target->size();
      group.targets.set(member.key, std::make_shared<Assignment>(*target++));
    }
    return sizes;
  }
};

TEST_F(Assignors, UniformMovesOnlyWhatANewMemberNeeds) {
  std::vector<std::string> names;
  for (int i = 0; i < 50; ++i) topics.set(names.emplace_back(std::to_string(i)), 1'000);
  for (int i = 0; i < 5'000; ++i) join(std::to_string(i), names);
  EXPECT_EQ(assign(assign_uniform), (std::set<size_t>{10}));
  join("new", names);
  EXPECT_EQ(assign(assign_uniform), (std::set<size_t>{9, 10}));
  EXPECT_EQ(moved, 9u);
}

TEST_F(Assignors, UniformEvensOutOverDifferentSubscriptions) {
  topics.set("t", 6);
  topics.set("u", 2);
  join("a", {"t", "u", "missing"});
  assign(assign_uniform);
  join("b", {"t"});
  EXPECT_EQ(assign(assign_uniform), (std::set<size_t>{4}));
}

TEST_F(Assignors, RangeGivesTheSameNumbersOfEachTopic) {
  const Uuid t = topics.set("t", 3), u = topics.set("u", 3);
  join("a", {"t", "u"});
  join("b", {"t", "u"}, "static");
  assign(assign_range);
  EXPECT_TRUE(group.target("a") == sorted_set<Unit>({{t, 2}, {u, 2}}));
}

TEST_F(Assignors, SimpleLeavesNoMemberIdle) {
  group.type = GroupType::SHARE;
  group.shared_topics.set(topics.set("t", 9), {"t", {}, {0, 1, 2, 3, 4}});
  for (int i = 0; i < 30; ++i) {
    join(std::to_string(i), {"t"});
    const auto sizes = assign(assign_simple);
    EXPECT_GE(*sizes.begin(), 1u);
    EXPECT_LE(*sizes.rbegin(), *sizes.begin() + 1);
  }
}

}  // namespace modern_random_test

}  // namespace castellan::group
