// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/cluster/metadata_stall.h"

#include "protocol/record/builder.h"
#include "protocol/wire/messages/alter_partition_reassignments_request.h"
#include "protocol/wire/messages/alter_partition_reassignments_response.h"
#include "protocol/wire/messages/elect_leaders_request.h"
#include "protocol/wire/messages/elect_leaders_response.h"
#include "protocol/wire/messages/produce_request.h"
#include "protocol/wire/messages/produce_response.h"

namespace castellan::sim::cluster {

namespace {

// The metadata may be 2 s older than the lease, which is shorter than the session of 1.2 s.
constexpr std::chrono::milliseconds outdated_lease_max{3200};

// The callbacks keep it alive.
class StaleLeaderProbe : public std::enable_shared_from_this<StaleLeaderProbe> {
 public:
  StaleLeaderProbe(Cluster& cluster, Clients& clients, TopicPartition name)
      : cluster_(cluster), clients_(clients), name_(std::move(name)), stalled_(cluster.metadata(name_).leader()) {}

  // The replicas stay the same, in another order.
  void move_leadership_to(NodeId successor) {
    std::vector<int32_t> order{successor.value};
    for (const NodeId id : cluster_.metadata(name_).replicas()) {
      if (id != successor) order.push_back(id.value);
    }
    wire::AlterPartitionReassignmentsRequest request;
    request.topics.push_back(
        {.name = name_.topic, .partitions = {{.partition_index = name_.index, .replicas = order}}});
    clients_.send<wire::AlterPartitionReassignmentsResponse>(
        connection_, successor.value, request, 0,
        [self = shared_from_this(), successor](const auto* /*response*/) { self->elect(successor); });
  }

 private:
  void elect(NodeId successor) {
    wire::ElectLeadersRequest request;
    request.topic_partitions = {{{.topic = name_.topic, .partitions = {name_.index}}}};
    clients_.send<wire::ElectLeadersResponse>(
        connection_, successor.value, request, 2,
        [self = shared_from_this()](const auto* /*response*/) { self->on_elected(); });
  }

  void on_elected() {
    if (cluster_.metadata(name_).leader() == stalled_) return;
    epoch_ = cluster_.metadata(name_).leader_epoch();
    clients_.environment.schedule.after(outdated_lease_max, [self = shared_from_this()] { self->produce(); });
  }

  // In a later epoch the broker may lead again.
  bool is_replaced() const { return cluster_.metadata(name_).leader_epoch() == epoch_; }

  void produce() {
    if (!is_replaced() || clients_.finishing) return;
    record::BatchBuilder builder({});
    const int64_t now = clients_.environment.wall_ms();
    builder.append(now, std::nullopt, as_bytes(fmt::format("to a former leader at {}", now)));
    wire::ProduceRequest request{.acks = 1, .timeout_ms = 1000};
    request.topic_data.push_back(
        {.name = name_.topic, .partition_data = {{name_.index, wire::Records::of_bytes(builder.finish())}}});
    clients_.send<wire::ProduceResponse>(connection_, stalled_.value, request, 12,
                                         std::bind_front(&StaleLeaderProbe::check, shared_from_this()));
  }

  void check(const wire::ProduceResponse* response) {
    if (!response || response->responses.at(0).partition_responses.at(0).error_code != 0 || !is_replaced()) return;
    // Without a lease it acknowledges what the ISR has fetched, as a successor does whose metadata is stalled too.
    const log::Log* log = cluster_.log_of(stalled_.value, name_);
    if (log && log->high_watermark() > response->responses[0].partition_responses[0].base_offset) return;
    clients_.environment.report.violate("lease", "broker {} acknowledges a record of {} long after it was replaced",
                                        stalled_, name_.text());
  }

  Cluster& cluster_;
  Clients& clients_;
  TopicPartition name_;
  NodeId stalled_;
  Epoch epoch_;
  ClientConnection connection_{"stale-leader-probe"};
};

}  // namespace

bool stall_metadata(Cluster& cluster, Clients& clients, Prng& random) {
  const TopicPartition name{std::string(events_topic), static_cast<int32_t>(random.below(2))};
  const image::Partition& partition = cluster.metadata(name);
  if (partition.leader() == no_node || !cluster.broker(partition.leader().value).running()) return false;
  const MonotonicTime until =
      clients.environment.schedule.now() + std::chrono::milliseconds(random.between(3000, 7000));
  cluster.broker(partition.leader().value).node().stall_metadata_until(until, random.chance(0.5));
  const auto successor = std::ranges::find_if(partition.isr(), [&](NodeId id) { return id != partition.leader(); });
  if (successor != partition.isr().end() && !partition.is_reassigning())
    std::make_shared<StaleLeaderProbe>(cluster, clients, name)->move_leadership_to(*successor);
  return true;
}

}  // namespace castellan::sim::cluster
