// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A member of a classic group, static or dynamic. Each instance of it has another list of assignors. One thread.

#pragma once

#include "sim/workloads/group_member.h"

namespace castellan::wire {
struct JoinGroupResponse;
}

namespace castellan::sim::cluster {

class ClassicMember final : public GroupMember {
 public:
  ClassicMember(Clients& clients, std::string group, int number);

 private:
  void restart();
  void join();
  void sync(const wire::JoinGroupResponse& joined);
  void heartbeat();
  void leave();
  void on_error(ErrorCode error);

  std::optional<std::string> instance_id_;
  std::vector<std::string> assignors_;
  std::string member_id_;
  int32_t generation_ = -1;
};

}  // namespace castellan::sim::cluster
