// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The metrics of topics, partitions, replication and log directories.
// common/metrics/table.inc explains the rows.

SECTION("Traffic by topic",
    "A series without the label `topic` is the broker's total. Select `topic=\"\"` or `topic!=\"\"`, because an "
    "unfiltered `sum()` counts everything twice.")
COUNTER(kafka_server_brokertopicmetrics_messagesin_total, "topic",
    "kafka.server:type=BrokerTopicMetrics,name=MessagesInPerSec",
    "Records appended for producers.")
COUNTER(kafka_server_brokertopicmetrics_bytesin_total, "topic",
    "kafka.server:type=BrokerTopicMetrics,name=BytesInPerSec",
    "Bytes of records appended for producers.")
COUNTER(kafka_server_brokertopicmetrics_bytesout_total, "topic",
    "kafka.server:type=BrokerTopicMetrics,name=BytesOutPerSec",
    "Bytes of records sent to consumers, including share consumers.")
COUNTER(kafka_server_brokertopicmetrics_bytesrejected_total, "topic",
    "kafka.server:type=BrokerTopicMetrics,name=BytesRejectedPerSec",
    "Bytes of batches that exceeded `max.message.bytes`.")
COUNTER(kafka_server_brokertopicmetrics_totalproducerequests_total, "topic",
    "kafka.server:type=BrokerTopicMetrics,name=TotalProduceRequestsPerSec",
    "Produce requests, counted once per partition.")
COUNTER(kafka_server_brokertopicmetrics_totalfetchrequests_total, "topic",
    "kafka.server:type=BrokerTopicMetrics,name=TotalFetchRequestsPerSec",
    "Fetch requests of consumers and followers, counted once per partition.")
COUNTER(kafka_server_brokertopicmetrics_failedproducerequests_total, "topic",
    "kafka.server:type=BrokerTopicMetrics,name=FailedProduceRequestsPerSec",
    "Appends that were refused for invalid records, the producer's state or min.insync.replicas.")
COUNTER(kafka_server_brokertopicmetrics_failedfetchrequests_total, "topic",
    "kafka.server:type=BrokerTopicMetrics,name=FailedFetchRequestsPerSec",
    "Reads that failed for damage or an invalid request. A change of the leader does not count.")
COUNTER(kafka_server_brokertopicmetrics_replicationbytesin_total, "",
    "kafka.server:type=BrokerTopicMetrics,name=ReplicationBytesInPerSec",
    "Bytes of records fetched from leaders.")
COUNTER(kafka_server_brokertopicmetrics_replicationbytesout_total, "",
    "kafka.server:type=BrokerTopicMetrics,name=ReplicationBytesOutPerSec",
    "Bytes of records sent to followers.")

SECTION("State by partition",
    "A broker reports each of its replicas. An offline replica has no size and no offsets.")
GAUGE(kafka_log_log_size, "topic,partition", "kafka.log:type=Log,name=Size",
    "Bytes of the replica's segments.")
GAUGE(kafka_log_log_numlogsegments, "topic,partition", "kafka.log:type=Log,name=NumLogSegments",
    "Segments of the replica.")
GAUGE(kafka_log_log_logstartoffset, "topic,partition", "kafka.log:type=Log,name=LogStartOffset",
    "Log start offset of the replica.")
GAUGE(kafka_log_log_logendoffset, "topic,partition", "kafka.log:type=Log,name=LogEndOffset",
    "Log end offset of the replica.")
GAUGE(kafka_cluster_partition_replicascount, "topic,partition", "kafka.cluster:type=Partition,name=ReplicasCount",
    "Replicas of the partition. 0 on a follower.")
GAUGE(kafka_cluster_partition_insyncreplicascount, "topic,partition",
    "kafka.cluster:type=Partition,name=InSyncReplicasCount",
    "Size of the ISR. 0 on a follower.")
GAUGE(kafka_cluster_partition_underreplicated, "topic,partition", "kafka.cluster:type=Partition,name=UnderReplicated",
    "1 on the leader if the ISR lacks a replica.")
GAUGE(kafka_cluster_partition_underminisr, "topic,partition", "kafka.cluster:type=Partition,name=UnderMinIsr",
    "1 on the leader if the ISR is smaller than `min.insync.replicas`.")
GAUGE(kafka_cluster_partition_atminisr, "topic,partition", "kafka.cluster:type=Partition,name=AtMinIsr",
    "1 on the leader if the size of the ISR equals `min.insync.replicas`.")
GAUGE(kafka_cluster_partition_laststableoffsetlag, "topic,partition",
    "kafka.cluster:type=Partition,name=LastStableOffsetLag",
    "High watermark minus last stable offset. Open transactions raise it.")
