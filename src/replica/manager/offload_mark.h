// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The file castellan.offloaded records that a replica has had records only in the remote tier. Its first segment then
// does not prove where the partition starts, because the end of tiering deletes the remote segments and keeps the
// leader's local ones. Such a replica asks its leader (replica/fetcher/missing_prefixes.h).
//
// The file is empty, or has the log start that the end of tiering has caused and that no leader has confirmed. That
// offset distinguishes such a start from one of retention after tiering is enabled again.
//
// Reactor 0. The partition has a log. A failed write must not stop a deletion that frees the disk, so its error goes
// to ReplicaManager::on_storage_error a second later. The write is repeated then, or when the log is open again.
// Only note_inferred_start leaves that error to its caller.

#pragma once

#include <functional>
#include <span>
#include <string>
#include <string_view>

#include "common/base/result.h"
#include "system/io/file.h"

namespace castellan::store {

struct Context;
class Partition;
class ReplicaManager;

inline constexpr std::string_view offload_mark_name = "castellan.offloaded";

// It precedes the change that makes the local log start above the log start.
void write_offload_mark(Context& context, ReplicaManager& partitions, Partition& partition);
// It writes the mark if the log starts before its first segment, or may do so.
void write_offload_mark_if_needed(Context& context, ReplicaManager& partitions, Partition& partition);
// The broker is stopping. It repeats a failed write for the last time, and waits for the sync. A failure is logged.
void finish_offload_mark(Context& context, Partition& partition);

// It runs before the partition has a log, and stores the start in the partition. The log must not open after an error.
Result<void> read_offload_mark(const Context& context, Partition& partition, const std::string& folder,
                               std::span<const io::DirectoryEntry> listing);
// For a log that was just opened. It also marks a tiered log that an earlier release or Apache Kafka has written.
void apply_offload_mark(Context& context, ReplicaManager& partitions, Partition& partition);

// Tiering has ended, so the log start has risen to the first segment. The leader's may not have.
void note_missing_prefix(Context& context, ReplicaManager& partitions, Partition& partition);
// The log start is to rise to the first segment, and only the deletion of remote segments explains that. Nothing else
// would show the cause once the checkpoint has that start. So `then` may raise it only if the mark is synced.
void note_inferred_start(Context& context, Partition& partition, std::function<void(const Result<void>&)> then);
// The leader has no earlier record, or the log start has moved since.
void forget_missing_prefix(Context& context, Partition& partition);

}  // namespace castellan::store
