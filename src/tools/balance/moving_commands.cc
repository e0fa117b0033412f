// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The commands that change the cluster. None keeps a state of its own: each plans, moves, and plans again.

#include "client/admin/nodes.h"
#include "tools/balance/commands.h"
#include "tools/balance/cordons.h"
#include "tools/balance/mover.h"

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
  std::function<Result<void>(const Survey&)> prepare = [](auto&) { return Result<void>{}; };
  // A rebalance does what it can. The other commands do all of their work or none.
  bool is_all_or_nothing = true;
};

Result<void> elect_leaders(Session& session) {
  TRY(const Survey survey, survey_replicas(session));
  Partitions partitions;
  for (const balance::Partition& one : survey.model.partitions) {
    const int32_t preferred = one.replicas.front();
    if (one.leader != preferred && balance::contains(one.isr, preferred) && !one.moving &&
        !survey.model.topics[one.topic].excluded && !balance::contains(session.brokers, preferred))
      partitions.push_back(survey.key_of(one));
  }
  return elect_preferred_leaders(session.admin(), partitions);
}

Names unmet(const Session& session, const Survey& survey, const balance::Plan& plan) {
  return describe(survey.model, session.settings, plan.problems);
}

Result<void> move_in_rounds(Session& session, const Goal& goal, Survey& survey, balance::Plan& plan, Mover& mover) {
  TRY_VOID(goal.prepare(survey));
  TRY_VOID(mover.adopt(survey));
  for (int round = 0;; ++round) {
    Partitions awaited;
    for (const auto& [key, reassignment] : survey.running) {
      if (goal.concerns(key, reassignment)) awaited.push_back(key);
    }
    // The measured traffic differs each time, so the leaders are not planned again for their own sake.
    const auto is_needed = [&](const balance::Move& move) { return round == 0 || move.rule != balance::Rule::leaders; };
    // The first survey precedes the cancellations of `prepare`.
    const bool has_just_ended = std::ranges::any_of(survey.model.partitions, [&](const balance::Partition& one) {
      return one.moving && (round == 0 || !survey.running.contains(survey.key_of(one)));
    });
    if (std::ranges::none_of(plan.moves, is_needed) && awaited.empty() && !mover.has_moves() && !has_just_ended) break;
    if (round == max_rounds) return fail(refusal, "Some partitions have not moved. Run the command again.");
    TRY_VOID(mover.run(survey, std::move(plan.moves), awaited));
    TRY(survey, survey_cluster(session));
    TRY(plan, goal.plan(survey));
  }
  TRY_VOID(elect_leaders(session));
  return refuse_for(unmet(session, survey, plan));
}

// Afterwards `survey` shows the result.
Result<void> reach(Session& session, const Goal& goal, Survey& survey) {
  TRY(survey, survey_cluster(session));
  TRY_VOID(check_brokers_exist(session.brokers, survey.model));
  TRY(balance::Plan plan, goal.plan(survey));
  if (goal.is_all_or_nothing && std::ranges::any_of(plan.problems, &balance::Problem::is_impossible)) {
    Names lines = unmet(session, survey, plan);
    lines.emplace_back("Nothing was changed.");
    return refuse_for(lines);
  }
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
        fmt::format("Partitions changed: {}. Bytes copied: {}.", mover.started(), size_text(mover.started_bytes())));
  }
  if (moved || ended) return moved ? ended : moved;
  return fail(moved.error().code, "{}\n{}", moved.error().message, ended.error().message);
}

