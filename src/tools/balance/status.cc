// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What `status` and the dry runs print.

#include <ostream>

#include "metadata/balance/schedule.h"
#include "tools/balance/commands.h"
#include "tools/balance/throttles.h"

namespace castellan::cli::balancer {

namespace {

Json json_of(const balance::Broker& broker) {
  const bool has_capacity = broker.capacity != balance::Broker::unknown_capacity;
  return Json::object()
      .set("id", broker.id)
      .set("rack", broker.rack.empty() ? Json() : Json(broker.rack))
      .set("fenced", broker.fenced)
      .set("cordoned", broker.cordoned)
      .set("dead", broker.dead)
      .set("capacity", has_capacity ? Json(broker.capacity) : Json());
}

void print_model(std::ostream& out, const balance::Model& model, const Names& problems) {
  Json brokers = Json::array();
  for (const balance::Broker& broker : model.brokers) brokers.add(json_of(broker));
  out << R"({"problems":)" << Json(problems).text() << R"(,"brokers":)" << brokers.text() << R"(,"partitions":[)";
  for (const balance::Partition& partition : model.partitions) {
    out << (&partition == model.partitions.data() ? "\n" : ",\n")
        << Json::object()
               .set("topic", model.topics[partition.topic].name)
               .set("partition", partition.index)
               .set("replicas", partition.replicas)
               .set("isr", partition.isr)
               .set("leader", partition.leader)
               .set("moving", partition.moving)
               .set("min_isr", model.topics[partition.topic].min_isr)
               .set("bytes", partition.bytes)
               .set("bytes_per_second", partition.bytes_per_second)
               .text();
  }
  out << "]}\n";
}

void print_brokers(std::ostream& out, const balance::Model& model) {
  struct Sums {
    int64_t replicas = 0, bytes = 0, leaders = 0, traffic = 0;
  };
  std::map<int32_t, Sums> sums;
  for (const balance::Partition& partition : model.partitions) {
    for (const int32_t id : partition.replicas) {
      ++sums[id].replicas;
      sums[id].bytes += partition.bytes;
    }
    ++sums[partition.leader].leaders;
    sums[partition.leader].traffic += partition.bytes_per_second;
  }
  constexpr std::string_view row = "{:<8} {:<14} {:<12} {:>8} {:>11} {:>5} {:>8} {:>13}\n";
  out << fmt::format(row, "BROKER", "RACK", "STATE", "REPLICAS", "BYTES", "DISK", "LEADERS", "WRITES");
  for (const balance::Broker& broker : model.brokers) {
    const Sums& sum = sums[broker.id];
    const char* state = broker.dead       ? "unregistered"
                        : broker.fenced   ? "fenced"
                        : broker.cordoned ? "cordoned"
                                          : "running";
    const bool has_capacity = broker.capacity > 0 && broker.capacity != balance::Broker::unknown_capacity;
    const double disk =
        100 * static_cast<double>(sum.bytes) / static_cast<double>(std::max<int64_t>(broker.capacity, 1));
    out << fmt::format(row, broker.id, broker.rack.empty() ? "-" : broker.rack, state, sum.replicas,
                       size_text(sum.bytes), has_capacity ? fmt::format("{:.0f} %", disk) : "-", sum.leaders,
                       size_text(sum.traffic) + "/s");
  }
}

// The planner leaves these where they are, so an empty plan would not mean that all is well.
void describe_skipped_partitions(const balance::Model& model, Names& lines) {
  Names leaderless;
  Names lagging;
  for (const balance::Partition& one : model.partitions) {
    if (one.leader < 0) leaderless.push_back(model.name_of(one));
    else if (!one.moving && one.isr.size() < one.replicas.size()) lagging.push_back(model.name_of(one));
  }
  if (!leaderless.empty()) lines.push_back(balance::first_names(leaderless) + ": The partition has no leader.");
  if (!lagging.empty())
    lines.push_back(balance::first_names(lagging) + ": The partition is under-replicated, so a rebalance skips it.");
}

// One line for all that are running, and one for each reason why some cannot end.
void describe_reassignments(const Survey& survey, Names& lines) {
  Names all;
  std::map<int32_t, Names> stuck;
  for (const auto& [key, move] : survey.running) {
    all.push_back(key.text());
    for (const int32_t id : move.adding) {
      const uint32_t at = survey.model.find_broker(id);
      if (at == survey.model.brokers.size() || survey.model.brokers[at].fenced) stuck[id].push_back(key.text());
    }
  }
  if (!all.empty()) lines.push_back(fmt::format("{}: A reassignment is running.", balance::first_names(all)));
  for (const auto& [id, names] : stuck) {
    lines.push_back(
        fmt::format("{}: The reassignment waits for broker {}, which is fenced. Start it, or run "
                    "`castellan balance cancel`.",
                    balance::first_names(names), id));
  }
}

}  // namespace

std::string summary_of(const balance::Model& model, const balance::Plan& plan) {
  int64_t bytes = 0;
  for (const balance::Move& move : plan.moves) bytes += copied_bytes(model, move);
  return fmt::format("Partitions to change: {}. Bytes to copy: {}.", plan.moves.size(), size_text(bytes));
}

void print_plan(Session& session, const Survey& survey, const balance::Plan& plan) {
  std::ostream& out = session.environment.out;
  if (session.prints_json()) out << R"({"version":1,"partitions":[)";
  for (const balance::Move& move : plan.moves) {
    const balance::Partition& partition = survey.model.partitions[move.partition];
    if (session.prints_json()) {
      out << fmt::format(
          R"({}{{"topic":{},"partition":{},"replicas":[{}]}})", &move == plan.moves.data() ? "\n" : ",\n",
          Json(survey.model.topics[partition.topic].name).text(), partition.index, ids_text(move.replicas));
    } else {
      out << fmt::format("{}: {} -> {} ({}, {})\n", survey.model.name_of(partition), ids_text(partition.replicas),
                         ids_text(move.replicas), rule_name(move.rule), size_text(copied_bytes(survey.model, move)));
    }
  }
  if (session.prints_json()) out << "]}\n";
  session.has_printed_json = true;
  session.say(summary_of(survey.model, plan));
}

Result<void> print_status(Session& session) {
  TRY(const Survey survey, survey_cluster(session));
  const balance::Plan plan = plan_rebalance(survey.model, session.settings);
  Names lines = describe(survey.model, session.settings, plan.problems);
  describe_skipped_partitions(survey.model, lines);
  describe_reassignments(survey, lines);
  if (!plan.moves.empty())
    lines.push_back("The cluster is not balanced. Run `castellan balance rebalance`. " +
                    summary_of(survey.model, plan));
  TRY(const Names throttles, session.is_offline() ? Names() : Throttles(session).list_unneeded());
  if (!throttles.empty()) {
    lines.push_back(
        fmt::format("{}: An earlier command has left a throttle. Run that command again, or `castellan "
                    "balance cancel`.",
                    balance::first_names(throttles)));
  }
  if (session.prints_json()) print_model(session.environment.out, survey.model, lines);
  else print_brokers(session.environment.out, survey.model);
  session.has_printed_json = true;
  if (lines.empty()) session.say("The cluster is balanced.");
  return refuse_for(lines);
}

}  // namespace castellan::cli::balancer
