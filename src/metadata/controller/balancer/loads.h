// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The sizes, write rates and disk space that the brokers have reported (protocol/wire/load_reports.h). Nothing of this
// is in the metadata log. A new controller starts empty, and asks each broker for a listing.
//
// Owner: Balancer. A plan gets a copy. Pure.

#pragma once

#include <set>

#include "metadata/balance/model.h"
#include "metadata/image/image.h"
#include "protocol/wire/load_reports.h"

namespace castellan::controller {

class Loads {
 public:
  // Numbers are negative until a replica has reported them.
  struct Partition {
    int64_t bytes = -1;
    int64_t bytes_per_second = -1;
    int64_t average_bytes_per_second = -1;
  };

  // A broker that cannot report, such as one of Apache Kafka, is not waited for.
  void on_silent_broker(const image::BrokerRegistration& broker) { know(broker).listing = Listing::complete; }
  void on_report(const image::Image& image, const image::BrokerRegistration& broker, const wire::LoadReport& report);
  bool wants_listing(const image::BrokerRegistration& broker) { return know(broker).listing == Listing::wanted; }
  // Each active broker has listed its replicas.
  bool is_complete(const image::Cluster& cluster) const;

  // It is called once in each interval. It updates the averages, and forgets what has been deleted.
  void advance(const image::Image& image);

  Partition of(const image::PartitionKey& key) const;
  int64_t mean_bytes() const { return mean_bytes_; }
  int64_t capacity_of(NodeId broker) const;
  // The bytes by which the directory for the broker's next replica is below its limit. INT64_MAX if that is unknown.
  int64_t room_of(NodeId broker) const;
  // The new replicas that have been reported as failed since the last call.
  std::set<std::pair<image::PartitionKey, NodeId>> take_failed_copies() { return std::exchange(failed_copies_, {}); }

 private:
  enum class Listing : uint8_t { wanted, begun, complete };
  struct Broker {
    BrokerEpoch epoch{-1};
    Listing listing = Listing::wanted;
    int64_t used_bytes = 0;
    int64_t free_bytes = -1;
    int64_t room_bytes = -1;
  };

  Broker& know(const image::BrokerRegistration& broker);

  std::map<NodeId, Broker> brokers_;
  std::map<TopicId, std::vector<Partition>> topics_;
  std::set<std::pair<image::PartitionKey, NodeId>> failed_copies_;
  int64_t mean_bytes_ = 0;
};

}  // namespace castellan::controller
