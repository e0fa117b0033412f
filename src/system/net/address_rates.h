// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// How fast each address may open connections: the quota connection_creation_rate of the entity type ip (KIP-612). A bucket of credit per
// address, as large as what its rate gives in the quota's windows; who has none left is kept waiting and then closed.
//
//   rates.set({.of_any = 5, .of_address = {{"10.0.0.7", 50}}, .burst_seconds = 11});
//   if (const Duration wait = rates.take("10.0.0.7", now); wait > Duration::zero()) ...
//
// Shared by the listeners of one reactor, on its thread.

#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "common/base/time.h"

namespace castellan::net {

class AddressRates {
 public:
  struct Limits {
    std::optional<double> of_any;               // of each address without one of its own; none: no limit
    std::map<std::string, double> of_address;
    double burst_seconds = 11;
  };

  // From now on. Answers the names that are no numeric addresses: host names are not looked up, their limits hold for nobody.
  std::vector<std::string> set(const Limits& limits);
  // One more connection of this numeric address. Zero when it may come, else how long until one may.
  Duration take(const std::string& address, MonotonicTime now);

 private:
  struct Bucket {
    double credit = 0;
    MonotonicTime filled;
  };

  Limits limits_;
  std::map<std::string, Bucket> buckets_;
};

}  // namespace castellan::net
