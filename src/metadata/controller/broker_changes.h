// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What happens to the partitions when a broker comes, goes or loses a directory. Each function decides the first slice
// (sliced_change.h). With few partitions that is the whole change.
//
// The order of the records is Apache Kafka's, so that its controller can take over between two slices. A broker that
// is fenced, replaced or unregistered loses its partitions first, and its registration changes last. A broker that is
// unfenced or begins a controlled shutdown has its registration changed first.
//
// Pure; one thread.

#pragma once

#include "metadata/controller/heartbeats.h"
#include "metadata/controller/sliced_change.h"

namespace castellan::controller {

// Adds the records and the reply that follow the last partition, in the same slice.
using Finish = std::function<void(const Context&, ControllerResult&)>;

// False only if the broker is known to lead nothing. It looks at no more partitions than a slice does.
bool may_lead_something(const Context& context, NodeId broker);

void append_fence_record(const image::BrokerRegistration& broker, MetadataRecords& records);

ControllerResult begin_fencing(const Context& context, const image::BrokerRegistration& broker);
// Fences a broker that has asked to shut down. Its registration records that, also if it has led nothing.
ControllerResult begin_shutdown(const Context& context, const image::BrokerRegistration& broker);
ControllerResult begin_controlled_shutdown(const Context& context, Heartbeats& heartbeats,
                                           const image::BrokerRegistration& broker);
// Unfences the broker if it is fenced, and looks for leaders of its partitions that have none.
ControllerResult begin_elections(const Context& context, const image::BrokerRegistration& broker);
// The same for these partitions, whose logs are due to be compared.
ControllerResult begin_elections(const Context& context, const std::vector<image::PartitionKey>& partitions);

struct Restart {
  bool is_clean = false;
  bool can_report = false;  // The new incarnation reports its logs (unclean_recovery.h).
  // Set if the old incarnation has synced each offset that it reported, except in these topics.
  std::optional<std::vector<TopicId>> unsynced_topics;
};

// A new incarnation takes over from the old one.
ControllerResult begin_restart(const Context& context, NodeId broker, const Restart& restart, Finish finish);
ControllerResult begin_unregistration(const Context& context, NodeId broker, Finish finish);
// `failed` are directories of the registration.
ControllerResult begin_directory_failure(const Context& context, const image::BrokerRegistration& broker,
                                         const std::vector<DirectoryId>& failed);

}  // namespace castellan::controller
