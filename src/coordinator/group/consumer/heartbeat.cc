// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/group/consumer/heartbeat.h"

#include <fmt/ranges.h>

#include "coordinator/group/consumer/expressions.h"
#include "coordinator/group/modern/assignors.h"
#include "coordinator/group/modern/reconcile.h"

namespace castellan::group::consumer {

Result<void> check(const wire::ConsumerGroupHeartbeatRequest& request, const Configuration& configuration) {
  TRY_VOID(check_beat(GroupType::CONSUMER, request.group_id, beat_of(request)));
  if (request.member_epoch == joining_epoch) {
    if (!request.topic_partitions || !request.topic_partitions->empty())
      return fail(ErrorCode::INVALID_REQUEST, "A member that joins has to give an empty list of TopicPartitions.");
    if (!request.subscribed_topic_names && !request.subscribed_topic_regex)
      return fail(ErrorCode::INVALID_REQUEST,
                  "A member that joins has to give SubscribedTopicNames or SubscribedTopicRegex.");
  }
  if (request.server_assignor && !std::ranges::contains(configuration.assignors, *request.server_assignor))
    return fail(ErrorCode::UNSUPPORTED_ASSIGNOR, "ServerAssignor {} is not supported. Supported assignors: {}.",
                *request.server_assignor, fmt::join(configuration.assignors, ", "));
  return {};
}

const std::string& assignor_of(const ModernGroup& group, const Configuration& configuration) {
  return *std::ranges::max_element(configuration.assignors, {}, [&](const std::string& name) {
    const int32_t* votes = group.index.assignors.find(name);
    return votes ? *votes : 0;
  });
}

void assign_when_due(Edit& edit) {
  if (!is_assignment_due(edit)) return;
  const auto assign = assignor_of(edit.group(), edit.configuration) == "range" ? assign_range : assign_uniform;
  set_targets(edit, assign(edit.group(), edit.metadata));
}

Result<void> advance(Edit& edit, const MemberHeartbeat& beat, const MemberMetadata& before,
                     const MemberMetadata& profile) {
  const ModernGroup& group = edit.group();
  const bool other_topics = profile.topics != before.topics;
  const bool other_expression = profile.expression != before.expression;
  const bool is_matched = profile.expression.empty() || group.matches.contains(profile.expression);
  if (other_expression && !is_matched) {
    TRY_VOID(check_expression(profile.expression));
  }
  const std::string& assignor = assignor_of(group, edit.configuration);
  update_profile(edit, beat.member_id, profile);
  refresh_epoch(edit,
                other_topics || (other_expression && is_matched) || assignor != assignor_of(group, edit.configuration));
  assign_when_due(edit);
  TRY_VOID(reconcile(edit, beat, other_topics || other_expression));
  // As in Apache Kafka, what an expression matches counts from the next heartbeat. Even when a new one matches nothing,
  // others may have to take what the old one did.
  if (match_expressions(edit, beat.rights) || (other_expression && !is_matched && !before.expression.empty()))
    refresh_epoch(edit, true);
  return {};
}

Result<wire::ConsumerGroupHeartbeatResponse> heartbeat(Edit& edit, MemberHeartbeat beat,
                                                       const wire::ConsumerGroupHeartbeatRequest& request) {
  if (request.topic_partitions) beat.owned = from_topics(*request.topic_partitions);
  TRY(const MemberPointer before, admit(edit, beat));
  MemberMetadata profile = beat.applied_to(before->profile);
  if (request.subscribed_topic_names) profile.topics = sorted_set(*request.subscribed_topic_names);
  if (request.subscribed_topic_regex) profile.expression = *request.subscribed_topic_regex;
  if (request.server_assignor) profile.assignor = request.server_assignor;
  profile.classic.reset();
  TRY_VOID(advance(edit, beat, before->profile, profile));
  const bool said_all = beat.rebalance_timeout_ms != -1 && beat.owned &&
                        (request.subscribed_topic_names || request.subscribed_topic_regex);
  return respond_with_partitions<wire::ConsumerGroupHeartbeatResponse>(edit, beat, *before, said_all);
}

}  // namespace castellan::group::consumer
