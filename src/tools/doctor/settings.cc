// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The properties file by itself. The server stops at the first invalid key; these checks report all of them.

#include <numeric>

#include "auth/java_compat/providers.h"
#include "common/base/words.h"
#include "common/config/loggable_key.h"
#include "common/config/remote_storage_checks.h"
#include "common/config/violation.h"
#include "tools/directory_spelling.h"
#include "tools/doctor/checks.h"
#include "tools/doctor/compatibility.h"

namespace castellan::cli::doctor {
namespace {

struct ConfigAdvice {
  std::string_view check;
  std::string_view remedy;
};

// Some of the server's messages keep Apache Kafka's wording, which often lacks a remedy.
ConfigAdvice advice_for(config::Rule rule) {
  using enum config::Rule;
  switch (rule) {
    case advertised_host_is_routable:
      return {
          "listener",
          "Keep 0.0.0.0 in listeners, and set advertised.listeners to a name that clients and other nodes can reach"};
    case inter_broker_listener_is_advertised:
      return {"listener", "Set inter.broker.listener.name to one of the listeners that the message names"};
    case inter_broker_listener_has_protocol:
      return {
          "listener",
          "Set inter.broker.listener.name to a name in listeners. A name that is no protocol also needs an entry in "
          "listener.security.protocol.map"};
    case distinct_listener_names:
      return {"listener", "List each name once. For a second address, add a listener with another name"};
    case listener_has_protocol:
      return {
          "listener",
          "Give every listener, including the controller's, an entry NAME:PROTOCOL in listener.security.protocol.map"};
    case distinct_listener_ports: return {"listener", "Give each entry of listeners its own port"};
    case advertised_listener_is_bound:
      return {"listener", "Add the missing listener to listeners, or remove it from advertised.listeners"};
    case broker_is_no_voter:
      return {"node-id",
              "Give this broker a node.id that no controller has, or add the controller role to process.roles"};
    case controller_is_voter:
      return {"node-id", "Add this node to controller.quorum.voters on every node, or correct node.id"};
    case quorum_is_named:
      return {"quorum-settings", "Set controller.quorum.bootstrap.servers to the HOST:PORT of each controller"};
    case controller_listeners:
      return {"listener",
              "Set controller.listener.names on every node. List that listener in listeners on controllers only"};
    case listener_syntax:
      return {"listener", "Write each listener as NAME://HOST:PORT, and separate the listeners with commas"};
    case listener_references: return {"listener", "Correct or remove a key that the message names"};
    case other: break;
  }
  return {"invalid-setting", "Correct the setting. doc/reference/configuration.md describes every key"};
}

void report_config_error(const std::string& file, const config::Violation& violation, Report& report) {
  const ConfigAdvice advice = advice_for(violation.rule);
  report.error(advice.check, fmt::format("{}: {}", file, violation.message), advice.remedy);
}

size_t edit_distance(std::string_view from, std::string_view to) {
  std::vector<size_t> row(to.size() + 1);
  std::iota(row.begin(), row.end(), 0);
  for (const char letter : from) {
    size_t diagonal = row[0]++;
    for (size_t i = 1; i < row.size(); ++i)
      diagonal = std::exchange(row[i], std::min({row[i] + 1, row[i - 1] + 1, diagonal + (letter != to[i - 1])}));
  }
  return row.back();
}

std::optional<std::string_view> similar_key(std::string_view name) {
  std::optional<std::string_view> best;
  size_t distance_max = name.size() > 10 ? 2 : 1;
  const std::string lower = words::lower_case(name.substr(0, 100));
  for (const config::Key& key : config::keys_of(config::Scope::broker)) {
    const size_t distance = edit_distance(lower, key.name);
    if (distance > distance_max) continue;
    best = key.name;
    distance_max = distance;
  }
  return best;
}

void report_unknown_key(const std::string& file, const std::string& name, Report& report) {
  std::string remedy = "Remove the key";
  if (const auto similar = similar_key(name)) remedy = fmt::format("Did you mean {}?", *similar);
  else if (config::find_key(config::Scope::topic, name) != nullptr)
    remedy = "This is a topic setting. Set it on a topic, or use the broker's key for it";
  report.warning("unknown-key",
                 fmt::format("{}: the key '{}' is unknown and has no effect", file, config::loggable_key(name)),
                 remedy);
}

// Shells and compose files remove such quotes, and a properties file does not.
bool is_quoted(std::string_view text) {
  return text.size() >= 2 && (text.front() == '"' || text.front() == '\'') && text.back() == text.front();
}

constexpr std::string_view move_comment = "Move the comment to its own line. After a value, it is part of the value";

bool has_comment(std::string_view text) {
  constexpr std::string_view starts[] = {" #", "\t#", " //", "\t//"};
  return std::ranges::any_of(starts, [text](std::string_view start) { return text.contains(start); });
}

// Later checks would advise to create or format such a path, although only its spelling is wrong.
bool names_missing_path(std::string_view name, std::string_view text, const io::FileSystem& files) {
  if (!name.ends_with("log.dir") && name != "log.dirs" && !name.ends_with("store.location")) return false;
  return !std::ranges::all_of(config::split_list(text), [&](const std::string& path) { return files.exists(path); });
}

// False if the value is invalid.
bool check_value(const std::string& file, const config::Key& key, std::string_view text, const io::FileSystem& files,
                 Report& report) {
  const auto value = config::parse_value(key, text);
  if (!value && !is_quoted(text)) {
    const bool is_commented = !key.sensitive() && (text.contains('#') || has_comment(text));
    report.error(
        "invalid-setting", fmt::format("{}: {}", file, value.error().message),
        is_commented ? move_comment : "Correct the value. doc/reference/configuration.md lists the valid values");
    return false;
  }
  if (!is_quoted(text) && (key.sensitive() || !has_comment(text))) return true;
  const bool is_valid = value && !names_missing_path(key.name, text, files);
  report.add(is_valid ? Severity::warning : Severity::error, is_valid ? "doubtful-setting" : "invalid-setting",
             is_quoted(text)
                 ? fmt::format("{}: the value of {} is in quotes, which count as part of it", file, key.name)
                 : fmt::format("{}: the value of {} includes a comment: {}", file, key.name, text),
             is_quoted(text) ? "Remove the quotes" : move_comment);
  return is_valid;
}

// False if a value is invalid.
bool check_each_key(const std::string& file, const config::ConfigMap& settings, const io::FileSystem& files,
                    Report& report) {
  bool valid = true;
  for (const auto& [name, text] : settings) {
    if (const config::Key* key = config::find_key(config::Scope::broker, name)) {
      valid &= check_value(file, *key, text, files, report);
      continue;
    }
    if (name == "super.users" && has_comment(text)) {
      report.warning("doubtful-setting", fmt::format("{}: the value of {} includes a comment: {}", file, name, text),
                     move_comment);
    }
    if (config::is_remote_plugin_key(settings, name)) continue;
    constexpr std::string_view known_prefixes[] = {"listener.name.", "config.providers.", "super.users",
                                                   "allow.everyone.if.no.acl.found"};
    if (std::ranges::none_of(known_prefixes, [&name](std::string_view prefix) { return name.starts_with(prefix); }))
      report_unknown_key(file, name, report);
  }
  return valid;
}

void check_shadowed_keys(const std::string& file, const config::ServerConfig& server, Report& report) {
  const std::string_view log_dir = server.given_text("log.dir");
  if (!log_dir.empty() && server.given.contains("log.dirs") && !std::ranges::contains(server.log_dirs, log_dir)) {
    report.warning("shadowed-setting",
                   fmt::format("{}: log.dir={} has no effect, because log.dirs={} overrides it", file, log_dir,
                               server.given_text("log.dirs")),
                   "Remove log.dir, and check that log.dirs names the intended disk");
  }
  for (const auto& [name, text] : server.given) {
    std::string_view rest = name;
    if (!words::skip(rest, "listener.name.")) continue;
    const auto is_its_listener = [rest](const auto& entry) {
      return rest.starts_with(words::lower_case(entry.first) + '.');
    };
    if (std::ranges::any_of(server.protocol_of_listener, is_its_listener)) continue;
    if (rest.starts_with("http.") && server.values.boolean("castellan.http.ssl.enable")) continue;
    report.warning(
        "shadowed-setting",
        fmt::format("{}: {} has no effect, because it matches no listener", file, config::loggable_key(name)),
        "After listener.name., write the name of a listener in lower case");
  }
}

// Those of the server's own warnings that no other check covers.
void report_server_warnings(const std::string& file, const std::vector<config::Warning>& warnings, Report& report) {
  using enum config::Warning::Kind;
  for (const auto& [kind, warning] : warnings) {
    if (kind == unknown_key || kind == ignored_class) continue;
    report.add(kind == short_session ? Severity::warning : Severity::note, "doubtful-setting",
               fmt::format("{}: {}", file, warning), "Change or remove the setting. The node starts with it");
  }
}

}  // namespace

std::optional<config::ServerConfig> check_settings(const ServerArguments& arguments, io::FileSystem& files,
                                                   Report& report) {
  const std::string& file = arguments.file;
  const auto unresolved = arguments.read(files);
  if (!unresolved) {
    report.error("config-file", unresolved.error().message, "Name a server.properties file that this user can read");
    return std::nullopt;
  }
  const auto resolved = java_compat::resolve_providers(*unresolved);
  if (!resolved) {
    report.error("config-provider", fmt::format("{}: {}", file, resolved.error().message),
                 "Provide the file or the variable, and run the doctor with the node's environment. Only Apache "
                 "Kafka's file, directory and environment providers exist");
  }
  config::ConfigMap settings = resolved ? *resolved : java_compat::resolve_providers_leniently(*unresolved);
  const auto roles = settings.find("process.roles");
  const bool has_roles = roles != settings.end() && !roles->second.empty();
  for (const std::string& key :
       check_compatibility(settings, !has_roles || roles->second.contains("broker"), file, report))
    settings.erase(key);
  if (!has_roles && settings.contains("zookeeper.connect")) {
    report.error("zookeeper", fmt::format("{}: this broker uses ZooKeeper. Castellan supports only KRaft", file),
                 "Migrate the cluster to KRaft with Apache Kafka 3.9, and finish that migration");
    return std::nullopt;
  }
  if (!check_each_key(file, settings, files, report)) return std::nullopt;
  auto server = config::parse_server_config(settings);
  if (!server) {
    report_config_error(file, server.error(), report);
    return std::nullopt;
  }
  if (const auto supported = server->check_supported(); !supported)
    report_config_error(file, supported.error(), report);
  report_server_warnings(file, config::warnings_about(*server, settings), report);
  check_shadowed_keys(file, *server, report);
  settle_directory_names(*server, files);
  return std::move(*server);
}

}  // namespace castellan::cli::doctor
