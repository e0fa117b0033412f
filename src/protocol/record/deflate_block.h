// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Classifies a DEFLATE block by its header (RFC 1951, 3.2.3 to 3.2.7). A pure function.
//
// zlib, libdeflate and ISA-L disagree only about invalid headers, and about bit patterns that stand for no valid
// symbol. A regular block has a valid header and no such pattern, so all three decode it alike.
#pragma once

#include "common/base/bytes.h"

namespace castellan::record {

struct DeflateBlock {
  bool is_final = false;
  // Either stored, or with dynamic codes that are complete and have only valid symbols. The fixed codes have invalid
  // symbols. A block that is not regular may still be valid.
  bool is_regular = false;
  // The codeword that ends a regular dynamic block, most significant bit first. Its length is 0 for other blocks.
  unsigned end_codeword = 0;
  unsigned end_length = 0;
};

// The block starts `first_bit` bits into `input`.
DeflateBlock classify_deflate_block(BytesView input, size_t first_bit);

}  // namespace castellan::record
