// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A member of a group whose coordinator assigns the partitions: the consumer (KIP-848), share (KIP-932) and streams
// (KIP-1071) protocols. One thread.

#pragma once

#include "sim/workloads/group_member.h"

namespace castellan::sim::cluster {

class HeartbeatMember final : public GroupMember {
 public:
  enum class Protocol : uint8_t { consumer, share, streams };
  HeartbeatMember(Clients& clients, Protocol protocol, std::string group, int number);

 private:
  void restart();
  void heartbeat();
  void send_consumer_heartbeat();
  void send_share_heartbeat();
  void send_streams_heartbeat();
  // `assigned` is nothing if the assignment has not changed.
  void on_response(ErrorCode error, int32_t epoch, std::optional<std::vector<int32_t>> assigned);

  const Protocol protocol_;
  std::optional<std::string> instance_id_;
  std::optional<std::string> assignor_;
  std::string member_id_;
  int32_t epoch_ = 0;  // negative: it is leaving
};

}  // namespace castellan::sim::cluster
