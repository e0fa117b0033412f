// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/controller/balancer/throttles.h"

#include "common/base/parse_number.h"
#include "metadata/controller/configs.h"

namespace castellan::controller {

namespace {

constexpr auto throttled_topic = static_cast<int8_t>(config::ResourceType::TOPIC);
constexpr auto throttled_broker = static_cast<int8_t>(config::ResourceType::BROKER);
constexpr const char* controller_owner = "controller";
constexpr size_t max_list_bytes = 32767;

std::string setting_or_empty(const config::ConfigMap& settings, std::string_view key) {
  const auto found = settings.find(key);
  return found == settings.end() ? std::string() : found->second;
}

std::string with_entries_of(std::string list, const std::string& other) {
  if (list.empty()) return other;
  const std::vector<std::string> entries = config::split_list(list);
  const std::set<std::string_view> present(entries.begin(), entries.end());
  for (const std::string& entry : config::split_list(other)) {
    if (!present.contains(entry)) list += "," + entry;
  }
  return list;
}

}  // namespace

bool MarkedThrottles::remember(const image::ConfigResource& resource, const config::ConfigMap& settings) {
  config::ConfigMap found;
  if (resource.type == throttled_broker && !resource.name.empty())
    found = balance::replication_rates().marks_in(settings);
  for (const char* key : balance::throttle_lists) {
    const auto list = settings.find(key);
    if (resource.type == throttled_topic && list != settings.end() && balance::is_marked(list->second))
      found.insert(*list);
  }
  if (!found.empty()) return std::exchange(marks_[resource], found) != found;
  marks_.erase(resource);
  return false;
}

void MarkedThrottles::observe(const Image& image, MonotonicTime now) {
  const bool is_first = !observed_;
  const image::Configs before = std::exchange(observed_, image.configs).value_or(image::Configs());
  if (is_first && planted(Fault::balancer_forgets_throttles)) return;
  bool is_changed = false;
  diff(before.resources, image.configs.resources,
       [&](const image::ConfigResource& resource, const image::ConfigSettings* /*old*/,
           const image::ConfigSettings* /*now*/) { is_changed |= remember(resource, image.configs.of(resource)); });
  if (is_first && is_changed) {
    // The previous controller may have written all of them.
    std::set<std::string> owners;
    for (const auto& [resource, found] : marks_) {
      if (resource.type == throttled_broker) owners.insert(found.begin()->second);
    }
    is_changed = owners != std::set<std::string>{controller_owner};
  }
  if (is_changed) command_ends_ = now + command_time;
  if (marks_.empty()) command_ends_ = now;
}

void MarkedThrottles::write(const Context& context, const image::ConfigResource& resource,
                            const balance::SettingChanges& changes, ControllerResult& result) {
  if (changes.empty()) return;
  const config::ConfigMap& before = context.image.configs.of(resource);
  config::ConfigMap after = before;
  for (const auto& [key, value] : changes) {
    if (value) after[key] = *value;
    else after.erase(key);
  }
  append_config_records(context, {static_cast<config::ResourceType>(resource.type), resource.name}, before, after,
                        result.records);
  remember(resource, after);
}

void MarkedThrottles::update_lists(const Context& context, const Need& need, ControllerResult& result) {
  auto wanted = balance::lists_for(need.moves);
  for (const auto& [resource, found] : marks_) {
    if (resource.type == throttled_topic) wanted.try_emplace(resource.name);
  }
  for (const auto& [topic, lists] : wanted) {
    balance::SettingChanges changes;
    for (const char* key : balance::throttle_lists) {
      const std::string current = setting_or_empty(context.image.configs.of_topic(topic), key);
      if (!current.empty() && !balance::is_marked(current)) continue;
      std::string list = setting_or_empty(lists, key);
      if (is_command_running(context.now.monotonic)) list = with_entries_of(current, list);
      if (list != current && list.size() <= max_list_bytes)
        changes[key] = list.empty() ? std::nullopt : std::optional(list);
    }
    write(context, {throttled_topic, topic}, changes, result);
  }
}

void MarkedThrottles::set_rate(const Context& context, const Need& need, int32_t broker, int64_t writes,
                               ControllerResult& result) {
  if (!need.rate || context.image.cluster.broker(NodeId(broker)) == nullptr) return;
  const balance::MarkedRates rates = balance::replication_rates();
  config::ConfigMap settings = context.image.configs.of_broker(NodeId(broker));
  settings.insert(context.image.configs.of_cluster().begin(), context.image.configs.of_cluster().end());
  if (rates.operators_rate(settings)) return;
  const auto current = parse_number<int64_t>(setting_or_empty(settings, rates.keys.front()));
  const std::string owner = setting_or_empty(settings, rates.mark);
  // A command's rate is only raised, and only as far as the writes require. No move would finish below that.
  const bool is_of_command = current && (is_command_running(context.now.monotonic) ||
                                         (owner != controller_owner && !need.own_brokers.contains(broker)));
  const int64_t base = is_of_command ? std::max<int64_t>(*current, 1) : *need.rate;
  // The steps are coarse, because each change makes the broker apply its settings to all of its replicas.
  int64_t rate = base;
  while (rate < balance::least_rate_for(writes) && rate <= INT64_MAX / 2) rate *= 2;
  if (current == rate) return;
  if (rate > base) {
    result.notes.push_back(fmt::format(
        "The balancer's throttle of broker {} is {} bytes per second, because its moving partitions are written too "
        "fast for a lower one",
        broker, rate));
  }
  write(context, {throttled_broker, std::to_string(broker)},
        rates.set(settings, rate, is_of_command ? owner : controller_owner), result);
}

void MarkedThrottles::remove_rates(const Context& context, const std::map<int32_t, int64_t>& needed,
                                   ControllerResult& result) {
  std::vector<image::ConfigResource> unneeded;
  // A move whose topic has the operator's own lists is not marked, and needs the rates too.
  std::set<int32_t> involved;
  for (const auto& [id, writes] : needed) involved.insert(id);
  for (const image::PartitionKey& key : context.image.topics.reassigning) {
    for (const NodeId id : context.image.topics.partition(key)->replicas()) involved.insert(id.value);
  }
  for (const auto& [resource, found] : marks_) {
    if (resource.type == throttled_broker && !involved.contains(parse_number<int32_t>(resource.name).value_or(-1)))
      unneeded.push_back(resource);
  }
  for (const image::ConfigResource& resource : unneeded)
    write(context, resource, balance::replication_rates().remove(context.image.configs.of(resource)), result);
}

void MarkedThrottles::update(const Context& context, const Need& need, ControllerResult& result) {
  update_lists(context, need, result);
  const std::map<int32_t, int64_t> writes = balance::writes_by_broker(need.moves);
  for (const auto& [broker, rate] : writes) set_rate(context, need, broker, rate, result);
  if (has_marks() && !need.keeps_rates && !is_command_running(context.now.monotonic))
    remove_rates(context, writes, result);
}

}  // namespace castellan::controller
