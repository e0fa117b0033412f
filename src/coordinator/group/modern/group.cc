// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/group/modern/group.h"

#include "coordinator/group/streams/topology.h"

namespace castellan::group {

namespace {

template <class Key>
void count(PersistentMap<Key, int32_t>& counts, const Key& key, int32_t by) {
  int32_t& counted = counts[key];
  counted += by;
  if (counted == 0) counts.erase(key);
}

void count(ModernGroup::Index& index, const std::string& id, const MemberMetadata& profile, int32_t by) {
  for (const std::string& topic : profile.topics) count(index.topics, topic, by);
  if (!profile.expression.empty()) count(index.expressions, profile.expression, by);
  if (profile.assignor) count(index.assignors, *profile.assignor, by);
  if (profile.classic) index.classic_members += static_cast<size_t>(by);
  if (!profile.instance_id) return;
  const std::string* holder = index.instances.find(*profile.instance_id);
  if (by > 0) index.instances.set(*profile.instance_id, id);
  else if (holder && *holder == id) index.instances.erase(*profile.instance_id);
}

void count(ModernGroup::Index& index, const CurrentAssignment& progress, int32_t by) {
  for (const Assignment* units : {&progress.assigned, &progress.revoking})
    for (const Unit& unit : *units)
      if (unit.role == Role::ACTIVE) count(index.holders, unit, by);
}

}  // namespace

std::string_view type_name(GroupType type) {
  constexpr std::string_view names[] = {"classic", "consumer", "share", "streams"};
  return names[static_cast<size_t>(type)];
}

MemberPointer ModernGroup::member(const std::string& member_id) const {
  const MemberPointer* found = members.find(member_id);
  return found ? *found : nullptr;
}

Result<MemberPointer> ModernGroup::identify(const std::string& member_id,
                                            const std::optional<std::string>& instance_id) const {
  if (instance_id) {
    const std::string* holder = index.instances.find(*instance_id);
    if (!holder) return fail(ErrorCode::UNKNOWN_MEMBER_ID, "Group {} has no instance {}.", id, *instance_id);
    if (*holder != member_id)
      return fail(ErrorCode::FENCED_INSTANCE_ID, "Instance {} is member {} by now, not {}.", *instance_id, *holder,
                  member_id);
  }
  if (MemberPointer found = member(member_id)) return found;
  return fail(ErrorCode::UNKNOWN_MEMBER_ID, "Group {} has no member {}.", id, member_id);
}

const Assignment& ModernGroup::target(const std::string& member_id) const {
  static const Assignment none;
  const auto* found = targets.find(member_id);
  return found ? **found : none;
}

std::vector<std::string> ModernGroup::topics_of(const MemberMetadata& profile) const {
  const auto* matched = matches.find(profile.expression);
  if (!matched) return profile.topics;
  std::vector<std::string> topics;
  std::ranges::set_union(profile.topics, *matched, std::back_inserter(topics));
  return topics;
}

bool ModernGroup::is_subscribed_to(const std::string& topic) const {
  return topology ? !members.empty() && topology->readers.contains(topic) : index.topics.contains(topic);
}

std::string_view ModernGroup::state() const {
  if (members.empty()) return "Empty";
  if (type == GroupType::SHARE) return "Stable";
  if (type == GroupType::STREAMS && (!topology || topology->value.epoch != header.validated_topology_epoch))
    return "NotReady";
  if (header.epoch > assignment_epoch) return "Assigning";
  for (const auto& entry : members)
    if (!entry.value->progress.has_reached(assignment_epoch)) return "Reconciling";
  return "Stable";
}

void ModernGroup::set_member(const std::string& member_id, const MemberPointer& next) {
  static const Member nobody;
  const MemberPointer previous = member(member_id);
  const Member& before = previous ? *previous : nobody;
  const Member& after = next ? *next : nobody;
  if (before.profile != after.profile) {
    count(index, member_id, before.profile, -1);
    count(index, member_id, after.profile, 1);
  }
  if (type != GroupType::SHARE && before.progress != after.progress) {
    count(index, after.progress, 1);
    count(index, before.progress, -1);
  }
  if (next) {
    members.set(member_id, next);
    return;
  }
  members.erase(member_id);
  soft.task_offsets.erase(member_id);
  if (members.empty()) soft.shutdown_by.clear();
}

void ModernGroup::set_matches(const std::string& expression, std::optional<std::vector<std::string>> topics) {
  if (const auto* before = matches.find(expression))
    for (const std::string& topic : *before) count(index.topics, topic, -1);
  matches.erase(expression);
  if (!topics) return;
  for (const std::string& topic : *topics) count(index.topics, topic, 1);
  matches.set(expression, std::move(*topics));
}

}  // namespace castellan::group
