// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What a trace says of a request and of its response, in one line. Any thread.

#pragma once

#include <string>

#include "common/base/bytes.h"
#include "common/base/result.h"

namespace castellan::sim {

std::string text_of(int16_t api_key, int16_t version, const Bytes& request);
std::string text_of_response(int16_t api_key, int16_t version, const Result<Bytes>& response);

}  // namespace castellan::sim
