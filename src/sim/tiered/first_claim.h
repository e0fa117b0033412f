// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The operator's step for a cluster that has restarted before it ever wrote to its bucket, and has a leader without a
// folder. Its brokers see the same as with new disks and a wrong prefix, so they must refuse the bucket
// (doc/internals/protocols/bucket-ownership.md#limits).
//
// One thread, at the top level.

#pragma once

#include "sim/tiered/tier_checker.h"

namespace castellan::sim::cluster {

// Writes the owner object as `castellan restore take-over` does. In any other state it only returns false.
bool take_over_unused_bucket(Environment& environment, Cluster& cluster);

}  // namespace castellan::sim::cluster
