// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/controller/partition_change.h"

#include <algorithm>

#include "common/base/default_copies.h"

namespace castellan::controller {

namespace {

constexpr int32_t no_leader_change = -2;

bool has(const NodeIds& nodes, NodeId node) { return std::ranges::find(nodes, node) != nodes.end(); }

NodeIds without(const NodeIds& nodes, const NodeIds& taken) {
  NodeIds rest;
  std::ranges::copy_if(nodes, std::back_inserter(rest), [&](NodeId node) { return !has(taken, node); });
  return rest;
}

bool has_all(const NodeIds& nodes, const NodeIds& wanted) {
  return std::ranges::all_of(wanted, [&](NodeId node) { return has(nodes, node); });
}

std::vector<int32_t> plain(const NodeIds& nodes) {
  std::vector<int32_t> ids;
  ids.reserve(nodes.size());
  for (NodeId node : nodes) ids.push_back(node.value);
  return ids;
}

class Change {
 public:
  Change(const PartitionKey& key, const PartitionState& now, PartitionTarget target, const PartitionRules& rules)
      : now_(now), target_(std::move(target)), rules_(rules), elr_(now.elr) {
    record_.topic_id = key.topic.value;
    record_.partition_id = key.partition;
  }

  std::optional<MetadataRecord> make() {
    complete_reassignment();
    if (rules_.elr_enabled) work_out_elr();
    is_elr_unverified_ = has_unverified_elr(now_) || (has(elr_, target_.crashed_in_synced_run) && now_.replicas.size() > 1);
    elect();
    const bool lost_a_replica = !has_all(target_.replicas, now_.replicas);
    if (lost_a_replica) bump_leader_epoch();
    record_elr();
    if (!record_.isr && (!target_.isr.empty() || rules_.elr_enabled) && target_.isr != now_.isr) record_.isr = plain(target_.isr);
    const bool isr_shrank = record_.isr && std::ranges::any_of(now_.isr, [&](NodeId node) { return std::ranges::find(*record_.isr, node.value) == record_.isr->end(); });
    if (rules_.version.leader_epoch_bump_on_isr_shrink() && isr_shrank) bump_leader_epoch();
    record_last_known_leader();
    record_unverified_elr();
    record_assignment();
    if (target_.recovery != now_.recovery) record_.leader_recovery_state = static_cast<int8_t>(target_.recovery);
    if (is_empty()) return std::nullopt;
    return MetadataRecord{.version = rules_.version.partition_change_record_version(), .message = std::move(record_)};
  }

 private:
  // The added replicas are in sync, and the partition would not be left with fewer in-sync replicas than it had to
  // give away.
  void complete_reassignment() {
    if (target_.removing.empty() && target_.adding.empty()) return;
    if (has_no_complete_replica(now_)) return;  // A replica that would be removed may have the only copy.
    const NodeIds isr = without(target_.isr, target_.removing);
    const NodeIds replicas = without(target_.replicas, target_.removing);
    if (isr.empty() || replicas.empty() || !has_all(isr, target_.adding)) return;
    if (target_.adding.size() < target_.removing.size() && !has_all(isr, replicas)) return;
    target_.isr = isr;
    target_.replicas = replicas;
    target_.removing.clear();
    target_.adding.clear();
  }

  int32_t min_isr() const { return rules_.min_isr_of(target_.replicas, target_.adding); }

  void work_out_elr() {
    // The leader caps the minimum by the partition's own replicas too.
    if (std::ssize(target_.isr) >= std::min<int64_t>(min_isr(), std::ssize(target_.replicas))) {
      elr_.clear();
      return;
    }
    elr_.insert(elr_.end(), now_.isr.begin(), now_.isr.end());
    std::ranges::sort(elr_);
    elr_.erase(std::ranges::unique(elr_).begin(), elr_.end());
    std::erase_if(elr_, [this](NodeId node) { return has(target_.isr, node) || has(target_.unclean_shutdown, node); });
    // Who has been reassigned away keeps nothing and can never lead; as long as it counted as eligible, nobody else would be asked (there it does).
    if (!target_.replicas.empty()) std::erase_if(elr_, [this](NodeId node) { return !has(target_.replicas, node); });
  }

  bool can_lead(NodeId node) const {
    if (has_no_complete_replica(now_) && target_.isr == now_.isr) return false;
    const bool elr_counts = target_.isr.empty() && (!is_elr_unverified_ || planted(Fault::crashed_replica_not_compared));
    return (has(target_.isr, node) || (elr_counts && has(elr_, node))) && rules_.acceptable_leader(node);
  }

  struct Elected {
    NodeId leader;
    bool unclean;
  };

  Elected choose() const {
    if (target_.election == Election::PREFERRED && !target_.replicas.empty() && can_lead(target_.replicas.front())) return {target_.replicas.front(), false};
    if (can_lead(now_.leader)) return {now_.leader, false};
    for (NodeId node : target_.replicas) {
      if (can_lead(node)) return {node, false};
    }
    const NodeId recovered = target_.recovered_leader;
    return {recovered, recovered != no_node && !has(target_.isr, recovered) && !target_.is_recovery_clean};
  }

