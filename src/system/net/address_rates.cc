// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/net/address_rates.h"

#include <boost/asio/ip/address.hpp>

namespace castellan::net {

namespace {
constexpr size_t buckets_max = 10'000;
}

std::vector<std::string> AddressRates::set(const Limits& limits) {
  std::vector<std::string> unknown;
  limits_ = {.of_any = limits.of_any, .of_address = {}, .burst_seconds = limits.burst_seconds};
  for (const auto& [name, rate] : limits.of_address) {
    boost::system::error_code error;
    const auto address = boost::asio::ip::make_address(name, error);
    if (error) unknown.push_back(name);
    else limits_.of_address[address.to_string()] = rate;
  }
  buckets_.clear();
  return unknown;
}

Duration AddressRates::take(const std::string& address, MonotonicTime now) {
  const auto own = limits_.of_address.find(address);
  if (own == limits_.of_address.end() && !limits_.of_any) return Duration::zero();
  const double rate = own != limits_.of_address.end() ? own->second : *limits_.of_any;
  const double most = std::max(1.0, rate * limits_.burst_seconds);
  // After so long without a connection any bucket is full again, as a new one is.
  if (buckets_.size() >= buckets_max) {
    std::erase_if(buckets_, [&](const auto& entry) { return std::chrono::duration<double>(now - entry.second.filled).count() > limits_.burst_seconds; });
  }
  auto& bucket = buckets_.try_emplace(address, Bucket{most, now}).first->second;
  bucket.credit = std::min(most, bucket.credit + rate * std::chrono::duration<double>(now - bucket.filled).count());
  bucket.filled = now;
  if (bucket.credit >= 1) {
    bucket.credit -= 1;
    return Duration::zero();
  }
  return std::chrono::duration_cast<Duration>(std::chrono::duration<double>((1 - bucket.credit) / rate)) + Duration(1);
}

}  // namespace castellan::net
