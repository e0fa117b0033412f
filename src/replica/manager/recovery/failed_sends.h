// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Finds out whether a disk has made a response fail. An error of sendfile can also come from the socket, or from a file
// that was truncated meanwhile. So a worker reads the same range of the log again, and only an error of that read goes
// to ReplicaManager::on_read_error.

#pragma once

#include "protocol/wire/records.h"

namespace castellan::store {

struct Context;
class Partition;
class ReplicaManager;

// `records` were read from the segment with that base offset. Any reactor that has locked the partition may call it.
// `context` is that of reactor 0. It and `partitions` outlive the connections.
void watch_sends(Context& context, ReplicaManager& partitions, const Partition& partition, int64_t base_offset,
                 wire::Records& records);

}  // namespace castellan::store
