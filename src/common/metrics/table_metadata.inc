// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The metrics of the controller, the metadata and the Raft quorum.
// common/metrics/table.inc explains the rows.

SECTION("Controller and metadata",
    "Every node reports these from its own metadata image.")
GAUGE(kafka_controller_kafkacontroller_activecontrollercount, "",
    "kafka.controller:type=KafkaController,name=ActiveControllerCount",
    "1 on the active controller, 0 on other nodes. The sum over the cluster should be 1.")
GAUGE(kafka_controller_kafkacontroller_activebrokercount, "",
    "kafka.controller:type=KafkaController,name=ActiveBrokerCount",
    "Registered brokers that are not fenced.")
GAUGE(kafka_controller_kafkacontroller_fencedbrokercount, "",
    "kafka.controller:type=KafkaController,name=FencedBrokerCount",
    "Registered brokers that are fenced.")
GAUGE(kafka_controller_kafkacontroller_controlledshutdownbrokercount, "",
    "kafka.controller:type=KafkaController,name=ControlledShutdownBrokerCount",
    "Brokers in controlled shutdown.")
GAUGE(castellan_leaving_brokers, "", "",
    "Another name for the number of brokers in controlled shutdown.")
GAUGE(kafka_controller_kafkacontroller_brokerregistrationstate, "broker",
    "kafka.controller:type=KafkaController,name=BrokerRegistrationState",
    "10: fenced. 20: in controlled shutdown. 30: active.")
GAUGE(kafka_controller_kafkacontroller_timesincelastheartbeatreceivedms, "broker",
    "kafka.controller:type=KafkaController,name=TimeSinceLastHeartbeatReceivedMs",
    "Time since the broker's last heartbeat, capped at `broker.session.timeout.ms`. Only the active controller "
    "reports it.")
COUNTER(kafka_controller_kafkacontroller_timedoutbrokerheartbeatcount, "",
    "kafka.controller:type=KafkaController,name=TimedOutBrokerHeartbeatCount",
    "Heartbeats that waited for more than half of `broker.heartbeat.interval.ms`. Apache Kafka rejects them. "
    "Castellan responds late.")
GAUGE(kafka_controller_kafkacontroller_newactivecontrollerscount, "",
    "kafka.controller:type=KafkaController,name=NewActiveControllersCount",
    "Elections of another controller that this node has seen since its start.")
GAUGE(kafka_controller_kafkacontroller_globaltopiccount, "",
    "kafka.controller:type=KafkaController,name=GlobalTopicCount",
    "Topics in the cluster.")
GAUGE(kafka_controller_kafkacontroller_globalpartitioncount, "",
    "kafka.controller:type=KafkaController,name=GlobalPartitionCount",
    "Partitions in the cluster.")
GAUGE(kafka_controller_kafkacontroller_offlinepartitionscount, "",
    "kafka.controller:type=KafkaController,name=OfflinePartitionsCount",
    "Partitions without a leader.")
GAUGE(kafka_controller_kafkacontroller_preferredreplicaimbalancecount, "",
    "kafka.controller:type=KafkaController,name=PreferredReplicaImbalanceCount",
    "Partitions whose leader is not their first replica.")
GAUGE(castellan_reassigning_partitions, "", "",
    "Partitions in the cluster that are being reassigned.")
GAUGE(castellan_balance_running_moves, "", "",
    "Reassignments of the balancer that are in progress. Like the next four, it is 0 except on the active controller.")
GAUGE(castellan_balance_waiting_moves, "", "",
    "Moves of the balancer's plan that have not started.")
GAUGE(castellan_balance_remaining_bytes, "", "",
    "Size of the replicas that the running and the waiting moves add.")
GAUGE(castellan_balance_deviation_ratio, "", "",
    "Largest relative distance of a broker's bytes or replicas from their target, at the last plan.")
GAUGE(castellan_balance_stuck_partitions, "", "",
    "Partitions that the balancer should move and cannot, or whose reassignment does not end.")
COUNTER(kafka_controller_kafkacontroller_metadataerrorcount, "",
    "kafka.controller:type=KafkaController,name=MetadataErrorCount",
    "Always 0: a node exits on a metadata record that it cannot apply.")
GAUGE(kafka_controller_kafkacontroller_lastappliedrecordoffset, "",
    "kafka.controller:type=KafkaController,name=LastAppliedRecordOffset",
    "Offset of the last record in this node's metadata image.")
