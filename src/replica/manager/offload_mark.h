// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The file castellan.offloaded records that a replica has had records only in the remote tier. Its first segment then
// does not prove where the partition starts, because the end of tiering deletes the remote segments and keeps the
// leader's local ones. Such a replica asks its leader (replica/fetcher/missing_prefixes.h).
//
// The file is empty, or has the log start that the end of tiering has caused and that no leader has confirmed. That
// offset distinguishes such a start from one of retention after tiering is enabled again.
//
// Reactor 0. The partition has a log. A function without a result logs an error of the disk, because that error must
// not stop a deletion that frees the disk.

#pragma once

#include <functional>
#include <string_view>

#include "common/base/result.h"

namespace castellan::store {

struct Context;
class Partition;

inline constexpr std::string_view offload_mark_name = "castellan.offloaded";

// It precedes the change that makes the local log start above the log start.
void write_offload_mark(Context& context, Partition& partition);
// For a log that was just opened. It also marks a tiered log that an earlier release or Apache Kafka has written.
void read_offload_mark(Context& context, Partition& partition);

// Tiering has ended, so the log start has risen to the first segment. The leader's may not have.
void note_missing_prefix(Context& context, Partition& partition);
// The log start is to rise to the first segment, and only the deletion of remote segments explains that. Nothing else
// would show the cause once the checkpoint has that start. So `then` may raise it only if the mark is synced.
void note_inferred_start(Context& context, Partition& partition, std::function<void(const Result<void>&)> then);
// The leader has no earlier record, or the log start has moved since.
void forget_missing_prefix(Context& context, Partition& partition);

}  // namespace castellan::store
