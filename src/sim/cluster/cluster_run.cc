// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/cluster/cluster_run.h"

#include <spdlog/sinks/base_sink.h>
#include <spdlog/spdlog.h>

#include "sim/cluster/recovery.h"
#include "sim/cluster/watchdog.h"
#include "sim/guarded.h"
#include "sim/tiered/disasters.h"
#include "sim/tiered/tiered_plan.h"

namespace castellan::sim::cluster {

namespace {

// Puts the brokers' log lines into the trace and into Environment::log_lines while it lives.
class BrokerLog {
 public:
  explicit BrokerLog(Environment& environment) : before_(spdlog::default_logger()) {
    auto logger = std::make_shared<spdlog::logger>("simulator", std::make_shared<Sink>(environment));
    logger->set_level(environment.trace ? spdlog::level::info : spdlog::level::off);
    spdlog::set_default_logger(std::move(logger));
  }
  ~BrokerLog() { spdlog::set_default_logger(before_); }
  BrokerLog(const BrokerLog&) = delete;

 private:
  class Sink final : public spdlog::sinks::base_sink<spdlog::details::null_mutex> {
   public:
    explicit Sink(Environment& environment) : environment_(environment) {}

   private:
    void sink_it_(const spdlog::details::log_msg& message) override {
      const std::string_view line(message.payload.data(), message.payload.size());
      environment_.trace("broker {} logs: {}", environment_.running_broker, line);
      environment_.log_lines[environment_.running_broker].append(line).push_back('\n');
    }
    void flush_() override {}

    Environment& environment_;
  };

  std::shared_ptr<spdlog::logger> before_;
};

struct ClusterRun {
  ClusterRun(const Options& options, Plan plan)
      : seed(options.seed), environment(seed, std::move(plan), options.trace) {}

  void go() {
    if (environment.trace) environment.trace("plan: {}", environment.plan.text());
    cluster.start_all();
    watchdog.start();
    await(environment, "start", [&] { return cluster.unhealthy_because(); });
    workloads.admin.create_planned_topics();
    await(environment, "start", [&] {
      return workloads.admin.has_planned_topics() ? cluster.unhealthy_because() : "the topics are not created";
    });
    if (!environment.report.clean()) return;
    workloads.start();
    tier.start();
    trace_partitions();
    environment.run_for(std::chrono::milliseconds(500));
    for (int step = 1; step <= environment.plan.steps && environment.report.clean(); ++step)
      storm.step(Prng(seed * 1000 + static_cast<uint64_t>(step)));
    // Some disturbances need time to do their harm.
    if (Prng random(seed * 1000); random.chance(0.5))
      environment.run_for(std::chrono::milliseconds(random.between(0, 6000)));
    storm.calm();
    check_recovery(environment, cluster, workloads, tier);
    check_disaster(environment, cluster, workloads, tier, Prng(seed ^ 0x1f83d9abfb41bd6bULL));
  }

  // Only reads, and schedules the same events with and without a trace.
  void trace_partitions() {
    environment.schedule.after(std::chrono::milliseconds(20), [this] { trace_partitions(); });
    if (!environment.trace) return;
    const auto ids = [](std::span<const NodeId> nodes) {
      std::string text;
      for (const NodeId id : nodes) text += fmt::format(" {}", id);
      return text;
    };
    for (const TopicPartition& name : cluster.partitions()) {
      const image::Partition& now = cluster.metadata(name);
      if (std::exchange(traced_epochs[name], now.partition_epoch() + 1) == now.partition_epoch() + 1) continue;
      environment.trace("partition {}: leader {} in epoch {}, ISR{}, ELR{}, replicas{}", name.text(), now.leader(),
                        now.leader_epoch(), ids(now.isr()), ids(now.elr()), ids(now.replicas()));
    }
  }

  void count_totals(Outcome& outcome) {
    Coverage& coverage = environment.coverage;
    for (const TopicPartition& name : cluster.partitions())
      coverage.count(Feature::leader_epochs, static_cast<uint64_t>(cluster.metadata(name).leader_epoch().value));
    for (const auto& controller : cluster.controllers) {
      outcome.lives += controller->life();
      if (!controller->running()) continue;
      outcome.epochs = std::max<size_t>(outcome.epochs, controller->node().metadata().view().epoch.value);
    }
    for (const auto& broker : cluster.brokers) outcome.lives += broker->life();
    coverage.count(Feature::quorum_epochs, outcome.epochs);
    if (workloads.transactions) coverage.count(Feature::committed_transactions, workloads.transactions->commits());
    outcome.acknowledged = coverage.times(Feature::acknowledged_records);
    outcome.coverage = coverage;
  }

  const uint64_t seed;
  Environment environment;
  Cluster cluster{environment};
  Workloads workloads{environment, cluster, Prng(seed ^ 0x9b05688c2b3e6c1fULL)};
  Storm storm{environment, cluster, workloads};
  Watchdog watchdog{environment, cluster, storm};
  TierChecker tier{cluster, workloads};
  std::map<TopicPartition, int32_t> traced_epochs;
};

// A run in which a CHECK has failed cannot be destroyed. Reachable, so that a leak checker does not report it.
std::vector<std::unique_ptr<ClusterRun>>& abandoned_runs() {
  static auto* runs = new std::vector<std::unique_ptr<ClusterRun>>;
  return *runs;
}

}  // namespace

Plan plan_of(const Options& options) {
  const auto make = options.profile == Profile::tiered ? make_tiered_plan : make_plan;
  return make(options.seed, options.without_disturbances, options.reactors, !options.without_syncs);
}

Outcome run_cluster(const Options& options) {
  Plan plan = plan_of(options);
  if (options.steps) plan.steps = *options.steps;
  auto run = std::make_unique<ClusterRun>(options, std::move(plan));
  Environment& environment = run->environment;
  const BrokerLog log(environment);
  const auto broken = run_guarded([&] { run->go(); });
  if (broken) environment.report.violate("check", "{}", *broken);
  Outcome outcome{.violation = environment.report.violation(),
                  .events = environment.schedule.events(),
                  .messages = environment.network.messages(),
                  .simulated_ms = environment.schedule.now().nanoseconds / 1'000'000,
                  .steps = environment.plan.steps};
  if (!broken) run->count_totals(outcome);
  if (environment.trace && outcome.violation)
    environment.trace("violation: {}: {}", outcome.violation->checker, outcome.violation->what);
  spdlog::default_logger()->set_level(spdlog::level::off);  // the sink ends with the run
  if (broken) abandoned_runs().push_back(std::move(run));
  run.reset();
  return outcome;
}

}  // namespace castellan::sim::cluster
