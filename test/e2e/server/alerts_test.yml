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
      - {series: 'castellan_metadata_standstill_seconds{job="a"}', values: 0x10 90x20}
      - {series: 'kafka_controller_kafkacontroller_fencedbrokercount{job="a"}', values: 0x10 1x20}
      - {series: 'kafka_controller_kafkacontroller_offlinepartitionscount{job="a"}', values: 0x10 1x20}
      - {series: 'kafka_server_replicamanager_underminisrpartitioncount{job="a"}', values: 0x10 1x20}
      - {series: 'kafka_server_replicamanager_underreplicatedpartitions{job="a"}', values: 0x10 1x20}
      - {series: 'kafka_controller_controllerstats_uncleanleaderelections_total{job="a"}', values: 0x10 1x20}
      - {series: 'kafka_server_replicamanager_partitionswithlatetransactionscount{job="a"}', values: 0x10 1x20}
      - {series: 'kafka_log_logmanager_offlinelogdirectorycount{job="a"}', values: 0x10 1x20}
      - {series: 'castellan_damaged_partitions{job="a"}', values: 0x10 1x20}
      - {series: 'castellan_isolated_partitions{job="a"}', values: 0x10 1x20}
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
          - {labels: '{alertname="CastellanQuorumUnstable"}', value: 1}
          - {labels: '{alertname="CastellanMetadataStandsStill"}', value: 1}
          - {labels: '{alertname="CastellanBrokerFenced"}', value: 1}
          - {labels: '{alertname="CastellanIsolatedPartitions"}', value: 1}
          - {labels: '{alertname="CastellanOfflinePartitions"}', value: 1}
          - {labels: '{alertname="CastellanUnderMinIsr"}', value: 1}
          - {labels: '{alertname="CastellanUnderReplicated"}', value: 1}
          - {labels: '{alertname="CastellanUncleanElection"}', value: 1}
          - {labels: '{alertname="CastellanHangingTransaction"}', value: 1}
          - {labels: '{alertname="CastellanLogDirectoryOffline"}', value: 1}
          - {labels: '{alertname="CastellanDamagedPartitions"}', value: 1}
          - {labels: '{alertname="CastellanDescriptorsRunOut"}', value: 1}
          - {labels: '{alertname="CastellanCertificateExpires"}', value: 1}
