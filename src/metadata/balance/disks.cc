// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/balance/disks.h"

namespace castellan::balance {

int64_t Disk::room(int limit_percent) const {
  if (total_bytes == 0) return unlimited_room;
  return std::min(free_bytes - std::max(percent_of(total_bytes, 100 - limit_percent), reserved_bytes), unlimited_room);
}

// Castellan's choice is LogDirectories::emptiest.
std::vector<size_t> RunningBroker::next_disks() const {
  std::vector<size_t> found;
  int64_t most = 0;
  const auto free_in = [this](size_t at) { return std::max<int64_t>(disks[at].room(100), 0); };
  for (size_t at = 0; at < disks.size(); ++at) {
    if (disks[at].accepts_replicas) most = std::max(most, free_in(found.emplace_back(at)));
  }
  if (software == Software::current) std::erase_if(found, [&](size_t at) { return free_in(at) < most - most / 100; });
  return found;
}

size_t RunningBroker::disk_of(const TopicPartition& copy) const {
  return std::ranges::find_if(disks, [&](const Disk& disk) { return disk.copies.contains(copy); }) - disks.begin();
}

void RunningBroker::describe(Broker& broker, int limit_percent) const {
  broker.counts_new_replicas = software != Software::current;
  broker.largest_new_replica = unlimited_room;
  if (disks.empty()) return;
  const std::vector<size_t> next = next_disks();
  int64_t room = next.empty() ? -1 : unlimited_room;
  for (const size_t at : next) room = std::min(room, disks[at].room_after_deletions(limit_percent));
  broker.largest_new_replica = std::max<int64_t>(room, -1);
  broker.other_bytes = 0;
  broker.capacity = Broker::unknown_capacity;
  if (std::ranges::contains(disks, 0, &Disk::total_bytes)) return;
  broker.capacity = 0;
  for (const Disk& disk : disks) {
    broker.capacity += disk.replica_bytes;
    if (!disk.accepts_replicas && !broker.cordoned) continue;
    const int64_t available = disk.free_bytes + disk.deleted_bytes;
    broker.capacity += available;
    broker.other_bytes += std::max<int64_t>(disk.total_bytes - available - disk.replica_bytes, 0);
  }
}

}  // namespace castellan::balance
