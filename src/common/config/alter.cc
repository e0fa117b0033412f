// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "common/config/alter.h"

#include <set>

#include "common/base/parse_number.h"
#include "common/config/client_metrics_checks.h"
#include "common/config/dynamic_listeners.h"
#include "common/config/group_checks.h"
#include "common/config/listener_prefixes.h"
#include "common/config/remote_storage_checks.h"
#include "common/config/security_settings.h"
#include "common/config/server_checks.h"
#include "common/config/stored_value.h"
#include "common/config/synonyms.h"
#include "common/config/topic_config.h"

namespace castellan::config {
namespace {

constexpr size_t value_size_max = INT16_MAX;

std::optional<Scope> scope_of(ResourceType type) {
  switch (type) {
    case ResourceType::TOPIC: return Scope::topic;
    case ResourceType::BROKER: return Scope::broker;
    case ResourceType::GROUP: return Scope::group;
    case ResourceType::CLIENT_METRICS: return Scope::client_metrics;
    default: return std::nullopt;
  }
}

std::string_view name_of(ResourceType type) {
  switch (type) {
    case ResourceType::TOPIC: return "topic";
    case ResourceType::BROKER: return "broker";
    case ResourceType::GROUP: return "group";
    case ResourceType::CLIENT_METRICS: return "client metrics";
    default: return "unknown";
  }
}

// Items as APPEND and SUBTRACT see them: split at commas, nothing trimmed, empty ones dropped.
std::vector<std::string> raw_items(std::string_view text) {
  std::vector<std::string> items;
  while (!text.empty()) {
    size_t comma = text.find(',');
    if (comma != 0) items.emplace_back(text.substr(0, comma));
    text.remove_prefix(comma == std::string_view::npos ? text.size() : comma + 1);
  }
  return items;
}

Result<std::string> change_list(const Resource& resource, const Change& change, const ConfigMap& settings) {
  const Key* key = find_key(*scope_of(resource.type), change.key);
  // Apache Kafka knows which keys are lists for topics and brokers only.
  if (!key || key->type != Type::LIST || (resource.type != ResourceType::TOPIC && resource.type != ResourceType::BROKER)) {
    return fail(ErrorCode::INVALID_CONFIG, "Can't {} to key {} because its type is not LIST.", change.operation == Operation::APPEND ? "APPEND" : "SUBTRACT", change.key);
  }
  auto current = settings.find(change.key);
  auto items = raw_items(current != settings.end() ? current->second : key->default_text ? key->default_text : "");
  auto named = raw_items(*change.value);
  if (change.operation == Operation::APPEND) {
    std::set<std::string> present(items.begin(), items.end());
    for (std::string& item : named) {
      if (present.insert(item).second) items.push_back(std::move(item));
    }
  } else {
    std::multiset<std::string> removed(named.begin(), named.end());  // each removes the first equal item
    std::erase_if(items, [&](const std::string& item) { return !removed.extract(item).empty(); });
  }
  return fmt::format("{}", fmt::join(items, ","));
}

Result<void> check_sizes(const ConfigMap& before, const ConfigMap& after) {
  for (const auto& [name, value] : after) {
    auto old = before.find(name);
    if (value.size() > value_size_max && (old == before.end() || old->second != value)) {
      return fail(ErrorCode::INVALID_CONFIG, "The configuration value cannot be added because it exceeds the maximum value size of {} bytes.", value_size_max);
    }
  }
  return {};
}

// Only these are validated. A setting that an older release has stored must not block a change of another one.
ConfigMap changed_settings(const ConfigMap& before, ConfigMap after) {
  std::erase_if(after, [&](const auto& setting) { return before.contains(setting.first) && before.at(setting.first) == setting.second; });
  return after;
}

// The topic's values over the broker's, for rules that span several keys.
int64_t topic_integer(const ConfigMap& after, const ServerConfig& server, std::string_view name) {
  if (auto found = after.find(name); found != after.end()) {
    if (const auto value = parse_stored_value(*find_key(Scope::topic, name), found->second)) return std::get<int64_t>(*value);
  }
  return std::get<int64_t>(broker_value_for_topic(server, name));
}

// Refuses a rule for one topic or one broker, where it would have no effect.
Result<void> refuse_topic_policy(const ConfigMap& changed) {
  for (const auto& [name, value] : changed) {
    if (name.starts_with("castellan.policy.")) return fail(ErrorCode::INVALID_CONFIG, "{} applies to the whole cluster. Set it with --broker-defaults.", name);
  }
  return {};
}

Result<void> validate_topic(const ConfigMap& before, const ConfigMap& after, const ServerConfig& server) {
  const ConfigMap changed = changed_settings(before, after);
  TRY_VOID(refuse_topic_policy(changed));
  for (const auto& [name, value] : changed) {
    if (!find_key(Scope::topic, name)) return fail(ErrorCode::INVALID_CONFIG, "Unknown topic config name: {}", name);
  }
  for (const auto& [name, text] : changed) {
    if (auto value = parse_value(*find_key(Scope::topic, name), text); !value) return unexpected(value.error());
  }
  int64_t lag_min = topic_integer(after, server, "min.compaction.lag.ms");
  int64_t lag_max = topic_integer(after, server, "max.compaction.lag.ms");
  const bool changes_lag = lag_min != topic_integer(before, server, "min.compaction.lag.ms") || lag_max != topic_integer(before, server, "max.compaction.lag.ms");
  if (changes_lag && lag_min > lag_max) {
    return fail(ErrorCode::INVALID_CONFIG, "conflict topic config setting min.compaction.lag.ms ({}) > max.compaction.lag.ms ({})", lag_min, lag_max);
  }
  return check_remote_storage(before, after, server, [&](std::string_view name) { return topic_integer(after, server, name); });
}

// A pool of threads may be halved or doubled in one step, no more.
Result<void> check_thread_count(std::string_view name, const ServerConfig& now, const ServerConfig& then) {
  constexpr std::string_view pools[] = {"num.io.threads", "num.network.threads", "num.replica.fetchers", "num.recovery.threads.per.data.dir", "background.threads", "log.cleaner.threads",
                                        "remote.log.reader.threads", "remote.log.manager.copier.thread.pool.size", "remote.log.manager.expiration.thread.pool.size",
                                        "remote.log.manager.follower.thread.pool.size"};
  const std::string_view base = broker_synonyms(name).back();
  if (std::ranges::count(pools, base) == 0) return {};
  const auto count = [&](const ServerConfig& server) {
    const auto of_listener = name == base ? std::nullopt : parse_number<int64_t>(server.given_text(name));
    return of_listener.value_or(server.values.integer(IntegerKey::named(base)));
  };
  const auto refuse = [&](std::string why) { return fail(ErrorCode::INVALID_REQUEST, "Dynamic thread count update validation failed for {}={}: value should {}", name, count(then), why); };
  if (count(then) == count(now)) return {};
  if (count(then) < 1) return refuse("be at least 1");
  if (count(then) < count(now) / 2) return refuse(fmt::format("be at least half the current value {}", count(now)));
  if (count(then) > count(now) * 2) return refuse(fmt::format("not be greater than double the current value {}", count(now)));
  return {};
}

// The value has been parsed already.
Result<void> check_changed_setting(std::string_view name, std::string_view text, const ServerConfig& now, const ServerConfig& then) {
  const std::string_view base = broker_synonyms(name).back();
  if (limits_connections(base) && std::get<int64_t>(*parse_value(*find_key(Scope::broker, base), text)) <= 0)
    return fail(ErrorCode::INVALID_REQUEST, "{} must be at least 1 while the node runs, or nobody could set it back", name);
  for (const std::string& reporter : name == "metric.reporters" ? split_list(text) : std::vector<std::string>{}) {
    if (reporter.empty() || reporter == "org.apache.kafka.common.metrics.JmxReporter" || std::ranges::count(now.values.list("metric.reporters"), reporter) > 0) continue;
    return fail(ErrorCode::INVALID_REQUEST, "metric.reporters: {} is a Java class, which cannot be run here", reporter);
  }
  return check_thread_count(name, now, then);
}

// One resource's settings change from `before` to `after`, and so a broker's configuration from `now` to `then`.
Result<void> check_change(const ConfigMap& before, const ConfigMap& after, const ServerConfig& now, const ServerConfig& then) {
  for (const auto& [name, text] : after) {
    if (const auto was = before.find(name); was == before.end() || was->second != text) TRY_VOID(check_changed_setting(name, text, now, then));
  }
  // What must hold between the keys of a file must hold between these, too. Another broker may have accepted what is invalid for this one.
  const auto whole = check_server(then);
  if (const auto earlier = check_server(now); whole || (!earlier && earlier.error().message == whole.error().message)) return {};
  return fail(ErrorCode::INVALID_REQUEST, "{}", whole.error().message);
}

}  // namespace

Result<void> validate_changes(std::span<const Change> changes) {
  std::set<std::string_view> seen;
  std::vector<std::string_view> null_keys;
  for (const Change& change : changes) {
    if (!seen.insert(change.key).second) return fail(ErrorCode::INVALID_REQUEST, "Error due to duplicate config keys");
    if (change.operation < Operation::SET || change.operation > Operation::SUBTRACT) {
      return fail(ErrorCode::INVALID_REQUEST, "Unknown operations type {}", static_cast<int>(change.operation));
    }
    if (change.operation != Operation::DELETE && !change.value) null_keys.push_back(change.key);
  }
  if (!null_keys.empty()) return fail(ErrorCode::INVALID_REQUEST, "Null value not supported for : {}", fmt::join(null_keys, ", "));
  return {};
}

Result<void> validate_resource(const Resource& resource) {
  switch (resource.type) {
    case ResourceType::TOPIC:
      if (resource.name.empty()) return fail(ErrorCode::INVALID_REQUEST, "Default topic resources are not allowed.");
      return {};
    case ResourceType::BROKER: {
      if (resource.name.empty()) return {};
      const auto id = parse_number<int32_t>(resource.name);
      if (!id) return fail(ErrorCode::INVALID_REQUEST, "Unable to parse broker name as a base 10 number.");
      if (*id < 0) return fail(ErrorCode::INVALID_REQUEST, "Invalid negative broker ID.");
      return {};
    }
    case ResourceType::CLIENT_METRICS:
      if (resource.name.empty()) return fail(ErrorCode::INVALID_REQUEST, "Subscription name can't be empty");
      return {};
    case ResourceType::GROUP:
      if (resource.name.empty()) return fail(ErrorCode::INVALID_REQUEST, "Default group resources are not allowed.");
      return {};
    default: return fail(ErrorCode::INVALID_REQUEST, "Unknown resource type {}", static_cast<int>(resource.type));
  }
}

Result<void> validate_settings(const Resource& resource, const ConfigMap& before, const ConfigMap& after, const ServerConfig& server) {
  TRY_VOID(validate_resource(resource));
  TRY_VOID(check_sizes(before, after));
  switch (resource.type) {
    case ResourceType::TOPIC: return validate_topic(before, after, server);
    case ResourceType::GROUP: return validate_group(after, server);
    case ResourceType::CLIENT_METRICS: return validate_client_metrics(after);
    case ResourceType::BROKER: return resource.name.empty() ? Result<void>{} : refuse_topic_policy(changed_settings(before, after));
    default: return {};
  }
}

Result<void> refuse_unchangeable(const ConfigMap& before, const ConfigMap& after) {
  for (const auto& [name, value] : after) {
    if (const auto was = before.find(name); was != before.end() && was->second == value) continue;
    TRY_VOID(validate_listener_prefix(name));
    if (name.starts_with("listener.name.") || changes_at_run_time(name)) continue;
    return fail(ErrorCode::INVALID_REQUEST, "{} cannot be changed while this node runs. Set it in server.properties and restart the node.", name);
  }
  return {};
}

Result<void> validate_broker_settings(const Resource& resource, const ConfigMap& after, const ServerConfig& file, const ConfigMap& cluster, const ConfigMap& own_settings) {
  std::vector<std::string_view> read_only, per_broker;
  const ConfigMap changed = changed_settings(resource.name.empty() ? cluster : own_settings, after);
  for (const auto& [name, value] : changed) {
    auto synonyms = broker_synonyms(name);
    const Key* own = find_key(Scope::broker, name);
    const Key* key = own ? own : find_key(Scope::broker, synonyms.back());
    if (own && own->dynamic == Dynamic::read_only) read_only.push_back(name);
    const bool needs_broker = name.starts_with("listener.name.") && !sizes_listener(synonyms.back());
    if (needs_broker || (key && key->dynamic == Dynamic::per_broker)) per_broker.push_back(name);
    if (own && name.starts_with("castellan.balance.") && !resource.name.empty())
      return fail(ErrorCode::INVALID_REQUEST, "{} applies to the whole cluster. Set it with --entity-default, not for broker {}", name, resource.name);
    if (own && names_a_store(name)) {
      return fail(ErrorCode::INVALID_REQUEST, "These security configs can be dynamically updated only per-listener using the listener prefix: [{}]", name);
    }
  }
  if (!read_only.empty()) return fail(ErrorCode::INVALID_REQUEST, "Cannot update these configs dynamically: [{}]", fmt::join(read_only, ", "));
  for (const auto& [name, text] : changed) {
    const Key* key = find_key(Scope::broker, name);
    if (!key) key = find_key(Scope::broker, broker_synonyms(name).back());  // behind a listener's prefix
    if (!key) continue;  // somebody's own key
    if (auto value = parse_value(*key, text); !value) return fail(ErrorCode::INVALID_REQUEST, "{}", value.error().message);
  }
  if (resource.name.empty() && !per_broker.empty()) {
    return fail(ErrorCode::INVALID_REQUEST, "Cannot update these configs at default cluster level, broker id must be specified: [{}]", fmt::join(per_broker, ", "));
  }
  if (!resource.name.empty()) return check_change(own_settings, after, file.with_dynamic(cluster, own_settings), file.with_dynamic(cluster, after));
  // A default also reaches the brokers that lack this one's overrides of it.
  ConfigMap fewer = own_settings;
  std::erase_if(fewer, [&](const auto& setting) { return after.contains(setting.first) && !(cluster.contains(setting.first) && cluster.at(setting.first) == after.at(setting.first)); });
  for (const ConfigMap* overrides : {&own_settings, &std::as_const(fewer)})
    TRY_VOID(check_change(cluster, after, file.with_dynamic(cluster, *overrides), file.with_dynamic(after, *overrides)));
  return {};
}

Result<ConfigMap> alter_incrementally(const Resource& resource, const ConfigMap& before, std::span<const Change> changes, const ServerConfig& server) {
  TRY_VOID(validate_changes(changes));
  TRY_VOID(validate_resource(resource));
  ConfigMap after = before;
  for (const Change& change : changes) {
    switch (change.operation) {
      case Operation::SET: after.insert_or_assign(change.key, *change.value); break;
      case Operation::DELETE: after.erase(change.key); break;
      case Operation::APPEND:
      case Operation::SUBTRACT: {
        TRY(std::string list, change_list(resource, change, after));
        after.insert_or_assign(change.key, std::move(list));
        break;
      }
    }
  }
  TRY_VOID(validate_settings(resource, before, after, server));
  return after;
}

Result<ConfigMap> alter_wholly(const Resource& resource, const ConfigMap& before, std::span<const Change> settings, const ServerConfig& server) {
  TRY_VOID(validate_resource(resource));
  ConfigMap after;
  for (const Change& setting : settings) {
    if (!setting.value) return fail(ErrorCode::INVALID_CONFIG, "Null value not supported for {} configs: {}", name_of(resource.type), setting.key);
    after.insert_or_assign(setting.key, *setting.value);
  }
  TRY_VOID(validate_settings(resource, before, after, server));
  return after;
}

std::string loggable_value(ResourceType type, std::string_view key, std::string_view value) {
  if (type == ResourceType::BROKER_LOGGER || type == ResourceType::CLIENT_METRICS) return std::string(value);
  auto scope = scope_of(type);
  const Key* found = scope ? find_key(*scope, *scope == Scope::broker ? broker_synonyms(key).back() : key) : nullptr;
  return !found || found->sensitive() ? "[hidden]" : std::string(value);
}

}  // namespace castellan::config
