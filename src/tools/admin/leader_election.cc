// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// kafka-leader-election.

#include <set>

#include "client/admin/topics.h"
#include "common/base/upper_case.h"
#include "protocol/wire/messages/elect_leaders_request.h"
#include "protocol/wire/messages/elect_leaders_response.h"
#include "tools/admin/invocation.h"

namespace castellan::cli::admin {
namespace {

Result<void> check_election(Invocation& run) {
  Names missing;
  for (const FlagName flag : FlagNames{"bootstrap-server", "election-type"}) {
    if (!run.has(flag)) missing.emplace_back(flag);
  }
  if (!missing.empty()) return mistake("Missing required option(s): {}", joined(missing, ", "));
  if (run.given.count({"topic", "all-topic-partitions", "path-to-json-file"}) != 1) {
    return mistake(
        "One and only one of the following options is required: topic, all-topic-partitions, path-to-json-file");
  }
  if (run.has("topic") && !run.has("partition")) return mistake("Missing required option(s): partition");
  if (!run.has("topic") && run.has("partition")) return mistake("Option partition is only allowed if topic is used");
  if (!contains({"PREFERRED", "UNCLEAN"}, upper_case(run.value("election-type")))) {
    return mistake("Cannot parse argument '{}' of option election-type", run.value("election-type"));
  }
  run.defaults = {{"default.api.timeout.ms", "30000"}, {"request.timeout.ms", "15000"}};
  return run.accept_old_config_option("admin.config");
}

Result<Partitions> partitions_to_elect(const Invocation& run) {
  if (run.has("topic")) {
    TRY(const int32_t index, run.given.number("partition", 0));
    return Partitions{{run.value("topic"), index}};
  }
  TRY(const JsonNode root, read_json_file(run.value("path-to-json-file")));
  if (!root.find("partitions")) return mistake("Replica election data is missing \"partitions\" field");
  TRY(const JsonNode* list, root.at("partitions", JsonNode::Kind::array));
  Partitions partitions;
  for (const JsonNode& node : list->children) {
    TRY(partitions.emplace_back(), partition_in(node));
  }
  if (const auto twice = duplicates(partitions); !twice.empty())
    return mistake("Replica election data contains duplicate partitions: [{}]", joined(twice, ", "));
  return partitions;
}

void until_leaders_known(Admin& admin, const Partitions& elected, bool unclean) {
  const std::set<Partition> changed(elected.begin(), elected.end());
  until_topics_known(admin, topics_of(elected), [&](const Topic& topic) {
    for (const auto& [index, state] : topic.partitions) {
      const bool shown =
          state.leader >= 0 && (unclean || state.replicas.empty() || state.leader == state.replicas.front());
      if (!shown && changed.contains({topic.name, index})) return false;
    }
    return true;
  });
}

Result<void> elect_leaders(Invocation& run) {
  const std::string type = upper_case(run.value("election-type"));
  wire::ElectLeadersRequest request{type == "UNCLEAN", std::nullopt, run.admin().timeout_ms()};
  if (!run.has("all-topic-partitions")) {
    TRY(const Partitions partitions, partitions_to_elect(run));
    auto& topics = request.topic_partitions.emplace();
    std::map<std::string, size_t> places;
    for (const Partition& one : hash_order(partitions)) {
      if (places.emplace(one.topic, topics.size()).second) topics.push_back({one.topic});
      topics[places[one.topic]].partitions.push_back(one.index);
    }
  }
  TRY(const auto response,
      run.admin().ask<wire::ElectLeadersResponse>("electLeaders", Route::broker(), request, top_code));
  TRY_VOID(outcome(response.error_code));
  Partitions elected, needless, failed;
  std::map<Partition, Error> errors;
  for (const auto& topic : response.replica_election_results) {
    for (const auto& one : topic.partition_result) {
      const Partition partition{topic.topic, one.partition_id};
      const auto done = outcome(one.error_code, one.error_message);
      if (done) elected.push_back(partition);
      else if (done.error().code == ErrorCode::ELECTION_NOT_NEEDED) needless.push_back(partition);
      else errors[failed.emplace_back(partition)] = done.error();
    }
  }
  if (!elected.empty())
    run.print("Successfully completed leader election ({}) for partitions {}\n", type,
              joined(hash_order(elected), ", "));
  if (!needless.empty())
    run.print("Valid replica already elected for partitions {}\n", joined(hash_order(needless), ", "));
  for (const Partition& partition : hash_order(failed)) {
    run.print("Error completing leader election ({}) for partition: {}: {}\n", type, partition.text(),
              run.text_of(errors[partition]));
  }
  until_leaders_known(run.admin(), elected, type == "UNCLEAN");
  if (!failed.empty()) return mistake("{} replica(s) could not be elected", failed.size());
  return {};
}

int report_election(Invocation& run, const Error& error) {
  if (error.code == ErrorCode::REQUEST_TIMED_OUT) run.print("Timeout waiting for election results\n");
  if (error.code == ErrorCode::CLUSTER_AUTHORIZATION_FAILED) run.print("Not authorized to perform leader election\n");
  return run.end(unexpected(error));
}

}  // namespace

AdminTool leader_election_tool() {
  static constexpr Option flags[] = {
      {.name = "--election-type",
       .value = "preferred|unclean",
       .help = "preferred elects the first replica if it is in sync. unclean elects an out-of-sync replica for a "
               "partition without a leader, which can lose records."},
      {.name = "--all-topic-partitions", .help = "Elects leaders for all eligible partitions."},
      {.name = "--topic", .value = "name", .help = "The topic of the partition. Requires --partition."},
      {.name = "--partition", .value = "index", .help = "The partition number. Requires --topic."},
      {.name = "--path-to-json-file",
       .value = "file",
       .help = "A file that lists the partitions: {\"partitions\": [{\"topic\": \"t\", \"partition\": 0}, ...]}."},
      {.name = "--admin.config", .value = "file", .help = "Deprecated: use --command-config."},
  };
  return {.program = "kafka-leader-election",
          .purpose = "Starts leader elections for partitions.",
          .flags = flags,
          .check = check_election,
          .act = elect_leaders,
          .report = report_election,
          .native = {.examples = {{"Make the preferred replicas the leaders",
                                   "castellan leader-election --election-type preferred --all-topic-partitions"}}}};
}

}  // namespace castellan::cli::admin
