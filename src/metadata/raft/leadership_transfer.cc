// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A leader resigns on an operator's request, and names the voter that stands first (doc/internals/protocols/quorum.md).

#include "metadata/raft/core.h"

namespace castellan::raft {

// The successor has the whole log, so no voter refuses its vote. The leader keeps no state: the caller tries again.
void Core::transfer_leadership(uint64_t token, NodeId successor) {
  const auto answer = [&](ErrorCode error, std::string message) {
    reply(token, VoterChangeResponse{.head = {.error_top = error}, .message = std::move(message)});
  };
  if (!voters().find(successor))
    return answer(ErrorCode::VOTER_NOT_FOUND, fmt::format("Node {} is not a voter.", successor));
  if (successor == config_.id) return answer(ErrorCode::NONE, "");
  if (!high_watermark_ || !voter_change_under_way().empty())
    return answer(ErrorCode::REQUEST_TIMED_OUT, "An election or a voter change is not committed yet. Try again.");
  const Progress& progress = std::get<Leader>(role_).progress;
  // A follower's fetch waits here for at most that time.
  const MonotonicTime recently{now_.monotonic.nanoseconds - (2 * config_.fetch_max_wait).count()};
  if (progress.end_of(successor) != log_.end || std::ranges::contains(progress.silent_since(recently), successor)) {
    return answer(ErrorCode::REQUEST_TIMED_OUT,
                  fmt::format("Voter {} has not caught up with the leader. Try again.", successor));
  }
  answer(ErrorCode::NONE, "");
  become_resigned();
  std::ranges::stable_partition(std::get<Resigned>(role_).preferred_successors,
                                [successor](const ReplicaKey& key) { return key.id == successor; });
}

}  // namespace castellan::raft
