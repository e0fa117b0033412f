// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Which of the broker's parts hears of which change of a replica.

#include "broker/broker.h"
#include "broker/membership/lifecycle.h"
#include "broker/tier/remote_log_manager.h"
#include "common/base/check.h"
#include "coordinator/service/runtime.h"
#include "replica/fetcher/replication.h"
#include "replica/manager/maintenance/compaction.h"
#include "replica/manager/maintenance/maintenance.h"
#include "replica/manager/maintenance/scrub.h"
#include "replica/manager/moves/directory_moves.h"
#include "replica/manager/replica_manager.h"

namespace castellan::broker {

class Broker::ReplicaEvents final : public store::ReplicaListener {
 public:
  explicit ReplicaEvents(Broker& broker) : broker_(broker) {}

  void on_leadership(Partition& partition, bool leads) override {
    for (auto* coordinator : broker_.coordinators_) coordinator->on_leadership(partition, leads);
  }
  void on_committed(Partition& partition) override {
    // A move may replace the log meanwhile. The coordinators keep their state then, and still wait for this event.
    broker_.context_.loop.defer([this, id = partition.id()] {
      const Partition* committed = broker_.stopped_ ? nullptr : broker_.partitions_->hosted(id);
      if (!committed || committed->offline()) return;
      for (auto* coordinator : broker_.coordinators_) coordinator->on_committed(*committed);
    });
  }
  void on_new_leader(Partition& partition) override {
    broker_.replication_->on_new_leader(partition);
    if (broker_.remote_logs_) broker_.remote_logs_->on_replica_changed(partition.id());
  }
  void on_reconfigured(Partition& partition) override {
    broker_.replication_->on_reconfigured(partition);
    if (broker_.remote_logs_) broker_.remote_logs_->on_replica_changed(partition.id());
  }
  void on_isr_wanted(Partition& partition, const partition::AlterPartition& wanted) override {
    broker_.replication_->isr_changes().ask(partition.id(), wanted);
  }

  void on_isr_changed(Partition& partition, int growth) override {
    broker_.replication_->isr_changes().on_changed(partition, growth);
  }

  void on_online(Partition& partition) override {
    broker_.moves_->on_reopened(partition);
    broker_.lifecycle_->on_log_online(partition.id());
  }
  void on_removed(const TopicIdPartition& id) override {
    broker_.moves_->on_removed(id);
    broker_.compaction_->try_again(id);
    broker_.replication_->on_removed(id);
    if (broker_.remote_logs_) broker_.remote_logs_->on_replica_removed(id);
  }
  void on_truncated(Partition& partition) override {
    broker_.moves_->on_truncated(partition);
    broker_.compaction_->try_again(partition.id());
    if (broker_.remote_logs_) broker_.remote_logs_->on_log_changed(partition);
  }
  void on_flushed(Partition& partition) override {
    broker_.replication_->on_flushed(partition);
    if (partition.leader() == no_node) broker_.lifecycle_->on_log_online(partition.id());
    if (broker_.remote_logs_) broker_.remote_logs_->on_flushed(partition);
  }
  void on_log_start_stored(Partition& partition) override { broker_.replication_->on_log_start_stored(partition.id()); }
  void on_damaged(Partition& partition) override {
    broker_.replication_->on_damaged(partition);
    if (broker_.remote_logs_) broker_.remote_logs_->on_log_changed(partition);
  }
  void on_unverified(Partition& partition) override { broker_.scrub_->verify(partition.id()); }

  void on_disk_full() override {
    broker_.maintenance_->make_room();
    if (broker_.remote_logs_) broker_.remote_logs_->on_disk_full();
  }
  void on_directory_failed(const std::string& path) override { broker_.lifecycle_->on_directory_failed(path); }
  void on_all_directories_failed(const std::string& reason) override {
    CHECK(broker_.failed_, "before the start, {}", reason);
    broker_.failed_(reason);
  }

 private:
  Broker& broker_;
};

std::unique_ptr<store::ReplicaListener> Broker::make_replica_listener() {
  return std::make_unique<ReplicaEvents>(*this);
}

}  // namespace castellan::broker
