// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/quorum/recovery_records.h"

#include "common/base/planted_fault.h"
#include "metadata/controller/broker_changes.h"
#include "metadata/controller/controller.h"
#include "metadata/image/apply.h"
#include "metadata/image/snapshot.h"
#include "metadata/quorum/logged_records.h"
#include "protocol/record/builder.h"

namespace castellan::quorum {

namespace {

// No cluster gives out so many ids between two copies of its metadata.
constexpr int64_t producer_ids_skipped = int64_t{1} << 32;
// Nor does it elect so many leaders of one partition.
constexpr int32_t leader_epochs_skipped = 10'000;

class RecoveryRecords {
 public:
  RecoveryRecords(const RecoveryPlan& plan, Offset base, WallTime now)
      : plan_(plan), self_(plan.self.key.id), next_(base), now_(now) {}

  Result<void> read(io::FileSystem& files, const MetadataDirectory& directory) {
    TRY_VOID(read_logged_records(files, directory, [this](const LoggedRecord& logged) -> Result<void> {
      if (!logged.record) return unexpected(logged.record.error());
      const image::BrokerRegistration* survivor = replay_.tip().cluster.broker(self_);
      if (logged.starts_batch && survivor && survivor->active()) last_active_ = replay_.tip();
      return replay_.apply(*logged.record, logged.offset);
    }));
    return {};
  }

  Result<Bytes> make() {
    if (replay_.stable().empty()) return Bytes{};  // The next controller begins with the bootstrap records.
    image::MetadataRecords first;
    if (replay_.in_transaction()) controller::add(first, wire::AbortTransactionRecord{.reason = "Quorum recovery"});
    if (!planted(Fault::recovery_keeps_producer_ids)) controller::add(first, record_that_skips_producer_ids());
    TRY_VOID(append(first));
    if (plan_.are_other_voters_lost && plan_.server) TRY_VOID(fence_lost_brokers());
    if (!plan_.keeps_isr) TRY_VOID(append(records_that_distrust_partitions()));
    return std::move(batches_);
  }

 private:
  // The clock keeps two recoveries from the same log apart. Its microseconds grow faster than any cluster's ids.
  wire::ProducerIdsRecord record_that_skips_producer_ids() const {
    const int64_t known = std::max(replay_.tip().next_producer_id, plan_.rebuild ? plan_.rebuild->next_producer_id : 0);
    const int64_t skipped = std::min(known, INT64_MAX - producer_ids_skipped) + producer_ids_skipped;
    return {.broker_id = -1, .broker_epoch = -1, .next_producer_id = std::max(skipped, now_.milliseconds * 1000)};
  }

  bool has_logs_to_compare(const image::Partition& partition) const {
    const auto may_survive = [this](NodeId id) {
      return id != self_ && !(plan_.are_other_voters_lost && plan_.voters_before.find(id));
    };
    return partition.replicas().size() > 1 && std::ranges::any_of(partition.replicas(), may_survive);
  }

  // An only replica skips leader epochs too: a replica that is added later could lead in one that it has used.
  image::MetadataRecords records_that_distrust_partitions() const {
    const image::Image& tip = replay_.tip();
    image::MetadataRecords records;
    for (const auto& [id, topic] : tip.topics.by_id) {
      for (const auto& [index, partition] : topic.partitions) {
        image::PartitionState state = partition.state();
        if (has_logs_to_compare(partition)) {
          state.leader = no_node;
          state.isr = state.elr = state.last_known_elr = {};
          state.recovery = image::LeaderRecoveryState::RECOVERING;
        }
        state.leader_epoch = state.leader_epoch + leader_epochs_skipped;
        ++state.partition_epoch;
        records.push_back(
            image::partition_record({id, index}, state, tip.features.version_or_minimum(), tip.features.elr_enabled()));
      }
    }
    return records;
  }

  Result<void> fence_lost_brokers() {
    const Offset start = next_;
    controller::Controller controller({.node_id = self_, .server = plan_.server}, 0);
    for (const auto& [id, voter] : plan_.voters_before) {
      const image::BrokerRegistration* broker = replay_.tip().cluster.broker(id);
      if (id == self_ || !broker) continue;
      // Its disks are gone, so it is eligible for nothing.
      const auto context = [&] { return controller.context(replay_.tip(), {.wall = now_}, next_); };
      auto result = controller::begin_restart(context(), id, {.can_report = true},
                                              [lost = *broker](const auto& /*context*/, auto& last) {
                                                controller::append_fence_record(lost, last.records);
                                              });
      for (; result.rest; result = controller.next_slice(context())) {
        TRY_VOID(append(result.records));
        controller.continue_later(result.rest);
      }
      TRY_VOID(append(result.records));
    }
    return next_ > start ? append(records_that_restore_survivor()) : Result<void>{};
  }

  // A survivor that led the quorum has written its own shutdown when it was stopped, and has left each ISR by that.
  // No majority committed those records, but the recovery does.
  image::MetadataRecords records_that_restore_survivor() const {
    const image::Image& tip = replay_.tip();
    const image::BrokerRegistration* then = last_active_.cluster.broker(self_);
    const image::BrokerRegistration* now = tip.cluster.broker(self_);
    if (!then || !now || now->active() || now->epoch != then->epoch) return {};
    image::MetadataRecords records;
    for (const image::PartitionKey& key : tip.topics.leaderless) {
      const image::Partition* before = last_active_.topics.partition(key);
      const image::PartitionState partition = tip.topics.partition(key)->state();
      if (!before || !image::contains(before->isr(), self_) || !image::contains(partition.replicas, self_) ||
          !controller::has_no_complete_replica(partition))
        continue;
      wire::PartitionChangeRecord change{.partition_id = key.partition, .topic_id = key.topic.value};
      if (tip.features.elr_enabled()) {
        change.eligible_leader_replicas = change.last_known_elr = std::vector{self_.value};
      } else {
        change.isr = std::vector{self_.value};
        change.leader_recovery_state = static_cast<int8_t>(before->recovery());
      }
      controller::add(records, std::move(change), tip.features.version_or_minimum().partition_change_record_version());
    }
    return records;
  }

  Result<void> append(std::span<const image::MetadataRecord> records) {
    while (!records.empty()) {
      const size_t count = std::min(records.size(), controller::records_per_request_max);
      record::BatchBuilder builder({.base_offset = next_.value, .leader_epoch = plan_.epoch.value});
      for (const image::MetadataRecord& record : records.first(count)) {
        builder.append(now_.milliseconds, std::nullopt, image::encode_metadata_record(record));
        TRY_VOID(replay_.apply(record, std::exchange(next_, next_ + 1)));
      }
      std::ranges::copy(builder.finish(), std::back_inserter(batches_));
      records = records.subspan(count);
    }
    return {};
  }

  const RecoveryPlan& plan_;
  NodeId self_;
  Offset next_;
  WallTime now_;
  image::Replay replay_;
  image::Image last_active_;  // before the last batch at whose start the survivor's broker was active
  Bytes batches_;
};

}  // namespace

Result<Bytes> make_recovery_batches(io::FileSystem& files, const MetadataDirectory& directory, const RecoveryPlan& plan,
                                    Offset base, WallTime now) {
  RecoveryRecords records(plan, base, now);
  TRY_VOID(records.read(files, directory));
  return records.make();
}

}  // namespace castellan::quorum
