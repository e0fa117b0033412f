// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "common/config/min_isr.h"

#include <algorithm>

#include "common/base/parse_number.h"
#include "common/base/trimmed.h"

namespace castellan::config {

std::optional<int32_t> min_isr_in(const ConfigMap& settings) {
  const auto found = settings.find(min_isr_key);
  return found == settings.end() ? std::nullopt : parse_number<int32_t>(trimmed(found->second));
}

bool has_unchosen_min_isr(const ConfigMap& cluster) {
  const auto mark = cluster.find(min_isr_mark_key);
  return min_isr_in(cluster) == 1 && (mark == cluster.end() || mark->second != "true");
}

std::optional<int32_t> chosen_min_isr(const ConfigMap& topic, const ConfigMap& cluster) {
  return min_isr_in(topic).or_else([&] { return has_unchosen_min_isr(cluster) ? std::nullopt : min_isr_in(cluster); });
}

bool chooses_one_copy(const ConfigMap& cluster, std::span<const Change> changes, bool wholly) {
  if (wholly && has_unchosen_min_isr(cluster)) return false;
  const auto change_of = [&](std::string_view key) { return std::ranges::find(changes, key, &Change::key); };
  const auto change = change_of(min_isr_key);
  return change != changes.end() && change->operation == Operation::SET &&
         parse_number<int32_t>(trimmed(change->value.value_or(""))) == 1 &&
         change_of(min_isr_mark_key) == changes.end();
}

}  // namespace castellan::config
