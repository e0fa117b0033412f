// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/controller/unclean_recovery.h"

#include "metadata/controller/heartbeats.h"
#include "metadata/controller/lost_epochs.h"
#include "metadata/image/apply.h"

namespace castellan::controller {

namespace {

// One heartbeat may decide thousands of partitions, and the controller must not stall on its log.
constexpr size_t max_recovery_notes = 20;

std::string candidate_text(const Candidate& candidate) {
  switch (candidate.state) {
    case Candidate::State::absent: return candidate.is_unregistered ? "is unregistered" : "is unavailable";
    case Candidate::State::pending: return "has not reported yet";
    case Candidate::State::silent: return "cannot report";
    case Candidate::State::replaced: return "has lost its folder";
    case Candidate::State::reported: break;
  }
  return fmt::format("ends at offset {} in epoch {}{}{}", candidate.log.end.offset, candidate.log.end.last_epoch,
                     candidate.log.history.is_incomplete ? " and has lost records" : "",
                     candidate.is_damaged ? " and is damaged" : "");
}

std::string verdict_text(const Verdict& verdict) {
  switch (verdict.action) {
    case Verdict::Action::elect: return fmt::format("elects broker {}", verdict.broker);
    case Verdict::Action::wait_until_timeout: return fmt::format("waits for broker {} until a timeout", verdict.broker);
    case Verdict::Action::wait: return fmt::format("waits for broker {}", verdict.broker);
    case Verdict::Action::wait_for_operator: break;
  }
  return fmt::format("waits for an operator, because broker {} may have committed records that the best log lacks",
                     verdict.broker);
}

NodeId last_leader_of(const PartitionState& partition) {
  if (!has_no_complete_replica(partition)) return no_node;
  const NodeIds& last = partition.isr.empty() ? partition.last_known_elr : partition.isr;
  return last.size() == 1 && image::contains(partition.replicas, last.front()) ? last.front() : no_node;
}

DirectoryId assigned_directory(const PartitionState& partition, NodeId replica) {
  for (size_t i = 0; i < partition.directories.size(); ++i) {
    if (partition.replicas[i] == replica) return partition.directories[i];
  }
  return directory_migrating;
}

bool can_be_elected(const Candidate& candidate, const PartitionState& partition, const PartitionRules& rules,
                    RecoveryMode mode) {
  if (candidate.state == Candidate::State::absent) return false;
  if (candidate.state != Candidate::State::replaced || assigned_directory(partition, candidate.id) != directory_lost)
    return rules.acceptable_leader(candidate.id);
  // Its broker has resigned, because the folder is gone from a directory that had it. Consumers of an only replica
  // must not get an empty log because of such a mistake.
  return (partition.replicas.size() > 1 || mode != RecoveryMode::safe) && rules.acceptable_broker(candidate.id);
}

}  // namespace

std::vector<wire::LogReport> UncleanRecovery::on_heartbeat(const Image& image, const image::BrokerRegistration& broker,
                                                           const std::optional<std::vector<wire::LogReport>>& reports) {
  can_report_[broker.id] = reports.has_value();
  if (!reports) return {};
  std::vector<wire::LogReport> current;
  for (const wire::LogReport& report : *reports) {
    const PartitionKey key{report.partition.topic, report.partition.index};
    const image::Partition* partition = image.topics.partition(key);
    if (!partition || partition->leader() != no_node || partition->leader_epoch().value != report.leader_epoch ||
        !image::contains(partition->replicas(), broker.id))
      continue;
    current.push_back(report);
    if (has_lost_epoch(report)) continue;
    partitions_[key].reports.insert_or_assign(broker.id, Report{broker.epoch, report});
  }
  return current;
}

bool UncleanRecovery::can_report(NodeId broker) const {
  const auto found = can_report_.find(broker);
  return found != can_report_.end() && found->second;
}

void UncleanRecovery::on_restart(NodeId broker) {
  for (auto& [key, known] : partitions_) {
    // The same verdict is logged again, because its reason may be another one.
    if (known.reports.erase(broker) > 0) known.verdict = {};
  }
}

void UncleanRecovery::on_assignment(const PartitionKey& key, NodeId broker, bool is_replaced) {
  Leaderless& known = partitions_[key];
  known.is_due = true;
  if (is_replaced && !image::contains(known.replaced, broker)) known.replaced.push_back(broker);
}

Candidate UncleanRecovery::candidate(const Context& context, const Leaderless& known, const PartitionState& partition,
                                     NodeId id) const {
  using enum Candidate::State;
  const image::BrokerRegistration* broker = context.image.cluster.broker(id);
  if (!broker) return {.id = id, .state = absent, .is_unregistered = true};
  if (can_report_.contains(id) && !can_report(id))
    return {.id = id, .state = image::contains(known.replaced, id) ? replaced : silent};
  const bool has_session = context.heartbeats->has_session(id, broker->epoch, context.now.monotonic);
  const auto found = known.reports.find(id);
  if (found == known.reports.end() || found->second.broker_epoch != broker->epoch ||
      found->second.log.leader_epoch != partition.leader_epoch.value)
    return {.id = id, .state = has_session ? pending : absent};
  const wire::LogReport& log = found->second.log;
  if (log.condition == wire::LogCondition::replaced) return {.id = id, .state = replaced};
  if (log.condition == wire::LogCondition::offline) return {.id = id, .state = absent};
  // Without an online directory, the broker is about to assign the replica to one, or to report that this has failed.
  if (!broker->has_online_directory(assigned_directory(partition, id)))
    return {.id = id, .state = absent, .is_expected = has_session};
  return {.id = id,
          .state = reported,
          .log = {log.end, log.history},
          .is_damaged = log.condition == wire::LogCondition::damaged};
}

Verdict UncleanRecovery::choose_leader(const Context& context, const image::Topic& topic, const PartitionKey& key,
                                       const PartitionState& partition, const PartitionRules& rules,
                                       RecoveryMode mode) {
  Leaderless& known = partitions_[key];
  Comparison comparison{.last_leader = last_leader_of(partition),
                        .leader_epoch = partition.leader_epoch.value,
                        .mode = mode,
                        .waited = known.waited,
                        .timeout = timeout_};
  for (const NodeId id : partition.replicas) {
    Candidate& added = comparison.candidates.emplace_back(candidate(context, known, partition, id));
    added.is_electable = can_be_elected(added, partition, rules, mode);
    const image::BrokerRegistration* broker = context.image.cluster.broker(id);
    added.is_restarting = broker && context.heartbeats->presence(*broker) == Heartbeats::Presence::restarted;
    added.is_in_unverified_elr = has_unverified_elr(partition) && image::contains(partition.elr, id);
    added.is_down = !broker || !context.heartbeats->has_session(id, broker->epoch, context.now.monotonic);
    added.is_expected |= broker && context.heartbeats->is_expected(id, context.now.monotonic);
  }
  const Verdict verdict = compare_logs(comparison);
  if (std::exchange(known.verdict, verdict) != verdict) note(topic.name, key.partition, comparison, verdict);
  known.is_due = verdict.action == Verdict::Action::wait_until_timeout;
  if (!known.is_due) known.waited = {};
  return verdict;
}

void UncleanRecovery::note(std::string_view topic, int32_t index, const Comparison& comparison,
                           const Verdict& verdict) {
  const auto chosen = std::ranges::find(comparison.candidates, verdict.broker, &Candidate::id);
  if (chosen == comparison.candidates.end()) return;
  const bool elects = verdict.action == Verdict::Action::elect;
  const bool elects_empty = elects && chosen->state == Candidate::State::replaced;
  if (elects_empty) ++empty_elections_;
  if (comparison.candidates.size() == 1 && !elects_empty) return;
  if (notes_.size() == max_recovery_notes) {
    ++omitted_notes_;
    return;
  }
  const bool is_clean =
      elects ? verdict.is_clean : std::ranges::any_of(comparison.candidates, &Candidate::is_in_unverified_elr);
  std::string text = fmt::format("{} of {}-{} {}{}", is_clean ? "Comparison of the logs" : "Unclean recovery", topic,
                                 index, verdict_text(verdict), elects_empty ? ", which has no records" : "");
  const char* separator = ":";
  for (const Candidate& each : comparison.candidates) {
    text += fmt::format("{} replica {} {}{}", std::exchange(separator, ";"), each.id, candidate_text(each),
                        each.is_restarting ? ", and its broker is restarting" : "");
  }
  if (verdict.refutes_elr)
    text += ". A member of the ELR lacks committed records. Check that its disk keeps what it has synced";
  // A member of the ELR that runs is about to report, or to be unfenced.
  const bool is_brief = is_clean && !chosen->is_down;
  if ((verdict.action == Verdict::Action::wait && !is_brief) || verdict.action == Verdict::Action::wait_for_operator) {
    text += fmt::format(
        ". To continue without the records that only broker {} has, run kafka-leader-election.sh "
        "--election-type unclean --topic {} --partition {}",
        verdict.broker, topic, index);
  }
  notes_.push_back(std::move(text));
}

bool UncleanRecovery::expects_report(const Context& context, const PartitionKey& key) const {
  const PartitionState partition = context.image.topics.partition(key)->state();
  const auto found = partitions_.find(key);
  const Leaderless nothing;
  const Leaderless& known = found == partitions_.end() ? nothing : found->second;
  return std::ranges::any_of(partition.replicas, [&](NodeId id) {
    return candidate(context, known, partition, id).state == Candidate::State::pending;
  });
}

std::vector<PartitionKey> UncleanRecovery::tick(const Image& image) {
  std::erase_if(partitions_, [&](const auto& entry) { return !image.topics.leaderless.contains(entry.first); });
  std::vector<PartitionKey> due;
  for (auto& [key, known] : partitions_) {
    if (!std::exchange(known.is_due, false)) continue;
    known.waited += check_interval;
    due.push_back(key);
  }
  return due;
}

void UncleanRecovery::explain(ControllerResult& result) {
  if (const size_t omitted = std::exchange(omitted_notes_, 0); omitted > 0)
    notes_.push_back(fmt::format("Comparison of the logs has decided on {} more partition(s)", omitted));
  std::ranges::move(std::exchange(notes_, {}), std::back_inserter(result.notes));
  result.empty_elections = std::exchange(empty_elections_, 0);
}

std::optional<MetadataRecord> change_or_recover_partition(const Context& context, const image::Topic& topic,
                                                          const PartitionKey& key, const PartitionState& now,
                                                          const PartitionTarget& target, const PartitionRules& rules,
                                                          bool is_forced) {
  auto record = change_partition(key, now, target, rules);
  const auto* change = record ? &std::get<wire::PartitionChangeRecord>(record->message) : nullptr;
  if (change ? change->leader >= 0 || (change->leader != no_node.value && now.leader != no_node)
             : now.leader != no_node)
    return record;
  const PartitionState leaderless = change ? image::merge(now, *change) : now;
  const RecoveryMode mode = is_forced                                       ? RecoveryMode::forced
                            : unclean_election_enabled(context, topic.name) ? RecoveryMode::unclean
                                                                            : RecoveryMode::safe;
  if (mode == RecoveryMode::safe && !has_no_complete_replica(leaderless) && !has_unverified_elr(leaderless))
    return record;
  const Verdict verdict = context.unclean_recovery->choose_leader(context, topic, key, leaderless, rules, mode);
  if (verdict.action != Verdict::Action::elect) return record;
  PartitionTarget recovered = target;
  recovered.recovered_leader = verdict.broker;
  recovered.is_recovery_clean = verdict.is_clean;
  if (verdict.refutes_elr) recovered.unclean_shutdown = leaderless.elr;
  // No controller of Apache Kafka withdraws a resignation. So this tells the broker to create an empty log.
  if (assigned_directory(leaderless, recovered.recovered_leader) == directory_lost) {
    recovered.directories[recovered.recovered_leader] = directory_unassigned;
    recovered.recovery = image::LeaderRecoveryState::RECOVERING;
  }
  return change_partition(key, now, std::move(recovered), rules);
}

}  // namespace castellan::controller
