// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The two hooks of an upgrade that scales. Both find the leaving nodes in the cluster's metadata, so they need not know
// the previous size. scale_up.cc has the part for new brokers.

#include <ostream>
#include <ranges>

#include "client/admin/nodes.h"
#include "client/admin/topics.h"
#include "protocol/wire/messages/describe_cluster_request.h"
#include "protocol/wire/messages/describe_cluster_response.h"
#include "protocol/wire/messages/remove_raft_voter_request.h"
#include "protocol/wire/messages/remove_raft_voter_response.h"
#include "protocol/wire/messages/unregister_controller_request.h"
#include "protocol/wire/messages/unregister_controller_response.h"
#include "tools/balance/commands.h"
#include "tools/doctor/compatibility.h"
#include "tools/doctor/hosts.h"
#include "tools/pod/commands.h"

namespace castellan::cli::pod {
namespace {

using client::admin::Admin;
using client::admin::Route;
using client::admin::Voter;

constexpr int64_t ids_per_stateful_set = 1000;  // other ids belong to nodes that the chart does not manage
constexpr auto refusal = ErrorCode::POLICY_VIOLATION;

struct Survey {
  std::string cluster_id;
  std::map<int32_t, bool> leaving_brokers;  // whether each is fenced
  std::map<int32_t, size_t> replicas;       // the count for the leaving brokers that have any
  // The largest replication factor of each of their topics that has more replicas than brokers remain.
  std::map<std::string, size_t> too_wide;
  std::vector<Voter> voters;
  std::vector<Voter> leaving_voters;
};

bool is_leaving(int32_t id, int64_t first_id, int64_t remaining) {
  return id >= first_id + remaining && id < first_id + ids_per_stateful_set;
}

Result<void> survey_brokers(Admin& admin, const Parsed& parsed, Survey& survey) {
  const auto leaves = [&](int32_t id) {
    return is_leaving(id, parsed.integer("first-broker-id", 0), parsed.integer("brokers", 0));
  };
  const wire::DescribeClusterRequest request{.include_fenced_brokers = true};
  TRY(const auto cluster, admin.ask<wire::DescribeClusterResponse>("describeCluster", Route::broker(), request));
  TRY_VOID(client::outcome(cluster.error_code, cluster.error_message));
  survey.cluster_id = cluster.cluster_id;
  for (const auto& broker : cluster.brokers) {
    if (leaves(broker.broker_id)) survey.leaving_brokers[broker.broker_id] = broker.is_fenced;
  }
  TRY(const auto topics, all_topics(admin));
  TRY(const auto running, list_reassignments(admin));
  for (const auto& [name, topic] : topics.by_name) {
    for (const auto& [index, partition] : topic.partitions) {
      // A partition that is being reassigned lists its old and its new replicas.
      const auto move = running.find({name, index});
      const size_t factor = move == running.end() ? partition.replicas.size()
                                                  : move->second.replicas.size() - move->second.removing.size();
      for (const int32_t replica : partition.replicas) {
        if (!leaves(replica)) continue;
        ++survey.replicas[replica];
        if (std::cmp_greater(factor, parsed.integer("brokers", 0)))
          survey.too_wide[name] = std::max(survey.too_wide[name], factor);
      }
    }
  }
  return {};
}

Result<void> survey_voters(Admin& admin, const Parsed& parsed, Survey& survey) {
  TRY(survey.voters, describe_voters(admin));
  std::ranges::copy_if(survey.voters, std::back_inserter(survey.leaving_voters),
                       [&](const Voter& voter) { return is_leaving(voter.id, 0, parsed.integer("controllers", 0)); });
  return {};
}

Result<Survey> survey_cluster(Admin& admin, const Parsed& parsed) {
  Survey survey;
  auto done = survey_brokers(admin, parsed, survey);
  if (done) done = survey_voters(admin, parsed, survey);
  if (done) return survey;
  return fail(done.error(), "{}", admin.trouble().empty() ? done.error().message : admin.trouble());
}

// An upgrade that repairs a broken cluster must not depend on that cluster.
Result<void> without_cluster(const Error& why, const Parsed& parsed, Environment& environment) {
  const auto exists = [](const std::string& pod) { return doctor::look_up_host(pod).has_value(); };
  if (parsed.has("shrinks") || std::ranges::any_of(parsed.values("next-pod"), exists))
    return fail(refusal, "The scale-down is refused, because the cluster cannot be checked: {}", why.message);
  environment.out << fmt::format("The cluster does not respond ({}). No pod is known to be removed.\n", why.message);
  return {};
}

std::string how_to_lower_replication(const Survey& survey, const Parsed& parsed) {
  std::vector<std::string> topics;
  topics.reserve(survey.too_wide.size());
  for (const auto& [name, replicas] : survey.too_wide) topics.push_back(fmt::format("{} ({})", name, replicas));
  return fmt::format(
      "Only {} brokers would remain, but the replication factor of these topics is higher: {}.\n"
      "Keep the brokers, or lower the replication factor as doc/operations/kubernetes.md describes.",
      parsed.integer("brokers", 0), doctor::some_of(topics));
}

std::string how_to_move_replicas(const Survey& survey, const Parsed& parsed) {
  std::string text;
  for (const auto& [broker, count] : survey.replicas)
    text += fmt::format("Broker {} still holds {} replicas.\n", broker, count);
  if (!survey.too_wide.empty()) return text + how_to_lower_replication(survey, parsed);
  return text +
         fmt::format(
             "Move them, then upgrade again:\n  castellan balance drain --brokers {} --bootstrap-server HOST:PORT",
             fmt::join(std::views::keys(survey.replicas), ","));
}

// A running controller would add itself to the voters again.
Result<void> remove_voter(Admin& admin, const Voter& voter, const std::string& cluster_id) {
  const client::ClusterOptions& options = admin.options();
  if (client::Connection::open(voter.address, options.client_id, client::Deadline::in(std::chrono::seconds(2)),
                               options.make_transport))
    return fail(ErrorCode::REQUEST_TIMED_OUT, "controller {} still runs", voter.id);
  const wire::RemoveRaftVoterRequest request{
      .cluster_id = cluster_id, .voter_id = voter.id, .voter_directory_id = voter.directory};
  TRY(const auto removed, admin.ask<wire::RemoveRaftVoterResponse>("removeRaftVoter", Route::controller(), request));
  TRY_VOID(client::outcome(removed.error_code, removed.error_message));
  // An older metadata.version refuses this. The registration that then remains does not affect the quorum.
  const wire::UnregisterControllerRequest unregister{.controller_id = voter.id};
  [[maybe_unused]] const auto response =
      admin.ask<wire::UnregisterControllerResponse>("unregisterController", Route::controller(), unregister);
  return {};
}

Result<void> remove_leaving_nodes(Admin& admin, const Survey& survey, Environment& environment) {
  for (const Voter& voter : survey.leaving_voters) {
    TRY_VOID(remove_voter(admin, voter, survey.cluster_id));
    environment.out << fmt::format("Removed controller {} from the voters.", voter.id) << std::endl;
  }
  for (const auto& [id, fenced] : survey.leaving_brokers) {
    if (survey.replicas.contains(id)) continue;
    if (!fenced) return fail(ErrorCode::REQUEST_TIMED_OUT, "broker {} still runs", id);
    TRY_VOID(unregister_broker(admin, id));
    environment.out << fmt::format("Unregistered broker {}.", id) << std::endl;
  }
  return {};
}

Result<void> check_remaining_voters(Admin& admin, const Survey& survey) {
  if (survey.leaving_voters.empty()) return {};
  client::admin::Ids leaving;
  for (const Voter& voter : survey.leaving_voters) leaving.push_back(voter.id);
  TRY(const auto quorum, count_remaining_voters(admin, survey.voters, leaving));
  if (quorum.are_enough()) return {};
  return fail(refusal,
              "The scale-down is refused. The quorum has {} voters and needs {} of them, but only {} that are in sync "
              "would remain. Remove fewer controllers at a time, and start those that are down.",
              quorum.voters, quorum.majority(), quorum.remaining);
}

// Also brokers without replicas are drained, because their cordon keeps new topics off them until the pods are gone.
Result<void> drain_leaving_brokers(const Admin& admin, const Survey& survey, const Parsed& parsed,
                                   Environment& environment) {
  const std::string brokers = fmt::format("{}", fmt::join(std::views::keys(survey.leaving_brokers), ","));
  const auto drained =
      balancer::run_for_chart({"drain", "--brokers", brokers, "--timeout", parsed.find("balance-timeout").value_or("")},
                              admin.options(), environment);
  if (drained) return {};
  return fail(refusal,
              "The scale-down is refused, because brokers {} are not empty.\n{}\nUpgrade again to continue. To keep "
              "these brokers, run `castellan balance undrain --brokers {}`.",
              brokers, drained.error().message, brokers);
}

}  // namespace

Result<void> check_scale(const Parsed& parsed, Environment& environment) {
  TRY(auto options, connection_of(parsed, *parsed.find("bootstrap-server")));
  Admin admin(std::move(options));
  auto survey = survey_cluster(admin, parsed);
  if (!survey) return without_cluster(survey.error(), parsed, environment);
  if (parsed.has("balance-timeout") && !survey->leaving_brokers.empty() && survey->too_wide.empty()) {
    TRY_VOID(check_remaining_voters(admin, *survey));
    TRY_VOID(drain_leaving_brokers(admin, *survey, parsed, environment));
    TRY(survey, survey_cluster(admin, parsed));
  }
  if (!survey->replicas.empty())
    return fail(refusal, "The scale-down is refused.\n{}", how_to_move_replicas(*survey, parsed));
  TRY_VOID(check_remaining_voters(admin, *survey));
  environment.out << "No node that would be removed is still needed.\n";
  return {};
}

Result<void> finish_scale(const Parsed& parsed, Environment& environment) {
  TRY(auto options, connection_of(parsed, *parsed.find("bootstrap-server")));
  Admin admin(std::move(options));
  auto survey = survey_cluster(admin, parsed);
  if (!survey && !parsed.has("shrinks")) return without_cluster(survey.error(), parsed, environment);
  // The Job's deadline limits this loop.
  for (Retry retry(environment);; survey = survey_cluster(admin, parsed)) {
    const auto removed = survey ? remove_leaving_nodes(admin, *survey, environment) : unexpected(survey.error());
    if (removed) break;
    retry.pause(removed.error().message);
  }
  if (!survey->replicas.empty()) {
    return fail(refusal, "Removed brokers have replicas. Their volumes are kept. Scale up again.\n{}",
                how_to_move_replicas(*survey, parsed));
  }
  if (parsed.has("balance-timeout")) fill_new_brokers(admin, parsed, environment);
  return {};
}

}  // namespace castellan::cli::pod
