// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/cluster/recovery.h"

#include "replica/manager/topic_names.h"
#include "sim/cluster/durability.h"
#include "sim/cluster/operator_tasks.h"
#include "sim/cluster/replica_files.h"
#include "sim/losses/losses.h"
#include "sim/tiered/first_claim.h"
#include "sim/tiered/lost_objects.h"

namespace castellan::sim::cluster {

namespace {

constexpr std::chrono::seconds recovery_time_max{60};

// Returns whether `later` contradicts `earlier`, and has none of the proofs that it covers that log's committed records
// (doc/internals/protocols/unclean-recovery.md#the-proof). `leader_epoch` is the one without a leader.
bool is_undecidable(const log::Log* later, const log::Log* earlier, Epoch leader_epoch) {
  if (later == nullptr || earlier == nullptr) return false;
  const auto epoch_before = [](const log::Log* log, int64_t end) {
    return log->leader_epochs().epoch_for_offset(end - 1).value_or(-1);
  };
  const int64_t common_end = std::min(later->log_end_offset(), earlier->log_end_offset());
  const int32_t later_epoch = epoch_before(later, later->log_end_offset());
  const int32_t earlier_epoch = epoch_before(earlier, earlier->log_end_offset());
  const bool contradicts = later_epoch > earlier_epoch && epoch_before(earlier, common_end) >= 0 &&
                           epoch_before(later, common_end) > epoch_before(earlier, common_end);
  const bool has_proof = later_epoch == leader_epoch.value - 1 ||
                         later->high_watermark() >= earlier->log_end_offset() ||
                         epoch_before(later, later->high_watermark()) > earlier_epoch;
  return contradicts && !has_proof;
}

class Recovery {
 public:
  Recovery(Environment& environment, Cluster& cluster, Workloads& workloads, TierChecker& tier)
      : environment_(environment), cluster_(cluster), workloads_(workloads), tier_(tier) {}

  void check() {
    workloads_.clients.calm = true;
    await(
        environment_, "recovery",
        [&] {
          cluster_.start_all();
          return workloads_.admin.idle() ? cluster_.unhealthy_because() : "an admin request has no response";
        },
        [&] {
          return restart_after_failed_read_back() || force_undecidable_elections() ||
                 take_over_unused_bucket(environment_, cluster_) || restore_awaited_objects(environment_, cluster_);
        });
    await(environment_, "recovery", [&] { return tier_.resume_uploads(); });
    workloads_.expect_progress();
    await(
        environment_, "progress", [&] { return workloads_.lacks_progress(); },
        [&] { return restore_awaited_objects(environment_, cluster_); });
    workloads_.finish();
    await(environment_, "progress", [&] { return workloads_.unfinished(); });
    check_transactions();
    workloads_.check_offsets();
    await(environment_, "progress", [&] { return workloads_.unfinished(); });
    compare_replicas();
    await_files("cleanup", [&] { return leftovers(); });  // a restart would remove them, or rename them as stray
    if (environment_.report.clean() && environment_.plan.ending == Ending::power) {
      for (const auto& broker : cluster_.brokers) cut_power_and_check(environment_, cluster_, *broker);
      if (!environment_.plan.syncs_all()) return;  // all copies of what was not synced are gone
    }
    if (environment_.report.clean()) restart_brokers();
    await_files("cleanup", [&] { return pending_cleanup(); });
    if (!environment_.report.clean()) return;
    const Prng random(environment_.random.uuid().low);
    if (environment_.plan.loss != Loss::none) check_loss(environment_, cluster_, workloads_, random);
    else if (!run_operator_task(environment_, cluster_, random)) return;
    compare_replicas();
  }

 private:
  // Reading every replica is expensive, so it is done less often.
  void await_files(std::string_view checker, const std::function<std::string()>& obstacle) {
    const auto slow_obstacle = [&] {
      std::string text = cluster_.unhealthy_because();
      if (text.empty()) text = obstacle();
      if (!text.empty()) environment_.run_for(std::chrono::milliseconds(400));
      return text;
    };
    await(environment_, checker, slow_obstacle);
  }

  ReplicaFiles files_of(NodeId broker, const TopicPartition& name) {
    log::Log& log = *cluster_.log_of(broker.value, name);
    ReplicaFiles files = read_replica(cluster_.broker(broker.value).disk().memory(), environment_.flipped_headers, log);
    tier_.add_remote_records(name, log, files);
    return files;
  }

  void compare_replicas() {
    await_files("equal replicas", [&] { return difference(); });
    if (environment_.report.clean()) check_records();
    if (!environment_.plan.tiered) return;
    await_files("equal producers", [&] { return tier_.different_producers(); });
    if (environment_.report.clean()) tier_.reader.read_everything();
    await(environment_, "progress", [&] { return tier_.reader.unfinished(); });
  }

