# SPDX-License-Identifier: Apache-2.0
# Castellan authors
# Alert rules for Prometheus (rule_files). One job is one cluster, and scrapes all its nodes, controllers too.
groups:
  - name: castellan
    rules:
      - alert: CastellanNodeDown
        expr: up == 0 and on (job, instance) last_over_time(castellan_uptime_seconds[7d])
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not respond."
          description: "Check whether the process runs, and read the end of its log."
          runbook_url: file:///usr/share/doc/castellan/doc/operations/runbooks/node-down.md

      # A target that the service discovery has dropped has no series, not even `up`.
      - alert: CastellanClusterMissing
        expr: count by (job) (last_over_time(castellan_uptime_seconds[7d]))
          unless on (job) (castellan_uptime_seconds or up == 0)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "All nodes of {{ $labels.job }} have disappeared from Prometheus."
          description: "No other alert can fire for this cluster. Check its pods and the service discovery."
          runbook_url: file:///usr/share/doc/castellan/doc/operations/runbooks/missing-metrics.md

      - alert: CastellanNoMetrics
        expr: absent_over_time(castellan_uptime_seconds[7d])
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Prometheus scrapes no Castellan node."
          description: "No other alert can fire. Check the scrape configuration."
          runbook_url: file:///usr/share/doc/castellan/doc/operations/runbooks/missing-metrics.md

      - alert: CastellanSeriesOmitted
        expr: castellan_metrics_omitted_series > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} omits {{ $value }} series."
          description: "Alerts may miss consumer groups. Raise castellan.metrics.max.series."
          runbook_url: file:///usr/share/doc/castellan/doc/operations/runbooks/missing-metrics.md

      - alert: CastellanNoActiveController
        expr: sum by (job) (kafka_controller_kafkacontroller_activecontrollercount) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} has no active controller."
          description: "Partitions cannot get new leaders. Start a majority of the voters."
          runbook_url: file:///usr/share/doc/castellan/doc/operations/runbooks/no-active-controller.md

      - alert: CastellanNodeWithoutQuorum
        expr: kafka_server_raftmetrics_current_leader < 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not know the quorum leader."
          description: "Its metadata is stale. Check its connections to the controllers."
          runbook_url: file:///usr/share/doc/castellan/doc/operations/runbooks/node-without-quorum.md

      - alert: CastellanVoterDown
        expr: max by (job, voter) (castellan_voter_last_fetch_age_seconds) > 10
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Voter {{ $labels.voter }} of {{ $labels.job }} does not fetch from the quorum leader."
          description: "The quorum tolerates one failure less. Restart no other controller."
          runbook_url: file:///usr/share/doc/castellan/doc/operations/runbooks/voter-down.md

      - alert: CastellanTwoVoters
        expr: max by (job) (kafka_server_raftmetrics_number_of_voters) == 2
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The quorum of {{ $labels.job }} has only two voters."
          description: "It tolerates no failure. Add a third voter, and restart no controller until then."
          runbook_url: file:///usr/share/doc/castellan/doc/operations/runbooks/voter-down.md

      - alert: CastellanQuorumUnstable
        expr: max by (job) (increase(kafka_controller_kafkacontroller_newactivecontrollerscount[15m])) > 5
        labels: {severity: warning}
        annotations:
          summary: "The active controller of {{ $labels.job }} changes repeatedly."
          description: "Check the controllers' disks and the network between them."
          runbook_url: file:///usr/share/doc/castellan/doc/operations/runbooks/quorum-unstable.md

      - alert: CastellanMetadataStandsStill
        expr: castellan_metadata_standstill_seconds > 60
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The metadata on {{ $labels.instance }} does not advance."
          description: "Its /ready response gives the reason. Remove this rule if metadata.max.idle.interval.ms is 0."
          runbook_url: file:///usr/share/doc/castellan/doc/operations/runbooks/metadata-stalled.md

      # The second half of each rule for a counter is for an event before the first scrape of a process.
      # An event is old only if an earlier scrape of the same process had the same count.
      - alert: CastellanMetadataApplyErrors
        expr: increase(kafka_server_brokermetadatametrics_metadata_apply_error_count[30m]) > 0
          or (kafka_server_brokermetadatametrics_metadata_apply_error_count > 0
          unless (last_over_time(kafka_server_brokermetadatametrics_metadata_apply_error_count[1d] offset 30m)
          == kafka_server_brokermetadatametrics_metadata_apply_error_count
          unless on (job, instance) castellan_uptime_seconds < 1800))
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} could not open a log or apply a dynamic setting."
          description: "Its log names the partition or the setting."
          runbook_url: file:///usr/share/doc/castellan/doc/operations/runbooks/offline-replicas.md

      - alert: CastellanBrokerNotRunning
        expr: kafka_server_kafkaserver_brokerstate != 3
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The broker on {{ $labels.instance }} does not finish its start or its shutdown."
          description: "Its /ready response gives the reason."
          runbook_url: file:///usr/share/doc/castellan/doc/operations/runbooks/broker-not-running.md

      - alert: CastellanLogRecoverySlow
        expr: kafka_log_logmanager_remaininglogstorecover > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} still has {{ $value }} logs to recover."
          description: "Check whether the number decreases, and check the disk."
          runbook_url: file:///usr/share/doc/castellan/doc/operations/runbooks/broker-not-running.md

      - alert: CastellanBrokerFenced
        expr: kafka_controller_kafkacontroller_fencedbrokercount > 0
          and on (job, instance) kafka_controller_kafkacontroller_activecontrollercount == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} has {{ $value }} fenced brokers."
          description: "Start them, or unregister those that will not return."
          runbook_url: file:///usr/share/doc/castellan/doc/operations/runbooks/broker-fenced.md

      - alert: CastellanIsolatedPartitions
        expr: castellan_isolated_partitions > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} refuses records for {{ $value }} partitions."
          description: "It reaches no controller, and a replica that could be elected does not fetch from it."
          runbook_url: file:///usr/share/doc/castellan/doc/operations/runbooks/isolated-partitions.md

      - alert: CastellanOfflinePartitions
        expr: kafka_controller_kafkacontroller_offlinepartitionscount > 0
          and on (job, instance) kafka_controller_kafkacontroller_activecontrollercount == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} has {{ $value }} partitions without a leader."
          description: "They can be neither read nor written. The web page lists them and their brokers."
          runbook_url: file:///usr/share/doc/castellan/doc/operations/runbooks/offline-partitions.md

      # The replicas of a starting broker are offline until they are recovered.
      - alert: CastellanOfflineReplicas
        expr: kafka_server_replicamanager_offlinereplicacount > 0
          unless on (job, instance) kafka_server_kafkaserver_brokerstate < 3
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot open {{ $value }} replicas."
          description: "A partition without another replica can be neither read nor written. The broker's log gives the reason."
          runbook_url: file:///usr/share/doc/castellan/doc/operations/runbooks/offline-replicas.md

      - alert: CastellanUnderMinIsr
        expr: kafka_server_replicamanager_underminisrpartitioncount > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} leads {{ $value }} partitions below min.insync.replicas."
          description: "Writes with acks=all fail until enough replicas are in sync."
          runbook_url: file:///usr/share/doc/castellan/doc/operations/runbooks/under-min-isr.md

      - alert: CastellanUnderReplicated
        expr: kafka_server_replicamanager_underreplicatedpartitions > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} leads {{ $value }} under-replicated partitions."
          description: "A follower is down or too slow. The web page shows which."
          runbook_url: file:///usr/share/doc/castellan/doc/operations/runbooks/under-replicated.md

      - alert: CastellanReplicaFetchFailing
        expr: kafka_server_replicafetchermanager_failedpartitionscount > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot fetch {{ $value }} partitions from their leaders."
          description: "Its log gives the reason."
          runbook_url: file:///usr/share/doc/castellan/doc/operations/runbooks/under-replicated.md

      - alert: CastellanUncleanElection
        expr: increase(kafka_controller_controllerstats_uncleanleaderelections_total[30m]) > 0
          or (kafka_controller_controllerstats_uncleanleaderelections_total > 0
          unless (last_over_time(kafka_controller_controllerstats_uncleanleaderelections_total[1d] offset 30m)
          == kafka_controller_controllerstats_uncleanleaderelections_total
          unless on (job, instance) castellan_uptime_seconds < 1800))
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} has elected a leader that was not in sync."
          description: "Acknowledged records may be lost."
          runbook_url: file:///usr/share/doc/castellan/doc/operations/runbooks/unclean-election.md

      - alert: CastellanEmptyReplicaElected
        expr: increase(castellan_empty_replica_elections_total[30m]) > 0
          or (castellan_empty_replica_elections_total > 0
          unless (last_over_time(castellan_empty_replica_elections_total[1d] offset 30m)
          == castellan_empty_replica_elections_total
          unless on (job, instance) castellan_uptime_seconds < 1800))
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} has elected a leader that has lost its disk."
          description: "No available replica had records, so the partition starts again empty."
          runbook_url: file:///usr/share/doc/castellan/doc/operations/runbooks/unclean-election.md

      - alert: CastellanCommittedRecordsTruncated
        expr: increase(castellan_committed_truncations_total[30m]) > 0
          or (castellan_committed_truncations_total > 0
          unless (last_over_time(castellan_committed_truncations_total[1d] offset 30m)
          == castellan_committed_truncations_total
          unless on (job, instance) castellan_uptime_seconds < 1800))
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has truncated committed records."
          description: "Its leader lacks them. The broker keeps them in files."
          runbook_url: file:///usr/share/doc/castellan/doc/operations/runbooks/truncated-records.md

      - alert: CastellanTruncatedRecordsKept
        expr: castellan_truncated_record_files > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps {{ $value }} files with truncated committed records."
          description: "They may be the only copy, and stay until an operator removes them."
          runbook_url: file:///usr/share/doc/castellan/doc/operations/runbooks/truncated-records.md

      - alert: CastellanHangingTransaction
        expr: kafka_server_replicamanager_partitionswithlatetransactionscount > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A transaction hangs on {{ $labels.instance }}."
          description: "Consumers with read_committed wait for it. Run kafka-transactions find-hanging."
          runbook_url: file:///usr/share/doc/castellan/doc/operations/runbooks/hanging-transaction.md

      - alert: CastellanLogDirectoryOffline
        expr: kafka_log_logmanager_offlinelogdirectorycount > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has an offline log directory."
          description: "Its log names the directory and the error."
          runbook_url: file:///usr/share/doc/castellan/doc/operations/runbooks/failed-disk.md

      - alert: CastellanJournalDamaged
        expr: castellan_journal_damaged_total > 0 and on (job, instance) castellan_uptime_seconds < 3600
        labels: {severity: critical}
        annotations:
          summary: "The journal of {{ $labels.logDirectory }} on {{ $labels.instance }} was damaged."
          description: "That broker may have lost committed records. The other replicas have them."
          runbook_url: file:///usr/share/doc/castellan/doc/operations/runbooks/failed-disk.md

      - alert: CastellanSlowSyncs
        expr: rate(castellan_journal_write_seconds_sum[5m]) / rate(castellan_journal_write_seconds_count[5m]) > 0.1
          or castellan_journal_fill_ratio > 0.9
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.logDirectory }} on {{ $labels.instance }} is too slow for its load."
          description: "Each committed record waits for its syncs."
          runbook_url: file:///usr/share/doc/castellan/doc/operations/runbooks/slow-syncs.md

      - alert: CastellanDamagedPartitions
        expr: castellan_damaged_partitions > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has corrupt records."
          description: "Its log names the file and the position."
          runbook_url: file:///usr/share/doc/castellan/doc/operations/runbooks/corrupt-partitions.md

      - alert: CastellanDescriptorsRunOut
        expr: process_open_fds / process_max_fds > 0.9 and on (job, instance) castellan_uptime_seconds
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has few file descriptors left."
          description: "Raise its limit, or find the clients that leave connections open."
          runbook_url: file:///usr/share/doc/castellan/doc/operations/runbooks/file-descriptors.md

      - alert: CastellanManyProducerIds
        expr: kafka_server_replicamanager_produceridcount > 500000
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} remembers {{ $value | humanize }} producer ids."
          description: "They take memory until they expire. An application may create a producer for each record."
          runbook_url: file:///usr/share/doc/castellan/doc/operations/runbooks/producer-ids.md

      - alert: CastellanMemoryFilling
        expr: castellan_stored_state_memory_bytes / ignoring (use) castellan_memory_limit_bytes{use="stored_state"} > 0.8
          or process_resident_memory_bytes / ignoring (use) castellan_memory_limit_bytes{use="process"} > 0.9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is near a limit of its memory."
          description: "At the limit it refuses new groups, producer ids and topics."
          runbook_url: file:///usr/share/doc/castellan/doc/operations/runbooks/memory.md

      - alert: CastellanRequestMemoryFull
        expr: increase(castellan_request_limit_exceeded_total{limit=~"total_memory|stalled_client"}[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has closed connections, because requests had taken all their memory."
          description: "Its log names the clients."
          runbook_url: file:///usr/share/doc/castellan/doc/operations/runbooks/memory.md

      - alert: CastellanCertificateExpires
        expr: castellan_certificate_valid_seconds < 14 * 86400
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The certificate {{ $labels.subject }} on {{ $labels.instance }} expires within 14 days."
          description: "Renew it in the store of listener {{ $labels.listener }}."
          runbook_url: file:///usr/share/doc/castellan/doc/operations/runbooks/certificate-expiry.md

      - alert: CastellanDiskFilling
        expr: castellan_log_directory_free_bytes / castellan_log_directory_capacity_bytes < 0.1
          or castellan_log_directory_free_bytes / castellan_log_directory_capacity_bytes < 0.4
          and predict_linear(castellan_log_directory_free_bytes[1h], 6 * 3600) < 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.logDirectory }} on {{ $labels.instance }} is running out of space."
          description: "Grow the file system, shorten the retention, or move replicas."
          runbook_url: file:///usr/share/doc/castellan/doc/operations/runbooks/full-disk.md

      - alert: CastellanStrayReplicas
        expr: castellan_stray_replicas > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps {{ $value }} folders that belong to none of its partitions."
          description: "They take space, and may be the only copy of their records."
          runbook_url: file:///usr/share/doc/castellan/doc/operations/runbooks/stray-replicas.md

      - alert: CastellanBalancerStuck
        expr: castellan_balance_stuck_partitions > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The balancer on {{ $labels.instance }} cannot move {{ $value }} partitions."
          description: "They stay on a dead or cordoned broker, share a rack, or have a reassignment that does not end."
          runbook_url: file:///usr/share/doc/castellan/doc/operations/runbooks/balancer-stuck.md

      - alert: CastellanRemoteStorageFailing
        expr: increase(kafka_server_brokertopicmetrics_remotecopyerrors_total{topic=""}[5m]) > 0
          or increase(kafka_server_brokertopicmetrics_remotefetcherrors_total{topic=""}[5m]) > 0
          or increase(kafka_server_brokertopicmetrics_remotedeleteerrors_total{topic=""}[5m]) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps failing to upload, read or delete remote segments."
          description: "Its disks keep what is not uploaded, and consumers of remote offsets wait."
          runbook_url: file:///usr/share/doc/castellan/doc/operations/runbooks/remote-storage.md

      - alert: CastellanUploadsBlocked
        expr: sum without (reason) (castellan_remote_blocked_replicas) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} tiered replicas of {{ $labels.instance }} cannot upload."
          description: "A restore would lack their new records. castellan_remote_blocked_replicas has the reason. For `denied`, allow s3:GetObject and s3:ListBucket."
          runbook_url: file:///usr/share/doc/castellan/doc/operations/runbooks/remote-storage.md

      - alert: CastellanOffloadingStalled
        expr: sum without (reason) (castellan_remote_overdue_bytes{topic=""}) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps {{ $value | humanize1024 }}B of tiered topics past local retention."
          description: "Its disks fill up. castellan_remote_overdue_bytes has the topics and the reasons."
          runbook_url: file:///usr/share/doc/castellan/doc/operations/runbooks/remote-storage.md

      - alert: CastellanRemoteCopyLost
        expr: increase(castellan_remote_bad_segments_total{topic=""}[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has found lost or unreadable remote segments."
          description: "It uploads them again if it can. Segments that have left all disks may be lost too."
          runbook_url: file:///usr/share/doc/castellan/doc/operations/runbooks/remote-storage.md

      - alert: CastellanRemoteOffsetsMissing
        expr: castellan_remote_missing_offsets{topic=""} > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} offsets of the partitions that {{ $labels.instance }} leads are in neither tier."
          description: "Consumers cannot read past them. The bucket may still have the records."
          runbook_url: file:///usr/share/doc/castellan/doc/operations/runbooks/remote-storage.md

      - alert: CastellanCleanerStuck
        expr: kafka_log_logcleanermanager_uncleanable_partitions_count > 0
          or kafka_log_logcleanermanager_time_since_last_run_ms > 3600 * 1000
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The log cleaner on {{ $labels.instance }} makes no progress."
          description: "Compacted topics grow. The broker's log names the partition and the error."
          runbook_url: file:///usr/share/doc/castellan/doc/operations/runbooks/cleaner-stuck.md

      - alert: CastellanEventLoopStalled
        expr: max_over_time(castellan_event_loop_longest_turn_seconds[10m]) > 1
          or increase(castellan_event_loop_stalls_total[10m]) > 10
        labels: {severity: warning}
        annotations:
          summary: "The event loop {{ $labels.loop }} on {{ $labels.instance }} stalls."
          description: "Its clients wait meanwhile. The node's log names the work that took the time."
          runbook_url: file:///usr/share/doc/castellan/doc/operations/runbooks/event-loop-stalled.md

      - alert: CastellanBrokerHangs
        expr: castellan_broker_unresponsive_seconds > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The broker on {{ $labels.instance }} does not respond."
          description: "Its event loop is blocked, usually by a file system that hangs."
          runbook_url: file:///usr/share/doc/castellan/doc/operations/runbooks/event-loop-stalled.md

      - alert: CastellanEventLoopSaturated
        expr: rate(castellan_event_loop_busy_seconds_total[5m]) > 0.7
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The event loop {{ $labels.loop }} on {{ $labels.instance }} is nearly saturated."
          description: "Move partitions to other brokers, or add CPUs."
          runbook_url: file:///usr/share/doc/castellan/doc/operations/runbooks/event-loop-stalled.md

      - alert: CastellanConsumerLagGrowing
        expr: max by (job, consumergroup, topic) (kafka_consumergroup_lag_sum) > 1000
          and max by (job, consumergroup, topic) (deriv(kafka_consumergroup_lag_sum[15m])) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The group {{ $labels.consumergroup }} falls behind in {{ $labels.topic }}."
          description: "Its lag is {{ $value }} records. Its consumers are down or too slow."
          runbook_url: file:///usr/share/doc/castellan/doc/operations/runbooks/consumer-lag.md
