// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The part of a shard that serves consumer, share and streams groups. Their rules are functions of an Edit
// (group/consumer, group/share, group/streams); here an edit is opened and stored, its response is sent, and members
// are timed.
//
// Owner: Shard, on whose state, writes and timers it works. Pure; one thread.

#pragma once

#include "coordinator/group/modern/membership.h"
#include "coordinator/group/shard.h"

namespace castellan::group {

class ModernGroups {
 public:
  ModernGroups(Shard& shard, const Metadata& metadata) : shard_(shard), metadata_(metadata) {}

  // False: the request is for a classic group, or for offsets.
  bool serve(const Request& request);
  // Starts those timers of its members that are not running.
  void take_up(const ModernGroup& group);
  void on_timeout(const TimerKey& timer);

  // modern_share_state.cc
  void on_intent_recorded(const std::string& group, ErrorCode error);
  void on_share_state(const ShareStateChange& done);
  void on_topics_deleted(const TopicsDeleted& deleted);
  void forget_deleted_share_groups();
  void resign();

 private:
  // A group has one change of its share state in flight at most: a deletion must not overtake an initialization.
  struct InFlightChange {
    ShareStateChange change;
    std::optional<Shard::SendReply> reply;
    std::vector<Request> deferred;
  };

  // GROUP_ID_NOT_FOUND. With `creates` also of a group that does not exist, or a classic one that may change its type.
  Result<Edit> open(const std::string& id, GroupType type, bool creates);
  Edit edit_of(const ModernGroup& group) const { return {{shard_.configuration_, metadata_, shard_.now_}, group}; }
  // These end the edit.
  void store(Edit& edit);
  void store_after_leaving(Edit& edit);
  Shard::Operation operation_of(Edit& edit);

  void follow_member(const ModernGroup& group, const std::string& id, const Member* before, const Member* after);
  void renew_session(const ModernGroup& group, const std::string& id);
  template <class Response, class Heartbeat>
  void on_heartbeat(const Request& request, const Heartbeat& body, GroupType type);
  Result<void> leave(Edit& edit, const MemberHeartbeat& beat);

  // modern_classic_members.cc
  void on_classic(Edit edit, const Request& request, const wire::JoinGroupRequest& body);
  void on_classic(const Edit& edit, const Request& request, const wire::SyncGroupRequest& body);
  void on_classic(Edit edit, const Request& request, const wire::HeartbeatRequest& body);
  void on_classic(Edit edit, const Request& request, const wire::LeaveGroupRequest& body);
  void expect_join(const ModernGroup& group, const std::string& id);
  // Ends the edit when the group can become a classic one.
  bool store_as_classic(Edit& edit, bool rebalances);

  // modern_share_state.cc
  bool serve_share_state(const Request& request);
  template <class Response, class Body>
  void change_offsets(const Request& request, const Body& body, bool creates);
  bool delete_share_state(const Request& request, const DeleteGroup& body);
  bool defer(const std::string& group, const Request& request);
  // Ends the edit.
  void store_intent(Edit& edit, ShareStateChange change, std::optional<Shard::SendReply> reply);

  Shard& shard_;
  const Metadata& metadata_;
  std::map<std::string, InFlightChange> in_flight_;
  std::set<std::string> share_groups_;  // may also name groups that have been deleted
};

}  // namespace castellan::group
