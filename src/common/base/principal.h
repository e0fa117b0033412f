// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#pragma once

#include <string_view>

namespace castellan {

// Who is at a connection that proves nothing about its client. A principal is written "Type:name".
inline constexpr std::string_view anonymous_principal = "User:ANONYMOUS";

}  // namespace castellan
