// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/share/settings.h"

#include <algorithm>
#include <charconv>

#include "common/base/upper_case.h"
#include "common/config/values.h"

namespace castellan::share {

namespace {

template <class T>
std::optional<T> own_value(const config::ConfigMap& group, config::GroupKey<T> key) {
  const auto found = group.find(key);
  if (found == group.end()) return std::nullopt;
  const auto value = config::parse_value(config::keys_of(config::Scope::group)[key.index()], found->second);
  return value ? std::optional(std::get<T>(*value)) : std::nullopt;
}

// `text` is a valid PnDTnHnMn.nS in upper case.
std::chrono::milliseconds duration_of(std::string_view text) {
  constexpr double max_seconds = 1e15;
  double seconds = 0;
  const char* end = text.data() + text.size();
  for (const char* at = text.data(); at < end; ++at) {
    if (*at == 'P' || *at == 'T') continue;
    double number = max_seconds;
    at = std::from_chars(at, end, number).ptr;
    seconds += number * (*at == 'D' ? 86400 : *at == 'H' ? 3600 : *at == 'M' ? 60 : 1);
  }
  return std::chrono::milliseconds(static_cast<int64_t>(std::min(seconds, max_seconds) * 1000));
}

}  // namespace

Settings settings_of(const config::ConfigMap& group, const config::Values& broker, int16_t share_version) {
  const auto bounded = [&](config::GroupKey<int64_t> key, config::IntegerKey otherwise, config::IntegerKey least,
                           config::IntegerKey most) {
    const auto own = own_value<int64_t>(group, key);
    return own ? std::clamp(*own, broker.integer(least), broker.integer(most)) : broker.integer(otherwise);
  };
  Settings settings;
  settings.lock_duration = std::chrono::milliseconds(
      bounded("share.record.lock.duration.ms", "group.share.record.lock.duration.ms",
              "group.share.min.record.lock.duration.ms", "group.share.max.record.lock.duration.ms"));
  settings.delivery_limit = bounded("share.delivery.count.limit", "group.share.delivery.count.limit",
                                    "group.share.min.delivery.count.limit", "group.share.max.delivery.count.limit");
  settings.locks_max =
      bounded("share.partition.max.record.locks", "group.share.partition.max.record.locks",
              "group.share.min.partition.max.record.locks", "group.share.max.partition.max.record.locks");
  settings.may_renew = own_value<bool>(group, "share.renew.acknowledge.enable").value_or(true);
  settings.read_committed = own_value<std::string>(group, "share.isolation.level") == "read_committed";

  constexpr std::string_view by_duration = "by_duration:";
  const std::string reset = own_value<std::string>(group, "share.auto.offset.reset").value_or("");
  if (reset == "earliest") settings.reset = Settings::Reset::earliest;
  if (reset.starts_with(by_duration)) {
    settings.reset = Settings::Reset::by_duration;
    settings.reset_duration = duration_of(upper_case(reset.substr(by_duration.size())));
  }
  if (share_version >= 2) {
    settings.dead_letter_topic = own_value<std::string>(group, "errors.deadletterqueue.topic.name").value_or("");
    settings.dead_letters_copy = own_value<bool>(group, "errors.deadletterqueue.copy.record.enable").value_or(false);
  }
  return settings;
}

}  // namespace castellan::share
