// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// `can-stop`: whether each partition and the quorum stay writable without some nodes.

#include <thread>

#include "protocol/wire/messages/describe_quorum_request.h"
#include "protocol/wire/messages/describe_quorum_response.h"
#include "tools/balance/commands.h"

namespace castellan::cli::balancer {

namespace {

constexpr int64_t max_voter_lag_ms = 5000;
// A voter fetches twice a second.
constexpr std::chrono::seconds voter_wait{2};

struct Voters {
  Ids all;
  std::map<int32_t, int64_t> caught_up_at;  // only of those that were caught up recently
};

Result<Voters> describe_voters(Admin& admin) {
  wire::DescribeQuorumRequest request;
  request.topics.emplace_back().topic_name = metadata_topic_name;
  request.topics.front().partitions.emplace_back();
  const auto code_of = [](const wire::DescribeQuorumResponse& response) {
    return response.topics.empty() ? response.error_code : first_code(response.topics.front().partitions);
  };
  TRY(const auto response,
      admin.ask<wire::DescribeQuorumResponse>("describeMetadataQuorum", Route::controller(), request, code_of));
  TRY_VOID(outcome(code_of(response)));
  if (response.topics.empty()) return fail(ErrorCode::UNKNOWN_SERVER_ERROR, "DescribeQuorum returned no partition");
  const auto& described = response.topics.front().partitions.front().current_voters;
  int64_t now = 0;  // on the leader's clock
  for (const auto& voter : described) now = std::max(now, voter.last_fetch_timestamp);
  Voters voters;
  for (const auto& voter : described) {
    voters.all.push_back(voter.replica_id);
    if (voter.last_caught_up_timestamp >= now - max_voter_lag_ms)
      voters.caught_up_at[voter.replica_id] = voter.last_caught_up_timestamp;
  }
  return voters;
}

// A voter that has just stopped still looks caught up. So only one that has caught up again since `before` counts.
Result<void> check_quorum(Session& session, const Voters& before, Names& reasons) {
  if (balance::without(before.all, session.brokers) == before.all) return {};
  for (const auto deadline = client::Deadline::in(voter_wait);;) {
    TRY(const Voters voters, describe_voters(session.admin()));
    const size_t majority = voters.all.size() / 2 + 1;
    const size_t remaining = std::ranges::count_if(voters.caught_up_at, [&](const auto& voter) {
      const auto earlier = before.caught_up_at.find(voter.first);
      return !balance::contains(session.brokers, voter.first) &&
             (earlier == before.caught_up_at.end() || earlier->second != voter.second);
    });
    if (remaining >= majority) return {};
    if (deadline.over()) {
      reasons.push_back(
          fmt::format("The quorum needs {} of its {} voters, but only {} that are caught up would remain.", majority,
                      voters.all.size(), remaining));
      return {};
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
  }
}

Result<Names> reasons_to_wait(Session& session) {
  TRY(const Voters voters, session.is_offline() ? Voters() : describe_voters(session.admin()));
  TRY(const Survey survey, survey_cluster(session));
  TRY_VOID(check_brokers_exist(balance::without(session.brokers, voters.all), survey.model));
  // A broker that has crashed stays in the ISR until its session expires. The survey has found it silent.
  Ids absent = session.brokers;
  for (const balance::Broker& broker : survey.model.brokers) {
    if (broker.fenced) absent.push_back(broker.id);
  }
  Names unsafe;
  for (const balance::Partition& partition : survey.model.partitions) {
    if (balance::without(partition.isr, session.brokers) == partition.isr) continue;
    const auto needed = std::min<int64_t>(survey.model.topics[partition.topic].min_isr, std::ssize(partition.replicas));
    if (std::ssize(balance::without(partition.isr, absent)) < std::max<int64_t>(needed, 1))
      unsafe.push_back(survey.model.name_of(partition));
  }
  Names reasons = survey.describe_hidden_topics();
  if (!unsafe.empty()) {
    reasons.push_back(
        fmt::format("{}: Fewer in-sync replicas than min.insync.replicas would remain.", balance::first_names(unsafe)));
  }
  TRY_VOID(check_quorum(session, voters, reasons));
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