GAUGE(kafka_server_fetcherlagmetrics_consumerlag, "clientId,topic,partition",
    "kafka.server:type=FetcherLagMetrics,name=ConsumerLag",
    "On a follower: records that it lacked after its last fetch. `clientId` ends with the leader's node id.")
GAUGE(castellan_partition_follower_lag, "topic,partition", "",
    "On a leader with followers: records that the slowest follower lacks. It also grows while a follower is down.")

SECTION("Replicas", "")
GAUGE(kafka_server_kafkaserver_brokerstate, "", "kafka.server:type=KafkaServer,name=BrokerState",
    "0: not running. 1: starting. 2: recovery. 3: running. 6: in controlled shutdown. 7: shutting down.")
GAUGE(kafka_server_replicamanager_produceridcount, "", "kafka.server:type=ReplicaManager,name=ProducerIdCount",
    "Producer ids that the partitions of this broker remember. An id counts once in each partition.")
GAUGE(kafka_server_replicamanager_partitioncount, "", "kafka.server:type=ReplicaManager,name=PartitionCount",
    "Replicas on this broker.")
GAUGE(kafka_server_replicamanager_leadercount, "", "kafka.server:type=ReplicaManager,name=LeaderCount",
    "Partitions that this broker leads.")
GAUGE(kafka_server_replicamanager_offlinereplicacount, "", "kafka.server:type=ReplicaManager,name=OfflineReplicaCount",
    "Replicas on this broker that are offline. The node's log gives the reason for each.")
GAUGE(kafka_server_replicamanager_underreplicatedpartitions, "",
    "kafka.server:type=ReplicaManager,name=UnderReplicatedPartitions",
    "Partitions led here whose ISR lacks a replica.")
GAUGE(kafka_server_replicamanager_underminisrpartitioncount, "",
    "kafka.server:type=ReplicaManager,name=UnderMinIsrPartitionCount",
    "Partitions led here whose ISR is smaller than `min.insync.replicas`.")
GAUGE(kafka_server_replicamanager_atminisrpartitioncount, "",
    "kafka.server:type=ReplicaManager,name=AtMinIsrPartitionCount",
    "Partitions led here whose ISR size equals `min.insync.replicas`.")
GAUGE(kafka_server_replicamanager_reassigningpartitions, "",
    "kafka.server:type=ReplicaManager,name=ReassigningPartitions",
    "Partitions led here that are being reassigned.")
GAUGE(kafka_server_replicamanager_partitionswithlatetransactionscount, "",
    "kafka.server:type=ReplicaManager,name=PartitionsWithLateTransactionsCount",
    "Partitions led here with a transaction that is open five minutes beyond `transaction.max.timeout.ms`.")
COUNTER(kafka_server_replicamanager_isrshrinks_total, "", "kafka.server:type=ReplicaManager,name=IsrShrinksPerSec",
    "ISR shrinks of partitions led here.")
COUNTER(kafka_server_replicamanager_isrexpands_total, "", "kafka.server:type=ReplicaManager,name=IsrExpandsPerSec",
    "ISR expansions of partitions led here.")
COUNTER(kafka_server_replicamanager_failedisrupdates_total, "",
    "kafka.server:type=ReplicaManager,name=FailedIsrUpdatesPerSec",
    "ISR changes that the controller refused.")
GAUGE(kafka_server_replicafetchermanager_maxlag, "", "kafka.server:type=ReplicaFetcherManager,name=MaxLag",
    "Largest lag of a follower on this broker, in records.")
GAUGE(kafka_server_replicafetchermanager_failedpartitionscount, "",
    "kafka.server:type=ReplicaFetcherManager,name=FailedPartitionsCount",
    "Partitions that cannot be fetched from their leader. The node's log gives the reason.")
COUNTER(kafka_server_addpartitionstotxnmanager_verificationfailurerate_total, "",
    "kafka.server:type=AddPartitionsToTxnManager,name=VerificationFailureRate",
    "Partitions whose transaction the coordinator did not confirm.")
GAUGE(kafka_server_fetchsessioncache_numincrementalfetchsessions, "",
    "kafka.server:type=FetchSessionCache,name=NumIncrementalFetchSessions",
    "Fetch sessions.")
COUNTER(castellan_replica_resignations_total, "", "",
    "Times that a replica gave up its leadership and its place in the ISR.")
GAUGE(castellan_broker_lease_held, "", "",
    "1 while the broker holds its lease: heartbeats prove that no controller has fenced it.")
GAUGE(castellan_isolated_partitions, "", "",
    "Partitions led here that accept no records: the broker has no lease, and an electable replica does not fetch.")

SECTION("Log directories",
    "The label `logDirectory` and the label `dir` hold the absolute path. [Storage "
    "recovery](../operations/recovery.md) explains the scrub and repairs.")
