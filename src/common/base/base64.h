// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Base64 beyond to_base64() of common/base/bytes.h. Pure.

#pragma once

#include <optional>

#include "common/base/bytes.h"

namespace castellan {

// Standard base64 as Java's decoder takes it: padding may be missing, nothing else may be wrong.
std::optional<Bytes> decode_base64(std::string_view text);

// With '-' and '_', and written without padding, as JSON web tokens have it.
std::optional<Bytes> decode_base64url(std::string_view text);
std::string to_base64url(BytesView bytes);

}  // namespace castellan
