// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// kafka-reassign-partitions.

#include <algorithm>

#include "metadata/controller/placement.h"
#include "protocol/wire/messages/alter_partition_reassignments_request.h"
#include "protocol/wire/messages/alter_partition_reassignments_response.h"
#include "tools/admin/reassignment_plan.h"

namespace castellan::cli::admin {
namespace {

Result<Topics> topics_to_reassign(Admin& admin, const Names& names) {
  TRY(Topics topics, some_topics(admin, names));
  for (const std::string& name : names) {
    const auto found = topics.outcome_of(name);
    if (!found && found.error().code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION)
      return fail(found.error(), "Topic {} not found.", name);
    TRY_VOID(found);
  }
  return topics;
}

// The plan that would undo any other for these partitions.
Result<Plan> present_plan(Admin& admin, const Topics& topics, const Partitions& partitions) {
  TRY(const Ids live, admin.node_ids());
  Plan plan;
  Partitions missing;
  std::vector<Replica> reachable;
  for (const Partition& partition : partitions) {
    if (const PartitionState* state = topics.find(partition)) plan.replicas[partition] = state->replicas;
    else missing.push_back(partition);
    for (const int32_t id : plan.replicas[partition]) {
      if (contains(live, id)) reachable.push_back({id, partition});
    }
  }
  if (!missing.empty())
    return fail(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, "Unable to find partition: {}",
                joined(hash_order(missing), ", "));
  auto found = places_of(admin, reachable);
  // Rights on the topics are enough for --generate: the directories are "any" then.
  if (!found && found.error().code == ErrorCode::CLUSTER_AUTHORIZATION_FAILED) return plan;
  TRY(const auto places, std::move(found));
  for (const auto& [replica, place] : places) {
    if (!place.current.empty()) plan.directories[replica] = place.current;
  }
  return plan;
}

Result<Names> topics_to_move(const std::string& path) {
  TRY(const JsonNode root, read_json_file(path));
  Names names;
  if (!root.find("topics")) return names;
  TRY(const JsonNode* list, root.at("topics", JsonNode::Kind::array));
  for (const JsonNode& node : list->children) {
    TRY(names.emplace_back(), node.string_at("topic"));
  }
  if (const Names twice = duplicates(names); !twice.empty())
    return mistake("List of topics to reassign contains duplicate entries: [{}]", joined(twice, ", "));
  return names;
}

Result<std::vector<controller::UsableBroker>> listed_brokers(Invocation& run) {
  TRY(const Ids ids, integers(split(run.value("broker-list"), ',')));
  if (const Ids twice = duplicates(ids); !twice.empty())
    return mistake("Broker list contains duplicate entries: [{}]", joined(twice, ", "));
  TRY(const auto nodes, run.admin().nodes());
  std::vector<controller::UsableBroker> brokers;
  for (const Node& node : nodes) {
    if (!contains(ids, node.id)) continue;
    brokers.push_back({NodeId{node.id}, run.has("disable-rack-aware") ? std::nullopt : node.rack});
    if (brokers.back().rack.has_value() == brokers.front().rack.has_value()) continue;
    return mistake(
        "Not all brokers have rack information. Add --disable-rack-aware in command line to make replica assignment "
        "without rack information.");
  }
  return brokers;
}

// Each partition keeps its own replication factor. One that is moving keeps that of its target.
std::map<int16_t, Ids> partitions_by_factor(const Topic& topic, const Reassignments& moves) {
  std::map<int16_t, Ids> by_factor;
  for (const auto& [index, partition] : topic.partitions) {
    const auto move = moves.find({topic.name, index});
    const size_t factor =
        move == moves.end() ? partition.replicas.size() : move->second.replicas.size() - move->second.removing.size();
    by_factor[static_cast<int16_t>(factor)].push_back(index);
  }
  return by_factor;
}

Result<void> generate_plan(Invocation& run) {
  TRY(const Names names, topics_to_move(run.value("topics-to-move-json-file")));
  TRY(const auto brokers, listed_brokers(run));
  TRY(const Topics topics, topics_to_reassign(run.admin(), names));
  Prng random(run.environment.entropy.next());
  Plan proposed;
  // Rights on the topics are enough for --generate.
  const Reassignments moves = list_reassignments(run.admin()).value_or(Reassignments());
  for (const auto& [name, topic] : topics.by_name) {
    for (const auto& [factor, indexes] : partitions_by_factor(topic, moves)) {
      const auto placed = controller::place_replicas(brokers, static_cast<int32_t>(indexes.size()), factor, random);
      if (!placed) return mistake("{}", placed.error().message);
      for (size_t i = 0; i < placed->size(); ++i) {
        for (const NodeId id : (*placed)[i]) proposed.replicas[{name, indexes[i]}].push_back(id.value);
      }
    }
  }
  TRY(const Plan current, present_plan(run.admin(), topics, keys_in(proposed.replicas)));
  run.print("Current partition replica assignment\n{}\n\nProposed partition reassignment configuration\n{}\n",
            current.json().text(), proposed.json().text());
  run.row(Json::object().set("current", current.json()).set("proposed", proposed.json()));
  return {};
}

// No replicas: it is cancelled. A line for each partition that fails.
Result<Names> alter_reassignments(Invocation& run, const Assignment& wanted) {
  wire::AlterPartitionReassignmentsRequest request{run.admin().timeout_ms(),
                                                   !run.has("disallow-replication-factor-change")};
  for (const auto& [partition, ids] : wanted) {
    entry_for(request.topics, partition.topic)
        .partitions.push_back({partition.index, ids.empty() ? std::nullopt : std::optional(ids)});
  }
  TRY(const auto response, run.admin().ask<wire::AlterPartitionReassignmentsResponse>(
                               "alterPartitionReassignments", Route::controller(), request, top_code));
  TRY_VOID(outcome(response.error_code, response.error_message));
  Names errors;
  for (const auto& topic : response.responses) {
    for (const auto& one : topic.partitions) {
      if (const auto done = outcome(one.error_code, one.error_message); !done)
        errors.push_back(fmt::format("{}-{}: {}", topic.name, one.partition_index, done.error().message));
    }
  }
  return errors;
}

// Until the replicas of each partition begin with the planned ones; or are those, unless it is `running`.
void until_plan_known(Admin& admin, const Plan& plan, const Reassignments* running) {
  until_topics_known(admin, topics_of(plan.order), [&](const Topic& topic) {
    for (const auto& [index, state] : topic.partitions) {
      const auto planned = plan.replicas.find({topic.name, index});
      if (planned == plan.replicas.end() || (running && running->contains(planned->first))) continue;
      Ids shown = state.replicas;
      if (!running) shown.resize(planned->second.size(), -1);
      if (shown != planned->second) return false;
    }
    return true;
  });
}

Result<void> execute_plan(Invocation& run) {
  for (const FlagName flag : FlagNames{"throttle", "replica-alter-log-dirs-throttle", "timeout"})
    TRY_VOID(run.given.long_number(flag, 0));
  TRY(const Plan plan, Plan::read(run.value("reassignment-json-file")));
  TRY_VOID(plan.check_executable());
  TRY(const Reassignments running, list_reassignments(run.admin()));
  if (!running.empty() && !run.has("additional")) {
    return fail(plain_refusal,
                "Cannot execute because there is an existing partition assignment.  Use --additional to override this "
                "and create a new partition assignment in addition to the existing one. The --additional flag can also "
                "be used to change the throttle by resubmitting the current reassignment.");
  }
  TRY(const Ids live, run.admin().node_ids());
  for (const auto& [partition, ids] : plan.replicas) {
    for (const int32_t id : hash_order(ids)) {
      if (!contains(live, id)) return mistake("Unknown broker id {}", id);
    }
  }
  TRY(const Topics topics, topics_to_reassign(run.admin(), topics_of(plan.order)));
  TRY(const Plan current, present_plan(run.admin(), topics, plan.order));
  run.print(
      "Current partition replica assignment\n\n{}\n\nSave this to use as the --reassignment-json-file option during "
      "rollback\n",
      current.json().text());
  TRY_VOID(set_throttles(run, plan, current.replicas, running));
  TRY(const Names errors, alter_reassignments(run, plan.replicas));
  if (!errors.empty()) return fail(plain_refusal, "Error reassigning partition(s):\n{}", joined(errors, "\n"));
  run.print("Successfully started partition reassignment{} for {}\n", plural(plan.order.size()),
            joined(keys_in(plan.replicas)));
  until_plan_known(run.admin(), plan, nullptr);
  return start_directory_moves(run, plan.directories);
}

Result<void> verify_plan(Invocation& run) {
  on_interrupt_say("Reassignments continue; the next --verify clears the remaining throttles.");
  TRY(const Plan plan, Plan::read(run.value("reassignment-json-file")));
  TRY(const Reassignments running, list_reassignments(run.admin()));
  until_plan_known(run.admin(), plan, &running);  // the controller is ahead of the brokers
  TRY(const Topics topics, some_topics(run.admin(), topics_of(plan.order)));
  run.print("Status of partition reassignment:\n");
  for (const auto& [partition, target] : plan.replicas) {
    if (auto found = topics.outcome_of(partition.topic);
        !found && found.error().code != ErrorCode::UNKNOWN_TOPIC_OR_PARTITION)
      return found;
    const PartitionState* state = topics.find(partition);
    const Ids now = state ? state->replicas : Ids();
    const bool moves = running.contains(partition);
    if (moves || now == target)
      run.print("Reassignment of partition {} is {}.\n", partition.text(), moves ? "still in progress" : "completed");
    else
      run.print("There is no active reassignment of partition {}, but replica set is {} rather than {}.\n",
                partition.text(), joined(now), joined(target));
    run.row(json_of(partition)
                .set("replicas", now)
                .set("target", target)
                .set("state", moves           ? "moving"
                              : now == target ? "completed"
                                              : "different"));
  }
  TRY(const bool moved, verify_directory_moves(run, plan.directories));
  return moved && running.empty() ? clear_throttles(run, plan) : Result<void>();
}

void until_cancellation_known(Admin& admin, const Assignment& cancelled, const Reassignments& running) {
  Plan before{.order = keys_in(cancelled)};
  for (const Partition& partition : before.order) {
    const Reassignment& move = running.at(partition);
    std::erase_if(before.replicas[partition] = move.replicas, [&](int32_t id) { return contains(move.adding, id); });
  }
  const Reassignments none;
  until_plan_known(admin, before, &none);
}

Result<void> cancel_plan(Invocation& run) {
  TRY(const Plan plan, Plan::read(run.value("reassignment-json-file")));
  TRY(const Reassignments running, list_reassignments(run.admin()));
  Assignment cancelled;
  for (const Partition& partition : plan.order) {
    if (running.contains(partition)) cancelled[partition];
  }
  if (cancelled.empty()) {
    run.print("None of the specified partition reassignments are active.\n");
  } else {
    TRY(const Names errors, alter_reassignments(run, cancelled));
    if (!errors.empty())
      return fail(plain_refusal, "Error cancelling partition reassignment{} for:\n{}", plural(errors.size()),
                  joined(errors, "\n"));
    run.print("Successfully cancelled partition reassignment{} for: {}\n", plural(cancelled.size()),
              joined(keys_in(cancelled)));
    until_cancellation_known(run.admin(), cancelled, running);
  }
  TRY(const auto places, places_of(run.admin(), keys_in(plan.directories)));
  Directories back;
  for (const auto& [replica, place] : places) {
    if (!place.current.empty() && !place.future.empty()) back[replica] = place.current;
  }
  if (back.empty()) run.print("None of the specified partition moves are active.");
  TRY_VOID(start_directory_moves(run, back));
  return clear_throttles(run, plan);
}

Result<void> print_reassignments(Invocation& run) {
  TRY(const Reassignments running, list_reassignments(run.admin()));
  run.print("{}\n", running.empty() ? "No partition reassignments found." : "Current partition reassignments:");
  const auto part = [](std::string_view label, const Ids& ids) {
    return ids.empty() ? "" : fmt::format(" {}: {}.", label, joined(ids));
  };
  for (const auto& [partition, move] : running) {
    run.print("{}:{}{}{}\n", partition.text(), part("replicas", move.replicas), part("adding", move.adding),
              part("removing", move.removing));
    run.row(
        json_of(partition).set("replicas", move.replicas).set("adding", move.adding).set("removing", move.removing));
  }
  return {};
}

struct ReassignAction {
  FlagName flag;
  std::vector<FlagName> needs;
  std::vector<FlagName> takes;
  Result<void> (*act)(Invocation&);
};

const ReassignAction& reassign_action(const Invocation& run) {
  static const ReassignAction actions[] = {
      {"generate", {"topics-to-move-json-file", "broker-list"}, {"disable-rack-aware"}, generate_plan},
      {"execute",
       {"reassignment-json-file"},
       {"additional", "throttle", "replica-alter-log-dirs-throttle", "timeout", "disallow-replication-factor-change"},
       execute_plan},
      {"verify", {"reassignment-json-file"}, {"preserve-throttles"}, verify_plan},
      {"cancel", {"reassignment-json-file"}, {"bootstrap-controller", "preserve-throttles", "timeout"}, cancel_plan},
      {"list", {"list"}, {"bootstrap-controller"}, print_reassignments}};
  return *std::ranges::find_if(actions, [&](const ReassignAction& action) { return run.has(action.flag); });
}

Result<void> check_reassignment(Invocation& run) {
  const Parsed& given = run.given;
  if (given.count({"generate", "execute", "verify", "cancel", "list"}) != 1)
    return given.usage("Command must include exactly one action: --generate, --execute, --verify, --cancel, --list");
  const size_t clusters = given.count({"bootstrap-server", "bootstrap-controller"});
  if (clusters == 2) return given.usage("Please don't specify both --bootstrap-server and --bootstrap-controller");
  if (clusters == 0) return given.usage("Please specify either --bootstrap-server or --bootstrap-controller");
  const ReassignAction& action = reassign_action(run);
  for (const FlagName flag : action.needs) TRY_VOID(given.require({flag}));
  std::vector<FlagName> allowed{"bootstrap-server", "command-config", "json", action.flag};
  allowed.insert(allowed.end(), action.needs.begin(), action.needs.end());
  allowed.insert(allowed.end(), action.takes.begin(), action.takes.end());
  for (const std::string_view flag : given.order) {
    if (std::find(allowed.begin(), allowed.end(), flag) == allowed.end())
      return given.usage(fmt::format(R"(Option "[{}]" can't be used with action "[{}]")", flag, action.flag));
  }
  return {};
}

}  // namespace

AdminTool reassign_partitions_tool() {
  static constexpr Option flags[] = {
      {.name = "--generate",
       .help = "Proposes a plan that spreads topics over brokers. Changes nothing.",
       .is_action = true},
      {.name = "--execute",
       .help = "Starts the reassignments of a plan, and prints a plan that reverses them.",
       .is_action = true},
      {.name = "--verify",
       .help = "Shows the progress of a plan. Removes the throttles when all reassignments have finished.",
       .is_action = true},
      {.name = "--cancel", .help = "Cancels the running reassignments of a plan.", .is_action = true},
      {.name = "--list", .help = "Lists the running reassignments.", .is_action = true},
      {.name = "--reassignment-json-file",
       .value = "file",
       .help = "A file with the plan: {\"version\": 1, \"partitions\": [{\"topic\": \"t\", \"partition\": 0, "
               "\"replicas\": [1, 2], \"log_dirs\": [\"any\", \"/data\"]}, ...]}. log_dirs is optional."},
      {.name = "--topics-to-move-json-file",
       .value = "file",
       .help =
           "For --generate, a file that lists the topics: {\"version\": 1, \"topics\": [{\"topic\": \"t\"}, ...]}."},
      {.name = "--broker-list", .value = "id,...", .help = "For --generate, the ids of the target brokers."},
      {.name = "--disable-rack-aware", .help = "For --generate, ignores racks."},
      {.name = "--additional",
       .help = "Starts the plan while other reassignments are running. Also changes their throttle."},
      {.name = "--throttle",
       .value = "bytes",
       .help = "The rate limit for moves between brokers, in bytes per second."},
      {.name = "--replica-alter-log-dirs-throttle",
       .value = "bytes",
       .help = "The rate limit for moves between the log directories of a broker, in bytes per second."},
      {.name = "--preserve-throttles", .help = "Keeps the throttles after --verify or --cancel."},
      {.name = "--timeout",
       .value = "milliseconds",
       .help = "How long to wait for moves between log directories to start. Default: 10000."},
      {.name = "--disallow-replication-factor-change", .help = "Refuses a plan that changes the number of replicas."},
  };
  return {.program = "kafka-reassign-partitions",
          .purpose = "Moves replicas between brokers and between log directories.",
          .flags = flags,
          .controllers = true,
          .looking = {"list", "generate", "verify"},
          .what_stays = "Started reassignments continue, and their throttles remain; see --list and --verify.",
          .check = check_reassignment,
          .act = [](Invocation& run) { return reassign_action(run).act(run); },
          .report =
              [](Invocation& run, const Error& error) {
                run.print("{}\n", error.code == plain_refusal ? error.message : "Error: " + run.explained(error));
                return 1;
              },
          .native = {.changes_cluster = without("--list --generate"),
                     .examples = {{"Start the moves of a plan",
                                   "castellan reassign-partitions execute --reassignment-json-file plan.json"},
                                  {"List the running moves", "castellan reassign-partitions list"}}}};
}

}  // namespace castellan::cli::admin
