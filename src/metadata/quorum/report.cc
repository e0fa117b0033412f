// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/quorum/report.h"

#include <algorithm>

#include "metadata/quorum/own_address.h"
#include "metadata/quorum/raft_loop.h"

namespace castellan::quorum {

namespace {

std::string state_of(const raft::Role& role, bool is_voter, bool has_voted) {
  if (std::holds_alternative<raft::Follower>(role) && !is_voter) return "observer";
  std::string word(raft::name_of(role));
  word[0] = static_cast<char>(word[0] - 'A' + 'a');
  const bool tells_of_its_vote = std::holds_alternative<raft::Unattached>(role) || std::holds_alternative<raft::Prospective>(role);
  return tells_of_its_vote && has_voted ? word + "-voted" : word;
}

// Returns whether this replica cannot lead alone, and knows a node that could help it to find a leader.
bool needs_other_nodes(const raft::Core& core, const raft::Config& config, std::span<const raft::Endpoint> own_addresses) {
  if (core.voters().is_only_voter(core.self()) && core.has_what_was_promised()) return false;
  // `castellan quorum drop-metadata` leaves no voters, but the leader.
  if (core.leader().value_or(config.id) != config.id) return true;
  const auto is_other_voter = [&](const auto& voter) { return voter.first != config.id; };
  const auto is_other_address = [&](const raft::Endpoint& address) { return !is_own_address(address, own_addresses); };
  return std::ranges::any_of(core.voters(), is_other_voter) || std::ranges::any_of(config.bootstrap_servers, is_other_address);
}

}  // namespace

void MetadataNode::report(std::function<void(QuorumReport)> done) { raft_->post_report(std::move(done)); }

void RaftLoop::post_report(std::function<void(QuorumReport)> done) {
  surroundings_.raft.post([this, done = std::move(done)] {
    QuorumReport report;
    if (!core_) return done(std::move(report));
    const auto election = core_->election_state();
    report.state = state_of(core_->role(), core_->is_voter(), election.voted.has_value());
    report.leader = core_->leader().value_or(no_node);
    // A leader was elected by its own vote too.
    if (const auto voted = core_->is_leader() ? std::optional(core_->self()) : election.voted) {
      report.voted_for = voted->id;
      report.voted_directory = voted->directory;
    }
    report.epoch = core_->epoch();
    report.high_watermark = core_->high_watermark().value_or(Offset{-1});
    report.log_start = core_->log().start;
    report.log_end = core_->log().end;
    report.log_end_epoch = core_->log().last_epoch();
    report.voters = core_->voters().size();
    for (const auto& [id, voter] : core_->voters()) report.voter_listeners[id] = voter.endpoints;
    report.needs_other_nodes = needs_other_nodes(*core_, core_config_, own_addresses_);
    report.ignores_static_voters = core_->ignores_static_voters();
    report.changes_voters = core_->changes_voters();
    if (const auto* leader = std::get_if<raft::Leader>(&core_->role())) {
      report.observers = leader->progress.observer_count();
      const Now time = now();
      for (const auto& voter : leader->progress.describe_voters(report.log_end, time)) {
        auto& silence = report.voter_silences[voter.key.id];
        if (voter.last_fetch_ms >= 0) silence = std::chrono::milliseconds(std::max<int64_t>(time.wall.milliseconds - voter.last_fetch_ms, 0));
      }
    }
    report.waiting_bytes = core_->waiting_bytes();
    report.appended_per_second = appended_.per_second(now().monotonic);
    report.fetched_per_second = fetched_.per_second(now().monotonic);
    report.commits = commit_latency_.read(now().monotonic);
    report.elections = election_latency_.read(now().monotonic);
    done(std::move(report));
  });
}

}  // namespace castellan::quorum
