// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The commands that change the cluster. None keeps a state of its own: each plans, moves, and plans again.

#include "client/admin/nodes.h"
#include "tools/balance/commands.h"
#include "tools/balance/cordons.h"
#include "tools/balance/mover.h"
#include "tools/balance/safety.h"

namespace castellan::cli::balancer {

namespace {

using balance::has_any;

// Each round after the first is for what has changed meanwhile, such as new topics.
constexpr int max_rounds = 10;

struct Goal {
  std::function<Result<balance::Plan>(Survey&)> plan;
  // The command waits for the reassignments of these partitions, also those that it has not started.
  std::function<bool(const Partition&, const Reassignment&)> concerns = [](auto&, auto&) { return true; };
  // It runs once, when the first plan has shown that the goal is possible.
  std::function<Result<void>()> prepare = [] { return Result<void>{}; };
  // A rebalance does what it can. The other commands do all of their work or none.
  bool is_all_or_nothing = true;
};

Result<void> elect_leaders(Session& session, const Survey& survey) {
  Partitions partitions;
  for (const balance::Partition& one : survey.model.partitions) {
    const int32_t preferred = one.replicas.front();
    // The ISR still has a broker that has just failed, or whose disk has just filled.
    if (one.leader != preferred && balance::contains(one.isr, preferred) && !one.moving &&
        survey.can_write(one, preferred) && !survey.model.topics[one.topic].excluded &&
        !balance::contains(session.brokers, preferred))
      partitions.push_back(survey.key_of(one));
  }
  return elect_preferred_leaders(session.admin(), partitions);
}

Names unmet(const Session& session, const Survey& survey, const balance::Plan& plan) {
  return describe(survey.model, session.settings, plan.problems);
}

// The planner allows that if a whole rack leaves, or if a fenced broker is replaced.
void warn_of_lost_racks(Session& session, const balance::Model& model, const balance::Plan& plan) {
  const auto racks_of = [&](const Ids& brokers) {
    std::set<std::string_view> racks;
    for (const int32_t id : brokers) racks.insert(model.brokers[model.find_broker(id)].rack);
    return racks.size() - racks.count("");
  };
  Names names;
  for (const balance::Move& move : plan.moves) {
    const balance::Partition& partition = model.partitions[move.partition];
    if (move.rule < balance::Rule::racks &&
        racks_of(move.replicas) < std::min(racks_of(partition.replicas), move.replicas.size()))
      names.push_back(model.name_of(partition));
  }
  if (!names.empty())
    session.say_once(
        fmt::format("Warning: {}: The partition will lie in fewer racks than now.", balance::first_names(names)));
}

// Apache Kafka does not report the deleted replicas that are still on its disks. They look like other files, and rule 3
// would move further replicas for them.
Result<Survey> survey_again(Session& session, const Survey& before) {
  TRY(Survey survey, survey_cluster(session));
  TRY_VOID(refuse_for(survey.describe_hidden_topics()));
  for (balance::Broker& broker : survey.model.brokers) {
    if (!before.directories.contains(broker.id) || !survey.directories.contains(broker.id)) continue;
    const uint32_t at = before.model.find_broker(broker.id);
    const auto has_details = [](const LogDir& directory) { return directory.details.has_value(); };
    if (at == before.model.brokers.size() || std::ranges::any_of(survey.directories.at(broker.id), has_details))
      continue;
    const int64_t growth = std::max<int64_t>(broker.other_bytes - before.model.brokers[at].other_bytes, 0);
    broker.other_bytes -= growth;
    broker.capacity += growth;
  }
  return survey;
}

Result<void> move_in_rounds(Session& session, const Goal& goal, Survey& survey, balance::Plan& plan, Mover& mover) {
  TRY_VOID(goal.prepare());
  TRY_VOID(mover.adopt(survey));
  for (int round = 0;; ++round) {
    Partitions awaited;
    for (const auto& [key, reassignment] : survey.running) {
      if (goal.concerns(key, reassignment)) awaited.push_back(key);
    }
    // The measured traffic differs each time, so the leaders are not planned again for their own sake.
    const auto is_needed = [](const balance::Move& move) { return move.rule != balance::Rule::leaders; };
    const bool has_just_ended = std::ranges::any_of(survey.model.partitions, [&](const balance::Partition& one) {
      return one.moving && !survey.running.contains(survey.key_of(one));
    });
    const bool has_work =
        std::ranges::any_of(plan.moves, is_needed) || !awaited.empty() || mover.has_moves() || has_just_ended;
    // The first survey precedes the cordons and cancellations of `prepare`, so it proves nothing.
    if (round > 0 && !has_work) break;
    if (round == max_rounds) return fail(refusal, "Some partitions have not moved. Run the command again.");
    TRY_VOID(mover.run(survey, std::move(plan.moves), awaited));
    TRY(survey, survey_again(session, survey));
    mover.avoid_failed_receivers(survey);
    TRY(plan, goal.plan(survey));
    warn_of_lost_racks(session, survey.model, plan);
  }
  TRY_VOID(elect_leaders(session, survey));
  Names lines = plan.problems.empty() ? Names() : mover.failures();
  std::ranges::copy(unmet(session, survey, plan), std::back_inserter(lines));
  std::ranges::copy(objections_to_new_replicas(survey, mover.new_replicas()), std::back_inserter(lines));
  return refuse_for(lines);
}

// Afterwards `survey` shows the result.
Result<void> reach(Session& session, const Goal& goal, Survey& survey) {
  TRY(survey, survey_cluster(session));
  TRY_VOID(refuse_for(survey.describe_hidden_topics()));
  TRY_VOID(check_brokers_exist(session.brokers, survey.model));
  TRY(balance::Plan plan, goal.plan(survey));
  if (goal.is_all_or_nothing && std::ranges::any_of(plan.problems, &balance::Problem::is_impossible)) {
    Names lines = unmet(session, survey, plan);
    lines.emplace_back("Nothing was changed.");
    return refuse_for(lines);
  }
  warn_of_lost_racks(session, survey.model, plan);
  if (session.is_dry_run()) {
    print_plan(session, survey, plan);
    return refuse_for(unmet(session, survey, plan));
  }
  if (!plan.moves.empty()) session.say(summary_of(survey.model, plan));
  catch_interrupts();
  Mover mover(session);
  const auto moved = move_in_rounds(session, goal, survey, plan, mover);
  const auto ended = mover.end();
  if (moved && ended) {
    session.say(
        fmt::format("Partitions changed: {}. Bytes copied: {}.", mover.finished(), size_text(mover.copied_bytes())));
  }
  if (moved || ended) return moved ? ended : moved;
  return fail(moved.error(), "{}\n{}", moved.error().message, ended.error().message);
}

Result<void> empty_brokers(Session& session) {
  const Ids& brokers = session.brokers;
  const auto plan = [&](Survey& latest) -> Result<balance::Plan> {
    for (balance::Broker& broker : latest.model.brokers) broker.cordoned |= balance::contains(brokers, broker.id);
    return plan_drain(latest.model, session.settings, brokers);
  };
  Survey survey;
  // A reassignment that adds a replica to a stopped broker never ends. The others may be repairs, so they are awaited.
  const auto is_endless = [&](const Reassignment& move) {
    return std::ranges::any_of(
        move.adding, [&](int32_t id) { return balance::contains(brokers, id) && !survey.directories.contains(id); });
  };
  const auto prepare = [&]() -> Result<void> {
    for (const int32_t id : brokers) {
      if (!survey.model.brokers[survey.model.find_broker(id)].fenced) TRY_VOID(cordon(session, id, std::nullopt));
    }
    TRY(Reassignments endless, running_reassignments(session.admin()));
    std::erase_if(endless, [&](const auto& move) { return !is_endless(move.second); });
    TRY(const ObservedPartitions moves, observe_reassignments(session.admin(), endless));
    // One that cannot be cancelled must not hold up the other partitions. It is reported at the end.
    const auto cancelled = cancel_reassignments(session, moves);
    return cancelled || cancelled.error().code == refusal ? Result<void>{} : cancelled;
  };
  const auto concerns = [&](const Partition& /*key*/, const Reassignment& move) {
    return has_any(move.replicas, brokers) && !is_endless(move);
  };
  TRY_VOID(reach(session, {plan, concerns, prepare}, survey));
  warn_of_stray_folders(session, survey);
  return refuse_for(session.is_dry_run() ? Names() : objections_to_empty_brokers(session, survey));
}

// Asks for one broker after the other. Returns false as soon as one has a replica again: someone may have removed its
// cordon, or it may never have had one.
Result<bool> wait_until_stopped(Session& session) {
  for (;;) {
    TRY(Ids running, running_brokers(session.admin()));
    // A node may have become a voter since the last check.
    TRY(const Names objections, objections_to_removal(session));
    TRY_VOID(refuse_for(objections));
    TRY(const Survey survey, survey_replicas(session));
    if (!objections_to_empty_brokers(session, survey).empty()) return false;
    const auto next = std::ranges::find_first_of(session.brokers, running);
    if (next == session.brokers.end()) return true;
    session.say(fmt::format("Broker {} has no replicas. Stop it now.", *next));
    while (balance::contains(running, *next)) {
      TRY_VOID(session.pause(fmt::format("Broker {} still runs. Stop it, and run the command again.", *next)));
      TRY(running, running_brokers(session.admin()));
    }
  }
}

// A pattern such as .* also matches the topics that hold the offsets and the transactions.
Result<void> check_internal_topics(const balance::Model& model, const balance::Plan& plan, const std::string& pattern) {
  std::set<std::string> unnamed;
  for (const balance::Move& move : plan.moves) {
    const balance::Partition& partition = model.partitions[move.partition];
    const std::string& name = model.topics[partition.topic].name;
    if (move.replicas.size() < partition.replicas.size() && name.starts_with("__") && !pattern.contains(name))
      unnamed.insert(name);
  }
  if (unnamed.empty()) return {};
  return fail(refusal,
              "{}: An internal topic would lose replicas. Write its name in --topics, or add --exclude-topics '__.*'.",
              fmt::join(unnamed, ", "));
}

}  // namespace

Result<void> rebalance(Session& session) {
  const auto plan = [&](Survey& survey) -> Result<balance::Plan> {
    return plan_rebalance(survey.model, session.settings);
  };
  Survey survey;
  return reach(session, {.plan = plan, .is_all_or_nothing = false}, survey);
}

Result<void> drain(Session& session) {
  const auto path = session.parsed.find("log-dir");
  if (!path) return empty_brokers(session);
  if (session.is_offline() || session.brokers.size() > 1)
    return fail(ErrorCode::INVALID_REQUEST, "--log-dir needs --bootstrap-server, and exactly one broker");
  return drain_directory(session, session.brokers.front(), *path);
}

Result<void> decommission(Session& session) {
  TRY(const Names objections, objections_to_removal(session));
  TRY_VOID(refuse_for(objections));
  TRY(const Survey survey, survey_replicas(session));
  TRY_VOID(refuse_for(survey.describe_hidden_topics()));
  // An earlier run may have finished with some of them.
  std::erase_if(session.brokers, [&](int32_t id) {
    const bool is_gone = survey.model.find_broker(id) == survey.model.brokers.size();
    if (is_gone) session.say(fmt::format("Broker {} is not registered, and has no replicas.", id));
    return is_gone;
  });
  for (bool is_done = session.brokers.empty(); !is_done;) {
    TRY_VOID(empty_brokers(session));
    if (session.is_dry_run()) return {};
    TRY(is_done, wait_until_stopped(session));
  }
  for (const int32_t id : session.brokers) {
    TRY_VOID(needing("ALTER on the cluster", unregister_broker(session.admin(), id)));
    session.say(fmt::format("Broker {} is unregistered.", id));
  }
  return {};
}

Result<void> set_replication_factor(Session& session) {
  const auto factor = static_cast<size_t>(session.parsed.integer("to", 0));
  std::set<std::string> names;
  const auto plan = [&](Survey& survey) -> Result<balance::Plan> {
    TRY(std::vector<bool> topics, match_topics(session.parsed.find("topics"), "--topics", survey.model));
    for (size_t at = 0; at < topics.size(); ++at) {
      topics[at] = topics[at] && !survey.model.topics[at].excluded;
      if (topics[at]) names.insert(survey.model.topics[at].name);
    }
    if (names.empty()) {
      return fail(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, "--topics {} matches no topic. It must match a whole name",
                  session.parsed.find("topics").value_or(""));
    }
    balance::Plan made = plan_replication_factor(survey.model, session.settings, topics, factor);
    TRY_VOID(check_internal_topics(survey.model, made, session.parsed.find("topics").value_or("")));
    return made;
  };
  const auto concerns = [&](const Partition& key, const Reassignment& /*move*/) { return names.contains(key.topic); };
  Survey survey;
  return reach(session, {plan, concerns}, survey);
}

Result<void> undrain(Session& session) {
  balance::Model model;
  TRY(model.brokers, describe_brokers(session.admin()));
  TRY_VOID(check_brokers_exist(session.brokers, model));
  for (const int32_t id : session.brokers) {
    if (model.brokers[model.find_broker(id)].fenced)
      return fail(refusal, "Broker {} is fenced. Only a running broker can remove its cordon, so start it first.", id);
  }
  for (const int32_t id : session.brokers) {
    TRY_VOID(uncordon(session, id, session.parsed.find("log-dir")));
    session.say(fmt::format("The cordon of broker {} is removed.", id));
  }
  return Throttles(session).remove_unneeded();
}

Result<void> cancel(Session& session) {
  TRY(const Reassignments running, running_reassignments(session.admin()));
  if (running.empty()) session.say("No reassignment is running.");
  TRY(const ObservedPartitions moves, observe_reassignments(session.admin(), running));
  auto cancelled = cancel_reassignments(session, moves);
  TRY_VOID(Throttles(session).remove_unneeded());
  return cancelled;
}

}  // namespace castellan::cli::balancer
