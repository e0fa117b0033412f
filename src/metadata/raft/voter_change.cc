// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Adding, removing and updating voters (KIP-853): one change at a time, each a Voters record, in force from its append.
// What is waiting for is answered at once with REQUEST_TIMED_OUT where Kafka does so: the caller tries again.

#include <algorithm>

#include "common/base/check.h"
#include "common/base/planted_fault.h"
#include "metadata/raft/core.h"

namespace castellan::raft {
namespace {

VoterChangeResponse refusal(ErrorCode error, std::string message) {
  return {.head = {.error_top = error}, .message = std::move(message)};
}

}  // namespace

// There is one change at a time, and the node that it is about may never answer: its address may be behind a firewall. One that is there answers within
// milliseconds. So after a moment the change makes room for that of another node, and is asked for again.
void Core::give_way(ReplicaKey to) {
  if (!voter_change_ || voter_change_->offset || voter_change_->voter.key == to || now_.monotonic - voter_change_->begun < config_.request_timeout / 8) return;
  connections_.back_off(voter_change_->voter.key.id, now_.monotonic + config_.retry_backoff);
  finish_voter_change(ErrorCode::REQUEST_TIMED_OUT, "The node has not answered yet, and another voter change came first. Try again.");
}

// What stands in the way of any change, in Kafka's order; the parts that depend on the request come between.
std::optional<Error> Core::voter_change_obstacle(const RequestHead& head) const {
  if (head.cluster_id && *head.cluster_id != config_.cluster_id) {
    return Error{ErrorCode::INCONSISTENT_CLUSTER_ID,
                 fmt::format("Cluster id {} of the request is not that of this cluster, {}.", *head.cluster_id, config_.cluster_id)};
  }
  return std::nullopt;
}

// For a request that only the leader accepts: where to send it instead.
std::string Core::who_leads() const {
  if (is_leader()) return fmt::format("Node {} is shutting down. Try again when the quorum has elected another leader.", config_.id);
  const auto known = leader();
  if (!known || *known == config_.id) return fmt::format("Node {} is not the leader and knows none in epoch {}. Try again.", config_.id, epoch_);
  const Endpoints endpoints = leader_endpoints();
  const auto found = endpoints.find(config_.default_listener);
  const std::string address = found == endpoints.end() ? "" : fmt::format(" at {}:{}", found->second.host, found->second.port);
  return fmt::format("Node {} is not the leader. Send the request to the leader, node {}{}.", config_.id, *known, address);
}

// A Voters record that waits for its write is not in the history yet.
const VoterSet* Core::settled_voters() const {
  const auto set = voters_.last();
  const bool one_waits = std::ranges::any_of(waiting_, [](const Waiting& waiting) { return waiting.control && waiting.control->voters; });
  return set && high_watermark_ && set->offset < *high_watermark_ && !one_waits ? &set->value : nullptr;
}

// For describe; empty when there is none.
std::string Core::voter_change_under_way() const {
  if (voter_change_) {
    constexpr std::array words{"Adding", "Removing", "Updating", "kraft.version becomes 1 and the voters' set enters the log"};
    const auto kind = static_cast<size_t>(voter_change_->kind);
    std::string text = words[kind];
    if (voter_change_->kind != VoterChange::Kind::upgrade) text += fmt::format(" voter {}", voter_change_->voter.key);
    if (!voter_change_->offset) return text + ": it is being asked";
    return text + fmt::format(": the record at offset {} is not committed", *voter_change_->offset);
  }
  if (kraft_version() < 1 || settled_voters() || !voters_.last()) return "";
  return fmt::format("The voter set at offset {} is not committed", voters_.last()->offset);
}

void Core::on_add_voter(uint64_t token, const AddVoterRequest& request) {
  if (auto obstacle = voter_change_obstacle(request.head)) return reply(token, refusal(obstacle->code, obstacle->message));
  if (const ErrorCode error = leader_request_error(std::nullopt); error != ErrorCode::NONE) return reply(token, refusal(error, who_leads()));
  const ReplicaKey key = request.voter.key;
  if (request.transfers_leadership) return transfer_leadership(token, key.id);
  if (key.id.value < 0 || !key.has_directory()) {
    return reply(token, refusal(ErrorCode::INVALID_REQUEST, fmt::format("Voter {} is not a node id with a directory id.", key)));
  }
  if (!request.voter.endpoints.contains(config_.default_listener)) {
    return reply(token, refusal(ErrorCode::INVALID_REQUEST, fmt::format("Voter {} has no endpoint for the listener {}.", key, config_.default_listener)));
  }
  const bool hurried = planted(Fault::two_voter_changes);
  check_voter_change();  // one whose time is over is not in the way
  give_way(key);
  if (voter_change_ && !hurried) return reply(token, refusal(ErrorCode::REQUEST_TIMED_OUT, "Another voter change is under way. Try again."));
  if (!high_watermark_) return reply(token, refusal(ErrorCode::REQUEST_TIMED_OUT, "The leader does not know yet what is committed. Try again."));
  if (kraft_version() < 1) {
    return reply(token, refusal(ErrorCode::UNSUPPORTED_VERSION, fmt::format("The cluster has kraft.version {}; voters can be added from 1 on.", kraft_version())));
  }
  const VoterSet* set = hurried ? &voters() : settled_voters();
  if (!set) return reply(token, refusal(ErrorCode::REQUEST_TIMED_OUT, "The latest voter set is not committed yet. Try again."));
  if (set->find(key.id)) {
    return reply(token, refusal(ErrorCode::DUPLICATE_VOTER, fmt::format("The voter id for {} is already in the set of voters.", key)));
  }
  probe_voter({.kind = VoterChange::Kind::add, .token = token, .voter = request.voter, .ack_when_committed = request.ack_when_committed, .author = request.author});
}

void Core::on_remove_voter(uint64_t token, const RemoveVoterRequest& request) {
  if (auto obstacle = voter_change_obstacle(request.head)) return reply(token, refusal(obstacle->code, obstacle->message));
  if (const ErrorCode error = leader_request_error(std::nullopt); error != ErrorCode::NONE) return reply(token, refusal(error, who_leads()));
  if (request.voter.id.value < 0 || !request.voter.has_directory()) {
    return reply(token, refusal(ErrorCode::INVALID_REQUEST, fmt::format("Voter {} is not a node id with a directory id.", request.voter)));
  }
  const bool hurried = planted(Fault::two_voter_changes);
  check_voter_change();  // one whose time is over is not in the way
  give_way(request.voter);
  if (voter_change_ && !hurried) return reply(token, refusal(ErrorCode::REQUEST_TIMED_OUT, "Another voter change is under way. Try again."));
  if (!high_watermark_) return reply(token, refusal(ErrorCode::REQUEST_TIMED_OUT, "The leader does not know yet what is committed. Try again."));
  if (kraft_version() < 1) {
    return reply(token, refusal(ErrorCode::UNSUPPORTED_VERSION, fmt::format("The cluster has kraft.version {}; voters can be removed from 1 on.", kraft_version())));
  }
  const VoterSet* set = hurried ? &voters() : settled_voters();
  if (!set) return reply(token, refusal(ErrorCode::REQUEST_TIMED_OUT, "The latest voter set is not committed yet. Try again."));
  auto changed = set->without(request.voter);
  if (!changed) {
    return reply(token, refusal(ErrorCode::VOTER_NOT_FOUND, fmt::format("Cannot remove voter {} from the set of voters.", request.voter)));
  }
  // Their majority commits the removal. When it is not there the leader could only resign, and nobody be elected until it is back.
  const auto silent = std::get<Leader>(role_).progress.silent_in(*changed, now_.monotonic);
  if (changed->size() - silent.size() < changed->majority()) {
    return reply(token, refusal(ErrorCode::REQUEST_TIMED_OUT,
                                fmt::format("Without voter {} no majority would be left: not heard of lately: {}. Start or remove those first.", request.voter,
                                            fmt::join(silent, ", "))));
  }
  voter_change_ = VoterChange{.kind = VoterChange::Kind::remove, .token = token, .voter = {.key = request.voter}, .deadline = now_.monotonic + config_.request_timeout};
  voter_change_->offset = next_offset();
  propose_control({.voters = std::move(changed), .author = request.author});
}

void Core::on_update_voter(uint64_t token, const std::string& listener, const UpdateVoterRequest& request) {
  const auto answer = [&](ErrorCode error) {
    VoterChangeResponse response{.head = response_head(listener)};
    response.head.error_top = error;
    reply(token, std::move(response));
  };
  if (voter_change_obstacle(request.head)) return answer(ErrorCode::INCONSISTENT_CLUSTER_ID);
  if (const ErrorCode error = leader_request_error(request.epoch); error != ErrorCode::NONE) return answer(error);
  const Voter& voter = request.voter;
  if (voter.key.id.value < 0 || !voter.key.has_directory()) return answer(ErrorCode::INVALID_REQUEST);
  if (voter.kraft_version.min < 0 || voter.kraft_version.max < voter.kraft_version.min) return answer(ErrorCode::INVALID_REQUEST);
  check_voter_change();
  give_way(voter.key);
  if (voter_change_ || !high_watermark_) return answer(ErrorCode::REQUEST_TIMED_OUT);
  if (!voter.endpoints.contains(config_.default_listener)) return answer(ErrorCode::INVALID_REQUEST);
  // The leader's own entry changes at the start of its epoch, never so. Without voters in the log the id alone says whose it is.
  const bool own = voter.key == self() || (kraft_version() < 1 && voter.key.id == config_.id);
  if (own) return answer(ErrorCode::INVALID_REQUEST);
  // What no answer from that address could change.
  if (!voter.kraft_version.contains(kraft_version())) return answer(ErrorCode::INVALID_REQUEST);
  const VoterSet* set = kraft_version() < 1 ? &voters() : settled_voters();  // static voters have no directories
  if (set && !set->contains(voter.key)) return answer(ErrorCode::VOTER_NOT_FOUND);
  probe_voter({.kind = VoterChange::Kind::update, .token = token, .listener = listener, .voter = voter});
}

// An address enters the voter set only after it has answered, over a connection of its own.
void Core::probe_voter(VoterChange change) {
  const NodeId id = change.voter.key.id;
  change.begun = now_.monotonic;
  change.deadline = now_.monotonic + config_.request_timeout;
  if (planted(Fault::voter_not_probed)) {
    voter_change_ = std::move(change);
    return on_api_versions_response(id, {.error = ErrorCode::NONE, .kraft_version = kraft_versions});
  }
  if (!connections_.ready(id, now_.monotonic)) return answer_voter_change(change, ErrorCode::REQUEST_TIMED_OUT, "The node to ask is busy. Try again.");
  change.probe = send(id, change.voter.endpoints.at(config_.default_listener), ApiVersionsRequest{}, true);
  voter_change_ = std::move(change);
}

void Core::on_api_versions_response(NodeId from, const ApiVersionsResponse& response) {
  if (!is_leader() || !voter_change_ || voter_change_->offset || voter_change_->voter.key.id != from) return;
  VoterChange& change = *voter_change_;
  const Endpoint& address = change.voter.endpoints.at(config_.default_listener);
  if (response.error != ErrorCode::NONE) {
    connections_.back_off(from, now_.monotonic + config_.retry_backoff);
    return finish_voter_change(ErrorCode::REQUEST_TIMED_OUT, fmt::format("{}:{} did not answer.", address.host, address.port));
  }
  if (!response.kraft_version || !response.kraft_version->contains(kraft_version())) {
    return finish_voter_change(ErrorCode::INVALID_REQUEST, fmt::format("{}:{} does not support kraft.version {}.", address.host, address.port, kraft_version()));
  }
  auto& leader = std::get<Leader>(role_);
  std::optional<VoterSet> changed;
  if (change.kind == VoterChange::Kind::add) {
    if (!leader.progress.observer_caught_up(change.voter.key, now_.monotonic)) {
      return finish_voter_change(ErrorCode::REQUEST_TIMED_OUT, fmt::format("Voter {} has not caught up with the leader. Try again.", change.voter.key));
    }
    change.voter.kraft_version = *response.kraft_version;
    changed = voters().with(change.voter);
  } else {
    if (*response.kraft_version != change.voter.kraft_version) return finish_voter_change(ErrorCode::INVALID_REQUEST, "");
    if (kraft_version() < 1) {
      // Kept in memory, for the day of the upgrade.
      auto told = leader.told_voters ? leader.told_voters->with_update_of_node(change.voter) : std::nullopt;
      if (!told) return finish_voter_change(ErrorCode::VOTER_NOT_FOUND, "");
      leader.told_voters = std::move(told);
      leader.progress.heard_from(change.voter.key, now_.monotonic);
      return finish_voter_change(ErrorCode::NONE, "");
    }
    const VoterSet* set = settled_voters();
    if (!set) return finish_voter_change(ErrorCode::REQUEST_TIMED_OUT, "");
    changed = set->with_update(change.voter);
    if (!changed) return finish_voter_change(ErrorCode::VOTER_NOT_FOUND, "");
    leader.progress.heard_from(change.voter.key, now_.monotonic);
  }
  CHECK(changed.has_value(), "voter {} became a member while its change was pending", change.voter.key);
  change.offset = next_offset();
  if (change.kind == VoterChange::Kind::update || !change.ack_when_committed) {
    answer_voter_change(change, ErrorCode::NONE, "");
  }
  propose_control({.voters = std::move(changed), .author = change.author});
}

// The records are proposed before the answer, so what the upper layer proposes after it lies behind them and commits after them.
void Core::on_upgrade_kraft_version(const UpgradeKRaftVersion& upgrade) {
  const auto answer = [&](ErrorCode error, std::string message) { actions_.push_back(KRaftVersionAnswer{upgrade.token, error, std::move(message)}); };
  const auto* leader = std::get_if<Leader>(&role_);
  if (!leader || upgrade.epoch != epoch_ || shutting_down_) return answer(ErrorCode::NOT_CONTROLLER, fmt::format("Node {} does not lead in epoch {}.", config_.id, upgrade.epoch));
  const bool under_way = voter_change_ && voter_change_->kind == VoterChange::Kind::upgrade;
  if (upgrade.level == kraft_version() || (under_way && upgrade.level == 1)) return answer(ErrorCode::NONE, "");
  const auto refuse = [&](std::string_view why) {
    answer(ErrorCode::INVALID_UPDATE_VERSION, fmt::format("Invalid update version {} for feature kraft.version. {}", upgrade.level, why));
  };
  if (upgrade.level != 1 || kraft_version() > upgrade.level || under_way) return refuse(fmt::format("It is {}, and can only be raised to 1.", kraft_version()));
  give_way({});
  if (voter_change_) return refuse("A voter change is under way. Try again.");
  if (!high_watermark_) return refuse("The leader does not know yet what is committed. Try again.");
  CHECK(leader->told_voters && leader->told_voters->size() == voters().size(), "a leader with kraft.version 0 does not know its voters");
  for (const auto& [id, voter] : *leader->told_voters) {
    if (!voter.key.has_directory()) {
      return refuse(fmt::format("Voter {} has not told its directory id and listeners to the leader yet. Is it running? Try again.", id));
    }
  }
  if (!leader->told_voters->all_support(upgrade.level)) return refuse("Not all voters support it.");
  if (upgrade.validate_only) return answer(ErrorCode::NONE, "");
  // Nobody waits for it here; but it is a change, and there is one at a time.
  voter_change_ = VoterChange{.kind = VoterChange::Kind::upgrade, .answered = true, .deadline = MonotonicTime::never()};
  voter_change_->offset = next_offset() + 1;
  propose_control({.kraft_version = upgrade.level, .voters = leader->told_voters});
  answer(ErrorCode::NONE, "");
}

void Core::answer_voter_change(VoterChange& change, ErrorCode error, std::string message) {
  if (std::exchange(change.answered, true)) return;
  VoterChangeResponse response{.message = std::move(message)};
  if (change.kind == VoterChange::Kind::update) response.head = response_head(change.listener);
  response.head.error_top = error;
  reply(change.token, std::move(response));
}

void Core::finish_voter_change(ErrorCode error, std::string message) {
  if (!voter_change_) return;
  answer_voter_change(*voter_change_, error, std::move(message));
  voter_change_.reset();
}

void Core::check_voter_change() {
  auto* leader = std::get_if<Leader>(&role_);
  if (!leader) return;
  if (voter_change_ && voter_change_->offset && high_watermark_ && *high_watermark_ > *voter_change_->offset) {
    finish_voter_change(ErrorCode::NONE, "");
  } else if (voter_change_ && now_.monotonic >= voter_change_->deadline) {
    // The record, if there is one, stays and may yet be committed.
    const bool appended = voter_change_->offset.has_value();
    finish_voter_change(ErrorCode::REQUEST_TIMED_OUT,
                        appended ? "The change is in the log but a majority has not confirmed it in time. It may still take effect: describe the quorum."
                                 : "The node did not answer in time.");
  }
  // Removed, perhaps in an earlier epoch, and that is committed now.
  if (!is_voter() && settled_voters() && !planted(Fault::removed_leader_stays)) leader->resign_requested = true;
}

}  // namespace castellan::raft
