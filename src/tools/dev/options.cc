// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/dev/options.h"

#include <algorithm>
#include <cctype>
#include <ranges>
#include <string_view>

#include "common/base/parse_number.h"
#include "common/base/trimmed.h"
#include "common/base/words.h"
#include "tools/exceptions.h"
#include "tools/usage/settings.h"

namespace castellan::cli::dev {
namespace {

// Three nodes use five more ports after the first.
constexpr uint16_t first_port_max = 65530;

struct ManagedKey {
  std::string_view key;
  std::string_view remedy;
};

constexpr std::string_view edit_the_file = "Start once with --data, then edit server.properties in that folder";
// An override applies to every node, and these keys differ between nodes or must match the formatted data.
constexpr ManagedKey managed_keys[] = {{"advertised.listeners", "For clients in containers, use --container-host"},
                                       {"broker.id", edit_the_file},
                                       {"castellan.http.address", "Use --http-port"},
                                       {"controller.listener.names", edit_the_file},
                                       {"controller.quorum.bootstrap.servers", edit_the_file},
                                       {"controller.quorum.voters", edit_the_file},
                                       {"listeners", "Use --port, or edit server.properties in a --data folder"},
                                       {"log.dir", "Use --data"},
                                       {"log.dirs", "Use --data"},
                                       {"metadata.log.dir", "Use --data"},
                                       {"node.id", edit_the_file},
                                       {"process.roles", edit_the_file}};

Result<std::optional<uint16_t>> read_port(const Parsed& parsed, FlagName option) {
  const auto text = parsed.find(option);
  if (!text) return std::optional<uint16_t>();
  const auto port = parse_number<uint16_t>(*text);
  if (port && *port <= first_port_max) return port;
  return mistake("--{} is '{}'. Give a port from 1 to {}, or 0 for a free port", std::string_view(option), *text,
                 first_port_max);
}

// A part without '=' continues the value before it, as in cleanup.policy=compact,delete.
Result<config::ConfigMap> read_topic_settings(const std::string& text) {
  config::ConfigMap settings;
  std::string* value = nullptr;
  for (const std::string_view part : words::split(text, ',') | std::views::drop(1)) {
    const auto pair = words::split(part, '=', 2);
    if (pair[0].empty() || (pair.size() == 1 && !value))
      return mistake("--topic is '{}'. Give each setting as KEY=VALUE, such as orders:6,cleanup.policy=compact", text);
    if (pair.size() == 1) *value += fmt::format(",{}", part);
    else value = &(settings[std::string(pair[0])] = pair[1]);
  }
  TRY_VOID(usage::resolve_units(settings));
  return settings;
}

Result<TopicRequest> read_topic(const std::string& text) {
  const auto parts = words::split(std::string_view(text).substr(0, text.find(',')), ':', 2);
  const auto partitions = parts.size() == 2 ? parse_number<int32_t>(parts[1]).value_or(0) : -1;
  if (parts[0].empty() || (parts.size() == 2 && partitions < 1))
    return mistake("--topic is '{}'. Give NAME or NAME:PARTITIONS, such as orders:6", text);
  TRY(config::ConfigMap settings, read_topic_settings(text));
  return TopicRequest{std::string(parts[0]), partitions, std::move(settings)};
}

// No error repeats the text, because it may be a password.
Result<User> read_user(const std::string& text) {
  const auto parts = words::split(text, ':', 2);
  if (parts.size() != 2 || parts[0].empty() || parts[1].empty())
    return mistake("--user needs a name and a password. Give NAME:PASSWORD, such as alice:secret");
  if (parts[0] == "ANONYMOUS") return mistake("--user cannot be ANONYMOUS, which is the nodes' own principal");
  // super.users separates its entries by semicolons, and trims them.
  if (words::printable(text, text.size()) != text || parts[0].contains(';') || parts[0] != trimmed(parts[0]))
    return mistake("--user cannot have a control character, or a name with a semicolon or with outer spaces");
  return User{std::string(parts[0]), std::string(parts[1])};
}

Result<ContainerAddress> read_container_address(const std::string& text) {
  const auto parts = words::split(text, ':', 2);
  const auto is_host_letter = [](unsigned char letter) {
    return std::isalnum(letter) != 0 || letter == '.' || letter == '-' || letter == '_';
  };
  const auto port = parts.size() == 2 ? parse_number<uint16_t>(parts[1]) : std::nullopt;
  const bool is_host = !parts[0].empty() && parts[0] != "0.0.0.0" && std::ranges::all_of(parts[0], is_host_letter);
  if (is_host && (parts.size() == 1 || (port && *port <= first_port_max)))
    return ContainerAddress{std::string(parts[0]), port};
  return mistake(
      "--container-host is '{}'. Give the name or IPv4 address at which containers reach this machine, such as "
      "host.docker.internal or 172.17.0.1:29092",
      text);
}

Result<void> read_access(const Parsed& parsed, Options& options) {
  for (const std::string& text : parsed.values("user")) {
    TRY(User user, read_user(text));
    if (std::ranges::contains(options.users, user.name, &User::name))
      return mistake("--user names {} twice. Give each user once", user.name);
    options.users.push_back(std::move(user));
  }
  options.has_tls = parsed.has("tls");
  options.has_acls = parsed.has("acls");
  if (options.has_acls && options.users.empty())
    return mistake("--acls needs users. Add --user admin:PASSWORD for the super user, and one --user for each client");
  if (const auto text = parsed.find("container-host")) {
    TRY(options.container, read_container_address(*text));
  }
  return {};
}

Result<void> read_output(const Parsed& parsed, Options& options) {
  options.prints_json = parsed.has("json");
  const auto logs = parsed.find("logs");
  if (logs == "") return mistake("--logs is empty. Name a folder, or - for standard output");
  options.logs_to_console = logs == "-";
  if (options.logs_to_console && options.prints_json)
    return mistake("--logs - and --json both write to standard output. Give --logs a folder");
  if (logs && !options.logs_to_console) options.logs_folder = *logs;
  return {};
}

Result<void> add_override(const std::string& text, config::ConfigMap& overrides) {
  const auto parts = words::split(text, '=', 2);
  const std::string_view key = trimmed(parts[0]);
  if (parts.size() != 2 || key.empty()) return mistake("--override is '{}'. Give KEY=VALUE", text);
  const auto* managed = std::ranges::find(managed_keys, key, &ManagedKey::key);
  if (managed != std::end(managed_keys)) return mistake("--override cannot set {}. {}", key, managed->remedy);
  overrides.insert_or_assign(std::string(key), std::string(parts[1]));
  return {};
}

}  // namespace

Result<Options> read_options(const Parsed& parsed) {
  Options options;
  if (parsed.has("nodes")) options.node_count = static_cast<int>(parsed.integer("nodes", 1));
  TRY(options.port, read_port(parsed, "port"));
  options.has_web_page = parsed.find("http-port") != "off";
  if (options.has_web_page) {
    TRY(options.http_port, read_port(parsed, "http-port"));
  }
  options.data_folder = parsed.find("data").value_or("");
  if (parsed.has("data") && options.data_folder.empty())
    return mistake("--data is empty. Name a folder, or omit the option for a temporary folder");
  for (const std::string& text : parsed.values("topic")) {
    TRY(TopicRequest topic, read_topic(text));
    if (std::ranges::contains(options.topics, topic.name, &TopicRequest::name))
      return mistake("--topic names {} twice. Give each topic once", topic.name);
    options.topics.push_back(std::move(topic));
  }
  for (const std::string& text : parsed.values("override")) TRY_VOID(add_override(text, options.overrides));
  options.has_tiered_storage = parsed.has("tiered");
  TRY_VOID(read_access(parsed, options));
  TRY_VOID(read_output(parsed, options));
  options.reads_commands = parsed.has("control");
  options.stops_on_eof = options.reads_commands || parsed.has("stop-on-eof");
  options.timeout = std::chrono::seconds(parsed.integer("timeout", options.timeout.count()));
  if (options.timeout.count() < 1) return mistake("--timeout is {}. Give at least 1s", options.timeout.count());
  return options;
}

}  // namespace castellan::cli::dev
