// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The log start of a replica whose files do not show it, because it is tiered or was until now. Reactor 0.

#pragma once

#include "replica/manager/replica_manager.h"

namespace castellan::store {

// After the end of tiering, the followers have this long to report their log starts to the leader.
inline constexpr std::chrono::seconds log_start_report_time{10};

// For a full disk that refuses the checkpoint. The mark of log/start_mark.h stays until the checkpoint is stored.
void mark_log_start(ReplicaManager& partitions, Partition& partition);

// True while the followers report the starts that the end of tiering has given them. A later start has another cause,
// such as that broker's own retention, which must not delete the other copies. Any reactor.
bool is_ending_tiering(const Partition& partition, MonotonicTime now);

// When tiering is disabled, each replica starts at its own first local offset. The leader takes the highest of those
// starts, so that no later election moves the log start. It can take the partition offline.
void take_highest_log_start(ReplicaManager& partitions, Partition& leader);

}  // namespace castellan::store
