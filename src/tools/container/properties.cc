// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/container/properties.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "common/base/trimmed.h"
#include "common/base/words.h"
#include "tools/container/bitnami.h"
#include "tools/container/data_directory.h"
#include "tools/container/variables.h"
#include "tools/input_file.h"

namespace castellan::cli {
namespace {

// Behind KAFKA_: for the JVM and its logging.
constexpr std::string_view variables_without_key[] = {
    "VERSION",       "HEAP_OPTS",           "LOG4J_OPTS",           "OPTS",        "JMX_OPTS",
    "JMX_PORT",      "JMX_HOSTNAME",        "JVM_PERFORMANCE_OPTS", "GC_LOG_OPTS", "LOG4J_ROOT_LOGLEVEL",
    "LOG4J_LOGGERS", "TOOLS_LOG4J_LOGLEVEL"};

// A variable that names a file among the secrets. A location is that file's path, a password its content.
struct SecretVariable {
  std::string_view name;
  std::string_view key;
};
constexpr SecretVariable secret_variables[] = {
    {"KAFKA_SSL_KEYSTORE_FILENAME", "ssl.keystore.location"},
    {"KAFKA_SSL_KEYSTORE_CREDENTIALS", "ssl.keystore.password"},
    {"KAFKA_SSL_KEY_CREDENTIALS", "ssl.key.password"},
    {"KAFKA_SSL_TRUSTSTORE_FILENAME", "ssl.truststore.location"},
    {"KAFKA_SSL_TRUSTSTORE_CREDENTIALS", "ssl.truststore.password"},
};

config::ConfigMap settings_of_variables(const config::ConfigMap& variables, bool is_bitnami) {
  config::ConfigMap settings = bitnami::settings_of(variables, is_bitnami);
  for (const auto& [variable, value] : variables) {
    std::string_view name = variable;
    if (name.starts_with("KAFKA_CFG_") || (is_bitnami && bitnami::is_own_variable(name))) continue;
    if (std::ranges::contains(secret_variables, name, &SecretVariable::name)) continue;
    if (!words::skip(name, "KAFKA_") || std::ranges::contains(variables_without_key, name)) continue;
    settings[key_of_variable(name)] = value;
  }
  // Templates leave it empty on controllers, and Testcontainers for .NET ends it with a comma.
  if (const auto advertised = settings.find("advertised.listeners"); advertised != settings.end()) {
    if (advertised->second.ends_with(',')) advertised->second.pop_back();
    if (advertised->second.empty()) settings.erase(advertised);
  }
  return settings;
}

// A broker that only says what it advertises listens at the same ports of every interface.
void listen_where_advertised(config::ConfigMap& settings) {
  const std::string_view advertised = text_at(settings, "advertised.listeners");
  if (advertised.empty() || !text_at(settings, "listeners").empty()) return;
  if (text_at(settings, "process.roles") == "controller") return;
  std::vector<std::string> listeners;
  for (const std::string_view listener : words::split(advertised, ',')) {
    const size_t name_end = listener.find("://");
    const size_t port = listener.rfind(':');
    if (name_end == std::string_view::npos || port == name_end) return;  // the server says what is wrong with it
    listeners.push_back(fmt::format("{}://0.0.0.0{}", listener.substr(0, name_end), listener.substr(port)));
  }
  settings["listeners"] = fmt::format("{}", fmt::join(listeners, ","));
}

Result<std::string> lines_of_secrets(const config::ConfigMap& variables, const config::ConfigMap& settings,
                                     const std::string& folder, const io::FileSystem& files) {
  const bool serves_tls = text_at(settings, "advertised.listeners").contains("SSL://");
  const std::string_view client_auth = text_at(settings, "ssl.client.auth");
  const bool checks_clients = client_auth.contains("required") || client_auth.contains("requested");
  std::string lines;
  for (const auto& [variable, key] : secret_variables) {
    const std::string_view name = text_at(variables, variable);
    if (name.empty()) continue;
    const std::string path = fmt::format("{}/{}", folder, name);
    const auto content = files.read_file(path);
    // Where apache/kafka does not look at the variable, it only fills a gap: a configuration that starts in that image
    // starts in this one.
    const bool binding = serves_tls && (checks_clients || !key.contains("truststore"));
    if (!binding && (!content || settings.contains(key))) continue;
    if (!content) return unexpected(content.error().with_context(variable));
    lines += config::format_property(key, key.ends_with("location") ? path : trimmed(as_text(*content), "\r\n"));
  }
  return lines;
}

// Appends the text and a line end. An empty line follows a final backslash, or the next setting would continue it.
void append_lines(ContainerPlan& plan, std::string_view text, std::string_view name) {
  plan.properties += fmt::format("{}\n", text);
  if (text.ends_with('\r')) text.remove_suffix(1);
  const auto backslashes = std::find_if(text.rbegin(), text.rend(), [](char c) { return c != '\\'; }) - text.rbegin();
  if (backslashes % 2 == 0) return;
  plan.properties += '\n';
  plan.warnings.push_back(fmt::format(R"(the backslash at the end of {} is dropped. Remove it, or write \\)", name));
}

// Not escaped: compose files continue lines and write \n in their values, as in a properties file.
Result<void> append_variable(ContainerPlan& plan, std::string_view key, std::string_view value) {
  const std::string line = fmt::format("{}={}", key, value);
  TRY(const config::ConfigMap parsed, config::parse_properties(line, "a KAFKA_* variable"));
  if (parsed.size() > 1) {
    plan.warnings.push_back(
        fmt::format("a line break ends the value of {} early. Put a backslash before it to continue the value", key));
  }
  append_lines(plan, line, fmt::format("the value of {}", key));
  return {};
}

Result<std::string> mounted_text(const ContainerFolders& folders, const io::FileSystem& files) {
  std::vector<std::string> candidates = bitnami::config_folders(folders.root);
  candidates.insert(candidates.begin(), folders.mounted);
  for (const std::string& folder : candidates) {
    const std::string path = io::join(folder, "server.properties");
    if (!files.exists(path)) continue;
    TRY(std::string text, read_input(path, files));
    TRY_VOID(config::parse_properties(text, path));  // so that an error is reported with this file's name
    return text;
  }
  return "";
}

bool is_formatted(const ContainerPlan& plan, const io::FileSystem& files) {
  const auto directories = config::split_list(text_at(plan.settings, "log.dirs"));
  return !directories.empty() && files.exists(io::join(directories.front(), "meta.properties"));
}

// A KRaft node may still have the setting from its migration.
Result<void> check_zookeeper(ContainerPlan& plan, const config::ConfigMap& variables, bool describes_node,
                             const io::FileSystem& files) {
  if (text_at(plan.settings, "zookeeper.connect").empty()) return {};
  const char* source = variables.contains("KAFKA_ZOOKEEPER_CONNECT")       ? "KAFKA_ZOOKEEPER_CONNECT"
                       : variables.contains("KAFKA_CFG_ZOOKEEPER_CONNECT") ? "KAFKA_CFG_ZOOKEEPER_CONNECT"
                                                                           : "zookeeper.connect";
  if (text_at(plan.settings, "process.roles").empty()) {
    return fail(ErrorCode::INVALID_CONFIG,
                "{} cannot be honoured: there is no ZooKeeper mode. Migrate the cluster to KRaft first, or describe a "
                "new KRaft node with KAFKA_PROCESS_ROLES",
                source);
  }
  if (describes_node) return {};
  // The defaults make a cluster of one node. An earlier release accepted this, so its volumes must keep starting.
  if (!is_formatted(plan, files)) {
    return fail(ErrorCode::INVALID_CONFIG,
                "{0} cannot be honoured: there is no ZooKeeper mode, so each such container would be a cluster of its "
                "own. For a single node, remove {0}. For a cluster, describe each KRaft node with KAFKA_PROCESS_ROLES",
                source);
  }
  plan.warnings.push_back(fmt::format("{} is ignored: this node is a cluster of its own", source));
  return {};
}

}  // namespace

Result<ContainerPlan> plan_container(config::ConfigMap variables, const ContainerFolders& folders,
                                     const io::FileSystem& files) {
  ContainerPlan plan;
  const bool is_bitnami = bitnami::is_meant(variables, folders.root, files);
  if (is_bitnami) TRY_VOID(bitnami::prepare(variables, files));
  plan.is_bitnami = is_bitnami;
  plan.kraft_version = text_at(variables, "KAFKA_KRAFT_VERSION");
  config::ConfigMap settings = settings_of_variables(variables, is_bitnami);
  TRY(std::string beneath, mounted_text(folders, files));
  // The defaults keep one replica of everything: they must not shine through on a node of a cluster.
  const bool describes_node = !trimmed(beneath, " \t\r\n").empty() || settings.contains("process.roles") ||
                              settings.contains("node.id") || settings.contains("broker.id");
  if (describes_node) {
    listen_where_advertised(settings);
  } else {
    TRY(beneath, read_input(io::join(folders.defaults, "server.properties"), files));
    // Their log.dirs would go before it, and the data would miss its volume.
    if (const auto one = text_at(settings, "log.dir"); !one.empty()) settings.emplace("log.dirs", one);
  }
  append_lines(plan, beneath, "server.properties");
  for (const auto& [key, value] : settings) TRY_VOID(append_variable(plan, key, value));
  TRY(const std::string secrets, lines_of_secrets(variables, settings, folders.secrets, files));
  plan.properties += secrets;

  TRY(plan.settings, config::parse_properties(plan.properties, "the KAFKA_* variables"));
  plan.cluster_id = text_at(variables, "CLUSTER_ID");
  const config::ConfigMap& chosen = describes_node ? plan.settings : settings;
  if (text_at(chosen, "log.dirs").empty() && text_at(chosen, "log.dir").empty())
    choose_data_directory(plan, folders.root, is_bitnami, files);
  if (is_bitnami) TRY_VOID(bitnami::complete(plan, variables, folders.root, files));
  TRY_VOID(check_zookeeper(plan, variables, describes_node, files));
  return plan;
}

}  // namespace castellan::cli
