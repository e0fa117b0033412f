// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A leader must not acknowledge a batch that consumers cannot decompress. The libraries behind compression.h accept
// some streams that Java's readers refuse, so validation adds these checks. Stored batches are read without them.
//
// Errors are CORRUPT_MESSAGE. Any thread.
#pragma once

#include "protocol/record/compression.h"

namespace castellan::record {

// Refuses the snappy, LZ4 and zstd framing that only Java refuses. Other faults are left to the decompressor.
Result<void> check_framing(Compression codec, BytesView input);

// A gzip block takes time even if it has no output. With `limited`, a stream fails with OPERATION_NOT_ATTEMPTED when
// its blocks cost more than its output, so that the time of a read depends on the output alone.
enum class SmallBlocks : uint8_t { allowed, limited };

// As make_decompressor, but it accepts a gzip member exactly if zlib does.
std::unique_ptr<Decompressor> make_strict_decompressor(Compression codec, BytesView input,
                                                       SmallBlocks small_blocks = SmallBlocks::allowed);

}  // namespace castellan::record
