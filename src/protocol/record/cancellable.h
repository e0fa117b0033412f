// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Codecs that another thread can stop inside a record, which may take seconds to decompress or compress.
//
// `cancelled` outlives the result. Without it, or without a codec, the argument is returned as it is.
#pragma once

#include <atomic>

#include "protocol/record/compression.h"

namespace castellan::record {

std::unexpected<Error> validation_cancelled();

// Once cancelled, each read fails with validation_cancelled().
std::unique_ptr<Decompressor> cancellable(std::unique_ptr<Decompressor> codec, const std::atomic<bool>* cancelled);
// Once cancelled, it drops what is written. The owner must then discard the output.
std::unique_ptr<Compressor> cancellable(std::unique_ptr<Compressor> codec, const std::atomic<bool>* cancelled);

}  // namespace castellan::record
