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

// As make_decompressor, but it accepts a gzip member exactly if zlib does.
std::unique_ptr<Decompressor> make_strict_decompressor(Compression codec, BytesView input);

}  // namespace castellan::record
