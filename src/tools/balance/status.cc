// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What `status` and the dry runs print.

#include <ostream>

#include "metadata/balance/schedule.h"
#include "tools/balance/commands.h"
#include "tools/balance/observer.h"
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
      .set("capacity", has_capacity ? Json(broker.capacity) : Json())
      .set("other_bytes", broker.other_bytes)
      .set("largest_new_replica", has_capacity && broker.largest_new_replica < balance::unlimited_room
                                      ? Json(broker.largest_new_replica)
                                      : Json())
      .set("counts_new_replicas", broker.counts_new_replicas);
}

void print_model(std::ostream& out, const Survey& survey, const Names& problems) {
  const balance::Model& model = survey.model;
  Json brokers = Json::array();
  for (const balance::Broker& broker : model.brokers) brokers.add(json_of(broker));
  out << R"({"problems":)" << Json(problems).text() << R"(,"brokers":)" << brokers.text() << R"(,"partitions":[)";
  for (const balance::Partition& partition : model.partitions) {
    out << (&partition == model.partitions.data() ? "\n" : ",\n")
        << Json::object()
               .set("topic", model.topics[partition.topic].name)
               .set("partition", partition.index)
               .set("replicas", partition.replicas)
               .set("present_replicas", survey.present_replicas(partition))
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

// That of its fullest volume. A file has only the sums, and `bytes` is the size of the broker's replicas.
std::string disk_use_text(const Survey& survey, const balance::Broker& broker, int64_t bytes) {
  double use = -1;
  if (survey.directories.contains(broker.id)) {
    for (const balance::Disk& disk : running_broker_of(survey.directories.at(broker.id), {}).disks) {
      if (disk.total_bytes > 0)
        use = std::max(use, 1 - static_cast<double>(disk.free_bytes) / static_cast<double>(disk.total_bytes));
    }
  } else if (broker.capacity > 0 && broker.capacity != balance::Broker::unknown_capacity) {
    const auto other = static_cast<double>(broker.other_bytes);
    use = (static_cast<double>(bytes) + other) / (static_cast<double>(broker.capacity) + other);
  }
  return use < 0 ? "-" : fmt::format("{:.0f} %", 100 * use);
}

void print_brokers(std::ostream& out, const Survey& survey) {
  const balance::Model& model = survey.model;
  struct Sums {
    int64_t replicas = 0, bytes = 0, leaders = 0, traffic = 0;
  };
  std::map<int32_t, Sums> sums;
  for (const balance::Partition& partition : model.partitions) {
    for (const int32_t id : survey.present_replicas(partition)) {
      ++sums[id].replicas;
      sums[id].bytes += partition.bytes;
    }
    ++sums[partition.leader].leaders;
    sums[partition.leader].traffic += partition.bytes_per_second;
  }
  for (const auto& [id, directories] : survey.directories) {
    sums[id].bytes = 0;
    for (const LogDir& directory : directories) sums[id].bytes += directory.bytes();
  }
  constexpr std::string_view row = "{:<8} {:<14} {:<12} {:>8} {:>11} {:>5} {:>8} {:>13}\n";
  out << fmt::format(row, "BROKER", "RACK", "STATE", "REPLICAS", "BYTES", "DISK", "LEADERS", "WRITES");
  for (const balance::Broker& broker : model.brokers) {
    const Sums& sum = sums[broker.id];
    const char* state = broker.dead       ? "unregistered"
                        : broker.fenced   ? "fenced"
                        : broker.cordoned ? "cordoned"
                                          : "running";
    out << fmt::format(row, broker.id, broker.rack.empty() ? "-" : broker.rack, state, sum.replicas,
                       size_text(sum.bytes), disk_use_text(survey, broker, sum.bytes), sum.leaders,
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

// Rule 5 counts the preferred replicas. After a restart others lead.
void describe_displaced_leaders(const balance::Model& model, const balance::Settings& settings, Names& lines) {
  std::map<int32_t, int64_t> preferred;
  std::map<int32_t, int64_t> missing;
  for (const balance::Partition& one : model.partitions) {
    const int32_t first = one.replicas.front();
    ++preferred[first];
    if (one.leader < 0 || one.moving || model.topics[one.topic].excluded || !balance::contains(one.isr, first))
      continue;
    ++missing[first];
    --missing[one.leader];
  }
  for (const auto& [id, count] : missing) {
    if (count > std::max<int64_t>(balance::percent_of(preferred[id], settings.threshold_percent), 1))
      lines.push_back(fmt::format(
          "Broker {} leads {} partitions fewer than it should. Run `castellan balance rebalance`.", id, count));
  }
}

// One line for all that are running, and one for each reason why some cannot end.
void describe_reassignments(const balance::Observation& observation, const balance::Settings& settings, Names& lines) {
  Names all;
  for (const auto& [key, move] : observation.reassignments) all.push_back(key.text());
  if (!all.empty()) lines.push_back(fmt::format("{}: A reassignment is running.", balance::first_names(all)));
  std::map<std::string, Names> stuck;
  for (const balance::Obstacle& obstacle : balance::Executor(observation, settings).obstacles())
    stuck[obstacle.reason(settings)].push_back(obstacle.partition.text());
  for (const auto& [reason, names] : stuck)
    lines.push_back(
        fmt::format("{}: The reassignment is stuck, because {}. Fix that, or run `castellan balance cancel`.",
                    balance::first_names(names), reason));
}

void print_copies(std::ostream& out, const balance::Observation& observation) {
  if (observation.reassignments.empty()) return;
  constexpr std::string_view row = "{:<30} {:>8} {:>11} {:>11}  {}\n";
  out << "\n" << fmt::format(row, "MOVING", "TO", "COPIED", "SIZE", "STARTED BY");
  for (const auto& [key, move] : observation.reassignments) {
    const char* owner = !move.owner ? "-" : move.owner == balance::controllers_move ? "controller" : "command";
    for (const int32_t id : move.adding) {
      std::string copied = "-";
      if (const auto found = observation.brokers.find(id); found != observation.brokers.end()) {
        const balance::RunningBroker& broker = found->second;
        if (const size_t at = broker.disk_of(key); at < broker.disks.size())
          copied = size_text(broker.disks[at].copies.at(key));
      }
      out << fmt::format(row, key.text(), id, copied, size_text(move.bytes), owner);
    }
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
  std::ranges::copy(survey.describe_hidden_topics(), std::back_inserter(lines));
  describe_displaced_leaders(survey.model, session.settings, lines);
  TRY(const balance::Observation observation,
      survey.running.empty() ? balance::Observation() : observe_moves(session.admin(), survey.running));
  describe_reassignments(observation, session.settings, lines);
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
  if (session.prints_json()) {
    print_model(session.environment.out, survey, lines);
  } else {
    print_brokers(session.environment.out, survey);
    print_copies(session.environment.out, observation);
  }
  session.has_printed_json = true;
  if (lines.empty()) session.say("The cluster is balanced.");
  return refuse_for(lines);
}

}  // namespace castellan::cli::balancer
