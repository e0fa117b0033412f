// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// `can-stop`: whether each partition and the quorum stay writable without some nodes.

#include "client/admin/nodes.h"
#include "tools/balance/commands.h"

namespace castellan::cli::balancer {

namespace {

Result<Names> reasons_to_wait(Session& session) {
  TRY(const Voters voters, session.is_offline() ? Voters() : describe_voters(session.admin()));
  TRY(const Survey survey, survey_cluster(session));
  Ids voter_ids;
  for (const Voter& voter : voters) voter_ids.push_back(voter.id);
  TRY_VOID(check_brokers_exist(balance::without(session.brokers, voter_ids), survey.model));
  // A broker that has crashed stays in the ISR until its session expires. The survey has found it silent.
  Ids absent = session.brokers;
  for (const balance::Broker& broker : survey.model.brokers) {
    if (broker.fenced) absent.push_back(broker.id);
  }
  Names unsafe;
  for (const balance::Partition& partition : survey.model.partitions) {
    if (!balance::has_any(partition.isr, session.brokers)) continue;
    const auto needed = std::min<int64_t>(survey.model.topics[partition.topic].min_isr, std::ssize(partition.replicas));
    if (std::ssize(balance::without(partition.isr, absent)) < std::max<int64_t>(needed, 1))
      unsafe.push_back(survey.model.name_of(partition));
  }
  Names reasons = survey.describe_hidden_topics();
  if (!unsafe.empty()) {
    reasons.push_back(
        fmt::format("{}: Fewer in-sync replicas than min.insync.replicas would remain.", balance::first_names(unsafe)));
  }
  if (!balance::has_any(voter_ids, session.brokers)) return reasons;
  TRY(const RemainingVoters quorum, count_remaining_voters(session.admin(), voters, session.brokers));
  if (!quorum.are_enough()) {
    reasons.push_back(fmt::format("The quorum needs {} of its {} voters, but only {} that are caught up would remain.",
                                  quorum.majority(), quorum.voters, quorum.remaining));
  }
  return reasons;
}

}  // namespace

Result<void> can_stop(Session& session) {
  for (;;) {
    TRY(const Names reasons, reasons_to_wait(session));
    if (reasons.empty()) break;
    if (!session.parsed.has("--timeout") || session.is_offline()) return refuse_for(reasons);
    if (session.is_progress_due()) session.show_progress("Waiting. " + reasons.front());
    TRY_VOID(session.pause(fmt::format("{}", fmt::join(reasons, "\n"))));
  }
  session.say(fmt::format("It is safe to stop {}.", ids_text(session.brokers)));
  return {};
}

}  // namespace castellan::cli::balancer
