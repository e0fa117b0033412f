// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/authorizer/address_range.h"

#include <arpa/inet.h>
#include <algorithm>
#include <string>

#include "common/base/parse_number.h"
#include "common/base/words.h"

namespace castellan::security {
namespace {

// Java reads 010.0.0.1 as 10.0.0.1, also at the end of an IPv6 address. inet_pton refuses it.
std::string without_leading_zeros(std::string_view address) {
  if (!address.contains('.')) return std::string(address);
  const size_t octets_start = address.rfind(':') + 1;
  std::string plain(address.substr(0, octets_start));
  for (std::string_view octet : words::split(address.substr(octets_start), '.')) {
    while (octet.size() > 1 && octet.front() == '0') octet.remove_prefix(1);
    plain.append(octet).push_back('.');
  }
  plain.pop_back();
  return plain;
}

// ::ffff:10.0.0.1 is how an IPv6 socket shows the IPv4 address 10.0.0.1 (RFC 4291).
AddressRange unmapped(const AddressRange& range) {
  constexpr AddressRange mapped{.bytes = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff}, .bits = 96, .is_v6 = true};
  if (range.bits < mapped.bits || !mapped.contains(range)) return range;
  AddressRange v4{.bits = static_cast<uint8_t>(range.bits - mapped.bits)};
  std::copy(range.bytes.begin() + mapped.bits / 8, range.bytes.end(), v4.bytes.begin());
  return v4;
}

}  // namespace

std::optional<AddressRange> AddressRange::parse(std::string_view text) {
  const size_t slash = text.find('/');
  std::string_view host = text.substr(0, slash);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  const std::string address = without_leading_zeros(host.substr(0, host.find('%')));
  AddressRange range;
  range.is_v6 = address.contains(':');
  if (::inet_pton(range.is_v6 ? AF_INET6 : AF_INET, address.c_str(), range.bytes.data()) != 1) return std::nullopt;
  range.bits = range.is_v6 ? 128 : 32;
  if (slash != std::string_view::npos) {
    const auto bits = parse_number<int32_t>(text.substr(slash + 1));
    if (!bits || *bits < 0 || *bits > range.bits) return std::nullopt;
    range.bits = static_cast<uint8_t>(*bits);
  }
  return unmapped(range);
}

bool AddressRange::contains(const AddressRange& address) const {
  const size_t whole = bits / 8;
  if (is_v6 != address.is_v6 || !std::equal(bytes.begin(), bytes.begin() + whole, address.bytes.begin())) return false;
  return bits % 8 == 0 || (bytes[whole] ^ address.bytes[whole]) >> (8 - bits % 8) == 0;
}

}  // namespace castellan::security
