// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Every metric of a node, in the order of doc/reference/metrics.md, which is generated from these rows.
//
//   SECTION(title, introduction)
//   COUNTER(name, labels, JMX name in Apache Kafka, help), and likewise GAUGE and HISTOGRAM
//
// After a change: RECORD=1 build/dev/metrics_test

#include "common/metrics/table_metadata.inc"
#include "common/metrics/table_partitions.inc"
#include "common/metrics/table_remote.inc"
#include "common/metrics/table_requests.inc"
#include "common/metrics/table_groups.inc"
#include "common/metrics/table_process.inc"
