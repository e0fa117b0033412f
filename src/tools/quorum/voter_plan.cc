// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/quorum/voter_plan.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <ranges>

namespace castellan::cli {

namespace {

using StepKind = VoterStep::Kind;

template <class... Arguments>
VoterStep step_saying(StepKind kind, fmt::format_string<Arguments...> format, Arguments&&... arguments) {
  return {.kind = kind, .text = fmt::format(format, std::forward<Arguments>(arguments)...)};
}

// Negative if the voters that run are no majority.
int64_t tolerated_failures(const std::vector<QuorumMember>& voters) {
  return std::ranges::count_if(voters, &QuorumMember::is_running) - (std::ssize(voters) / 2 + 1);
}

std::string stopped_ids(const std::vector<QuorumMember>& voters) {
  auto stopped = voters | std::views::filter(std::not_fn(&QuorumMember::is_running));
  return fmt::format("{}", fmt::join(stopped | std::views::transform(&QuorumMember::id), ", "));
}

VoterStep removal_of(const QuorumMembers& quorum, const QuorumMember& voter) {
  if (quorum.voters.size() == 1)
    return step_saying(StepKind::refuse, "Node {} is the only voter. Add another one first.", voter.id);
  VoterStep step{StepKind::remove, voter};
  QuorumMembers after = quorum;
  apply_voter_step(after, step);
  if (tolerated_failures(after.voters) >= 0) return step;
  return step_saying(StepKind::refuse,
                     "Without voter {}, the quorum would have no majority, because these voters do not run: {}. Start "
                     "or remove them first.",
                     voter.id, stopped_ids(after.voters));
}

// `voter` is the present one with that id, or null.
VoterStep step_towards_voter(const QuorumMembers& quorum, VoterIntent intent, int32_t id, const QuorumMember* voter) {
  std::vector<QuorumMember> candidates = quorum.observers;
  std::erase_if(candidates, [id](const QuorumMember& one) { return one.id != id || !one.is_running; });
  const bool has_running_voter = voter != nullptr && voter->is_running;
  if (candidates.size() + (has_running_voter ? 1 : 0) > 1)
    return step_saying(StepKind::refuse, "Several nodes run with node.id={}. Stop all but one.", id);
  if (has_running_voter)
    return step_saying(StepKind::done, "Node {} is a voter with directory id {}.", id, voter->directory);
  if (candidates.empty()) {
    return step_saying(StepKind::wait,
                       "Node {} does not fetch the metadata log. Start it. A new disk is formatted with "
                       "--no-initial-controllers.",
                       id);
  }
  if (voter != nullptr && intent == VoterIntent::add) {
    return step_saying(StepKind::refuse,
                       "Node {0} is a voter with directory id {1}, but runs with directory id {2}. If its old disk is "
                       "gone, run: castellan quorum replace {0}",
                       id, voter->directory, candidates.front().directory);
  }
  if (!candidates.front().has_caught_up)
    return step_saying(StepKind::wait, "Node {} has not caught up with the leader yet.", id);
  // A node id is in the voters once, so the old one goes first.
  return voter != nullptr ? removal_of(quorum, *voter) : VoterStep{StepKind::add, candidates.front()};
}

}  // namespace

std::string QuorumMembers::tolerance_text() const {
  const int64_t tolerated = tolerated_failures(voters);
  const std::string stopped = stopped_ids(voters);
  std::vector<int32_t> ids(std::from_range, voters | std::views::transform(&QuorumMember::id));
  std::ranges::sort(ids);
  return fmt::format("The quorum has {} voter{} ({}), and tolerates {} {}failure{}.{}", ids.size(),
                     ids.size() == 1 ? "" : "s", fmt::join(ids, ", "), tolerated > 0 ? std::to_string(tolerated) : "no",
                     stopped.empty() ? "" : "further ", tolerated > 1 ? "s" : "",
                     stopped.empty() ? "" : fmt::format(" Not running: {}.", stopped));
}

VoterStep next_voter_step(const QuorumMembers& quorum, VoterIntent intent, int32_t id) {
  const auto found = std::ranges::find(quorum.voters, id, &QuorumMember::id);
  const QuorumMember* voter = found == quorum.voters.end() ? nullptr : &*found;
  if (intent == VoterIntent::transfer_leadership) {
    if (voter == nullptr) return step_saying(StepKind::refuse, "Node {} is not a voter, so it cannot lead.", id);
    if (quorum.leader == id) return step_saying(StepKind::done, "Node {} is the leader.", id);
    if (voter->is_running && voter->has_caught_up) return {StepKind::transfer_leadership, *voter};
    return step_saying(StepKind::wait, "Voter {} {}.", id,
                       voter->is_running ? "has not caught up yet" : "does not run");
  }
  if (std::ranges::contains(quorum.voters, Uuid{}, &QuorumMember::directory)) {
    return step_saying(StepKind::refuse,
                       "The voters are those of controller.quorum.voters, so no command can change them. First run: "
                       "castellan features upgrade --feature kraft.version=1");
  }
  if (intent != VoterIntent::remove) return step_towards_voter(quorum, intent, id, voter);
  return voter != nullptr ? removal_of(quorum, *voter) : step_saying(StepKind::done, "Node {} is not a voter.", id);
}

void apply_voter_step(QuorumMembers& quorum, const VoterStep& step) {
  const auto is_member = [&step](const QuorumMember& one) {
    return one.id == step.member.id && one.directory == step.member.directory;
  };
  if (step.kind == StepKind::transfer_leadership) quorum.leader = step.member.id;
  if (step.kind == StepKind::remove) std::erase_if(quorum.voters, is_member);
  if (step.kind != StepKind::add) return;
  std::erase_if(quorum.observers, is_member);
  quorum.voters.push_back(step.member);
}

}  // namespace castellan::cli