GAUGE(kafka_controller_kafkacontroller_lastcommittedrecordoffset, "",
    "kafka.controller:type=KafkaController,name=LastCommittedRecordOffset",
    "Offset of the last metadata record that this node knows to be committed.")
GAUGE(kafka_controller_kafkacontroller_lastappliedrecordtimestamp, "",
    "kafka.controller:type=KafkaController,name=LastAppliedRecordTimestamp",
    "Timestamp of the last applied record, in milliseconds since 1970.")
GAUGE(kafka_controller_kafkacontroller_lastappliedrecordlagms, "",
    "kafka.controller:type=KafkaController,name=LastAppliedRecordLagMs",
    "Age of the last applied record. 0 on the active controller.")
GAUGE(kafka_controller_kafkacontroller_ignoredstaticvoters, "",
    "kafka.controller:type=KafkaController,name=IgnoredStaticVoters",
    "1 if `controller.quorum.voters` is set although the log defines the voters. The setting can then be removed.")
COUNTER(kafka_controller_controllerstats_uncleanleaderelections_total, "",
    "kafka.controller:type=ControllerStats,name=UncleanLeaderElectionsPerSec",
    "Unclean leader elections. Each one may have lost acknowledged records.")
COUNTER(castellan_empty_replica_elections_total, "", "",
    "Elections of a replica that has lost its folder, as on a new disk. The partition starts again without its records.")
COUNTER(kafka_controller_controllerstats_electionfromeligibleleaderreplicas_total, "",
    "kafka.controller:type=ControllerStats,name=ElectionFromEligibleLeaderReplicasPerSec",
    "Leaders elected from the ELR.")
HISTOGRAM(kafka_controller_controllereventmanager_eventqueuetimems, "",
    "kafka.controller:type=ControllerEventManager,name=EventQueueTimeMs",
    "Time that a request waited for the controller.")
HISTOGRAM(kafka_controller_controllereventmanager_eventqueueprocessingtimems, "",
    "kafka.controller:type=ControllerEventManager,name=EventQueueProcessingTimeMs",
    "Time that the controller took to decide a request.")
GAUGE(kafka_server_metadataloader_currentmetadataversion, "",
    "kafka.server:type=MetadataLoader,name=CurrentMetadataVersion",
    "The level of the finalized `metadata.version`.")
GAUGE(castellan_metadata_standstill_seconds, "", "",
    "Time since the high watermark of the metadata log last advanced.")
GAUGE(kafka_server_brokermetadatametrics_last_applied_record_offset, "",
    "kafka.server:type=broker-metadata-metrics, last-applied-record-offset",
    "Offset of the last metadata record that the broker has applied to its partitions.")
COUNTER(kafka_server_brokermetadatametrics_metadata_apply_error_count, "",
    "kafka.server:type=broker-metadata-metrics, metadata-apply-error-count",
    "Logs that could not be opened, and dynamic settings that could not be parsed.")
GAUGE(kafka_server_brokermetadatametrics_ignored_static_voters, "",
    "kafka.server:type=broker-metadata-metrics, ignored-static-voters",
    "1 if `controller.quorum.voters` is set although the log defines the voters.")

SECTION("Raft",
    "Averages, maxima and rates cover the last 30 to 60 seconds.")
GAUGE(kafka_server_raftmetrics_current_state, "current_state", "kafka.server:type=raft-metrics, current-state",
    "1 for the current state: leader, follower, observer, candidate, prospective, prospective-voted, unattached, "
    "unattached-voted or resigned. Apache Kafka reports resigned as unattached.")
GAUGE(kafka_server_raftmetrics_current_leader, "", "kafka.server:type=raft-metrics, current-leader",
    "Node id of the leader. -1: none.")
GAUGE(kafka_server_raftmetrics_current_vote, "", "kafka.server:type=raft-metrics, current-vote",
    "Node id that this replica voted for in this epoch. -1: none.")
GAUGE(kafka_server_raftmetrics_current_vote_directory_id, "current_vote_directory_id",
    "kafka.server:type=raft-metrics, current-vote-directory-id",
    "1 for the directory id that this replica voted for in this epoch. `AAAAAAAAAAAAAAAAAAAAAA`: none.")
