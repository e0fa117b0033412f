// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/controller/balancer/loads.h"

namespace castellan::controller {

namespace {

constexpr int64_t averaged_intervals = 10;
// A swing shrinks by a part of the log's growth, so it outlasts a segment at any write rate. That of an idle log
// shrinks with time, because no further fall will confirm it.
constexpr int64_t swing_decay_segments = 50;
constexpr int64_t idle_swing_decay_intervals = 1000;

// The steady size moves only when the reported one is more than half a swing away from it.
void set_reported_size(Loads::Partition& partition, int64_t bytes) {
  constexpr int64_t max_segment_bytes = INT32_MAX;
  const int64_t fall = std::exchange(partition.bytes, bytes) - bytes;
  if (fall > max_segment_bytes) partition.swing_bytes = 0;
  else if (fall >= 0) partition.swing_bytes = std::max(partition.swing_bytes, fall);
  else partition.swing_bytes = std::max<int64_t>(partition.swing_bytes + fall / swing_decay_segments, 0);
  const int64_t half = partition.swing_bytes / 2;
  partition.steady_bytes = std::clamp(partition.steady_bytes, bytes - half, bytes + half);
}

std::vector<balance::Disk> disks_of(const image::Image& image, const std::vector<wire::DirectoryLoad>& directories) {
  std::vector<balance::Disk> disks;
  for (const wire::DirectoryLoad& one : directories) {
    disks.push_back({one.accepts_replicas, one.total_bytes, one.free_bytes, one.reserved_bytes, one.deleted_bytes,
                     one.replica_bytes});
    for (const auto& [id, bytes] : one.copies) {
      if (const image::Topic* topic = image.topics.topic(id.topic))
        disks.back().copies[{topic->name, id.index}] = bytes;
    }
  }
  return disks;
}

}  // namespace

Loads::Broker& Loads::know(const image::BrokerRegistration& broker) {
  Broker& known = brokers_[broker.id];
  if (known.epoch != broker.epoch) known = {.epoch = broker.epoch};
  return known;
}

void Loads::on_silent_broker(const image::BrokerRegistration& broker) {
  know(broker).listing = Listing::complete;
  know(broker).state = {.software = balance::RunningBroker::Software::other};
}

void Loads::on_copy_finished(NodeId broker, const TopicPartition& partition, int64_t bytes) {
  balance::RunningBroker& state = brokers_[broker].state;
  if (const size_t at = state.disk_of(partition); at < state.disks.size())
    bytes -= state.disks[at].copies.at(partition);
  state.unreported_bytes += std::max<int64_t>(bytes, 0);
}

void Loads::on_copy_dropped(NodeId broker, const TopicPartition& partition) {
  for (balance::Disk& disk : brokers_[broker].state.disks) {
    const auto copy = disk.copies.extract(partition);
    const int64_t bytes = copy ? std::min(copy.mapped(), disk.replica_bytes) : 0;
    disk.replica_bytes -= bytes;
    disk.deleted_bytes += bytes;
  }
}

void Loads::on_report(const image::Image& image, const image::BrokerRegistration& broker,
                      const wire::LoadReport& report,
                      const std::optional<std::vector<wire::DirectoryLoad>>& directories) {
  Broker& known = know(broker);
  if (report.begins_listing && known.listing == Listing::wanted) known.listing = Listing::begun;
  if (report.ends_listing && known.listing == Listing::begun) known.listing = Listing::complete;
  known.used_bytes = report.used_bytes;
  known.free_bytes = report.free_bytes;
  using Software = balance::RunningBroker::Software;
  known.state = {.software = directories ? Software::current : Software::other,
                 .disks = directories ? disks_of(image, *directories) : std::vector<balance::Disk>()};
  // Brokers report only replicas that are in sync. Those are nearly equal, so the latest report counts.
  for (const auto& [id, bytes, bytes_per_second, has_failed] : report.replicas) {
    if (image.topics.partition({id.topic, id.index}) == nullptr) continue;
    if (has_failed) {
      failed_copies_.insert({{id.topic, id.index}, broker.id});
      continue;
    }
    std::vector<Partition>& partitions = topics_[id.topic];
    const auto index = static_cast<size_t>(id.index);
    partitions.resize(std::max(partitions.size(), index + 1));
    set_reported_size(partitions[index], bytes);
    if (bytes_per_second >= 0) partitions[index].bytes_per_second = bytes_per_second;
  }
}

void Loads::on_waiting_copies(const image::Image& image, NodeId broker, const std::set<TopicIdPartition>& copies) {
  for (const TopicIdPartition& id : copies) {
    if (const image::Topic* topic = image.topics.topic(id.topic))
      brokers_[broker].state.waiting_copies.try_emplace({topic->name, id.index});
  }
}

bool Loads::is_complete(const image::Cluster& cluster) const {
  return std::ranges::all_of(cluster.brokers, [this](const auto& entry) {
    const auto known = brokers_.find(entry.key);
    return !entry.value.active() || (known != brokers_.end() && known->second.epoch == entry.value.epoch &&
                                     known->second.listing == Listing::complete);
  });
}

void Loads::advance(const image::Image& image) {
  std::erase_if(brokers_, [&](const auto& known) { return image.cluster.broker(known.first) == nullptr; });
  std::erase_if(topics_, [&](const auto& known) { return image.topics.topic(known.first) == nullptr; });
  double bytes = 0;
  double count = 0;
  for (auto& [id, partitions] : topics_) {
    for (Partition& one : partitions) {
      int64_t& average = one.average_bytes_per_second;
      average = average < 0 ? one.bytes_per_second : average + (one.bytes_per_second - average) / averaged_intervals;
      if (one.bytes < 0) continue;
      if (one.bytes_per_second <= 0) one.swing_bytes -= one.swing_bytes / idle_swing_decay_intervals;
      set_reported_size(one, one.bytes);
      bytes += static_cast<double>(one.bytes);
      ++count;
    }
  }
  mean_bytes_ = static_cast<int64_t>(bytes / std::max(count, 1.0));
}

Loads::Partition Loads::of(const image::PartitionKey& key) const {
  const auto topic = topics_.find(key.topic);
  if (topic == topics_.end() || key.partition >= std::ssize(topic->second)) return {};
  return topic->second[static_cast<size_t>(key.partition)];
}

int64_t Loads::capacity_of(NodeId broker) const {
  const auto known = brokers_.find(broker);
  if (known == brokers_.end() || known->second.free_bytes < 0) return balance::Broker::unknown_capacity;
  return known->second.used_bytes + known->second.free_bytes;
}

balance::RunningBroker Loads::state_of(NodeId broker) const {
  const auto known = brokers_.find(broker);
  return known == brokers_.end() ? balance::RunningBroker() : known->second.state;
}

}  // namespace castellan::controller