  void elect() {
    const Elected elected = choose();
    if (elected.leader == now_.leader) return;
    if (has(elr_, elected.leader) || target_.is_recovery_clean) {  // clean: it has everything that was acknowledged
      target_.isr = {elected.leader};
      std::erase(elr_, elected.leader);
      if (min_isr() <= 1) elr_.clear();  // It commits records alone.
    }
    if (target_.is_recovery_clean) target_.recovery = image::LeaderRecoveryState::RECOVERED;
    record_.leader = elected.leader.value;
    if (elected.unclean) {
      record_.isr.emplace({elected.leader.value});
      if (now_.recovery != image::LeaderRecoveryState::RECOVERING) record_.leader_recovery_state = static_cast<int8_t>(image::LeaderRecoveryState::RECOVERING);
    }
  }

  // Naming the leader raises the leader epoch, even when it stays the same.
  void bump_leader_epoch() {
    if (record_.leader == no_leader_change) record_.leader = now_.leader.value;
  }

  void record_elr() {
    if (record_.isr || !rules_.elr_enabled) elr_.clear();  // after an unclean election nobody else is eligible
    if (elr_ != now_.elr) record_.eligible_leader_replicas = plain(elr_);
  }

  void record_last_known_leader() {
    if (!rules_.elr_enabled) return;
    if (record_.leader == no_node.value && now_.last_known_elr.empty()) record_.last_known_elr.emplace({now_.leader.value});
    else if ((record_.leader >= 0 || target_.forgets_last_leader) && !now_.last_known_elr.empty()) record_.last_known_elr.emplace();
  }

  // Keeps the mark of has_unverified_elr in the form that fits the new leader.
  void record_unverified_elr() {
    if (!is_elr_unverified_) return;
    const NodeId leader = record_.leader == no_leader_change ? now_.leader : NodeId{record_.leader};
    if (leader == no_node) {
      if (!elr_.empty()) target_.recovery = image::LeaderRecoveryState::RECOVERING;
      return;
    }
    const NodeIds mark = elr_.empty() ? NodeIds{} : NodeIds{leader};
    record_.last_known_elr = mark == now_.last_known_elr ? std::nullopt : std::optional(plain(mark));
  }

  DirectoryId directory_at(size_t position) const { return now_.directories.empty() ? directory_migrating : now_.directories[position]; }

  DirectoryId target_directory(NodeId replica) const {
    if (const auto found = target_.directories.find(replica); found != target_.directories.end()) return found->second;
    const auto position = static_cast<size_t>(std::ranges::find(now_.replicas, replica) - now_.replicas.begin());
    return position < now_.replicas.size() ? directory_at(position) : rules_.default_directory(replica);
  }

  void record_directories() {
    bool changed = target_.replicas.size() != now_.replicas.size();
    for (size_t i = 0; i < target_.replicas.size() && !changed; ++i) changed = target_directory(target_.replicas[i]) != directory_at(i);
    if (!changed) return;
    record_.directories.emplace();
    for (NodeId replica : target_.replicas) record_.directories->push_back(target_directory(replica).value);
  }

  void record_assignment() {
    if (!target_.replicas.empty()) {
      if (rules_.version.directory_assignment_supported()) record_directories();
      if (target_.replicas != now_.replicas) record_.replicas = plain(target_.replicas);
    }
    if (target_.removing != now_.removing) record_.removing_replicas = plain(target_.removing);
    if (target_.adding != now_.adding) record_.adding_replicas = plain(target_.adding);
  }

  bool is_empty() const {
    return !record_.isr && !record_.eligible_leader_replicas && !record_.last_known_elr && record_.leader == no_leader_change && !record_.replicas &&
           !record_.removing_replicas && !record_.adding_replicas && record_.leader_recovery_state == -1 && !record_.directories;
  }

  const PartitionState& now_;
  PartitionTarget target_;
  const PartitionRules& rules_;
  NodeIds elr_;
  bool is_elr_unverified_ = false;
  wire::PartitionChangeRecord record_;
};

}  // namespace

int32_t PartitionRules::min_isr_of(const NodeIds& replicas, const NodeIds& adding) const {
  if (!needs_default_copies || !std::ranges::all_of(replicas, needs_default_copies)) return min_isr;
  return std::max(min_isr, min_isr_for(std::nullopt, without(replicas, adding).size()));
}

bool has_no_complete_replica(const PartitionState& partition) {
  if (partition.leader != no_node || !partition.elr.empty()) return false;
  return partition.isr.empty() || (partition.isr.size() == 1 && partition.recovery == image::LeaderRecoveryState::RECOVERING);
}

bool has_unverified_elr(const PartitionState& partition) {
  // An only replica has nothing to be compared with.
  if (partition.elr.empty() || partition.replicas.size() < 2) return false;
  if (partition.leader != no_node) return !partition.last_known_elr.empty();
  return partition.recovery == image::LeaderRecoveryState::RECOVERING;
}

std::optional<MetadataRecord> change_partition(const PartitionKey& key, const PartitionState& now, PartitionTarget target, const PartitionRules& rules) {
  return Change(key, now, std::move(target), rules).make();
}

Reassignment reassignment_to(const PartitionState& now, const NodeIds& target) {
  Reassignment plan{.replicas = target, .removing = without(now.replicas, target), .adding = without(target, now.replicas)};
  std::ranges::sort(plan.removing);
  std::ranges::sort(plan.adding);
  plan.replicas.insert(plan.replicas.end(), plan.removing.begin(), plan.removing.end());
  return plan;
}

}  // namespace castellan::controller
