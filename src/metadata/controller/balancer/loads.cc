// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/controller/balancer/loads.h"

namespace castellan::controller {

namespace {

constexpr int64_t averaged_intervals = 10;

}  // namespace

Loads::Broker& Loads::know(const image::BrokerRegistration& broker) {
  Broker& known = brokers_[broker.id];
  if (known.epoch != broker.epoch) known = {.epoch = broker.epoch};
  return known;
}

void Loads::on_report(const image::Image& image, const image::BrokerRegistration& broker,
                      const wire::LoadReport& report) {
  Broker& known = know(broker);
  if (report.begins_listing && known.listing == Listing::wanted) known.listing = Listing::begun;
  if (report.ends_listing && known.listing == Listing::begun) known.listing = Listing::complete;
  known.used_bytes = report.used_bytes;
  known.free_bytes = report.free_bytes;
  known.room_bytes = report.room_bytes;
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
    partitions[index].bytes = bytes;
    if (bytes_per_second >= 0) partitions[index].bytes_per_second = bytes_per_second;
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

int64_t Loads::room_of(NodeId broker) const {
  const auto known = brokers_.find(broker);
  return known == brokers_.end() || known->second.room_bytes < 0 ? INT64_MAX : known->second.room_bytes;
}

}  // namespace castellan::controller
