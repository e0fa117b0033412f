// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/balance/schedule.h"

#include <map>

namespace castellan::balance {

bool is_safe_to_cancel(const BrokerIds& replicas, const BrokerIds& adding, const BrokerIds& isr, size_t min_isr) {
  const size_t remaining = without(isr, adding).size();
  return remaining > 0 && (remaining == isr.size() || remaining >= std::min(min_isr, replicas.size() - adding.size()));
}

int64_t copied_bytes(const Model& model, const Move& move) {
  const Partition& partition = model.partitions[move.partition];
  return partition.bytes * std::ssize(without(move.replicas, partition.replicas));
}

Schedule::Schedule(const Model& model, const Settings& settings, std::vector<Move> moves)
    : model_(model), max_moves_(settings.max_moves_per_broker), waiting_(std::move(moves)) {
  for (const Broker& broker : model.brokers) room_.push_back(broker.disk_limit(settings));
  for (const Partition& partition : model.partitions) {
    for (const int32_t id : partition.replicas) room_[model.find_broker(id)] -= partition.bytes;
  }
  for (const Move& move : waiting_) waiting_bytes_ += copied_bytes(model, move);
}

std::vector<Move> Schedule::take_wave(std::span<const Transfer> running,
                                      const std::function<bool(const Move&)>& may_start) {
  std::map<int32_t, int64_t> receiving;
  std::map<int32_t, int64_t> sending;
  const auto count = [&](int32_t sender, const BrokerIds& receivers) {
    sending[sender] += std::ssize(receivers);
    for (const int32_t id : receivers) ++receiving[id];
  };
  for (const Transfer& transfer : running) count(transfer.sender, transfer.receivers);

  std::vector<Move> wave;
  std::erase_if(waiting_, [&](const Move& move) {
    if (wave.size() == max_moves_per_wave) return false;
    const Partition& partition = model_.partitions[move.partition];
    const auto must_wait = [&](int32_t id) {
      return !contains(partition.replicas, id) &&
             (receiving[id] >= max_moves_ || room_[model_.find_broker(id)] < partition.bytes);
    };
    if (std::ranges::any_of(move.replicas, must_wait)) return false;
    const BrokerIds added = without(move.replicas, partition.replicas);
    // A move that exceeds a limit by itself runs alone.
    const int64_t sent = sending[partition.leader];
    if (!added.empty() && sent > 0 && sent + std::ssize(added) > int64_t{2} * max_moves_) return false;
    if (!may_start(move)) return false;
    count(partition.leader, added);
    for (const int32_t id : added) room_[model_.find_broker(id)] -= partition.bytes;
    waiting_bytes_ -= copied_bytes(model_, move);
    wave.push_back(move);
    return true;
  });
  return wave;
}

void Schedule::release(const Move& move, const BrokerIds& brokers) {
  const Partition& partition = model_.partitions[move.partition];
  for (const int32_t id : brokers) room_[model_.find_broker(id)] += partition.bytes;
}

void Schedule::on_finished(const Move& move) {
  release(move, without(model_.partitions[move.partition].replicas, move.replicas));
}

void Schedule::on_abandoned(const Move& move) {
  release(move, without(move.replicas, model_.partitions[move.partition].replicas));
}

}  // namespace castellan::balance
