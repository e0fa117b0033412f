// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Converts a message of format 0 or 1 to a batch, as compaction needs it (KIP-724). Pure.

#pragma once

#include "common/base/bytes.h"
#include "common/base/result.h"

namespace castellan::record {

// The batch has the message's offsets, timestamps, keys, values and codec. It has no producer and no leader epoch.
// CORRUPT_MESSAGE if the checksum is wrong, or if the offsets do not ascend from `min_offset` to the message's own.
// Other errors are those of OldMessageReader.
Result<Bytes> up_convert(BytesView message, int64_t min_offset);

}  // namespace castellan::record
