// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/group/modern/offset_rules.h"

#include "coordinator/group/streams/topology.h"

namespace castellan::group {

ErrorCode check_member_epoch(const ModernGroup& group, const std::string& member_id, int32_t epoch) {
  const MemberPointer member = group.member(member_id);
  if (!member) return ErrorCode::UNKNOWN_MEMBER_ID;
  if (epoch == member->progress.epoch) return ErrorCode::NONE;
  return member->profile.classic ? ErrorCode::ILLEGAL_GENERATION : ErrorCode::STALE_MEMBER_EPOCH;
}

ErrorCode check_committer(const ModernGroup& group, const wire::OffsetCommitRequest& commit) {
  const int32_t epoch = commit.generation_id_or_member_epoch;
  const ErrorCode error = check_member_epoch(group, commit.member_id, epoch);
  const MemberPointer member = group.member(commit.member_id);
  if (!member || epoch >= member->progress.epoch) return error;
  for (const auto& topic : commit.topics) {
    if (group.topology && !group.topology->readers.contains(topic.name)) return error;
    const Uuid source = group.topology ? group.topology->readers.at(topic.name) : topic.topic_id;
    for (const auto& partition : topic.partitions) {
      const Unit* held = member->progress.held({source, partition.partition_index});
      if (!held || epoch < held->epoch) return error;
    }
  }
  return ErrorCode::NONE;
}

}  // namespace castellan::group
