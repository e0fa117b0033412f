// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The version of this program.

#pragma once

#include <string_view>

namespace castellan {

inline constexpr std::string_view program_version = "2.0.0";
// The release of Apache Kafka whose protocol and files this program is compatible with.
inline constexpr std::string_view kafka_version = "4.4.0";

}  // namespace castellan
