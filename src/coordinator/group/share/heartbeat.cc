// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/group/share/heartbeat.h"

#include "coordinator/group/modern/assignors.h"
#include "coordinator/group/modern/reconcile.h"
#include "coordinator/runtime/partitioner.h"

namespace castellan::group::share {

namespace {

// Whether partitions have got their state since the targets were made.
bool has_unassigned(const Edit& edit) {
  const ModernGroup& group = edit.group();
  if (group.assignment_epoch < group.header.epoch || group.soft.metadata_revision == edit.metadata.revision())
    return false;
  std::set<Unit> assigned;
  for (const auto& [id, target] : group.targets) assigned.insert(target->begin(), target->end());
  for (const auto& [id, topic] : group.shared_topics) {
    if (!group.is_subscribed_to(topic.name) || edit.metadata.topic_id(topic.name) != id) continue;
    for (const int32_t partition : topic.initialized)
      if (!assigned.contains({id, partition})) return true;
  }
  return false;
}

}  // namespace

Result<void> check(const wire::ShareGroupHeartbeatRequest& request) {
  constexpr size_t member_id_length_max = 36;
  if (runtime::java_string_length(request.member_id) > member_id_length_max)
    return fail(ErrorCode::INVALID_REQUEST, "MemberId has more than {} characters.", member_id_length_max);
  TRY_VOID(check_beat(GroupType::SHARE, request.group_id, beat_of(request)));
  if (request.member_epoch == joining_epoch &&
      (!request.subscribed_topic_names || request.subscribed_topic_names->empty()))
    return fail(ErrorCode::INVALID_REQUEST, "A member that joins has to give SubscribedTopicNames.");
  return {};
}

Result<wire::ShareGroupHeartbeatResponse> heartbeat(Edit& edit, MemberHeartbeat beat,
                                                    const wire::ShareGroupHeartbeatRequest& request) {
  beat.owned.emplace();
  TRY(const MemberPointer before, admit(edit, beat));
  MemberMetadata profile = beat.applied_to(before->profile);
  if (request.subscribed_topic_names) profile.topics = sorted_set(*request.subscribed_topic_names);
  const bool resubscribed = profile.topics != before->profile.topics;
  update_profile(edit, beat.member_id, profile);
  refresh_epoch(edit, resubscribed || has_unassigned(edit));
  if (is_assignment_due(edit)) set_targets(edit, assign_simple(edit.group(), edit.metadata));
  TRY_VOID(reconcile(edit, beat, resubscribed));
  return respond_with_partitions<wire::ShareGroupHeartbeatResponse>(edit, beat, *before,
                                                                    request.subscribed_topic_names.has_value());
}

}  // namespace castellan::group::share
