// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/lifecycle/deferred_repairs.h"

#include "common/logging/logger.h"
#include "replica/manager/context.h"

namespace castellan::store {

namespace {

// A resignation reaches the other brokers' metadata well within this time.
constexpr std::chrono::seconds deferral_turn{10};

// The followers before it in the ISR may be leaving at the same moment.
bool can_leave_at_once(const Partition& partition, NodeId self) {
  const auto isr = partition.metadata().isr();
  const auto own = std::ranges::find(isr, self);
  if (own == isr.end()) return true;
  const auto leaving = std::count_if(isr.begin(), own + 1, [&](NodeId one) { return one != partition.leader(); });
  return std::ssize(isr) - leaving >= partition.config().min_insync_replicas;
}

// The wait must have an end, and no consumer may suffer from the gap. With unclean elections, consumers do not wait at
// the gap of a leader. A leader that selects replicas by rack sends them to the gap of a follower.
bool may_defer(const Context& context, const Partition& partition) {
  return std::ssize(partition.metadata().replicas()) > partition.config().min_insync_replicas &&
         !partition.config().unclean_leader_election_enable && !context.static_server().selects_replicas_by_rack();
}

}  // namespace

bool can_be_spared(const Partition& partition, NodeId replica) {
  const auto isr = partition.metadata().isr();
  return std::ssize(isr) - std::ranges::count(isr, replica) >= partition.config().min_insync_replicas;
}

void DeferredRepairs::add(const Partition& partition, int64_t gap_end) {
  if (!may_defer(context_, partition) || can_leave_at_once(partition, context_.node_id)) return;
  logging::server.warn("{}: the copy waits until the ISR has min.insync.replicas={} members without this replica",
                       partition.name(), partition.config().min_insync_replicas);
  deferrals_[partition.id()] = std::make_shared<Deferral>(gap_end);
  review_later(partition);
}

bool DeferredRepairs::contains(const Partition& partition) const {
  const auto deferral = deferrals_.find(partition.id());
  if (deferral == deferrals_.end() || partition.leader() == context_.node_id || !may_defer(context_, partition))
    return false;
  if (partition.replica().has_resigned() || !image::contains(partition.metadata().isr(), context_.node_id))
    return false;
  const auto damage = partition.damage();
  return !damage.empty() && damage.back().end_offset <= deferral->second->gap_end;
}

// Each replica has its own turn, so that it sees whether another one has left the ISR.
void DeferredRepairs::review_later(const Partition& partition) {
  const auto replicas = partition.metadata().replicas();
  const auto position = std::ranges::find(replicas, context_.node_id) - replicas.begin();
  const auto review = [this, id = partition.id(), deferral = std::weak_ptr(deferrals_.at(partition.id()))] {
    Partition* same = deferral.expired() ? nullptr : partitions_.hosted(id);
    if (!same) return;
    if (same->offline() || (contains(*same) && !can_be_spared(*same, context_.node_id))) return review_later(*same);
    forget(id);
    partitions_.update_resignation(*same);
    on_ended(*same);
  };
  context_.deadlines.add(context_.now().monotonic + deferral_turn * (position + 1), review);
}

}  // namespace castellan::store
