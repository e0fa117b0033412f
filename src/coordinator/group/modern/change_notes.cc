// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/group/modern/change_notes.h"

#include "coordinator/group/notes.h"

namespace castellan::group {
namespace {

std::string subscription_text(const MemberMetadata& profile) {
  std::vector<std::string> parts;
  if (!profile.expression.empty()) parts.push_back("regex " + log_word(profile.expression));
  for (const std::string& topic : profile.topics) parts.push_back(log_word(topic));
  return fmt::format("[{}]", first_of(parts, 10));
}

// Empty if nothing has changed that is worth a line.
std::string member_event(const Member& before, const Member& after) {
  const MemberMetadata &was = before.profile, &is = after.profile;
  if (was.topics != is.topics || was.expression != is.expression)
    return "changed its subscription to " + subscription_text(is);
  if (was.assignor != is.assignor) return "changed its assignor to " + log_word(is.assignor.value_or(""));
  if (before.progress.epoch != away_epoch && after.progress.epoch == away_epoch)
    return "left temporarily and keeps its assignment";
  return was == is ? "" : "changed its metadata";
}

}  // namespace

std::string describe_member_change(const std::string& id, const Member* before, const Member* after,
                                   const std::string& removal) {
  if (!after) return fmt::format("{} {}", member_text(id, before->profile), removal);
  const MemberMetadata& profile = after->profile;
  if (!before) {
    const bool subscribes = !profile.topics.empty() || !profile.expression.empty();
    return fmt::format("{} joined{}", member_text(id, profile),
                       subscribes ? " with subscription " + subscription_text(profile) : "");
  }
  const std::string event = member_event(*before, *after);
  return event.empty() ? event : fmt::format("{} {}", member_text(id, profile), event);
}

std::string rebalance_reason(const ModernGroup& before, const ModernGroup& after,
                             const std::vector<std::string>& member_changes) {
  if (!member_changes.empty()) return first_of(member_changes, 3);
  if (!before.matches.same_version(after.matches)) return "the topics that match a subscribed regex changed";
  if (before.header.metadata_hash != after.header.metadata_hash)
    return "a subscribed topic was created or deleted, or its partitions or their racks changed";
  if (after.type == GroupType::STREAMS) return "the topology or the assignment settings changed";
  return after.type == GroupType::SHARE ? "share partitions were initialized or reset"
                                        : "the topics that match a subscribed regex changed";
}

}  // namespace castellan::group
