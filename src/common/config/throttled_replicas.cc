// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "common/config/throttled_replicas.h"

#include "common/base/parse_number.h"
#include "common/base/trimmed.h"

namespace castellan::config {

bool names_replica(std::string_view list, int32_t partition, NodeId broker) {
  while (!list.empty()) {
    const size_t end = std::min(list.find(','), list.size());
    const std::string_view item = trimmed(list.substr(0, end));
    list.remove_prefix(std::min(end + 1, list.size()));
    if (item == "*") return true;
    const size_t colon = item.find(':');
    if (colon == std::string_view::npos) continue;
    if (parse_number<int32_t>(item.substr(0, colon)) == partition &&
        parse_number<int32_t>(item.substr(colon + 1)) == broker.value)
      return true;
  }
  return false;
}

}  // namespace castellan::config