  // A flipped bit in unsynced bytes fails the sync that reads them back. If an acknowledgement waits for that sync, the
  // log directory goes offline as after EIO (decision 7), and the operator restarts the broker.
  bool restart_after_failed_read_back() {
    bool has_restarted = false;
    for (const auto& broker : cluster_.brokers) {
      if (!broker->running() || broker->ending() || !broker->ready()) continue;
      const auto has_failed = [](const auto& directory) {
        return directory->offline_reason.starts_with("the disk does not have what was written");
      };
      if (std::ranges::none_of(broker->process().broker().partitions().directories().all(), has_failed)) continue;
      broker->stop([] {});
      has_restarted = true;
    }
    return has_restarted;
  }

  // Logs that contradict each other wait for an operator if the last leader has lost its own (doc/internals/waits.md).
  // The checkers still require every acknowledged record.
  bool force_undecidable_elections() {
    bool has_forced = false;
    for (const TopicPartition& name : cluster_.partitions()) {
      const image::PartitionState partition = cluster_.metadata(name).state();
      if (partition.leader != no_node || !partition.elr.empty() || partition.last_known_elr.size() != 1) continue;
      const NodeId last_leader = partition.last_known_elr.front();
      if (!has_lost_folder(last_leader, name) || !has_undecidable_logs(name, partition)) continue;
      workloads_.admin.elect_uncleanly(last_leader.value, name);
      has_forced = true;
    }
    return has_forced;
  }

  bool has_lost_folder(NodeId id, const TopicPartition& name) {
    using enum store::FolderState;
    const auto* hosted =
        cluster_.broker(id.value).replica(cluster_.image()->topics.by_name(name.topic)->id, name.index);
    return hosted != nullptr && (hosted->replica().folder() == lost || hosted->replica().folder() == absent);
  }

  bool has_undecidable_logs(const TopicPartition& name, const image::PartitionState& partition) {
    return std::ranges::any_of(partition.replicas, [&](NodeId first) {
      return std::ranges::any_of(partition.replicas, [&](NodeId second) {
        return is_undecidable(cluster_.log_of(first.value, name), cluster_.log_of(second.value, name),
                              partition.leader_epoch);
      });
    });
  }

  void restart_brokers() {
    const Ending ending = environment_.plan.ending;
    if (ending == Ending::none) return;
    for (const auto& broker : cluster_.brokers) {
      if (ending == Ending::stop) broker->stop([] {});
      else if (ending == Ending::kill) broker->kill();
    }
    await(environment_, "recovery", [&] {
      cluster_.start_all();
      return cluster_.unhealthy_because();
    });
    compare_replicas();
  }

  void check_transactions() {
    TransactionWorkload* transactions = workloads_.transactions.get();
    if (!transactions || !environment_.report.clean()) return;
    transactions->add_reader();
    await(environment_, "progress", [&]() -> std::string {
      for (const int32_t index : {0, 1}) {
        const TopicPartition name{ClientSide::topic, index};
        const NodeId leader = cluster_.metadata(name).leader();
        const log::Log* log = leader == no_node ? nullptr : cluster_.log_of(leader.value, name);
        if (!log || !transactions->read_up_to(index, log->log_end_offset()))
          return fmt::format("a read_committed consumer does not reach the end of {}", name.text());
      }
      return {};
    });
    if (!environment_.report.clean()) return;
    transactions->compare();
    await(environment_, "progress", [&] { return transactions->compared() ? "" : "a group's offsets are not stable"; });
  }

  std::string difference() {
    for (const TopicPartition& name : cluster_.partitions()) {
      const image::PartitionState partition = cluster_.metadata(name).state();
      const bool compacted = cluster_.log_of(partition.leader.value, name)->config().cleanup_compact;
      const ReplicaFiles leader = files_of(partition.leader, name);
      for (const NodeId id : partition.replicas) {
        const auto follower = id == partition.leader ? std::nullopt : std::optional(files_of(id, name));
        const ReplicaFiles& files = follower ? *follower : leader;
        std::string text = files.damage.empty() ? files.inconsistency : files.damage;
        if (text.empty() && follower)
          text = difference_between(files, leader, compacted,
                                    environment_.plan.keeps_tombstones || name.topic != table_topic);
        if (!text.empty())
          return fmt::format("{} of broker {}, led by {}: {}", name.text(), id, partition.leader, text);
      }
    }
    return {};
  }