GAUGE(kafka_server_raftmetrics_current_epoch, "", "kafka.server:type=raft-metrics, current-epoch",
    "Epoch of the quorum.")
GAUGE(kafka_server_raftmetrics_high_watermark, "", "kafka.server:type=raft-metrics, high-watermark",
    "High watermark of the metadata log.")
GAUGE(kafka_server_raftmetrics_log_end_offset, "", "kafka.server:type=raft-metrics, log-end-offset",
    "End offset of this replica's metadata log.")
GAUGE(kafka_server_raftmetrics_log_end_epoch, "", "kafka.server:type=raft-metrics, log-end-epoch",
    "Epoch of the last record in this replica's metadata log.")
GAUGE(castellan_metadata_log_start_offset, "", "",
    "Start offset of this replica's metadata log.")
GAUGE(kafka_server_raftmetrics_number_of_voters, "", "kafka.server:type=raft-metrics, number-of-voters",
    "Voters of the quorum.")
GAUGE(kafka_server_raftmetrics_uncommitted_voter_change, "", "kafka.server:type=raft-metrics, uncommitted-voter-change",
    "1 on the leader while a voter is added, removed or updated.")
GAUGE(kafka_server_raftmetrics_number_of_observers, "", "kafka.server:type=raft-metrics, number-of-observers",
    "Observers that fetch from the leader. 0 on other nodes.")
GAUGE(kafka_server_raftmetrics_number_unknown_voter_connections, "",
    "kafka.server:type=raft-metrics, number-unknown-voter-connections",
    "Always 0, as in Apache Kafka.")
GAUGE(kafka_server_raftmetrics_append_records_rate, "", "kafka.server:type=raft-metrics, append-records-rate",
    "Records per second that this node appended as leader.")
GAUGE(kafka_server_raftmetrics_fetch_records_rate, "", "kafka.server:type=raft-metrics, fetch-records-rate",
    "Records per second that this node fetched from the leader.")
GAUGE(kafka_server_raftmetrics_commit_latency_avg, "", "kafka.server:type=raft-metrics, commit-latency-avg",
    "Average milliseconds from an append to its commit, on the leader. NaN without a commit.")
GAUGE(kafka_server_raftmetrics_commit_latency_max, "", "kafka.server:type=raft-metrics, commit-latency-max",
    "Maximum milliseconds from an append to its commit, on the leader. NaN without a commit.")
GAUGE(kafka_server_raftmetrics_election_latency_avg, "", "kafka.server:type=raft-metrics, election-latency-avg",
    "Average milliseconds from this node's candidacy until it became leader or follower. NaN without an election.")
GAUGE(kafka_server_raftmetrics_election_latency_max, "", "kafka.server:type=raft-metrics, election-latency-max",
    "Maximum milliseconds from this node's candidacy until it became leader or follower. NaN without an election.")
GAUGE(kafka_server_raftmetrics_poll_idle_ratio_avg, "", "kafka.server:type=raft-metrics, poll-idle-ratio-avg",
    "Fraction of the time since the last scrape in which the raft thread used no CPU. Apache Kafka reports the time "
    "spent waiting.")
GAUGE(castellan_voter_last_fetch_age_seconds, "voter", "",
    "Time since that voter last fetched from this leader, or since the election. Only the leader reports it.")
GAUGE(castellan_raft_waiting_bytes, "", "",
    "Bytes of records that wait for the write in flight.")
COUNTER(castellan_quorum_leader_changes_total, "", "",
    "Changes of the quorum leader, also to none, that this node has seen.")
COUNTER(kafka_server_raftchannelmetrics_request_total, "", "kafka.server:type=raft-channel-metrics, request-total",
    "Raft requests that this node has sent.")
COUNTER(kafka_server_raftchannelmetrics_response_total, "", "kafka.server:type=raft-channel-metrics, response-total",
    "Responses to this node's Raft requests.")
COUNTER(kafka_server_raftchannelmetrics_outgoing_byte_total, "",
    "kafka.server:type=raft-channel-metrics, outgoing-byte-total",
    "Bytes of this node's Raft requests, without their headers.")
COUNTER(kafka_server_raftchannelmetrics_incoming_byte_total, "",
    "kafka.server:type=raft-channel-metrics, incoming-byte-total",
    "Bytes of the responses to this node's Raft requests, without their headers.")
