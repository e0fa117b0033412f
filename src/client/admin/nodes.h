// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The voters and the registrations of a cluster, as the tools that remove nodes need them. They block.

#pragma once

#include "client/admin/admin.h"
#include "common/base/uuid.h"

namespace castellan::client::admin {

struct Voter {
  int32_t id = 0;
  Uuid directory;
  io::Endpoint address;
  int64_t caught_up_at = -1;  // on the leader's clock; -1 unless that was in the last five seconds
};
using Voters = std::vector<Voter>;

Result<Voters> describe_voters(Admin& admin);

struct RemainingVoters {
  size_t voters = 0;
  size_t remaining = 0;

  size_t majority() const { return voters / 2 + 1; }
  bool are_enough() const { return remaining >= majority(); }
};

// Counts the live voters without `leaving`. A voter that has just stopped still looks caught up, so only one counts
// that has caught up again since `before`. It waits for two seconds at most.
Result<RemainingVoters> count_remaining_voters(Admin& admin, const Voters& before, const Ids& leaving);

// A broker that is not registered is no error.
Result<void> unregister_broker(Admin& admin, int32_t id);

}  // namespace castellan::client::admin
