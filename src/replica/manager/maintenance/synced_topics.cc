// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/maintenance/synced_topics.h"

#include "replica/manager/context.h"
#include "replica/manager/replica_manager.h"

namespace castellan::store {

SyncedTopics::SyncedTopics(Context& context, ReplicaManager& partitions) : context_(context), partitions_(partitions) {
  partitions.logs().journals().on_header_stored = [this] { on_stored(); };
}

void SyncedTopics::review(Partition& partition) {
  const TopicId topic = partition.id().topic;
  const bool opts_out = !partition.config().sync_enable || context_.is_in_memory;
  if (opts_out && (!claims_ || unsynced_.insert(topic).second) && broker_epoch_ >= 0) {
    store();
    if (!partitions_.logs().journals().is_run_stored()) waiting_.insert(topic);
  }
  const bool is_synced = !opts_out || waiting_.contains(topic);
  if (is_synced != partition.is_synced()) partitions_.flusher().set_synced(partition, is_synced);
}

void SyncedTopics::begin_run(int64_t broker_epoch) {
  broker_epoch_ = broker_epoch;
  store();
}

// A broker that has opted out as a whole, or for many topics, claims nothing. An idle one then needs no journal.
void SyncedTopics::store() {
  std::erase_if(unsynced_, [this](TopicId topic) { return context_.image().topics.topic(topic) == nullptr; });
  claims_ = claims_ && context_.server().values.boolean("castellan.log.sync.enable") && !context_.is_in_memory &&
            unsynced_.size() <= log::max_unsynced_topics;
  std::optional<wire::SyncedRun> run;
  if (claims_) run = {broker_epoch_, {unsynced_.begin(), unsynced_.end()}};
  else unsynced_.clear();
  partitions_.logs().journals().store_run(run);
}

void SyncedTopics::on_stored() {
  if (waiting_.empty() || !partitions_.logs().journals().is_run_stored()) return;
  for (const TopicId id : std::exchange(waiting_, {})) {
    const image::Topic* topic = context_.image().topics.topic(id);
    if (topic == nullptr) continue;
    for (const auto& [index, metadata] : topic->partitions) {
      if (Partition* partition = partitions_.hosted({id, index})) review(*partition);
    }
  }
}

}  // namespace castellan::store
