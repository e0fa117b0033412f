// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/losses/losses.h"

#include "sim/cluster/recovery.h"
#include "sim/losses/kept_records.h"
#include "sim/losses/metadata_runbook.h"
#include "sim/losses/scene.h"
#include "sim/losses/stray_runbook.h"

namespace castellan::sim::cluster {

namespace {

class LossRun {
 public:
  LossRun(Environment& environment, Cluster& cluster, Workloads& workloads, Prng random)
      : environment_(environment), cluster_(cluster), workloads_(workloads), random_(random) {}

  void run() {
    environment_.record_log_lines();
    await(environment_, "progress", [this] {
      return scene_.create_topic("first", 2) && scene_.create_topic("second", 1) ? "" : "no topic can be created";
    });
    if (!environment_.report.clean()) return;
    workloads_.short_producers.start();
    scene_.pause(1000);
    cause_loss();
    follow_runbooks();
    // The cluster goes on, and has the time and the occasions to delete what it should keep.
    scene_.disturb();
    workloads_.short_producers.stop();
    follow_runbooks();
    environment_.run_for(std::chrono::milliseconds(environment_.plan.slow_timers ? 2500 : 800));
    await(environment_, "progress",
          [this] { return workloads_.short_producers.is_idle() ? unfinished() : "a producer has no response"; });
    if (environment_.report.clean()) check_records();
  }

 private:
  void cause_loss() {
    switch (environment_.plan.loss) {
      case Loss::unclean_election: return elect_uncleanly();
      case Loss::lost_metadata: return lose_metadata();
      case Loss::wrong_metadata_log: return start_with_wrong_log();
      default: return adopt_old_stray();
    }
  }

  void begin(Feature loss, std::string_view text) {
    environment_.coverage.count(loss);
    environment_.trace("loss: {}", text);
  }

  // Gives a partition several replicas. The first one is the broker that the loss is about.
  std::vector<int32_t> replicate(const TopicPartition& name) {
    std::vector<int32_t> replicas;
    while (replicas.size() < 2) replicas = scene_.any_replicas();
    scene_.reassign(name, replicas);
    return replicas;
  }

  // One replica misses records, and is elected while the others are away. They may then be reassigned away too.
  void elect_uncleanly() {
    const TopicPartition name = scene_.partitions().front();
    const std::vector<int32_t> replicas = replicate(name);
    BrokerMachine& behind = cluster_.broker(replicas.front());
    scene_.take_down(behind);
    scene_.pause(3000);
    for (const int32_t id : std::span(replicas).subspan(1)) {
      if (random_.chance(0.3)) scene_.isolate(cluster_.broker(id));
      else scene_.take_down(cluster_.broker(id));
    }
    scene_.bring_back(behind);
    const auto leads = [&] { return cluster_.metadata(name).leader() == NodeId{behind.id()}; };
    for (int attempts = 10; attempts > 0 && !environment_.run_until(leads, std::chrono::milliseconds(400)); --attempts)
      workloads_.admin.elect_uncleanly(behind.id(), name);
    if (leads()) begin(Feature::unclean_elections, fmt::format("broker {} leads {}", behind.id(), name.text()));
    if (random_.chance(0.5)) scene_.reassign(name, {behind.id()});
    scene_.disturb();
  }

  // The quorum is rebuilt without the broker that has the longest log. That broker is found later.
  void lose_metadata() {
    BrokerMachine& late = scene_.any_broker();
    if (random_.chance(0.5)) scene_.disturb();
    ControllerCopies copies = copy_controllers(cluster_);
    for (const auto& broker : cluster_.brokers) {
      if (random_.chance(0.5)) scene_.disturb();
      if (broker.get() != &late) scene_.take_down(*broker);
    }
    if (random_.chance(0.5)) scene_.create_topic("lost", 1);
    scene_.disturb();
    scene_.take_down(late);
    begin(Feature::lost_metadata, fmt::format("the controllers return to a copy, and broker {} is away", late.id()));
    const image::ImagePtr copied = copies.image;
    restore_controllers(environment_, cluster_, std::move(copies));
    if (random_.chance(0.4)) {
      has_served_under_old_copy_ = true;
      lose_leader_epochs(environment_, *copied);
      workloads_.short_producers.excuse_repeated_ids(true);
      for (const auto& controller : cluster_.controllers) controller->start();
      bring_back_all_but(&late);
      scene_.pause(3000);
    }
    rebuild_quorum(environment_, cluster_, copied, &late);
    workloads_.short_producers.excuse_repeated_ids(false);
    bring_back_all_but(&late);
    scene_.disturb();
    if (random_.chance(0.5)) force_elections(scene_.partitions());
    if (random_.chance(0.3)) scene_.create_topic("lost", 1);
    scene_.disturb();
  }

