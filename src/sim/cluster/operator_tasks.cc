// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/cluster/operator_tasks.h"

#include "sim/cluster/recovery.h"

namespace castellan::sim::cluster {

namespace {

int64_t partition_changes(const image::Image& image) {
  int64_t changes = 0;
  for (const auto& [name, id] : image.topics.ids) {
    for (const auto& [index, partition] : image.topics.topic(id)->partitions) changes += partition.partition_epoch();
  }
  return changes;
}

class OperatorTasks {
 public:
  OperatorTasks(Environment& environment, Cluster& cluster, Prng random)
      : environment_(environment), cluster_(cluster), random_(random) {}

  bool run() {
    const Plan& plan = environment_.plan;
    // The tiered profile has endings of its own for a restore and for the loss of all folders.
    switch (random_.below(12)) {
      case 0: return plan.replication_factor > plan.min_isr && lose_broker_in_outage();
      case 1: return !plan.tiered && restore_volumes(Copy::snapshot);
      case 2: return !plan.tiered && restore_volumes(Copy::folder_by_folder);
      case 3: return plan.log_directories > 1 && reverse_log_directories();
      case 4:
        if (!plan.tiered && plan.replication_factor > 1) remove_all_folders();
        return false;
      default: return false;
    }
  }

 private:
  enum class Copy : uint8_t { snapshot, folder_by_folder };

  struct Backup {
    Machine* machine = nullptr;
    Node::Volume metadata;
    BrokerMachine* broker = nullptr;  // null for a controller
    std::unique_ptr<io::MemoryFileSystem> logs = std::make_unique<io::MemoryFileSystem>();
  };

  void begin(Feature task, std::string_view text) {
    environment_.coverage.count(task);
    if (environment_.trace) environment_.trace("operator: {}", text);
  }

  void pause(int64_t max_ms) { environment_.run_for(std::chrono::milliseconds(random_.between(0, max_ms))); }

  void kill_all() {
    for (const auto& broker : cluster_.brokers) broker->kill();
    for (const auto& controller : cluster_.controllers) controller->node().kill();
  }

  void stop_brokers() {
    for (const auto& broker : cluster_.brokers) broker->stop([] {});
    await(environment_, "recovery", [this] {
      const auto is_running = [](const auto& broker) { return broker->running(); };
      return std::ranges::any_of(cluster_.brokers, is_running) ? "a broker does not stop" : "";
    });
  }

  bool start_and_wait() {
    if (!environment_.report.clean()) return false;
    cluster_.start_all();
    await(environment_, "recovery", [this] { return cluster_.unhealthy_because(); });
    return environment_.report.clean();
  }

  // The replacement of the broker comes only after all partitions are served without it.
  bool lose_broker_in_outage() {
    BrokerMachine& gone = *cluster_.brokers[random_.below(cluster_.brokers.size())];
    begin(Feature::missing_nodes, fmt::format("all nodes crash, and broker {} never returns", gone.id()));
    kill_all();
    for (const auto& controller : cluster_.controllers) controller->start();
    for (const auto& broker : cluster_.brokers) {
      if (broker.get() != &gone) broker->start();
    }
    await(environment_, "recovery", [&] { return unserved_without(NodeId{gone.id()}); });
    for (const std::string& directory : gone.directories()) gone.replace_directory(directory, random_.uuid());
    gone.node().replace_disk();
    return start_and_wait();
  }

  std::string unserved_without(NodeId gone) {
    if (!cluster_.image()->cluster.broker(gone)->fenced) return fmt::format("broker {} is not fenced", gone);
    for (const TopicPartition& name : cluster_.partitions()) {
      const image::Partition& partition = cluster_.metadata(name);
      const auto serves = [&](NodeId id) {
        return id == gone || (image::contains(partition.isr(), id) && cluster_.broker(id.value).ready());
      };
      if (partition.leader() == no_node || !std::ranges::all_of(partition.replicas(), serves))
        return fmt::format("{} is not served without broker {}", name.text(), gone);
    }
    return {};
  }

  // The clients have finished, so each copy has all records.
  bool restore_volumes(Copy how) {
    const image::ImagePtr before = cluster_.image();
    std::vector<Backup> backups;
    backups.reserve(cluster_.controllers.size() + cluster_.brokers.size());
    for (const auto& controller : cluster_.controllers) backups.push_back({.machine = controller.get()});
    for (const auto& broker : cluster_.brokers) backups.push_back({.machine = broker.get(), .broker = broker.get()});
    for (size_t left = backups.size(); left > 0; --left) {
      std::swap(backups[random_.below(left)], backups[left - 1]);
      take(backups[left - 1], how);
      pause(1500);
    }
    // Such a backup needs an order of the starts, or a command (waits.md). The quorum's profiles restore it.
    const auto has_deleted_later_records = [&](const Backup& backup) {
      return backup.machine->node().core()->log().start > before->last_offset;
    };
    if (partition_changes(*cluster_.image()) != partition_changes(*before) ||
        std::ranges::any_of(backups, has_deleted_later_records))
      return false;
    const bool is_snapshot = how == Copy::snapshot;
    begin(is_snapshot ? Feature::restored_snapshots : Feature::restored_copies,
          is_snapshot ? "restores snapshots of all volumes" : "restores copies of the running nodes");
    kill_all();
    cluster_.rewind_image(before);
    for (Backup& backup : backups) {
      backup.machine->node().mount(std::move(backup.metadata));
      if (backup.broker) backup.broker->restore_directories(*backup.logs);
    }
    return start_and_wait();
  }

  void take(Backup& backup, Copy how) {
    backup.metadata = backup.machine->node().copy_volume();
    if (!backup.broker) return;
    io::MemoryFileSystem& files = backup.broker->disk().memory();
    for (const std::string& directory : backup.broker->directories()) {
      CHECK(copy_directory(files, *backup.logs, directory).has_value());
      if (how == Copy::snapshot) continue;
      // The files of the log directory, such as its checkpoints, stay older than the folders.
      for (const auto entries = files.list(directory).value(); const io::DirectoryEntry& entry : entries) {
        pause(100);
        const std::string path = io::join(directory, entry.name);
        if (!entry.is_directory || !files.is_directory(path)) continue;
        CHECK(backup.logs->remove_all(path) && copy_directory(files, *backup.logs, path));
      }
    }
  }

  bool reverse_log_directories() {
    begin(Feature::reordered_directories, "reverses the order of log.dirs");
    stop_brokers();
    if (!environment_.report.clean()) return false;
    for (const auto& broker : cluster_.brokers) broker->reverse_directories();
    return start_and_wait();
  }

  void remove_all_folders() {
    begin(Feature::removed_folders, "empties a partition by removing its folders");
    stop_brokers();
    if (!environment_.report.clean()) return;
    for (const auto& broker : cluster_.brokers) {
      for (const std::string& directory : broker->directories())
        CHECK(broker->disk().memory().remove_all(io::join(directory, fmt::format("{}-0", events_topic))).has_value());
    }
    start_and_wait();
  }

  Environment& environment_;
  Cluster& cluster_;
  Prng random_;
};

}  // namespace

bool run_operator_task(Environment& environment, Cluster& cluster, Prng random) {
  return OperatorTasks(environment, cluster, random).run();
}

}  // namespace castellan::sim::cluster