Result<void> empty_brokers(Session& session) {
  const Ids& brokers = session.brokers;
  const auto plan = [&](Survey& survey) -> Result<balance::Plan> {
    for (balance::Broker& broker : survey.model.brokers) broker.cordoned |= balance::contains(brokers, broker.id);
    return plan_drain(survey.model, session.settings, brokers);
  };
  // Such a reassignment copies in vain, and never ends if its receiver is dead.
  const auto arriving = [&](const Survey& survey) {
    Reassignments found = survey.running;
    std::erase_if(found, [&](const auto& move) { return !has_any(move.second.adding, brokers); });
    return found;
  };
  const auto prepare = [&](const Survey& survey) -> Result<void> {
    for (const int32_t id : brokers) {
      if (!survey.model.brokers[survey.model.find_broker(id)].fenced) TRY_VOID(cordon(session, id, std::nullopt));
    }
    // One that cannot be cancelled must not hold up the other partitions. It is reported at the end.
    const auto cancelled = cancel_reassignments(session, arriving(survey));
    return cancelled || cancelled.error().code == refusal ? Result<void>{} : cancelled;
  };
  const auto concerns = [&](const Partition& /*key*/, const Reassignment& move) {
    return has_any(move.replicas, brokers) && !has_any(move.adding, brokers);
  };
  Survey survey;
  TRY_VOID(reach(session, {plan, concerns, prepare}, survey));
  Names lines = survey.describe_hidden_topics();
  Names unfinished;
  for (const auto& [key, move] : session.is_dry_run() ? Reassignments() : arriving(survey))
    unfinished.push_back(key.text());
  if (!unfinished.empty()) {
    lines.push_back(
        fmt::format("{}: A reassignment adds a replica to a drained broker, and too few old replicas are in "
                    "sync to cancel it. Start them, or give it another target with "
                    "kafka-reassign-partitions.sh --additional.",
                    balance::first_names(unfinished)));
  }
  return refuse_for(lines);
}

Result<void> wait_until_stopped(Session& session) {
  for (;;) {
    TRY(const Ids running, running_brokers(session.admin()));
    const auto first = std::ranges::find_first_of(session.brokers, running);
    if (first == session.brokers.end()) return {};
    session.say_once(fmt::format("Broker {} has no replicas. Stop it now.", *first));
    TRY_VOID(session.pause(fmt::format("Broker {} still runs. Stop it, and run the command again.", *first)));
  }
}

// A topic may have been created on the brokers while they were running without a cordon, or were fenced.
Result<bool> have_replicas(Session& session) {
  TRY(const Topics topics, all_topics(session.admin()));
  for (const auto& [name, topic] : topics.by_name) {
    for (const auto& [index, partition] : topic.partitions) {
      if (has_any(partition.replicas, session.brokers)) return true;
    }
  }
  return false;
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
  const auto path = session.parsed.value("--log-dir");
  if (!path) return empty_brokers(session);
  if (session.is_offline() || session.brokers.size() > 1)
    return fail(ErrorCode::INVALID_REQUEST, "--log-dir needs --bootstrap-server, and exactly one broker");
  return drain_directory(session, session.brokers.front(), *path);
}

Result<void> decommission(Session& session) {
  // An earlier run may have finished with some of them.
  TRY(const Survey survey, survey_replicas(session));
  std::erase_if(session.brokers, [&](int32_t id) {
    const bool is_gone = survey.model.find_broker(id) == survey.model.brokers.size();
    if (is_gone) session.say(fmt::format("Broker {} is not registered, and has no replicas.", id));
    return is_gone;
  });
  for (bool has_replicas = !session.brokers.empty(); has_replicas;) {
    TRY_VOID(empty_brokers(session));
    if (session.is_dry_run()) return {};
    TRY_VOID(wait_until_stopped(session));
    TRY(has_replicas, have_replicas(session));
  }
  for (const int32_t id : session.brokers) {
    TRY_VOID(unregister_broker(session.admin(), id));
    session.say(fmt::format("Broker {} is unregistered.", id));
  }
  return {};
}

Result<void> set_replication_factor(Session& session) {
  std::set<std::string> names;
  const auto plan = [&](Survey& survey) -> Result<balance::Plan> {
    TRY(std::vector<bool> topics, match_topics(session.parsed.value("--topics"), "--topics", survey.model));
    for (size_t at = 0; at < topics.size(); ++at) {
      topics[at] = topics[at] && !survey.model.topics[at].excluded;
      if (topics[at]) names.insert(survey.model.topics[at].name);
    }
    if (names.empty()) {
      return fail(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, "--topics {} matches no topic. It must match a whole name",
                  session.parsed.value("--topics").value_or(""));
    }
    const auto factor = static_cast<size_t>(session.parsed.number("--to", 0));
    return plan_replication_factor(survey.model, session.settings, topics, factor);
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
    TRY_VOID(uncordon(session, id, session.parsed.value("--log-dir")));
    session.say(fmt::format("The cordon of broker {} is removed.", id));
  }
  return Throttles(session).remove_unneeded();
}

Result<void> cancel(Session& session) {
  TRY(const Reassignments running, list_reassignments(session.admin()));
  if (running.empty()) session.say("No reassignment is running.");
  auto cancelled = cancel_reassignments(session, running);
  TRY_VOID(Throttles(session).remove_unneeded());
  return cancelled;
}

}  // namespace castellan::cli::balancer
