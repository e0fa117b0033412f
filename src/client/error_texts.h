// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// An error code as users of Kafka's Java clients know it: by the class of an exception, and by a text.

#pragma once

#include <optional>
#include <string>

#include "common/base/result.h"

namespace castellan::client {

// "org.apache.kafka.common.errors.TopicExistsException"
std::string exception_class(ErrorCode code);
// "Topic with this name already exists."
std::string_view usual_text(ErrorCode code);

// Nothing for 0; otherwise the error, with the server's message if it sent one.
Result<void> outcome(int16_t code, const std::optional<std::string>& message = std::nullopt);
std::unexpected<Error> failure(ErrorCode code);

}  // namespace castellan::client
