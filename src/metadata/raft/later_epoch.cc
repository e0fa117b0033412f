// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A replica can be in a later epoch than the leader, and stay there for ever: it stood in a voter set whose record was lost with the
// disk of the only other voter, and so does whoever asked it for a leader. Epochs do not go back, its pre-votes move nobody, and
// the leader does not ask it, since it is no voter there. So the leader goes to it: it stands in an epoch after that one. It needs no
// pre-votes, since a majority follows it, and its log is ahead of theirs: that is over when they have answered once.
//
// A request of a later epoch alone moves no leader, as with Apache Kafka (which a pre-vote moves instead, whoever asks).
//
// Nor does a replica whose log is ahead of the leader's. Either a later leader exists, or this one has lost its history. Its lower epoch
// is then what keeps that replica from following it.
//
// A voter shows its later epoch in the response to BeginQuorumEpoch. If it was restored from a later copy than the majority, it would
// win an ordinary election, and undo all that this leader has committed. So a leader with a live majority stands again at once.
// A leader that has started on an empty volume does not: that voter may have the only copy of the metadata.

#include <algorithm>

#include "common/base/check.h"
#include "common/base/planted_fault.h"
#include "metadata/raft/core.h"
#include "metadata/raft/rebuild_advice.h"

namespace castellan::raft {

void Core::on_fetch_ahead(const FetchRequest& request) {
  const ReplicaKey replica = request.replica;
  auto* leader = std::get_if<Leader>(&role_);
  if (!leader || replica.id.value < 0 || !can_be(request.epoch) || !stands()) return;
  const bool has_later_records = request.at > log_.last() && !planted(Fault::empty_leader_takes_over);
  auto& ahead = has_later_records ? leader->ahead_with_later_records : leader->ahead;
  const bool is_new = !ahead || now_.monotonic - ahead->last_fetch > 2 * config_.fetch_timeout;
  if (is_new) ahead = Leader::Ahead{.replica = replica, .since = now_.monotonic};
  if (ahead->replica != replica) return;
  ahead->last_fetch = now_.monotonic;
  if (now_.monotonic - ahead->since < config_.fetch_timeout) return;
  if (!has_later_records) return stand_after(request.epoch);
  ahead.reset();
  warn(fmt::format("node {} has metadata up to offset {} in epoch {}, which this leader of epoch {} lacks, and does not follow it. This controller may run on an "
                   "empty volume or an old copy. {}",
                   replica.id, request.at.offset, request.at.epoch, epoch_, rebuild_advice));
}

void Core::on_begin_quorum_epoch_response(NodeId from, const ResponseHead& head) {
  const auto* leader = std::get_if<Leader>(&role_);
  if (leader && committed_at_start_.value > 0 && high_watermark_ && stands() && head.error_top == ErrorCode::NONE && head.epoch > epoch_ && can_be(head.epoch)) {
    const auto never_fetched = leader->progress.silent_since(MonotonicTime{INT64_MIN});
    const size_t silent = leader->progress.silent_since(now_.monotonic + -config_.fetch_timeout).size();
    const bool has_majority = voters().size() - silent >= voters().majority();
    if (has_majority && std::ranges::find(never_fetched, from) != never_fetched.end()) return stand_after(head.epoch);
  }
  // The response only updates the epoch. A voter that knows the leader shows that by its Fetch.
  on_response_head(from, head);
}

void Core::stand_after(Epoch epoch) {
  CHECK(is_leader() && epoch > epoch_, "{} of epoch {} cannot pass over epoch {}", name_of(role_), epoch_, epoch);
  enter(epoch + 1, Candidate{.tally = Tally(voters(), self()), .election_deadline = now_.monotonic + random_election_timeout()}, true);
  high_watermark_.reset();
}

}  // namespace castellan::raft
