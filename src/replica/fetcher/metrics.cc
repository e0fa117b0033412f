// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/fetcher/metrics.h"

namespace castellan::replication {

#define REPLICA_METRIC "kafka_server_replicamanager_"
#define TOPIC_METRIC "kafka_server_brokertopicmetrics_"

Metrics::Metrics(metrics::Registry& registry)
    : isr_shrinks(registry.counter(REPLICA_METRIC "isrshrinks_total",
                                   "Partitions led here whose in-sync replicas became fewer.")),
      isr_expands(registry.counter(REPLICA_METRIC "isrexpands_total",
                                   "Partitions led here whose in-sync replicas became more.")),
      failed_isr_updates(registry.counter(REPLICA_METRIC "failedisrupdates_total",
                                          "Changes of in-sync replicas that the controller refused.")),
      bytes_in(registry.counter(TOPIC_METRIC "replicationbytesin_total", "Bytes of records copied from leaders.")),
      bytes_out(registry.counter(TOPIC_METRIC "replicationbytesout_total", "Bytes of records given to followers.")),
      lag_max(registry.gauge("kafka_server_replicafetchermanager_maxlag",
                             "Records that the furthest behind of the partitions copied here lacks.")),
      failed_partitions(
          registry.gauge("kafka_server_replicafetchermanager_failedpartitionscount",
                         "Partitions that cannot be copied from their leader at present; the log says why.")) {}

}  // namespace castellan::replication
