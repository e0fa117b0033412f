// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Text that a client has chosen, as one word of a log line. Pure.

#pragma once

#include <string>
#include <string_view>

namespace castellan::config {

// The text itself if it is one plain word. Otherwise it is quoted, so that it cannot pass for the rest of the line, or
// make the log's masking of secrets hide that rest. Secrets are masked, and long text is truncated.
std::string log_word(std::string_view text);

// "User:alice from 10.0.0.7". An empty principal is the node itself.
std::string requester_text(std::string_view principal, std::string_view host);

}  // namespace castellan::config
