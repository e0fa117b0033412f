// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The fields that most responses have at their top, for code that knows an API only by its table.

#pragma once

#include "common/base/bytes.h"
#include "common/base/result.h"
#include "protocol/wire/api.h"

namespace castellan::wire {

// A response with nothing but errorCode and errorMessage set, where it has them.
std::shared_ptr<void> error_response(const ApiInfo& api, int16_t version, const Error& error);
Result<Bytes> error_response_body(const ApiInfo& api, int16_t version, const Error& error);

// The same body with this throttleTimeMs, where it has one.
Result<Bytes> with_throttle_time(const ApiInfo& api, int16_t version, BytesView body, int32_t milliseconds);

}  // namespace castellan::wire
