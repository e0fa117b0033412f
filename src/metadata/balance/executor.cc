// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/balance/executor.h"

#include <fmt/format.h>

#include "common/base/planted_fault.h"

namespace castellan::balance {

namespace {

// One entry names the owner.
size_t list_entries_for(const BrokerIds& senders, const BrokerIds& receivers) {
  return std::max(senders.size(), receivers.size()) + 1;
}

}  // namespace

std::string Obstacle::reason(const Settings& settings) const {
  switch (kind) {
    case Kind::no_room:
      return fmt::format("the copy would fill a disk of broker {} beyond its limit of {} %", broker,
                         settings.disk_limit_percent);
    case Kind::stops_writes: return "its leader counts the copy towards min.insync.replicas, and refuses acks=all";
    case Kind::not_listed: return fmt::format("broker {} has not opened the copy", broker);
    case Kind::fenced: return fmt::format("it waits for broker {}, which is fenced", broker);
    case Kind::remote_storage:
      return fmt::format("broker {} waits for the remote storage{}{}", broker, cause.empty() ? "" : ": ", cause);
    case Kind::no_leader: break;
  }
  return "the partition has no leader";
}

Executor::Executor(const Observation& observation, const Settings& settings)
    : observation_(observation), settings_(settings) {
  for (const auto& [id, broker] : observation.brokers) {
    arrivals_[id].resize(broker.disks.size() + 1);
    arrivals_[id].back().missing_bytes = broker.unreported_bytes;
  }
  for (const auto& [name, move] : observation.reassignments) {
    if (move.owner) list_entries_[name.topic] += list_entries_for(move.old_replicas(), move.adding);
    // Nothing is sent to a fenced broker, so it must not use up the sender's limit.
    BrokerIds receivers = move.adding;
    std::erase_if(receivers, [&](int32_t id) { return !observation.brokers.contains(id); });
    for (const int32_t id : receivers) {
      const RunningBroker& broker = observation.brokers.at(id);
      const size_t disk = broker.disk_of(name);
      const int64_t copied = disk < broker.disks.size() ? broker.disks[disk].copies.at(name) : 0;
      const int64_t missing = std::max<int64_t>(move.bytes - copied, 0);
      arrivals_[id][disk].missing_bytes += missing;
      // The partition may need a copy that is in sync, and any copy while it has no leader.
      if (!contains(move.isr, id) && move.leader >= 0)
        arrivals_[id][disk].copies.push_back({&name, move.owner.has_value(), copied, missing});
    }
    // Nothing is sent to a copy that waits for the remote storage either.
    std::erase_if(receivers, [&](int32_t id) {
      const bool waits = observation.brokers.at(id).waiting_copies.contains(name);
      if (waits) ++waiting_copies_[{id, name.topic}];
      return waits;
    });
    if (!receivers.empty() && !planted(Fault::balancer_ignores_running_moves))
      transfers_.push_back({move.leader, std::move(receivers)});
  }
}

bool Executor::stops_writes(const ObservedPartition& partition) const {
  const auto leader = observation_.brokers.find(partition.leader);
  return leader != observation_.brokers.end() && leader->second.software == RunningBroker::Software::other &&
         std::ssize(partition.isr) < partition.min_isr && without(partition.old_replicas(), partition.isr).empty();
}

// The balancer's copies give way to an operator's.
void Executor::add_copies_without_room(int32_t broker, const Disk& disk, Arrivals arrivals,
                                       std::vector<Obstacle>& found) const {
  int64_t room = disk.room_after_deletions(settings_.disk_limit_percent) - arrivals.missing_bytes;
  std::ranges::stable_sort(arrivals.copies, std::greater{},
                           [](const Copy& copy) { return std::pair(copy.has_owner, copy.missing_bytes); });
  for (const Copy& copy : arrivals.copies) {
    if (room >= 0) return;
    found.push_back({Obstacle::Kind::no_room, *copy.partition, broker});
    room += copy.copied_bytes + copy.missing_bytes;
  }
}

std::vector<Obstacle> Executor::obstacles() const {
  using Kind = Obstacle::Kind;
  std::vector<Obstacle> found;
  for (const auto& [id, broker] : observation_.brokers) {
    for (size_t at = 0; at < broker.disks.size(); ++at)
      add_copies_without_room(id, broker.disks[at], arrivals_.at(id)[at], found);
  }
  for (const auto& [name, move] : observation_.reassignments) {
    for (const int32_t id : move.copies()) {
      const auto broker = observation_.brokers.find(id);
      if (stops_writes(move)) found.push_back({Kind::stops_writes, name, id});
      else if (broker == observation_.brokers.end()) found.push_back({Kind::fenced, name, id});
      else if (move.leader < 0) found.push_back({Kind::no_leader, name, id});
      else if (broker->second.disk_of(name) == broker->second.disks.size())
        found.push_back({Kind::not_listed, name, id});
      else if (broker->second.waiting_copies.contains(name))
        found.push_back({Kind::remote_storage, name, id, broker->second.waiting_copies.at(name)});
    }
  }
  return found;
}

bool Executor::are_running(const BrokerIds& brokers) {
  const auto fenced = std::ranges::find_if(brokers, [this](int32_t id) { return !observation_.brokers.contains(id); });
  if (fenced != brokers.end() && !contains(awaited_brokers_, *fenced)) awaited_brokers_.push_back(*fenced);
  return fenced == brokers.end();
}

// All copies that a broker has not placed yet may go to the same disk.
bool Executor::has_room(int32_t broker, int64_t bytes) {
  const RunningBroker& receiver = observation_.brokers.at(broker);
  const std::vector<Arrivals>& arrivals = arrivals_.at(broker);
  bytes += arrivals.back().missing_bytes;
  if (receiver.disks.empty()) return true;
  const std::vector<size_t> next = receiver.next_disks();
  for (const size_t at : next) {
    const Disk& disk = receiver.disks[at];
    const int64_t excess = bytes + arrivals[at].missing_bytes - disk.room(settings_.disk_limit_percent);
    if (excess <= 0) continue;
    awaits_deletions_ |= excess <= disk.deleted_bytes;
    return false;
  }
  return !next.empty();
}

std::vector<Move> Executor::take_wave(Schedule& schedule, const std::function<int64_t(const Move&)>& bytes_of) {
  const Model& model = schedule.model();
  BrokerIds planned_receivers;
  for (const Broker& broker : model.brokers) {
    if (broker.accepts_replicas()) planned_receivers.push_back(broker.id);
  }
  return schedule.take_wave(transfers_, [&](const Move& move) {
    const Partition& partition = model.partitions[move.partition];
    const BrokerIds added = without(move.replicas, partition.replicas);
    // A broker that has failed since the plan needs the others' capacity to catch up.
    if (!are_running(added) || (move.rule >= Rule::racks && !are_running(planned_receivers))) return false;
    if (added.empty()) return true;
    // Further copies of that topic would wait too, and each would hold a place until its broker has reported that.
    const auto is_blocked = [&](int32_t id) {
      return waiting_copies_[{id, model.topics[partition.topic].name}] >= settings_.max_moves_per_broker;
    };
    if (std::ranges::any_of(added, is_blocked)) return false;
    const int64_t bytes = std::max(partition.bytes, bytes_of ? bytes_of(move) : 0);
    size_t& entries = list_entries_[model.topics[partition.topic].name];
    const size_t more = list_entries_for(partition.replicas, added);
    if (entries + more > max_list_entries) return false;
    if (!std::ranges::all_of(added, [&](int32_t id) { return has_room(id, bytes); })) return false;
    entries += more;
    for (const int32_t id : added) arrivals_[id].back().missing_bytes += bytes;
    return true;
  });
}

bool Executor::may_start(const Model& model, const Move& move, const ObservedPartition& now) const {
  const Partition& planned = model.partitions[move.partition];
  if (observation_.reassignments.contains({model.topics[planned.topic].name, planned.index})) return false;
  if (now.replicas != planned.replicas || now.leader < 0) return false;
  if (move.rule >= Rule::spread && now.isr.size() < now.replicas.size()) return false;
  // The controller removes the other replicas at once if these are in the ISR, even if their broker has just failed.
  const auto is_silent = [&](int32_t id) { return contains(now.isr, id) && !observation_.brokers.contains(id); };
  if (move.replicas.size() < now.replicas.size() && std::ranges::any_of(move.replicas, is_silent)) return false;
  return without(move.replicas, now.replicas).empty() || !stops_writes(now);
}

}  // namespace castellan::balance
