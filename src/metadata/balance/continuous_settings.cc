// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/balance/continuous_settings.h"

namespace castellan::balance {

config::ConfigMap ContinuousSettings::select(const config::ConfigMap& cluster) {
  constexpr std::string_view prefix = "castellan.balance.";
  config::ConfigMap selected;
  for (auto at = cluster.lower_bound(prefix); at != cluster.end() && at->first.starts_with(prefix); ++at)
    selected.insert(*at);
  return selected;
}

Result<ContinuousSettings> ContinuousSettings::parse(const config::ServerConfig& file,
                                                     const config::ConfigMap& selected) {
  for (const auto& [name, text] : selected) {
    if (const config::Key* key = config::find_key(config::Scope::broker, name)) TRY_VOID(parse_value(*key, text));
  }
  const config::ServerConfig server = file.with_dynamic(selected, {});
  const config::Values& values = server.values;
  ContinuousSettings settings{
      .rules = {.threshold_percent = static_cast<int>(values.integer("castellan.balance.threshold.percent")),
                .disk_limit_percent = static_cast<int>(values.integer("castellan.balance.disk.limit.percent")),
                .max_moves_per_broker = static_cast<int>(values.integer("castellan.balance.max.moves.per.broker"))},
      .interval = server.milliseconds("castellan.balance.interval.ms"),
      .throttle = values.integer("castellan.balance.throttle.bytes.per.second")};
  if (const std::string& mode = values.text("castellan.balance.mode"); mode != "off")
    settings.last_rule = mode == "full" ? Rule::leaders : Rule::disks;
  if (const auto time = server.milliseconds("castellan.balance.broker.failure.ms"); time.count() >= 0)
    settings.failure_time = time;
  if (const std::string& pattern = values.text("castellan.balance.exclude.topics"); !pattern.empty()) {
    TRY(settings.excluded, config::TopicPattern::compile(pattern));
  }
  return settings;
}

}  // namespace castellan::balance
