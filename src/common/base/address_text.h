// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#pragma once

#include <fmt/format.h>

#include <string>
#include <string_view>

namespace castellan {

// "localhost:9092", "[::1]:9092": the form that configurations and command lines take.
inline std::string address_text(std::string_view host, int port) {
  return host.find(':') == std::string_view::npos ? fmt::format("{}:{}", host, port) : fmt::format("[{}]:{}", host, port);
}

}  // namespace castellan