GAUGE(castellan_log_directory_free_bytes, "logDirectory", "",
    "Bytes that the node may still write to the file system of an online log directory, or of the metadata log "
    "directory.")
GAUGE(castellan_log_directory_capacity_bytes, "logDirectory", "",
    "Size of the file system of an online log directory, or of the metadata log directory.")
GAUGE(castellan_log_bytes, "", "",
    "Bytes of all segments on this broker.")
GAUGE(kafka_log_logmanager_offlinelogdirectorycount, "", "kafka.log:type=LogManager,name=OfflineLogDirectoryCount",
    "Log directories that are offline.")
GAUGE(kafka_log_logmanager_logdirectoryoffline, "logDirectory", "kafka.log:type=LogManager,name=LogDirectoryOffline",
    "1 if the log directory is offline.")
GAUGE(kafka_log_logmanager_remaininglogstorecover, "dir", "kafka.log:type=LogManager,name=remainingLogsToRecover",
    "Logs that wait for recovery or are being recovered, after an unclean shutdown or a disk error.")
HISTOGRAM(kafka_log_logflushstats_logflushrateandtimems, "", "kafka.log:type=LogFlushStats,name=LogFlushRateAndTimeMs",
    "Time to flush a partition's log, including its indexes.")
HISTOGRAM(castellan_fsync_seconds, "log", "",
    "Time of each fsync or fdatasync. `log` is `metadata` or `partitions`.")
HISTOGRAM(castellan_journal_write_seconds, "logDirectory", "",
    "Time of each write of the journal, until it is on disk. A small append waits for one or two of them. The rate of "
    "the sum is the share of the time in which the journal writes.")
COUNTER(castellan_journal_written_bytes_total, "logDirectory", "",
    "Bytes written to the journal. The logs write these records a second time.")
GAUGE(castellan_journal_fill_ratio, "logDirectory", "",
    "Share of the journal's limit that has entries whose logs are not flushed yet. At 1, each log is synced by itself.")
COUNTER(castellan_journal_damaged_total, "logDirectory", "",
    "1 if the start has found the journal damaged, so that acknowledged records may be missing on this broker.")
COUNTER(castellan_log_directory_failures_total, "", "",
    "Log directories that went offline.")
COUNTER(castellan_log_recoveries_total, "", "",
    "Logs that were reopened after a failed change, sync or open.")
GAUGE(castellan_stray_replicas, "", "",
    "Folders with the suffix `-stray`, which belong to no partition of this broker. Those that await their removal "
    "count too.")
GAUGE(castellan_damaged_partitions, "", "",
    "Replicas with unreadable records.")
COUNTER(castellan_damage_found_total, "", "",
    "Corrupt ranges found. The node's log gives the file and position.")
COUNTER(castellan_scrubbed_bytes_total, "", "",
    "Bytes that the scrub has checked.")
COUNTER(castellan_segments_repaired_total, "", "",
    "Corrupt segments that were repaired from another replica.")
COUNTER(castellan_committed_truncations_total, "", "",
    "Truncations that removed records which this replica knew as committed. Healthy: 0.")
GAUGE(castellan_truncated_record_files, "", "",
    "Files with committed records that a replica has truncated. They stay until an operator removes them. Healthy: 0.")

SECTION("Log cleaner", "")
GAUGE(kafka_log_logcleanermanager_time_since_last_run_ms, "",
    "kafka.log:type=LogCleanerManager,name=time-since-last-run-ms",
    "Time since the cleaner last chose a log or found none. It grows during a compaction. 0 if the cleaner is "
    "disabled or has not started.")
GAUGE(kafka_log_logcleanermanager_max_dirty_percent, "", "kafka.log:type=LogCleanerManager,name=max-dirty-percent",
    "Largest dirty ratio of a compacted log when the cleaner last checked, in percent.")
GAUGE(kafka_log_logcleanermanager_uncleanable_partitions_count, "logDirectory",
    "kafka.log:type=LogCleanerManager,name=uncleanable-partitions-count",
    "Logs whose last compaction failed. The node's log gives the reason.")
GAUGE(kafka_log_logcleanermanager_uncleanable_bytes, "logDirectory",
    "kafka.log:type=LogCleanerManager,name=uncleanable-bytes",
    "Size of the logs whose last compaction failed. Apache Kafka counts only their dirty part.")
GAUGE(kafka_log_logcleaner_max_clean_time_secs, "", "kafka.log:type=LogCleaner,name=max-clean-time-secs",
    "Duration of the last compaction.")
GAUGE(kafka_log_logcleaner_cleaner_recopy_percent, "", "kafka.log:type=LogCleaner,name=cleaner-recopy-percent",
    "Bytes that the last compaction wrote, in percent of the bytes that it read.")
COUNTER(castellan_log_compactions_total, "", "",
    "Completed compactions.")
