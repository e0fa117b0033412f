// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The log start of a replica that has missed a leader's retention or DeleteRecords. Pure.

#pragma once

#include "remote/catalog/catalog.h"

namespace castellan::catalog {

// The highest log start that a leader has recorded, or -1. A leader's start passes no record of a later epoch.
// A start in an epoch that this history lacks passes only deleted offsets below `local_start`.
int64_t recorded_start(const PartitionCatalog& catalog, const History& history, int64_t local_start = INT64_MAX);

// For deletions that no recorded start explains, such as those of Apache Kafka. The result passes only deleted offsets
// below the first one that either tier has. It is at least the present log start.
int64_t start_after_deletions(const PartitionCatalog& catalog, const History& history, int64_t local_start);

}  // namespace castellan::catalog
