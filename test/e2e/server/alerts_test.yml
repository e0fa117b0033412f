# SPDX-License-Identifier: Apache-2.0
# Castellan authors
# For promtool: ten good minutes, then all goes wrong. The second cluster is the one that loses its controller.
rule_files: [../../../packaging/monitoring/alerts.yml]
tests:
  - interval: 1m
    input_series:
      - {series: 'castellan_uptime_seconds{job="a"}', values: 0+60x30}
      - {series: 'process_max_fds{job="a"}', values: 1000x30}
      - {series: 'kafka_controller_kafkacontroller_activecontrollercount{job="a"}', values: 1x30}
      - {series: 'up{job="another program"}', values: 0x30}
      - {series: 'up{job="a"}', values: 1x10 0x20}
      - {series: 'kafka_controller_kafkacontroller_activecontrollercount{job="b"}', values: 1x10 0x20}
      - {series: 'kafka_server_raftmetrics_current_leader{job="a"}', values: 1x10 -1x20}
      - {series: 'kafka_controller_kafkacontroller_newactivecontrollerscount{job="a"}', values: 1x10 20x20}
      - {series: 'castellan_voter_last_fetch_age_seconds{job="a",voter="2"}', values: 0.4x10 60+60x20}
      - {series: 'castellan_broker_unresponsive_seconds{job="a"}', values: 0x10 60+60x20}
      - {series: 'castellan_metadata_standstill_seconds{job="a"}', values: 0x10 90x20}
      - {series: 'kafka_controller_kafkacontroller_fencedbrokercount{job="a"}', values: 0x10 1x20}
      - {series: 'kafka_controller_kafkacontroller_offlinepartitionscount{job="a"}', values: 0x10 1x20}
      - {series: 'kafka_server_replicamanager_underminisrpartitioncount{job="a"}', values: 0x10 1x20}
      - {series: 'kafka_server_replicamanager_underreplicatedpartitions{job="a"}', values: 0x10 1x20}
      - {series: 'kafka_controller_controllerstats_uncleanleaderelections_total{job="a"}', values: 0x10 1x20}
      - {series: 'castellan_empty_replica_elections_total{job="a"}', values: 0x10 1x20}
      - {series: 'castellan_committed_truncations_total{job="a"}', values: 0x10 1x20}
      - {series: 'castellan_truncated_record_files{job="a"}', values: 0x10 1x20}
      - {series: 'kafka_server_replicamanager_partitionswithlatetransactionscount{job="a"}', values: 0x10 1x20}
      - {series: 'kafka_log_logmanager_offlinelogdirectorycount{job="a"}', values: 0x10 1x20}
      - {series: 'castellan_damaged_partitions{job="a"}', values: 0x10 1x20}
      - {series: 'castellan_isolated_partitions{job="a"}', values: 0x10 1x20}
      - {series: 'kafka_server_raftmetrics_number_of_voters{job="a"}', values: 3x10 2x20}
      - {series: 'process_open_fds{job="a"}', values: 100x10 990x20}
      - {series: 'castellan_certificate_valid_seconds{job="a"}', values: 9000000x10 3600x20}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 10m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 22m
        exp_samples:
          - {labels: '{alertname="CastellanNodeDown"}', value: 1}
          - {labels: '{alertname="CastellanNoActiveController"}', value: 1}
          - {labels: '{alertname="CastellanNodeWithoutQuorum"}', value: 1}
          - {labels: '{alertname="CastellanVoterDown"}', value: 1}
          - {labels: '{alertname="CastellanTwoVoters"}', value: 1}
          - {labels: '{alertname="CastellanBrokerHangs"}', value: 1}
          - {labels: '{alertname="CastellanQuorumUnstable"}', value: 1}
          - {labels: '{alertname="CastellanMetadataStandsStill"}', value: 1}
          - {labels: '{alertname="CastellanBrokerFenced"}', value: 1}
          - {labels: '{alertname="CastellanIsolatedPartitions"}', value: 1}
          - {labels: '{alertname="CastellanOfflinePartitions"}', value: 1}
          - {labels: '{alertname="CastellanUnderMinIsr"}', value: 1}
          - {labels: '{alertname="CastellanUnderReplicated"}', value: 1}
          - {labels: '{alertname="CastellanUncleanElection"}', value: 1}
          - {labels: '{alertname="CastellanEmptyReplicaElected"}', value: 1}
          - {labels: '{alertname="CastellanCommittedRecordsTruncated"}', value: 1}
          - {labels: '{alertname="CastellanTruncatedRecordsKept"}', value: 1}
          - {labels: '{alertname="CastellanHangingTransaction"}', value: 1}
          - {labels: '{alertname="CastellanLogDirectoryOffline"}', value: 1}
          - {labels: '{alertname="CastellanDamagedPartitions"}', value: 1}
          - {labels: '{alertname="CastellanDescriptorsRunOut"}', value: 1}
          - {labels: '{alertname="CastellanCertificateExpires"}', value: 1}
  # Each alert has an instance that stays healthy, and one for each of its conditions.
  - interval: 1m
    input_series:
      - {series: 'castellan_uptime_seconds{instance="steady"}', values: 0+60x60}
      - {series: 'castellan_log_directory_capacity_bytes{instance="steady"}', values: 1000x60}
      - {series: 'castellan_log_directory_free_bytes{instance="steady"}', values: 300x60}
      - {series: 'castellan_log_directory_capacity_bytes{instance="low"}', values: 1000x60}
      - {series: 'castellan_log_directory_free_bytes{instance="low"}', values: 50x60}
      - {series: 'castellan_log_directory_capacity_bytes{instance="filling"}', values: 1000x60}
      - {series: 'castellan_log_directory_free_bytes{instance="filling"}', values: 390-2x60}
      - {series: 'kafka_log_logcleanermanager_uncleanable_partitions_count{instance="steady"}', values: 0x60}
      - {series: 'kafka_log_logcleanermanager_time_since_last_run_ms{instance="steady"}', values: 15000x60}
      - {series: 'kafka_log_logcleanermanager_uncleanable_partitions_count{instance="failed"}', values: 1x60}
      - {series: 'kafka_log_logcleanermanager_time_since_last_run_ms{instance="slow"}', values: 3000000+60000x60}
      - {series: 'castellan_event_loop_longest_turn_seconds{instance="steady"}', values: 0.2x60}
      - {series: 'castellan_event_loop_stalls_total{instance="steady"}', values: 50x60}
      - {series: 'castellan_event_loop_longest_turn_seconds{instance="long"}', values: 0x55 4 0x4}
      - {series: 'castellan_event_loop_stalls_total{instance="often"}', values: 0+2x60}
      - {series: 'castellan_journal_write_seconds_count{instance="steady"}', values: 0+600x60}
      - {series: 'castellan_journal_write_seconds_sum{instance="steady"}', values: 0+50x60}
      - {series: 'castellan_journal_fill_ratio{instance="steady"}', values: 0.3x50 1x9}
      - {series: 'castellan_journal_damaged_total{instance="steady"}', values: 1x60}
      - {series: 'castellan_journal_write_seconds_count{instance="slow"}', values: 0+300x60}
      - {series: 'castellan_journal_write_seconds_sum{instance="slow"}', values: 0+50x60}
      - {series: 'castellan_journal_fill_ratio{instance="full"}', values: 1x60}
      - {series: 'castellan_uptime_seconds{instance="crashed"}', values: 0+30x60}
      - {series: 'castellan_journal_damaged_total{instance="crashed"}', values: 1x60}
      - {series: 'kafka_consumergroup_lag_sum{consumergroup="steady"}', values: 5000x60}
      - {series: 'kafka_consumergroup_lag_sum{consumergroup="catching up"}', values: 90000-100x60}
      - {series: 'kafka_consumergroup_lag_sum{consumergroup="behind"}', values: 0+100x60}
    promql_expr_test:
      - expr: count by (alertname, instance, consumergroup) (ALERTS{alertstate="firing"})
        eval_time: 60m
        exp_samples:
          - {labels: '{alertname="CastellanDiskFilling",instance="low"}', value: 1}
          - {labels: '{alertname="CastellanDiskFilling",instance="filling"}', value: 1}
          - {labels: '{alertname="CastellanCleanerStuck",instance="failed"}', value: 1}
          - {labels: '{alertname="CastellanCleanerStuck",instance="slow"}', value: 1}
          - {labels: '{alertname="CastellanEventLoopStalled",instance="long"}', value: 1}
          - {labels: '{alertname="CastellanEventLoopStalled",instance="often"}', value: 1}
          - {labels: '{alertname="CastellanConsumerLagGrowing",consumergroup="behind"}', value: 1}
          - {labels: '{alertname="CastellanSlowSyncs",instance="slow"}', value: 1}
          - {labels: '{alertname="CastellanSlowSyncs",instance="full"}', value: 1}
          - {labels: '{alertname="CastellanJournalDamaged",instance="crashed"}', value: 1}
  # A short deviation raises no alert. The instance "new" has counted an event before its first scrape.
  - interval: 1m
    input_series:
      - {series: 'castellan_uptime_seconds{instance="good"}', values: 0+60x70}
      - {series: 'kafka_server_replicamanager_offlinereplicacount{instance="good"}', values: 0x70}
      - {series: 'kafka_server_replicamanager_offlinereplicacount{instance="bad"}', values: 1x70}
      - {series: 'kafka_server_replicafetchermanager_failedpartitionscount{instance="good"}', values: 0x67 1x2}
      - {series: 'kafka_server_replicafetchermanager_failedpartitionscount{instance="bad"}', values: 1x70}
      - {series: 'kafka_server_kafkaserver_brokerstate{instance="good"}', values: 3x65 1x4}
      - {series: 'kafka_server_kafkaserver_brokerstate{instance="starting"}', values: 1x70}
      - {series: 'kafka_log_logmanager_remaininglogstorecover{instance="good"}', values: 0x60 9x9}
      - {series: 'kafka_log_logmanager_remaininglogstorecover{instance="bad"}', values: 9x70}
      - {series: 'castellan_stray_replicas{instance="good"}', values: 0x60 1x9}
      - {series: 'castellan_stray_replicas{instance="bad"}', values: 1x70}
      - {series: 'castellan_balance_stuck_partitions{instance="good"}', values: 0x45 1x24}
      - {series: 'castellan_balance_stuck_partitions{instance="bad"}', values: 1x70}
      - {series: 'kafka_server_brokertopicmetrics_remotecopyerrors_total{instance="good"}', values: 0x60 1+1x9}
      - {series: 'kafka_server_brokertopicmetrics_remotecopyerrors_total{instance="bad"}', values: 0+1x70}
      - {series: 'kafka_server_brokertopicmetrics_remotecopyerrors_total{instance="bad",topic="t"}', values: 0+1x70}
      - {series: 'castellan_remote_blocked_replicas{instance="good",reason="catalog"}', values: 0x60 9x9}
      - {series: 'castellan_remote_blocked_replicas{instance="bad",reason="store"}', values: 9x60 0x9}
      - {series: 'castellan_remote_blocked_replicas{instance="bad",reason="denied"}', values: 0x60 9x9}
      - {series: 'castellan_remote_overdue_bytes{instance="good",reason="backlog"}', values: 0x50 9x19}
      - {series: 'castellan_remote_overdue_bytes{instance="bad",reason="store"}', values: 9x60 0x9}
      - {series: 'castellan_remote_overdue_bytes{instance="bad",reason="catalog"}', values: 0x60 9x9}
      - {series: 'castellan_remote_bad_segments_total{instance="good"}', values: 1x70}
      - {series: 'castellan_remote_bad_segments_total{instance="bad"}', values: 0x60 1x9}
      - {series: 'castellan_remote_missing_offsets{instance="good"}', values: 0x67 9x2}
      - {series: 'castellan_remote_missing_offsets{instance="bad"}', values: 9x70}
      - {series: 'kafka_server_replicamanager_produceridcount{instance="good"}', values: 9x60 600000x9}
      - {series: 'kafka_server_replicamanager_produceridcount{instance="bad"}', values: 0+20000x70}
      - {series: 'castellan_stored_state_memory_bytes{instance="good"}', values: 10x67 90x2}
      - {series: 'castellan_stored_state_memory_bytes{instance="bad"}', values: 90x70}
      - {series: 'castellan_memory_limit_bytes{instance="good",use="stored_state"}', values: 100x70}
      - {series: 'castellan_memory_limit_bytes{instance="bad",use="stored_state"}', values: 100x70}
      - {series: 'process_resident_memory_bytes{instance="resident"}', values: 95x70}
      - {series: 'castellan_memory_limit_bytes{instance="resident",use="process"}', values: 100x70}
      - {series: 'castellan_request_limit_exceeded_total{instance="good",limit="total_memory"}', values: 0x50 1x19}
      - {series: 'castellan_request_limit_exceeded_total{instance="bad",limit="total_memory"}', values: 0x65 1x4}
      - {series: 'castellan_metrics_omitted_series{instance="good"}', values: 0x70}
      - {series: 'castellan_metrics_omitted_series{instance="bad"}', values: 9x70}
      - {series: 'castellan_event_loop_busy_seconds_total{instance="good"}', values: 0+30x70}
      - {series: 'castellan_event_loop_busy_seconds_total{instance="bad"}', values: 0+50x70}
      - {series: 'kafka_server_brokermetadatametrics_metadata_apply_error_count{instance="good"}', values: 1x70}
      - {series: 'kafka_server_brokermetadatametrics_metadata_apply_error_count{instance="bad"}', values: 0x60 1x9}
      - {series: 'kafka_server_replicamanager_offlinereplicacount{instance="starting"}', values: 1x70}
      - {series: 'kafka_server_brokermetadatametrics_metadata_apply_error_count{instance="new"}', values: _x60 1x10}
      - {series: 'kafka_controller_controllerstats_uncleanleaderelections_total{instance="new"}', values: _x60 1x10}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 70m
        exp_samples:
          - {labels: '{alertname="CastellanOfflineReplicas",instance="bad"}', value: 1}
          - {labels: '{alertname="CastellanReplicaFetchFailing",instance="bad"}', value: 1}
          - {labels: '{alertname="CastellanBrokerNotRunning",instance="starting"}', value: 1}
          - {labels: '{alertname="CastellanLogRecoverySlow",instance="bad"}', value: 1}
          - {labels: '{alertname="CastellanStrayReplicas",instance="bad"}', value: 1}
          - {labels: '{alertname="CastellanBalancerStuck",instance="bad"}', value: 1}
          - {labels: '{alertname="CastellanRemoteStorageFailing",instance="bad"}', value: 1}
          - {labels: '{alertname="CastellanUploadsBlocked",instance="bad"}', value: 1}
          - {labels: '{alertname="CastellanOffloadingStalled",instance="bad"}', value: 1}
          - {labels: '{alertname="CastellanRemoteCopyLost",instance="bad"}', value: 1}
          - {labels: '{alertname="CastellanRemoteOffsetsMissing",instance="bad"}', value: 1}
          - {labels: '{alertname="CastellanManyProducerIds",instance="bad"}', value: 1}
          - {labels: '{alertname="CastellanMemoryFilling",instance="bad"}', value: 1}
          - {labels: '{alertname="CastellanMemoryFilling",instance="resident"}', value: 1}
          - {labels: '{alertname="CastellanRequestMemoryFull",instance="bad"}', value: 1}
          - {labels: '{alertname="CastellanSeriesOmitted",instance="bad"}', value: 1}
          - {labels: '{alertname="CastellanEventLoopSaturated",instance="bad"}', value: 1}
          - {labels: '{alertname="CastellanMetadataApplyErrors",instance="bad"}', value: 1}
          - {labels: '{alertname="CastellanMetadataApplyErrors",instance="new"}', value: 1}
          - {labels: '{alertname="CastellanUncleanElection",instance="new"}', value: 1}
  # Targets disappear. A cluster that keeps one node, or whose targets are down, is not missing.
  - interval: 1m
    input_series:
      - {series: 'castellan_uptime_seconds{job="gone",instance="1"}', values: 1x10 stale}
      - {series: 'up{job="gone",instance="1"}', values: 1x10 stale}
      - {series: 'castellan_uptime_seconds{job="dropped",instance="1"}', values: 1x10 stale}
      - {series: 'up{job="dropped",instance="1"}', values: 1x120}
      - {series: 'castellan_uptime_seconds{job="down",instance="1"}', values: 1x10 stale}
      - {series: 'up{job="down",instance="1"}', values: 1x10 0x110}
      - {series: 'castellan_uptime_seconds{job="smaller",instance="1"}', values: 1x120}
      - {series: 'castellan_uptime_seconds{job="smaller",instance="2"}', values: 1x10 stale}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 10m, exp_samples: []}
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 120m
        exp_samples:
          - {labels: '{alertname="CastellanClusterMissing",job="gone"}', value: 1}
          - {labels: '{alertname="CastellanClusterMissing",job="dropped"}', value: 1}
          - {labels: '{alertname="CastellanNodeDown",job="down"}', value: 1}
  # One failed scrape does not make an old event new.
  - interval: 1m
    input_series:
      - {series: 'castellan_uptime_seconds{job="a"}', values: 9000+60x200}
      - {series: 'castellan_committed_truncations_total{job="a"}', values: 1x99 stale 1x99}
      - {series: 'castellan_empty_replica_elections_total{job="a"}', values: 1x99 stale 1x99}
      - {series: 'kafka_controller_controllerstats_uncleanleaderelections_total{job="a"}', values: 1x99 stale 1x99}
      - {series: 'kafka_server_brokermetadatametrics_metadata_apply_error_count{job="a"}', values: 1x99 stale 1x99}
    promql_expr_test:
      - {expr: 'ALERTS{alertname=~".*(Truncated|Elect|ApplyErrors).*"}', eval_time: 130m, exp_samples: []}
  # An event during two hours without a scrape is new: in a restarted process, also with the old count, and in the same one.
  - interval: 1m
    input_series:
      - {series: 'castellan_uptime_seconds{job="a",instance="first"}', values: 9000+60x60 stale _x120 10+60x60}
      - {series: 'castellan_committed_truncations_total{job="a",instance="first"}', values: 0x60 stale _x120 1x60}
      - {series: 'castellan_empty_replica_elections_total{job="a",instance="first"}', values: 0x60 stale _x120 1x60}
      - {series: 'kafka_controller_controllerstats_uncleanleaderelections_total{job="a",instance="first"}', values: 0x60 stale _x120 1x60}
      - {series: 'kafka_server_brokermetadatametrics_metadata_apply_error_count{job="a",instance="first"}', values: 0x60 stale _x120 1x60}
      - {series: 'castellan_uptime_seconds{job="a",instance="again"}', values: 9000+60x60 stale _x120 10+60x60}
      - {series: 'castellan_committed_truncations_total{job="a",instance="again"}', values: 1x60 stale _x120 1x60}
      - {series: 'castellan_empty_replica_elections_total{job="a",instance="again"}', values: 1x60 stale _x120 1x60}
      - {series: 'kafka_controller_controllerstats_uncleanleaderelections_total{job="a",instance="again"}', values: 1x60 stale _x120 1x60}
      - {series: 'kafka_server_brokermetadatametrics_metadata_apply_error_count{job="a",instance="again"}', values: 1x60 stale _x120 1x60}
      - {series: 'castellan_uptime_seconds{job="a",instance="unscraped"}', values: 9000+60x60 stale _x120 16320+60x60}
      - {series: 'castellan_committed_truncations_total{job="a",instance="unscraped"}', values: 0x60 stale _x120 1x60}
      - {series: 'castellan_empty_replica_elections_total{job="a",instance="unscraped"}', values: 0x60 stale _x120 1x60}
      - {series: 'kafka_controller_controllerstats_uncleanleaderelections_total{job="a",instance="unscraped"}', values: 0x60 stale _x120 1x60}
      - {series: 'kafka_server_brokermetadatametrics_metadata_apply_error_count{job="a",instance="unscraped"}', values: 0x60 stale _x120 1x60}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname=~".*(Truncated|Elect|ApplyErrors).*"})
        eval_time: 190m
        exp_samples:
          - {labels: '{instance="first"}', value: 4}
          - {labels: '{instance="again"}', value: 4}
          - {labels: '{instance="unscraped"}', value: 4}
      - {expr: 'ALERTS{alertname=~".*(Truncated|Elect|ApplyErrors).*"}', eval_time: 230m, exp_samples: []}
  # No node has ever been scraped.
  - interval: 1m
    input_series:
      - {series: 'up{job="another program"}', values: 1x20}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="CastellanNoMetrics"}', value: 1}
