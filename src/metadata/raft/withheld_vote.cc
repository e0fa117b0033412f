// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The warnings of a voter that does not vote although Raft's own rules would let it. Each text is constant while its
// cause lasts, so Core::warn logs it once a minute.
//
// Raft's own refusals need no warning: after them this voter or another candidate can win.

#include <fmt/ranges.h>

#include "metadata/raft/core.h"

namespace castellan::raft {
namespace {

constexpr std::string_view recovery_advice =
    "If no majority can vote any more, stop all nodes, and run `castellan quorum recover --config FILE --yes` on one "
    "controller. If `castellan quorum compare DIR...` finds a longer log on any node, add --from DIR";

}  // namespace

void Core::warn_of_withheld_vote(LogPosition candidate) {
  const auto* follower = std::get_if<Follower>(&role_);
  // It would refuse in any case, and is catching up.
  if (follower && follower->has_fetched && now_.monotonic < follower->fetch_deadline) return;
  if (!has_what_was_promised()) return warn_of_missing_records();
  std::vector<NodeId> awaited;
  for (const auto& [id, voter] : voters()) {
    const auto heard = heard_ends_.find(id);
    if (id != config_.id && (heard == heard_ends_.end() || candidate < heard->second)) awaited.push_back(id);
  }
  if (awaited.empty()) return;
  warn(fmt::format(
      "this node does not vote: it has started with an empty metadata log, so it may have lost records that only voter "
      "{0} has. Start voter {0}. {1}",
      fmt::join(awaited, " or "), recovery_advice));
}

void Core::warn_of_missing_records() {
  if (has_what_was_promised() || !config_.can_become_voter) return;
  warn(fmt::format(
      "this node does not vote: its metadata log ends at offset {} in epoch {}, and lacks records that it has "
      "acknowledged. It votes again when it has fetched them from a leader. Start the other voters. {}",
      log_.end, log_.last_epoch(), recovery_advice));
}

void Core::warn_of_other_voter_key(ReplicaKey expected) {
  if (expected.id != config_.id) {
    return warn(fmt::format(
        "this node does not vote in place of another voter, which a candidate expects at the address of node {}. Start "
        "that voter at the address that the voter set has for it. {}",
        config_.id, recovery_advice));
  }
  warn(
      fmt::format("this node does not vote: the voter set has another directory id for node {} than {}. Start the "
                  "other voters, and "
                  "replace the entry with `kafka-metadata-quorum.sh remove-controller` and `add-controller`. {}",
                  config_.id, config_.directory, recovery_advice));
}

}  // namespace castellan::raft
