// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The next step from the present voters to those that an operator wants (doc/reference/tools/quorum.md). It depends
// only on what the quorum says now, so a command can be repeated after any interruption. Pure.

#pragma once

#include <string>
#include <vector>

#include "common/base/ids.h"

namespace castellan::cli {

struct QuorumMember {
  int32_t id = -1;
  Uuid directory;
  bool is_running = false;  // It has fetched while the tool was watching.
  bool has_caught_up = false;
};

struct QuorumMembers {
  int32_t leader = -1;
  std::vector<QuorumMember> voters;
  std::vector<QuorumMember> observers;

  // Returns a sentence such as "The quorum has 3 voters (1, 2, 3), and tolerates 1 failure."
  std::string tolerance_text() const;
};

enum class VoterIntent : uint8_t { add, remove, replace, transfer_leadership };

struct VoterStep {
  enum class Kind : uint8_t { done, add, remove, transfer_leadership, wait, refuse };

  Kind kind = Kind::done;
  QuorumMember member;  // of a change
  std::string text;     // for the other kinds
};

VoterStep next_voter_step(const QuorumMembers& quorum, VoterIntent intent, int32_t id);
// Makes the members as they are after a change.
void apply_voter_step(QuorumMembers& quorum, const VoterStep& step);

}  // namespace castellan::cli
