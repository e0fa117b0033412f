// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "common/config/server_checks.h"

#include <ranges>

#include "common/base/parse_number.h"
#include "common/base/trimmed.h"
#include "common/base/words.h"
#include "common/config/absolute_path.h"
#include "common/config/http_address.h"
#include "common/config/loggable_key.h"
#include "common/config/remote_storage_checks.h"
#include "common/config/security_settings.h"

namespace castellan::config {
namespace {

#define REQUIRE(condition, ...) \
  if (!(condition)) return fail(ErrorCode::INVALID_CONFIG, __VA_ARGS__)
#define REQUIRE_RULE(rule, condition, ...) \
  if (!(condition)) return violates(Rule::rule, __VA_ARGS__)

Result<void> check_logs(const ServerConfig& server) {
  const Values& v = server.values;
  int64_t roll_ms = v.integer_or_null("log.roll.ms").value_or(v.integer("log.roll.hours") * 3'600'000);
  REQUIRE(roll_ms >= 1, "log.roll.ms must be greater than or equal to 1");
  int64_t jitter_ms = v.integer_or_null("log.roll.jitter.ms").value_or(v.integer("log.roll.jitter.hours") * 3'600'000);
  REQUIRE(jitter_ms >= 0, "log.roll.jitter.ms must be greater than or equal to 0");
  int64_t retention_ms = v.integer_or_null("log.retention.ms").value_or(
      v.integer_or_null("log.retention.minutes") ? *v.integer_or_null("log.retention.minutes") * 60'000 : v.integer("log.retention.hours") * 3'600'000);
  REQUIRE(retention_ms != 0, "log.retention.ms must be unlimited (-1) or, greater than or equal to 1");
  REQUIRE(!server.log_dirs.empty(), "The node has no log directory. Set log.dirs");
  REQUIRE(v.integer("log.cleaner.threads") >= 1, "log.cleaner.threads must be at least 1: compacted topics would grow for ever");
  REQUIRE(v.integer("log.cleaner.dedupe.buffer.size") / v.integer("log.cleaner.threads") > 1024 * 1024,
          "log.cleaner.dedupe.buffer.size leaves 1 MiB or less for each of log.cleaner.threads. Raise it, or use fewer threads");
  REQUIRE(v.integer("log.cleaner.min.compaction.lag.ms") <= v.integer("log.cleaner.max.compaction.lag.ms"),
          "log.cleaner.min.compaction.lag.ms ({}) must not be above log.cleaner.max.compaction.lag.ms ({})",
          v.integer("log.cleaner.min.compaction.lag.ms"), v.integer("log.cleaner.max.compaction.lag.ms"));
  return {};
}

Result<void> check_replication(const Values& v) {
  REQUIRE(v.integer("replica.fetch.wait.max.ms") <= v.integer("replica.socket.timeout.ms"),
          "replica.fetch.wait.max.ms is above replica.socket.timeout.ms, so a waiting fetch would time out. Lower the first or raise the second");
  REQUIRE(v.integer("replica.fetch.wait.max.ms") <= v.integer("replica.lag.time.max.ms"),
          "replica.fetch.wait.max.ms should always be less than or equal to replica.lag.time.max.ms to prevent frequent changes in ISR");
  return {};
}

std::string shown_voters(const ServerConfig& server) {
  std::vector<int32_t> ids;
  for (const auto& [id, address] : server.static_voters) ids.push_back(id.value);
  return fmt::format("Set({})", fmt::join(ids, ", "));
}

Checked<> check_broker_only(const ServerConfig& server) {
  REQUIRE_RULE(broker_is_no_voter, !server.static_voters.contains(server.node_id),
          "If process.roles contains just the 'broker' role, the node id {} must not be included in the set of voters controller.quorum.voters={}",
          server.node_id, shown_voters(server));
  REQUIRE_RULE(controller_listeners, !server.controller_listener_names.empty(), "controller.listener.names must contain at least one value when running KRaft with just the broker role");
  REQUIRE_RULE(controller_listeners, server.controller_listeners.empty(),
          "controller.listener.names must not contain a value appearing in the 'listeners' configuration when running KRaft with just the broker role");
  for (std::string name : server.controller_listener_names) {
    for (char& c : name) c = c >= 'a' && c <= 'z' ? static_cast<char>(c - 32) : c;
    REQUIRE_RULE(listener_has_protocol, server.protocol_of_listener.contains(name),
            "Controller listener with name {} defined in controller.listener.names not found in listener.security.protocol.map  (an explicit security mapping for each "
            "controller listener is required if listener.security.protocol.map is non-empty, or if there are security protocols other than PLAINTEXT in use)", name);
  }
  REQUIRE(!server.values.boolean("controller.quorum.auto.join.enable"),
          "controller.quorum.auto.join.enable is only supported when process.roles contains the 'controller' role.");
  return {};
}

Checked<> check_controller(const ServerConfig& server) {
  if (!server.is_broker) {
    REQUIRE_RULE(controller_listeners, server.advertised_controller_listeners.size() == server.listeners.size(),
            "The listeners config must only contain KRaft controller listeners from controller.listener.names when process.roles=controller");
    if (!server.values.is_null("inter.broker.listener.name")) {
      const auto& names = server.controller_listener_names;
      REQUIRE_RULE(controller_listeners, std::find(names.begin(), names.end(), server.inter_broker_listener_name) == names.end(),
              "controller.listener.names must not contain an explicitly set inter.broker.listener.name configuration value when process.roles=controller");
    }
  }
  REQUIRE_RULE(controller_is_voter, server.static_voters.empty() || server.static_voters.contains(server.node_id),
          "If process.roles contains the 'controller' role, the node id {} must be included in the set of voters controller.quorum.voters={}",
          server.node_id, shown_voters(server));
  REQUIRE_RULE(controller_listeners, !server.advertised_controller_listeners.empty(),
          "controller.listener.names must contain at least one value appearing in the 'listeners' configuration when running the KRaft controller role");
  for (const std::string& name : server.controller_listener_names) {
    REQUIRE_RULE(controller_listeners, std::any_of(server.listeners.begin(), server.listeners.end(), [&](const Listener& listener) { return listener.name == name; }),
            "controller.listener.names must only contain values appearing in the 'listeners' configuration when running the KRaft controller role");
  }
  return {};
}

std::vector<std::string> names_of(const std::vector<Listener>& listeners) {
  std::vector<std::string> names;
  for (const Listener& listener : listeners) names.push_back(listener.name);
  return names;
}

Checked<> check_broker(const ServerConfig& server) {
  auto advertised = names_of(server.advertised_broker_listeners);
  auto all = names_of(server.listeners);
  auto has = [](const std::vector<std::string>& names, std::string_view name) { return std::find(names.begin(), names.end(), name) != names.end(); };
  REQUIRE_RULE(controller_listeners, !advertised.empty(), "There must be at least one broker advertised listener. Perhaps all listeners appear in controller.listener.names?");
  REQUIRE_RULE(inter_broker_listener_is_advertised, has(advertised, server.inter_broker_listener_name),
          "inter.broker.listener.name names no advertised listener. Set it to one of these: {}",
          fmt::join(advertised, ","));
  REQUIRE_RULE(advertised_listener_is_bound, std::all_of(advertised.begin(), advertised.end(), [&](const std::string& name) { return has(all, name); }),
          "advertised.listeners listener names must be equal to or a subset of the ones defined in listeners. Found {}. The valid options based on the current "
          "configuration are {}", fmt::join(advertised, ","), fmt::join(all, ","));
  if (server.values.is_null("cordoned.log.dirs")) return {};
  const auto& cordoned = server.values.list("cordoned.log.dirs");
  if (has(cordoned, "*")) {
    REQUIRE(cordoned.size() == 1, "cordoned.log.dirs has * beside other entries. Use either * or a list of directories");
    return {};
  }
  for (const std::string& directory : cordoned) {
    const auto is_it = [&](const std::string& log_dir) { return is_same_path(log_dir, directory); };
    REQUIRE(std::ranges::any_of(server.log_dirs, is_it), "All entries in cordoned.log.dirs must be present in log.dirs or log.dir. Missing entries : {}", directory);
  }
  return {};
}

Checked<> check_network(const ServerConfig& server) {
  const Values& v = server.values;
  for (const auto* listeners : {&server.advertised_broker_listeners, &server.advertised_controller_listeners}) {
    for (const Listener& listener : *listeners) {
      REQUIRE_RULE(advertised_host_is_routable, listener.host != "0.0.0.0", "advertised.listeners cannot use the nonroutable meta-address 0.0.0.0. Use a routable IP address.");
    }
  }
  if (server.inter_broker_protocol == SecurityProtocol::SASL_PLAINTEXT || server.inter_broker_protocol == SecurityProtocol::SASL_SSL) {
    const std::string own = fmt::format("listener.name.{}.sasl.enabled.mechanisms", words::lower_case(server.inter_broker_listener_name));
    const auto enabled = server.given.contains(own) ? split_list(server.given_text(own)) : v.list("sasl.enabled.mechanisms");
    REQUIRE(std::find(enabled.begin(), enabled.end(), v.text("sasl.mechanism.inter.broker.protocol")) != enabled.end(),
            "The inter-broker listener does not enable the mechanism of sasl.mechanism.inter.broker.protocol. Add it to sasl.enabled.mechanisms");
  }
  int64_t queued = v.integer("queued.max.request.bytes");
  REQUIRE(queued <= 0 || queued >= v.integer("socket.request.max.bytes"), "queued.max.request.bytes must be larger or equal to socket.request.max.bytes");
  TRY_VOID(connection_limits(v));
  REQUIRE(v.integer("max.connections.per.ip") != 0 || !server.connections_per_ip_overrides.empty(),
          "max.connections.per.ip is 0, so nobody could connect. Raise it, or name the allowed addresses in max.connections.per.ip.overrides");
  int64_t idle = v.integer("connections.max.idle.ms");
  int64_t delay = v.integer("connection.failed.authentication.delay.ms");
  REQUIRE(idle < 0 || delay < idle,
          "connection.failed.authentication.delay.ms={} is not below connections.max.idle.ms={}, so a connection would close before a failed login gets its response. Lower the delay",
          delay, idle);
  std::vector<std::string> names = names_of(server.listeners);
  names.insert(names.end(), server.controller_listener_names.begin(), server.controller_listener_names.end());
  if (!v.is_null("early.start.listeners")) {
    for (const std::string& name : v.list("early.start.listeners")) {
      REQUIRE_RULE(listener_references, std::find(names.begin(), names.end(), name) != names.end(),
              "early.start.listeners contains listener {}, but this is not contained in listeners or controller.listener.names", name);
    }
  }
  return {};
}

// A group key's default has to lie between the bounds that a group may set, and a heartbeat within a session.
Result<void> check_groups(const Values& v) {
  const auto number = [&](std::string_view name) { return v.integer(IntegerKey::named(name)); };
  auto between = [&](std::string_view low, std::string_view middle, std::string_view high) -> Result<void> {
    REQUIRE(number(high) >= number(low), "{} must be greater than or equal to {}", high, low);
    REQUIRE(number(middle) >= number(low), "{} must be greater than or equal to {}", middle, low);
    REQUIRE(number(middle) <= number(high), "{} must be less than or equal to {}", middle, high);
    return {};
  };
  for (std::string kind : {"group.consumer.", "group.share.", "group.streams."}) {
    for (std::string_view what : {"heartbeat.interval.ms", "session.timeout.ms", "assignment.interval.ms"}) {
      TRY_VOID(between(fmt::format("{}min.{}", kind, what), fmt::format("{}{}", kind, what), fmt::format("{}max.{}", kind, what)));
    }
    REQUIRE(number(kind + "heartbeat.interval.ms") < number(kind + "session.timeout.ms"), "{0}heartbeat.interval.ms must be less than {0}session.timeout.ms", kind);
  }
  for (std::string_view what : {"delivery.count.limit", "record.lock.duration.ms", "partition.max.record.locks"}) {
    TRY_VOID(between(fmt::format("group.share.min.{}", what), fmt::format("group.share.{}", what), fmt::format("group.share.max.{}", what)));
  }
  REQUIRE(v.list("group.share.assignors").size() == 1, "group.share.assignors must contain exactly one assignor, but found {}", v.list("group.share.assignors").size());
  REQUIRE(v.integer("group.streams.num.standby.replicas") <= v.integer("group.streams.max.standby.replicas"),
          "group.streams.num.standby.replicas must be less than or equal to group.streams.max.standby.replicas");
  REQUIRE(v.integer("group.share.max.share.sessions") >= v.integer("group.share.max.size"), "group.share.max.share.sessions must be greater than or equal to group.share.max.size");
  for (std::string_view key : {"offsets.topic.compression.codec", "share.coordinator.state.topic.compression.codec"}) {
    REQUIRE(number(key) >= 0 && number(key) <= 4, "Unknown compression type id {} in {}: it is 0 (none), 1 (gzip), 2 (snappy), 3 (lz4) or 4 (zstd)", number(key), key);
  }
  const auto& protocols = v.list("group.coordinator.rebalance.protocols");
  REQUIRE(std::find(protocols.begin(), protocols.end(), "classic") != protocols.end(), "group.coordinator.rebalance.protocols: Disabling the 'classic' protocol is not supported.");
  return {};
}

bool starts_with_any(std::string_view key, std::initializer_list<std::string_view> prefixes) {
  return std::any_of(prefixes.begin(), prefixes.end(), [&](std::string_view prefix) { return key.starts_with(prefix); });
}

// A given value that differs from what the key has without being given.
bool differs_from_default(const ServerConfig& server, const Key& key) {
  return !key.required && server.given.contains(key.name) && server.values.value(AnyKey::named(key.name)) != default_value(key);
}

}  // namespace

Result<std::map<std::string, int64_t>> connection_limits(const Values& values) {
  constexpr TextKey key = "max.connections.per.ip.overrides";
  TRY(const auto pairs, parse_pairs(key, values.text(key)));
  std::map<std::string, int64_t> limits;
  for (const auto& [address, limit] : pairs) {
    REQUIRE(is_host(address), "{} contains invalid addresses : {}", key, address);
    const auto number = parse_number<int32_t>(limit);
    REQUIRE(number && *number >= 0, "{}: the limit '{}' for {} is not a whole number from 0 to {}", key, limit, address, INT32_MAX);
    limits[address] = *number;
  }
  return limits;
}

Checked<> check_server(const ServerConfig& server) {
  TRY_VOID(check_logs(server));
  TRY_VOID(check_replication(server.values));
  REQUIRE_RULE(quorum_is_named, !server.static_voters.empty() || !server.bootstrap_servers.empty(),
          "If using process.roles, either controller.quorum.bootstrap.servers must contain the set of bootstrap controllers or controller.quorum.voters must contain "
          "a parseable set of controllers.");
  if (!server.is_controller) {
    TRY_VOID(check_broker_only(server));
  } else {
    TRY_VOID(check_controller(server));
  }
  if (server.is_broker) {
    TRY_VOID(check_broker(server));
  }
  TRY_VOID(check_network(server));
  TRY_VOID(http_address(server.values));
  TRY_VOID(check_groups(server.values));
  return {};
}

Result<void> ServerConfig::check_supported() const {
  auto refuse = [](std::string_view what, std::string_view why, std::string_view way_out) {
    return fail(ErrorCode::INVALID_CONFIG, "{}: {}. {}", what, why, way_out);
  };
  for (const Listener& listener : listeners) TRY_VOID(SecuritySettings::of(given, listener.name));
  if (std::string name = values.text("authorizer.class.name"); !name.empty()) {
    constexpr std::string_view standard = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
    if (name != standard) return refuse("authorizer.class.name=" + name, "a Java class cannot be run here", fmt::format("Use {}, which is built in", standard));
    for (const auto part : std::views::split(given_text("super.users"), ';')) {
      const std::string_view user = trimmed({part.begin(), part.end()}, " \t\r\n");
      if (!user.empty() && !user.contains(':')) return refuse("super.users", fmt::format("'{}' is no principal", user), "Write User:NAME, with semicolons between them");
    }
  }
  for (const char* policy : {"create.topic.policy.class.name", "alter.config.policy.class.name", "client.quota.callback.class"}) {
    if (differs_from_default(*this, *find_key(Scope::broker, policy))) {
      return refuse(policy, "a Java class cannot be run here, so what it forbids would be allowed",
                    std::string_view(policy).contains("policy") ? "Remove the key. The settings castellan.policy.* have the common rules" : "Remove the key");
    }
  }
  return {};
}

constexpr std::string_view leader_selector = "org.apache.kafka.common.replica.LeaderSelector";  // what holds without the key

std::vector<Warning> warnings_about(const ServerConfig& server, const ConfigMap& input) {
  using enum Warning::Kind;
  std::vector<Warning> warnings;
  auto warn = [&](std::string text, Warning::Kind kind = Warning::Kind::other) { warnings.push_back({kind, std::move(text)}); };
  if (input.contains("broker.id")) warn(fmt::format("broker.id is deprecated: use node.id{}", input.contains("node.id") ? " alone" : ""));
  for (const auto& [name, value] : server.given) {
    if (find_key(Scope::broker, name)) continue;
    if (starts_with_any(name, {"listener.name.", "config.providers."}) || is_remote_plugin_key(server.given, name)) continue;
    if (name == "super.users" || name == "allow.everyone.if.no.acl.found") continue;
    warn(fmt::format("unknown configuration key '{}': it is ignored", loggable_key(name)), unknown_key);
  }
  for (const Key& key : keys_of(Scope::broker)) {
    auto given = server.given.find(key.name);
    if (given == server.given.end() || key.limit.kind != Limit::Kind::list) continue;
    if (split_list(given->second).size() != server.values.list(ListKey::named(key.name)).size()) {
      warn(fmt::format("{} has repeated entries, which count once: {}", key.name, given->second));
    }
  }
  int64_t heartbeat = server.values.integer("broker.heartbeat.interval.ms");
  int64_t session = server.values.integer("broker.session.timeout.ms");
  if (heartbeat * 2 > session) {
    warn(fmt::format("broker.heartbeat.interval.ms ({} ms) must be less than or equal to half of the broker.session.timeout.ms ({} ms): brokers may lose their lease",
                     heartbeat, session), short_session);
  }
  if (server.given.contains("group.coordinator.rebalance.protocols")) {
    warn("group.coordinator.rebalance.protocols is deprecated: the features group.version, streams.version and share.version decide");
  }
  for (std::string_view name : {"metric.reporters", "kafka.metrics.reporters", "replica.selector.class"}) {
    if (name == "replica.selector.class" && (server.selects_replicas_by_rack() || server.given_text(name) == leader_selector)) continue;
    if (differs_from_default(server, *find_key(Scope::broker, name))) warn(fmt::format("{} names Java classes, which cannot be run here: it is ignored", name), ignored_class);
  }
  if (server.is_controller) return warnings;
  if (server.controller_listener_names.size() > 1) {
    warn(fmt::format("controller.listener.names has several entries, and a broker uses only the first: {}", server.controller_listener_names.front()));
  }
  for (std::string_view name : {"create.topic.policy.class.name", "alter.config.policy.class.name", "num.partitions", "default.replication.factor"}) {
    if (server.given.contains(name)) warn(fmt::format("{} is defined in the broker role. It should be defined in the controller role.", name));
  }
  return warnings;
}

}  // namespace castellan::config
