// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The metrics of the group coordinator, consumer lag and share groups.
// common/metrics/table.inc explains the rows.

SECTION("Consumer group lag",
    "Each group's coordinator reports these, under the names of Kafka Exporter. Apache Kafka has no such metrics. See"
    " [Consumer lag](../operations/monitoring.md#consumer-lag).")
GAUGE(kafka_consumergroup_current_offset, "consumergroup,topic,partition", "",
    "Committed offset of the group.")
GAUGE(kafka_consumergroup_lag, "consumergroup,topic,partition", "",
    "High watermark minus committed offset. Absent while the partition's leader does not respond.")
GAUGE(kafka_consumergroup_lag_sum, "consumergroup,topic", "",
    "The group's lag, summed over the topic's partitions whose lag is known.")

SECTION("Groups", "")
GAUGE(kafka_server_groupcoordinatormetrics_group_count, "protocol",
    "kafka.server:type=group-coordinator-metrics, group-count",
    "Groups that this broker coordinates.")
GAUGE(kafka_server_groupcoordinatormetrics_classic_group_count, "state",
    "kafka.server:type=group-coordinator-metrics, classic-group-count",
    "Classic groups.")
GAUGE(kafka_server_groupcoordinatormetrics_consumer_group_count, "state",
    "kafka.server:type=group-coordinator-metrics, consumer-group-count",
    "Groups of the consumer protocol.")
GAUGE(kafka_server_groupcoordinatormetrics_share_group_count, "state",
    "kafka.server:type=group-coordinator-metrics, share-group-count",
    "Share groups.")
GAUGE(kafka_server_groupcoordinatormetrics_streams_group_count, "state",
    "kafka.server:type=group-coordinator-metrics, streams-group-count",
    "Streams groups.")
GAUGE(kafka_server_groupcoordinatormetrics_offset_count, "",
    "kafka.server:type=group-coordinator-metrics, offset-count",
    "Committed offsets that this broker keeps.")
COUNTER(kafka_server_groupcoordinatormetrics_offset_commit_total, "",
    "kafka.server:type=group-coordinator-metrics, offset-commit-count",
    "Offset commits, counted once per partition.")
COUNTER(kafka_server_groupcoordinatormetrics_offset_deletion_total, "",
    "kafka.server:type=group-coordinator-metrics, offset-deletion-count",
    "Offsets deleted by OffsetDelete.")
COUNTER(kafka_server_groupcoordinatormetrics_offset_expiration_total, "",
    "kafka.server:type=group-coordinator-metrics, offset-expiration-count",
    "Offsets that expired.")
COUNTER(kafka_server_groupcoordinatormetrics_group_completed_rebalance_total, "",
    "kafka.server:type=group-coordinator-metrics, group-completed-rebalance-count",
    "Completed rebalances of classic groups.")
COUNTER(kafka_server_groupcoordinatormetrics_consumer_group_rebalance_total, "",
    "kafka.server:type=group-coordinator-metrics, consumer-group-rebalance-count",
    "New epochs of groups of the consumer protocol.")
COUNTER(kafka_server_groupcoordinatormetrics_share_group_rebalance_total, "",
    "kafka.server:type=group-coordinator-metrics, share-group-rebalance-count",
    "New epochs of share groups.")
COUNTER(kafka_server_groupcoordinatormetrics_streams_group_rebalance_total, "",
    "kafka.server:type=group-coordinator-metrics, streams-group-rebalance-count",
    "New epochs of streams groups.")

SECTION("Share groups",
    "These are summed over groups and topics.")
GAUGE(kafka_server_sharesessioncache_sharesessionscount, "",
    "kafka.server:type=ShareSessionCache,name=ShareSessionsCount",
    "Share sessions.")
GAUGE(kafka_server_sharesessioncache_sharepartitionscount, "",
    "kafka.server:type=ShareSessionCache,name=SharePartitionsCount",
    "Partitions in share sessions.")
COUNTER(kafka_server_sharesessioncache_sharesessionevictions_total, "",
    "kafka.server:type=ShareSessionCache,name=ShareSessionEvictionsPerSec",
    "Share sessions that ended with their connection.")
GAUGE(kafka_server_sharepartitionmetrics_inflightmessagecount, "",
    "kafka.server:type=SharePartitionMetrics,name=InFlightMessageCount",
    "In-flight records of share partitions.")
COUNTER(kafka_server_sharepartitionmetrics_acquisitionlocktimeout_total, "",
    "kafka.server:type=SharePartitionMetrics,name=AcquisitionLockTimeoutPerSec",
    "Records whose acquisition lock expired.")
COUNTER(kafka_server_brokertopicmetrics_totalsharefetchrequests_total, "",
    "kafka.server:type=BrokerTopicMetrics,name=TotalShareFetchRequestsPerSec",
    "Partitions fetched by share groups.")
COUNTER(kafka_server_brokertopicmetrics_failedsharefetchrequests_total, "",
    "kafka.server:type=BrokerTopicMetrics,name=FailedShareFetchRequestsPerSec",
    "Partitions whose share fetch failed.")
COUNTER(kafka_server_brokertopicmetrics_totalshareacknowledgementrequests_total, "",
    "kafka.server:type=BrokerTopicMetrics,name=TotalShareAcknowledgementRequestsPerSec",
    "Partitions with acknowledgements.")
COUNTER(kafka_server_brokertopicmetrics_failedshareacknowledgementrequests_total, "",
    "kafka.server:type=BrokerTopicMetrics,name=FailedShareAcknowledgementRequestsPerSec",
    "Partitions whose acknowledgements failed.")
COUNTER(kafka_server_sharegroupmetrics_deadletterqueuerecordcount_total, "",
    "kafka.server:type=ShareGroupMetrics,name=DeadLetterQueueRecordCount",
    "Records written to dead-letter topics.")
COUNTER(kafka_server_sharegroupmetrics_deadletterqueuetotalproducerequests_total, "",
    "kafka.server:type=ShareGroupMetrics,name=DeadLetterQueueTotalProduceRequestsPerSec",
    "Produce requests to dead-letter topics.")
COUNTER(kafka_server_sharegroupmetrics_deadletterqueuefailedproducerequests_total, "",
    "kafka.server:type=ShareGroupMetrics,name=DeadLetterQueueFailedProduceRequestsPerSec",
    "Writes to dead-letter topics that were abandoned.")
COUNTER(kafka_server_sharegroupmetrics_recordacknowledgements_total, "ackType",
    "kafka.server:type=ShareGroupMetrics,name=RecordAcknowledgementsPerSec",
    "Acknowledged records. `ackType` is Accept, Release, Reject or Renew.")
COUNTER(kafka_server_share_coordinator_metrics_write_total, "",
    "kafka.server:type=share-coordinator-metrics, write-total",
    "Writes of share state.")
GAUGE(kafka_server_share_coordinator_metrics_last_pruned_offset, "topic,partition",
    "kafka.server:type=share-coordinator-metrics, last-pruned-offset",
    "Offset up to which the share state was last pruned.")
