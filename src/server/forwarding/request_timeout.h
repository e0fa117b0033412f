// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// How long a client waits for a request that its broker forwards to the controller. Pure.

#pragma once

#include <optional>

#include "common/base/time.h"
#include "system/io/controller_channel.h"

namespace castellan::node {

// A shorter timeout would fail requests that a healthy quorum is about to commit.
inline constexpr std::chrono::seconds request_timeout_min{2};

// The request's timeoutMs, and at least request_timeout_min. Nothing if the API has no such field, if the body cannot
// be decoded, or if the value is not positive: such a client asks not to wait for the brokers, and needs the decision.
std::optional<Duration> request_timeout(const io::ControllerRequest& request);

}  // namespace castellan::node