  void check_records() {
    for (const TopicPartition& name : cluster_.partitions()) {
      if (name.topic != events_topic && name.topic != table_topic) continue;
      for (const NodeId id : cluster_.metadata(name).state().replicas) {
        const ReplicaFiles files = files_of(id, name);
        workloads_.ledger(name.topic, name.index).compare(id.value, files.start_offset, files.records);
      }
    }
  }

  std::string leftovers() {
    for (const auto& broker : cluster_.brokers) {
      if (std::string text = leftover(*broker); !text.empty())
        return fmt::format("broker {} keeps {}", broker->id(), text);
    }
    return {};
  }

  std::string pending_cleanup() {
    if (std::string text = leftovers(); !text.empty()) return text;
    for (const TopicPartition& name : cluster_.partitions()) {
      for (const NodeId id : cluster_.metadata(name).state().replicas) {
        const std::string text = name.topic == events_topic  ? pending_retention(*cluster_.log_of(id.value, name), name)
                                 : name.topic == table_topic ? pending_compaction(files_of(id, name))
                                                             : "";
        if (!text.empty()) return fmt::format("{} of broker {}: {}", name.text(), id, text);
      }
    }
    return tier_.pending_cleanup();
  }

  std::string pending_retention(const log::Log& log, const TopicPartition& name) {
    const Plan& plan = environment_.plan;
    const auto segments = log.segments().list();
    const int64_t deleted = workloads_.ledger(name.topic, name.index).deleted_up_to();
    if (log.log_start_offset() < deleted)
      return fmt::format("it starts at {}, and DeleteRecords was acknowledged for {}", log.log_start_offset(), deleted);
    if (plan.retention_ms >= 0 && (log.segments().bytes() > 0 || log.log_start_offset() < segments.front().base_offset))
      return "retention.ms has not deleted its records";
    if (segments.size() < 2) return {};
    if (segments.front().end_offset <= log.log_start_offset()) return "a segment before its start is not deleted";
    const bool too_large = plan.retention_bytes >= 0 &&
                           static_cast<int64_t>(log.segments().bytes() - segments.front().size) >= plan.retention_bytes;
    return too_large ? "retention.bytes has not deleted its oldest segment" : "";
  }

  static std::string pending_compaction(const ReplicaFiles& files) {
    std::set<std::string> keys;
    for (const auto& [offset, record] : files.records) {
      if (offset < files.active_segment && !keys.insert(record.key).second)
        return fmt::format("compaction has not removed the earlier record with the key of offset {}", offset);
    }
    return {};
  }

  // A stray folder is kept on purpose.
  std::string leftover(BrokerMachine& broker) {
    std::set<std::string> assigned;
    for (const TopicPartition& name : cluster_.partitions()) {
      if (const log::Log* log = cluster_.log_of(broker.id(), name)) assigned.insert(log->folder().directory());
    }
    io::FileSystem& files = broker.disk().memory();
    for (const std::string& directory : environment_.plan.directories()) {
      const auto folders = files.list(directory).value();
      for (const io::DirectoryEntry& folder : folders) {
        std::string path = io::join(directory, folder.name);
        if (!folder.is_directory || path.ends_with("-stray")) continue;
        const auto entries = files.list(path).value();
        // What a crash has left of a new folder cannot be distinguished from another program's.
        const bool has_segment =
            std::ranges::any_of(entries, [](const auto& entry) { return entry.name.ends_with(".log"); });
        if (!assigned.contains(path) && (has_segment || path.ends_with("-delete") || path.ends_with("-future")))
          return path;
        for (const io::DirectoryEntry& entry : entries) {
          const std::string file = io::join(path, entry.name);
          const FileKind kind = kind_of_file(file);
          if (kind == FileKind::deleted_segment || kind == FileKind::compaction_output) return file;
        }
      }
    }
    return {};
  }

  Environment& environment_;
  Cluster& cluster_;
  Workloads& workloads_;
  TierChecker& tier_;
};

}  // namespace

void await(Environment& environment, std::string_view checker, const std::function<std::string()>& obstacle,
           const std::function<bool()>& runbook) {
  std::string text;
  const auto is_done = [&] { return (text = obstacle()).empty(); };
  if (environment.run_until(is_done, recovery_time_max)) return;
  if (runbook && environment.report.clean() && runbook() && environment.run_until(is_done, recovery_time_max)) return;
  environment.report.violate(checker, "after {} s of calm: {}", recovery_time_max.count(), text);
}

void check_recovery(Environment& environment, Cluster& cluster, Workloads& workloads, TierChecker& tier) {
  Recovery(environment, cluster, workloads, tier).check();
}

}  // namespace castellan::sim::cluster
