// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/authorizer/address_range.h"

#include <arpa/inet.h>
#include <algorithm>
#include <string>

#include "common/base/parse_number.h"

namespace castellan::security {

std::optional<AddressRange> AddressRange::parse(std::string_view text) {
  const std::string address(text.substr(0, text.find_first_of("%/")));
  AddressRange range;
  range.is_v6 = address.contains(':');
  if (::inet_pton(range.is_v6 ? AF_INET6 : AF_INET, address.c_str(), range.bytes.data()) != 1) return std::nullopt;
  range.bits = range.is_v6 ? 128 : 32;
  if (const size_t slash = text.find('/'); slash != std::string_view::npos) {
    const auto bits = parse_number<int32_t>(text.substr(slash + 1));
    if (!bits || *bits < 0 || *bits > range.bits) return std::nullopt;
    range.bits = static_cast<uint8_t>(*bits);
  }
  return range;
}

bool AddressRange::contains(const AddressRange& address) const {
  const size_t whole = bits / 8;
  if (is_v6 != address.is_v6 || !std::equal(bytes.begin(), bytes.begin() + whole, address.bytes.begin())) return false;
  return bits % 8 == 0 || (bytes[whole] ^ address.bytes[whole]) >> (8 - bits % 8) == 0;
}

}  // namespace castellan::security
