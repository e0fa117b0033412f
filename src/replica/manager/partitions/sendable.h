// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What was found in a log, as the records of a response.

#pragma once

#include "log/log.h"
#include "protocol/wire/records.h"

namespace castellan::store {

// A copy of fewer bytes is cheaper than a second call to the system.
inline constexpr uint32_t copy_below_bytes = 16 << 10;

// Returns a slice of the file, for sendfile, or a copy. Without `may_copy` it copies only what sendfile cannot send.
// Cause::not_found if another program has shortened the file.
Result<wire::Records> sendable(const log::FetchData& data, bool may_copy = true);

struct Context;
class Partition;

// The leader has just appended these batches, on the reactor of `context` (recent_batches.h).
void keep_recent(Context& context, Partition& partition, MonotonicTime now, BytesView batches);
// Returns the same bytes as sendable(data), if keep_recent has them.
std::optional<wire::Records> find_recent(Partition& partition, MonotonicTime now, const log::FetchData& data);

}  // namespace castellan::store
