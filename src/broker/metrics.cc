// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/metrics.h"

#include "broker/broker.h"
#include "broker/lease.h"
#include "broker/lifecycle.h"
#include "metadata/image/image.h"
#include "replica/state/fetch_session.h"
#include "replica/fetcher/replication.h"
#include "replica/manager/partitions.h"

namespace castellan::broker {

#define TOPIC_METRIC "kafka_server_brokertopicmetrics_"
#define REPLICA_METRIC "kafka_server_replicamanager_"

Metrics::Metrics(metrics::Registry& registry)
    : messages_in(registry.counter(TOPIC_METRIC "messagesin_total", "Records appended for clients.")),
      bytes_in(registry.counter(TOPIC_METRIC "bytesin_total", "Bytes of records appended for clients.")),
      bytes_out(registry.counter(TOPIC_METRIC "bytesout_total", "Bytes of records given to clients.")),
      produce_requests(registry.counter(TOPIC_METRIC "totalproducerequests_total", "Partitions that were produced to, one for each in each request.")),
      fetch_requests(registry.counter(TOPIC_METRIC "totalfetchrequests_total", "Partitions that were fetched from, one for each in each request.")),
      failed_produce_requests(registry.counter(TOPIC_METRIC "failedproducerequests_total", "Partitions in produce requests that were answered with an error.")),
      failed_fetch_requests(registry.counter(TOPIC_METRIC "failedfetchrequests_total", "Partitions in fetch requests that were answered with an error.")),
      state_(registry.gauge("kafka_server_kafkaserver_brokerstate", "0 not running, 1 starting, 2 catching up, 3 running, 6 leaving, 7 stopping.")),
      partitions_(registry.gauge(REPLICA_METRIC "partitioncount", "Partitions kept here.")),
      leaders_(registry.gauge(REPLICA_METRIC "leadercount", "Partitions led by this broker.")),
      offline_replicas_(registry.gauge(REPLICA_METRIC "offlinereplicacount", "Partitions kept here that cannot be served; the log says why.")),
      under_min_isr_(registry.gauge(REPLICA_METRIC "underminisrpartitioncount", "Partitions led here with fewer in-sync replicas than min.insync.replicas.")),
      under_replicated_(registry.gauge(REPLICA_METRIC "underreplicatedpartitions", "Partitions led here with fewer in-sync replicas than replicas.")),
      at_min_isr_(registry.gauge(REPLICA_METRIC "atminisrpartitioncount", "Partitions led here with just as many in-sync replicas as min.insync.replicas.")),
      reassigning_(registry.gauge(REPLICA_METRIC "reassigningpartitions", "Partitions led here whose replicas are being changed.")),
      late_transactions_(registry.gauge(REPLICA_METRIC "partitionswithlatetransactionscount",
                                        "Partitions led here with a transaction that is open five minutes beyond transaction.max.timeout.ms: it hangs.")),
      offline_directories_(registry.gauge("kafka_log_logmanager_offlinelogdirectorycount", "Log directories that are offline.")),
      damaged_partitions_(registry.gauge("castellan_damaged_partitions", "Partitions kept here with records that cannot be read any more.")),
      lease_held_(registry.gauge("castellan_broker_lease_held", "1 while heartbeats prove that no controller has fenced this broker.")),
      isolated_partitions_(registry.gauge("castellan_isolated_partitions", "Partitions led here that accept no records, because the broker has no lease and an electable replica does not fetch.")),
      fetch_sessions_(registry.gauge("kafka_server_fetchsessioncache_numincrementalfetchsessions", "Fetch sessions.")),
      log_bytes_(registry.gauge("castellan_log_bytes", "Bytes of all segments of the partitions kept here.")),
      applied_offset_(registry.gauge("kafka_server_brokermetadatametrics_last_applied_record_offset", "Offset of the last metadata record that this broker acts by.")) {}

void Metrics::update(Broker& broker) {
  size_t leaders = 0, offline = 0, under_min_isr = 0, at_min_isr = 0, under_replicated = 0, reassigning = 0, damaged = 0, late = 0, isolated = 0;
  const Now now = broker.now();
  const int64_t late_before = now.wall.milliseconds - broker.server().values.integer("transaction.max.timeout.ms") - 5 * 60 * 1000;
  uint64_t bytes = 0;
  for (const auto& [id, partition] : broker.partitions().all()) {
    if (partition->leads()) {
      ++leaders;
      isolated += broker.lease().is_isolated(*partition, now);
      under_min_isr += partition->under_min_isr();
      at_min_isr += partition->state().isr().size() == static_cast<size_t>(partition->state().min_isr());
      under_replicated += partition->under_replicated();
      reassigning += partition->metadata().is_reassigning();
    }
    if (partition->offline()) {
      ++offline;
    } else {
      damaged += !partition->log()->damaged_ranges().empty();
      late += partition->leads() && std::ranges::any_of(partition->log()->producers().all(), [&](const auto& producer) {
                return producer.second.current_transaction_first_offset >= 0 && producer.second.last_timestamp < late_before;
              });
      bytes += partition->log()->size();
    }
  }
  state_.set(broker.lifecycle().kafka_state());
  partitions_.set(static_cast<double>(broker.partitions().all().size()));
  leaders_.set(static_cast<double>(leaders));
  offline_replicas_.set(static_cast<double>(offline));
  under_min_isr_.set(static_cast<double>(under_min_isr));
  at_min_isr_.set(static_cast<double>(at_min_isr));
  under_replicated_.set(static_cast<double>(under_replicated));
  reassigning_.set(static_cast<double>(reassigning));
  late_transactions_.set(static_cast<double>(late));
  broker.replication().update_metrics();
  offline_directories_.set(static_cast<double>(std::ranges::count_if(broker.partitions().directories().all(), [](const auto& one) { return !one->online(); })));
  damaged_partitions_.set(static_cast<double>(damaged));
  lease_held_.set(broker.lease().is_held(now) ? 1 : 0);
  isolated_partitions_.set(static_cast<double>(isolated));
  fetch_sessions_.set(static_cast<double>(broker.fetch_sessions().size()));
  log_bytes_.set(static_cast<double>(bytes));
  applied_offset_.set(static_cast<double>(broker.applied_offset().value));
}

}  // namespace castellan::broker