  // Some brokers and all controllers start on new metadata directories, so those brokers make strays of all folders.
  void start_with_wrong_log() {
    if (random_.chance(0.5)) scene_.disturb();
    scene_.calm();
    for (const auto& broker : cluster_.brokers) scene_.take_down(*broker);
    begin(Feature::wrong_metadata_logs, "nodes start with empty metadata logs");
    std::vector<BrokerMachine*> misled{&scene_.any_broker()};
    for (const auto& broker : cluster_.brokers) {
      if (broker.get() != misled.front() && random_.chance(0.6)) misled.push_back(broker.get());
    }
    // The empty cluster is another one, whose producer ids begin at 0.
    workloads_.short_producers.stop();
    environment_.run_until([this] { return workloads_.short_producers.is_idle(); }, std::chrono::seconds(10));
    run_on_empty_metadata(environment_, cluster_, misled);
    workloads_.short_producers.start();
    // Without the runbook's command, the operator adopts only what a message names.
    must_be_served_ = random_.chance(0.5);
    for (BrokerMachine* broker : misled) {
      if (must_be_served_) adopt_strays(environment_, cluster_, *broker, {});
    }
  }

  // A broker loses a replica while it is down, and gets it back. The operator then adopts the old folder by mistake.
  void adopt_old_stray() {
    const TopicPartition name = scene_.partitions().front();
    const std::vector<int32_t> replicas = replicate(name);
    BrokerMachine& broker = cluster_.broker(replicas.front());
    scene_.pause(1000);
    scene_.take_down(broker);
    scene_.reassign(name, {replicas.begin() + 1, replicas.end()});
    scene_.bring_back(broker);
    scene_.pause(2000);
    scene_.reassign(name, random_.chance(0.3) ? std::vector{broker.id()} : replicas);
    scene_.disturb();
    for (const auto& other : cluster_.brokers) {
      if (other.get() != &broker && random_.chance(0.5)) scene_.take_down(*other);
    }
    scene_.take_down(broker);
    const std::vector<std::string> strays = find_strays(broker, name);
    if (strays.empty()) return;
    begin(Feature::old_strays, "the operator adopts an old stray");
    adopt_strays(environment_, cluster_, broker, {strays[random_.below(strays.size())]});
    scene_.bring_back(broker);
    scene_.disturb();
  }

  void bring_back_all_but(const BrokerMachine* absent) {
    for (const auto& broker : cluster_.brokers) {
      if (broker.get() == absent) continue;
      scene_.bring_back(*broker);
      if (random_.chance(0.3)) scene_.pause(1500);
    }
  }

  bool force_elections(const std::vector<TopicPartition>& names) {
    bool has_forced = false;
    for (const TopicPartition& name : names) {
      if (cluster_.metadata(name).leader() != no_node) continue;
      for (const auto& broker : cluster_.brokers) workloads_.admin.elect_uncleanly(broker->id(), name);
      environment_.coverage.count(Feature::forced_elections);
      has_forced = true;
    }
    return has_forced;
  }

  // The operator starts each node, and runs each command that a message names.
  void follow_runbooks() {
    if (random_.chance(0.5)) scene_.calm();
    bring_back_all_but(nullptr);
    scene_.pause(1000);
    scene_.calm();
    const auto obstacle = [this] {
      end_contradicted_nodes(environment_, cluster_, Refusal::drop_metadata);
      for (const auto& broker : cluster_.brokers) adopt_named_strays(environment_, cluster_, *broker);
      cluster_.start_all();
      return cluster_.unhealthy_because();
    };
    await(environment_, "recovery", obstacle, [this] {
      // Leaders of two histories may have committed different records, in any topic. Only an operator can choose.
      return !must_be_served_ &&
             force_elections(has_served_under_old_copy_ ? cluster_.partitions() : scene_.partitions());
    });
    environment_.has_two_histories = false;
  }

  std::string unfinished() {
    if (std::string text = cluster_.unhealthy_because(); !text.empty()) return text;
    for (const TopicPartition& name : scene_.partitions()) {
      const log::Log& log = *cluster_.log_of(cluster_.metadata(name).leader().value, name);
      if (log.high_watermark() < log.log_end_offset()) return fmt::format("{} does not commit its end", name.text());
    }
    return {};
  }

  void check_records() {
    KeptRecords records(environment_);
    for (const TopicPartition& name : scene_.partitions()) {
      BrokerMachine& leader = cluster_.broker(cluster_.metadata(name).leader().value);
      const log::Log& log = *cluster_.log_of(leader.id(), name);
      records.add_served(leader.disk().memory(), log.folder().directory(), log.log_start_offset(),
                         log.high_watermark());
    }
    for (const auto& broker : cluster_.brokers) {
      for (const std::string& directory : broker->directories())
        records.add_kept(broker->disk().memory(), directory, broker->id());
    }
    records.check(workloads_.short_producers.acknowledged(), must_be_served_);
  }

  Environment& environment_;
  Cluster& cluster_;
  Workloads& workloads_;
  Prng random_;
  Scene scene_{environment_, cluster_, workloads_, random_};
  bool must_be_served_ = false;  // The runbook promises that nothing is lost.
  bool has_served_under_old_copy_ = false;
};

}  // namespace

void check_loss(Environment& environment, Cluster& cluster, Workloads& workloads, Prng random) {
  LossRun(environment, cluster, workloads, random).run();
}

}  // namespace castellan::sim::cluster
