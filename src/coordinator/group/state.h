// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What one shard knows: its groups and their offsets, and a journal that can take back what is not committed yet.
//
// Records are applied the moment they are made (the next request must see them), while their append is still under way.
// So every change leaves an entry in the journal of its batch: committed, the journal is dropped; failed, it is played
// backward. A read of committed state looks through the journals that are left, oldest first.

#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "coordinator/group/classic_group.h"
#include "coordinator/group/modern/group.h"
#include "coordinator/group/offsets.h"
#include "coordinator/runtime/change_index.h"

namespace castellan::group {

// A group's object is replaced, never reused, when the group is deleted and made again; a modern one with each change.
using Group = std::variant<ClassicGroup, ModernGroup>;
using GroupPointer = std::shared_ptr<Group>;

inline ClassicGroup* as_classic(const GroupPointer& group) { return group ? std::get_if<ClassicGroup>(group.get()) : nullptr; }
inline ModernGroup* as_modern(const GroupPointer& group) { return group ? std::get_if<ModernGroup>(group.get()) : nullptr; }
// No member, and none that is about to come: may be deleted, or turned into a group of another protocol.
bool is_empty(const Group& group);
const std::string& id_of(const Group& group);
GroupType type_of(const Group& group);
std::string_view state_of(const Group& group);
// GROUP_ID_NOT_FOUND unless `group`, which may be null, is of that type. Tools print the message.
Result<void> check_type(const GroupPointer& group, const std::string& id, GroupType type);

struct OffsetChange {
  OffsetKey key;
  std::optional<OffsetAndMetadata> previous;
  std::vector<Offsets::Pending> removed_pending;
};

struct PendingChange {
  int64_t producer_id = -1;
  OffsetKey key;
  std::optional<OffsetAndMetadata> previous;
};
struct GroupChange {
  std::string id;
  GroupPointer previous;  // none: there was no such group
};

using Change = std::variant<OffsetChange, PendingChange, GroupChange>;
using Journal = std::vector<Change>;

class State {
 public:
  // The latest state, with what is not committed yet.
  GroupPointer find(const std::string& id) const;
  const std::map<std::string, GroupPointer>& groups() const { return groups_; }
  const Offsets& offsets() const { return offsets_; }

  void set_group(const std::string& id, GroupPointer group, Journal& journal);  // none: removes it
  // With a producer it is pending until the end of that producer's transaction; -1: at once.
  void commit_offset(int64_t producer_id, const OffsetKey& key, OffsetAndMetadata value, Journal& journal);
  // Its offsets become the committed ones, unless a later record has overtaken them, or are forgotten.
  void end_transaction(int64_t producer_id, bool commit, Journal& journal);
  void remove_offset(const OffsetKey& key, Journal& journal);

  // Plays the journal backward. `discarded` gets each group object that goes away by it.
  void roll_back(const Journal& journal, std::vector<GroupPointer>& discarded);

  // Loading needs no journal.
  Offsets& offsets_for_loading() { return offsets_; }
  std::map<std::string, GroupPointer>& groups_for_loading() { return groups_; }

 private:
  std::map<std::string, GroupPointer> groups_;
  Offsets offsets_;
  int64_t last_record_offset_ = -1;
};

struct Uncommitted {
  runtime::ChangeIndex<std::string, Change> groups;
  runtime::ChangeIndex<OffsetKey, Change> offsets;
};

// The state without these changes. A view, valid until the next change.
class CommittedView {
 public:
  CommittedView(const State& state, const Uncommitted& uncommitted) : state_(state), uncommitted_(uncommitted) {}

  GroupPointer find(const std::string& id) const;
  // Ordered by id.
  std::vector<const Group*> groups() const;
  std::optional<OffsetAndMetadata> offset(const OffsetKey& key) const;
  // Builds them in `offsets`, which must be empty, only if the group has uncommitted changes.
  const TopicOffsets& offsets_of(const std::string& group, TopicOffsets& offsets) const;

 private:
  const State& state_;
  const Uncommitted& uncommitted_;
};

}  // namespace castellan::group
