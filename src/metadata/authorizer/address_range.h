// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The host of an ACL or of a client: one address, or a range in CIDR form. They are compared as numbers, since Java
// spells ::1 as 0:0:0:0:0:0:0:1. Pure.

#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>

namespace castellan::security {

struct AddressRange {
  std::array<uint8_t, 16> bytes{};
  uint8_t bits = 0;  // that count, from the first
  bool is_v6 = false;

  // None for anything else: names are not resolved. A zone (%eth0) is left out.
  static std::optional<AddressRange> parse(std::string_view text);
  bool contains(const AddressRange& address) const;
  friend bool operator==(const AddressRange&, const AddressRange&) = default;
};

}  // namespace castellan::security
