// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/group/modern/reconcile.h"

namespace castellan::group {

namespace {

// Who does not say what it owns has not let go.
bool still_owns(const MemberHeartbeat& beat, const Assignment& units) {
  return std::ranges::any_of(units, [&](const Unit& unit) { return !beat.owned || find_unit(*beat.owned, unit); });
}

bool is_with_another(const ModernGroup& group, const CurrentAssignment& own, const Unit& unit) {
  const int32_t* holders = group.index.holders.find(unit);
  return holders && *holders > (own.held(unit) ? 1 : 0);
}

// Targets may be older than the subscription.
Assignment subscribed_part(const Edit& edit, const MemberMetadata& profile, Assignment units) {
  if (edit.group().type == GroupType::STREAMS) return units;
  const auto* matched = edit.group().matches.find(profile.expression);
  std::erase_if(units, [&](const Unit& unit) {
    const auto* topic = edit.metadata.image().topics.topic(TopicId{unit.source});
    if (!topic) return true;
    return !std::ranges::binary_search(profile.topics, topic->name) &&
           !(matched && std::ranges::binary_search(*matched, topic->name));
  });
  return units;
}

// What other members of its process have in any role, all as ACTIVE: a process has one directory for a task's state.
Assignment tasks_of_siblings(const ModernGroup& group, const Member& member) {
  std::vector<Unit> tasks;
  if (group.type != GroupType::STREAMS) return tasks;
  for (const auto& [id, other] : group.members) {
    if (other.get() == &member || other->profile.process_id != member.profile.process_id) continue;
    for (const Unit& task : united(other->progress.assigned, other->progress.revoking))
      tasks.push_back(task.as(Role::ACTIVE));
  }
  return sorted_set(std::move(tasks));
}

bool has_in_any_role(const Assignment& units, const Unit& unit) {
  return find_unit(units, unit.as(Role::ACTIVE)) || find_unit(units, unit.as(Role::STANDBY)) ||
         find_unit(units, unit.as(Role::WARMUP));
}

CurrentAssignment step_towards(const ModernGroup& group, const Member& member, const Assignment& target,
                               const MemberHeartbeat& beat) {
  const CurrentAssignment& current = member.progress;
  CurrentAssignment next{group.assignment_epoch, current.previous_epoch, MemberState::STABLE, {}, {}};
  for (const Unit& unit : current.assigned) {
    // A copy that is to get another role stays until it does, so that its state stays open.
    const bool stays = unit.role == Role::ACTIVE ? find_unit(target, unit) != nullptr : has_in_any_role(target, unit);
    (stays ? next.assigned : next.revoking).push_back(unit);
  }
  const bool revokes = still_owns(beat, next.revoking);
  const Assignment of_siblings = tasks_of_siblings(group, member);
  Assignment granted;
  for (Unit unit : target) {
    if (find_unit(current.assigned, unit)) continue;
    unit.epoch = group.assignment_epoch;
    const bool is_taken = is_with_another(group, current, unit) || find_unit(of_siblings, unit.as(Role::ACTIVE)) ||
                          (unit.role == Role::WARMUP && find_unit(current.assigned, unit.as(Role::ACTIVE)));
    if (is_taken) next.state = MemberState::UNRELEASED;
    else if (!revokes || (unit.role != Role::ACTIVE && has_in_any_role(current.assigned, unit)))
      granted.push_back(unit);
  }
  std::erase_if(next.assigned,
                [&](const Unit& unit) { return unit.role != Role::ACTIVE && has_in_any_role(granted, unit); });
  next.assigned = united(next.assigned, granted);
  if (!revokes) {
    next.revoking.clear();
    return next;
  }
  next.state = MemberState::UNREVOKED;
  next.epoch = current.epoch;
  // Streams count a revocation that follows another.
  if (group.type == GroupType::STREAMS && current.state == MemberState::UNREVOKED &&
      next.epoch < group.assignment_epoch)
    ++next.epoch;
  return next;
}

}  // namespace

Result<void> reconcile(Edit& edit, const MemberHeartbeat& beat, bool resubscribed) {
  const ModernGroup& group = edit.group();
  const MemberPointer member = group.member(beat.member_id);
  const CurrentAssignment& current = member->progress;
  if (!resubscribed && current.has_reached(group.assignment_epoch)) return {};
  if (current.state == MemberState::UNKNOWN && (!beat.owned || !beat.owned->empty()))
    return fail(ErrorCode::FENCED_MEMBER_EPOCH,
                "Member {} is in a state of a later release. It has to give up all that it owns and join again.",
                beat.member_id);
  CurrentAssignment next;
  if (still_owns(beat, current.revoking)) {
    if (!resubscribed) return {};
    next = current;
    next.assigned = subscribed_part(edit, member->profile, current.assigned);
    next.revoking = united(current.revoking, current.assigned);
    std::erase_if(next.revoking, [&](const Unit& unit) { return find_unit(next.assigned, unit) != nullptr; });
  } else {
    next = step_towards(group, *member, subscribed_part(edit, member->profile, group.target(beat.member_id)), beat);
  }
  // As in Apache Kafka, the epoch before also ends with the next heartbeat of a member that waits.
  if (next != current || current.state == MemberState::UNRELEASED) next.previous_epoch = current.epoch;
  if (next != current) edit.set_progress(beat.member_id, next);
  return {};
}

bool waits_for_others(const ModernGroup& group, const std::string& member_id) {
  const MemberPointer member = group.member(member_id);
  return std::ranges::any_of(group.target(member_id),
                             [&](const Unit& unit) { return is_with_another(group, member->progress, unit); });
}

}  // namespace castellan::group
