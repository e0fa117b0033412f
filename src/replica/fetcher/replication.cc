// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/fetcher/replication.h"

#include "common/base/planted_fault.h"
#include "replica/manager/context.h"
#include "replica/manager/lifecycle/log_reopener.h"
#include "replica/manager/replica_manager.h"

namespace castellan::fetcher {

Replication::Replication(store::Context& context, store::ReplicaManager& partitions, FetchReactors reactors,
                         metrics::Registry& registry)
    : context_(context),
      partitions_(partitions),
      reactors_(std::move(reactors)),
      fetchers_per_leader_(configured_fetchers()),
      leaders_(context, *reactors_.all.front().brokers),
      metrics_(registry),
      as_leader_(context, Throttle::Side::leader),
      as_follower_(context, Throttle::Side::follower),
      isr_changes_(context, partitions, metrics_),
      repairs_(context, partitions, leaders_),
      completions_(context.loop, context.workers) {
  repairs_.on_ended = [this](Partition& partition) { follow(partition); };
}

void Replication::on_flushed(Partition& partition) {
  if (const auto leader = followed_.find(partition.id()); leader != followed_.end())
    fetchers_.at(leader->second)->on_flushed(partition);
}

void Replication::on_log_start_stored(const TopicIdPartition& id) {
  if (const auto leader = followed_.find(id); leader != followed_.end())
    fetchers_.at(leader->second)->on_log_start_stored(id);
}

void Replication::start() { look_for_laggards(); }

void Replication::stop() {
  completions_.stop();
  repairs_.stop();
  for (auto& [leader, fetcher] : fetchers_) fetcher->stop();
}

void Replication::on_image() {
  for (auto& [leader, fetcher] : fetchers_) fetcher->on_image();
}

bool Replication::may_follow(const Partition& partition) const {
  return !completions_.is_stopped() && !partition.offline() && !partition.leads() && partition.leader() != no_node;
}

void Replication::on_new_leader(Partition& partition) {
  const TopicIdPartition id = partition.id();
  unfollow(id);
  repairs_.cancel(id);
  if (!may_follow(partition)) return;
  if (planted(Fault::replica_cut_to_high_watermark)) {
    // NOLINTNEXTLINE(bugprone-unused-return-value): a planted fault need not succeed
    (void)partition.log()->truncate_to(partition.log()->high_watermark());
    partitions_.after_truncation(partition);
  }
  follow(partition);
}

// A repair comes first: a replica that fetches behind its damage would be taken for one that has everything.
void Replication::follow(Partition& partition) {
  const TopicIdPartition id = partition.id();
  if (!may_follow(partition)) return;
  const bool in_isr = image::contains(partition.metadata().isr(), context_.node_id);
  // A stopping broker cannot join the ISR again, and its fetches would delay the leaders that have just taken over.
  const auto* own = context_.image().cluster.broker(context_.node_id);
  if (!in_isr && own && own->in_controlled_shutdown) return;
  if (planted(Fault::repair_truncates_first) && !partition.damage().empty() && !in_isr) {
    if (!partitions_.reopener().truncate(partition, partition.damage().front().first_offset)) return;
    partitions_.update_resignation(partition);
  }
  const bool may_repair = !planted(Fault::repair_truncates_first) && !(planted(Fault::damaged_replica_leads) && in_isr);
  if (may_repair && !partition.offline() && repairs_.start(partition)) return unfollow(id);
  if (partition.offline() || followed_.contains(id)) return;
  add_to_fetcher(partition);
}

Replication::FetcherId Replication::fetcher_for(const Partition& partition) const {
  // Not by the index alone: a leader's partitions often have indexes with a common step.
  const uint64_t mixed = (std::hash<TopicIdPartition>{}(partition.id()) * 0x9e3779b97f4a7c15ULL) >> 32;
  return {partition.leader(), partition.is_synced(), partition.flushes_appends(), (mixed * fetchers_per_leader_) >> 32};
}

void Replication::add_to_fetcher(Partition& partition) {
  const FetcherId chosen = fetcher_for(partition);
  auto& fetcher = fetchers_[chosen];
  if (!fetcher) {
    fetcher =
        std::make_unique<Fetcher>(context_, partitions_, leaders_, metrics_, as_follower_, reactors_, chosen.leader);
  }
  followed_[partition.id()] = chosen;
  fetcher->add(partition.id());
}

void Replication::on_reconfigured(Partition& partition) {
  const auto followed = followed_.find(partition.id());
  if (completions_.is_stopped() || followed == followed_.end() || followed->second == fetcher_for(partition)) return;
  unfollow(partition.id());
  add_to_fetcher(partition);
}

// Two thirds of all appends come through fetchers at replication factor 3, and one fetcher uses one core at most.
size_t Replication::configured_fetchers() const {
  constexpr size_t max_by_default = 4;
  constexpr size_t max_fetchers = 96;  // the channel has connections for so many
  constexpr config::IntegerKey key = "num.replica.fetchers";
  const auto& dynamic = context_.image().configs;
  if (context_.server().given.contains(key) || dynamic.of_cluster().contains(key) ||
      dynamic.of_broker(context_.node_id).contains(key))
    return std::min(static_cast<size_t>(context_.server().values.integer(key)), max_fetchers);
  return std::clamp<size_t>(reactors_.all.size() / 2, 1, max_by_default);
}

void Replication::on_settings_changed() {
  const size_t wanted = configured_fetchers();
  if (completions_.is_stopped() || std::exchange(fetchers_per_leader_, wanted) == wanted) return;
  for (const auto& [id, fetcher] : std::map(followed_)) on_reconfigured(*partitions_.hosted(id));
}

void Replication::on_removed(const TopicIdPartition& id) {
  isr_changes_.forget(id);
  repairs_.cancel(id);
  unfollow(id);
}

void Replication::unfollow(const TopicIdPartition& id) {
  const auto followed = followed_.find(id);
  if (followed == followed_.end()) return;
  fetchers_.at(followed->second)->remove(id);
  followed_.erase(followed);
}

void Replication::on_follower_fetch(Partition& partition, const partition::FollowerFetch& fetch) {
  partitions_.act(partition, partition.state().on_follower_fetch(context_.clock.monotonic(), fetch));
}

bool Replication::holds_back(const store::Context& context, const Partition& partition, NodeId follower) {
  return as_leader_.holds_back(context, partition, image::contains(partition.state().isr(), follower));
}

void Replication::look_for_laggards() {
  const auto check = [this](Partition& partition) {
    if (completions_.is_stopped() || partition.offline() || !partition.state().needs_time()) return false;
    partitions_.act(partition, partition.state().on_time(context_.clock.monotonic()));
    return true;
  };
  const MonotonicTime next = context_.now().monotonic + context_.server().milliseconds("replica.lag.time.max.ms") / 2;
  const auto again = completions_.bind([this] { look_for_laggards(); });
  partitions_.for_each_due(store::Periodic::lag_check, check,
                           [this, next, again] { context_.deadlines.add(next, again); });
}

void Replication::update_metrics() {
  int64_t lag = 0;
  size_t failed = 0;
  for (const auto& [leader, fetcher] : fetchers_) {
    lag = std::max(lag, fetcher->lag_max());
    failed += fetcher->failed_partitions();
  }
  metrics_.lag_max.set(static_cast<double>(lag));
  metrics_.failed_partitions.set(static_cast<double>(failed));
}

}  // namespace castellan::fetcher
