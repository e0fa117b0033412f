// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/container/bitnami.h"

#include <algorithm>

#include "common/base/trimmed.h"
#include "common/base/words.h"
#include "common/config/table.h"
#include "tools/container/variables.h"
#include "tools/input_file.h"

namespace castellan::cli::bitnami {
namespace {

// Behind KAFKA_. Each may also come as NAME_FILE.
constexpr std::string_view own_variables[] = {"CLIENT_USERS",         "CLIENT_PASSWORDS",
                                              "INTER_BROKER_USER",    "INTER_BROKER_PASSWORD",
                                              "CONTROLLER_USER",      "CONTROLLER_PASSWORD",
                                              "CERTIFICATE_PASSWORD", "TLS_TYPE",
                                              "TLS_CLIENT_AUTH",      "TLS_TRUSTSTORE_FILE",
                                              "KRAFT_CLUSTER_ID",     "CLUSTER_ID",
                                              "INITIAL_CONTROLLERS",  "SKIP_KRAFT_STORAGE_INIT",
                                              "CLIENT_LISTENER_NAME", "CLIENT_SASL_MECHANISM",
                                              "BROKER_USER",          "BROKER_PASSWORD",
                                              "ENABLE_KRAFT",         "CFG_SASL_ENABLED_MECHANISMS",
                                              "KRAFT_VERSION",        "CFG_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS"};
constexpr std::pair<std::string_view, std::string_view> key_aliases[] = {
    {"KAFKA_LOGS_DIRS", "log.dirs"},
    {"KAFKA_SEGMENT_BYTES", "log.segment.bytes"},
    {"KAFKA_MAX_MESSAGE_BYTES", "message.max.bytes"}};
constexpr std::pair<std::string_view, std::string_view> refused_variables[] = {
    {"KAFKA_CFG_ZOOKEEPER_CONNECT", "there is no ZooKeeper mode. Migrate the cluster to KRaft first"},
    {"KAFKA_ZOOKEEPER_CONNECT", "there is no ZooKeeper mode. Migrate the cluster to KRaft first"},
    {"KAFKA_NODE_ID_COMMAND", "commands are not run. Set KAFKA_CFG_NODE_ID"},
    {"KAFKA_BROKER_ID_COMMAND", "commands are not run. Set KAFKA_CFG_NODE_ID"},
    {"BROKER_ID_COMMAND", "commands are not run. Set KAFKA_CFG_NODE_ID"},
    {"KAFKA_CONTROLLER_QUORUM_VOTERS_COMMAND", "commands are not run. Set KAFKA_CFG_CONTROLLER_QUORUM_VOTERS"},
    {"KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS_COMMAND",
     "commands are not run. Set KAFKA_CFG_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS"},
    {"KAFKA_INITIAL_CONTROLLERS_COMMAND", "commands are not run. Set KAFKA_INITIAL_CONTROLLERS"},
    {"KAFKA_EXTRA_FLAGS", "set each of its overrides as a KAFKA_CFG_* variable"},
    {"KAFKA_OPTS_FILE", "set KAFKA_OPTS"}};
// That image begins with Apache Kafka's example file.
constexpr std::string_view keys_that_default_to_one[] = {
    "offsets.topic.replication.factor", "transaction.state.log.replication.factor", "transaction.state.log.min.isr",
    "share.coordinator.state.topic.replication.factor", "share.coordinator.state.topic.min.isr"};

bool is_yes(std::string_view value) {
  const std::string word = words::lower_case(value);
  return word == "yes" || word == "true" || word == "1";
}

bool has_mounted_file(const std::string& root, const io::FileSystem& files) {
  return std::ranges::any_of(config_folders(root), [&](const std::string& folder) {
    return files.exists(io::join(folder, "server.properties"));
  });
}

// That image copies the first of its folders into the second, so settings name files by their place in the second.
void find_uncopied_files(ContainerPlan& plan, const std::string& root, const io::FileSystem& files) {
  const auto folders = config_folders(root);
  for (const auto& [key, value] : config::ConfigMap(plan.settings)) {
    std::string_view rest = value;
    if (!words::skip(rest, folders[1] + '/') || files.exists(value)) continue;
    if (const std::string path = io::join(folders[0], rest); files.exists(path)) plan.set(key, path);
  }
}

// That image makes up an id when none is given, and then always takes the one that is stored.
void choose_cluster_id(ContainerPlan& plan, const config::ConfigMap& variables, const io::FileSystem& files) {
  std::string given(text_at(variables, "KAFKA_CLUSTER_ID"));
  if (given.empty()) given = text_at(variables, "KAFKA_KRAFT_CLUSTER_ID");
  if (!given.empty()) plan.cluster_id = given;
  const auto directories = config::split_list(text_at(plan.settings, "log.dirs"));
  if (directories.empty()) return;
  const auto meta = read_properties(io::join(directories.front(), "meta.properties"), files);
  if (!meta || !meta->contains("cluster.id")) return;
  plan.cluster_id = meta->at("cluster.id");
  if (given.empty() || given == plan.cluster_id) return;
  plan.warnings.push_back(fmt::format("the cluster id {} is ignored: {} belongs to cluster {}", given,
                                      directories.front(), plan.cluster_id));
}

}  // namespace

bool is_meant(const config::ConfigMap& variables, const std::string& root, const io::FileSystem& files) {
  for (const std::string name :
       {"PROCESS_ROLES", "LISTENERS", "LISTENER_SECURITY_PROTOCOL_MAP", "CONTROLLER_LISTENER_NAMES"}) {
    if (variables.contains("KAFKA_CFG_" + name) && !variables.contains("KAFKA_" + name)) return true;
  }
  if (has_mounted_file(root, files)) return true;
  const auto is_prefixed = [](const auto& variable) { return variable.first.starts_with("KAFKA_CFG_"); };
  return !variables.contains("KAFKA_PROCESS_ROLES") && std::ranges::any_of(variables, is_prefixed);
}

std::vector<std::string> config_folders(const std::string& root) {
  return {root + "/bitnami/kafka/config", root + "/opt/bitnami/kafka/config"};
}

Result<void> prepare(config::ConfigMap& variables, const io::FileSystem& files) {
  for (const auto& [name, way_out] : refused_variables) {
    if (!text_at(variables, name).empty())
      return fail(ErrorCode::INVALID_CONFIG, "{} cannot be honoured: {}", name, way_out);
  }
  if (const auto kraft = text_at(variables, "KAFKA_ENABLE_KRAFT"); !kraft.empty() && !is_yes(kraft))
    return fail(ErrorCode::INVALID_CONFIG, "KAFKA_ENABLE_KRAFT={} cannot be honoured: there is no ZooKeeper mode",
                kraft);
  for (const std::string_view suffix : own_variables) {
    const std::string name = fmt::format("KAFKA_{}", suffix);
    const auto file = variables.extract(name + "_FILE");
    if (!file || file.mapped().empty()) continue;
    const auto content = read_input(file.mapped(), files);
    if (!content) return fail(ErrorCode::INVALID_CONFIG, "{}: {}", file.key(), content.error().message);
    variables[name] = trimmed(*content, "\r\n");
  }
  if (const auto version = text_at(variables, "KAFKA_KRAFT_VERSION");
      !version.empty() && version != "0" && version != "1") {
    return fail(ErrorCode::INVALID_CONFIG,
                "KAFKA_KRAFT_VERSION={} is not valid. Use 1 for a dynamic quorum, or 0 for a static one", version);
  }
  if (variables.contains("KAFKA_BROKER_USER")) variables["KAFKA_CLIENT_USERS"] = variables["KAFKA_BROKER_USER"];
  if (variables.contains("KAFKA_BROKER_PASSWORD"))
    variables["KAFKA_CLIENT_PASSWORDS"] = variables["KAFKA_BROKER_PASSWORD"];
  return {};
}

bool is_own_variable(std::string_view name) {
  if (std::ranges::any_of(key_aliases, [name](const auto& alias) { return alias.first == name; })) return true;
  if (name.starts_with("KAFKA_TLS_") && name.ends_with("_CLIENT_AUTH")) return true;
  return words::skip(name, "KAFKA_") && std::ranges::contains(own_variables, name);
}

config::ConfigMap settings_of(const config::ConfigMap& variables, bool with_aliases) {
  config::ConfigMap settings;
  for (const auto& [variable, value] : variables) {
    std::string_view name = variable;
    if (!words::skip(name, "KAFKA_CFG_")) continue;
    std::string key = key_of_variable(name);
    // The only names of listeners in which that image keeps the underscore.
    constexpr std::string_view of_sasl = "listener.name.sasl.";
    if (std::string_view rest = key; words::skip(rest, of_sasl) && !config::find_key(config::Scope::broker, rest) &&
                                     (rest.starts_with("ssl.") || rest.starts_with("plaintext.")))
      key[of_sasl.size() - 1] = '_';
    settings[key] = value;
  }
  for (const auto& [variable, key] : key_aliases) {
    if (with_aliases && variables.contains(variable)) settings[std::string(key)] = text_at(variables, variable);
  }
  return settings;
}

Result<void> complete(ContainerPlan& plan, const config::ConfigMap& variables, const std::string& root,
                      const io::FileSystem& files) {
  const bool is_controller = text_at(plan.settings, "process.roles").contains("controller");
  const bool has_static_voters = !text_at(plan.settings, "controller.quorum.voters").empty();
  find_uncopied_files(plan, root, files);
  if (!has_mounted_file(root, files)) {  // then that image derives nothing
    for (const std::string_view key : keys_that_default_to_one) plan.set_default(std::string(key), "1");
    plan.set_default("controller.listener.names", "CONTROLLER");
    plan.has_default_bootstrap_server =
        is_controller && !has_static_voters && !plan.settings.contains("controller.quorum.bootstrap.servers");
    if (plan.has_default_bootstrap_server) plan.set("controller.quorum.bootstrap.servers", default_bootstrap_server);
    TRY_VOID(secure_listeners(plan, variables, root, files));
  }
  choose_cluster_id(plan, variables, files);
  plan.formats = !is_yes(text_at(variables, "KAFKA_SKIP_KRAFT_STORAGE_INIT"));
  const std::string_view initial = text_at(variables, "KAFKA_INITIAL_CONTROLLERS");
  const bool is_static = has_static_voters && text_at(variables, "KAFKA_KRAFT_VERSION") == "0";
  if (!initial.empty() && is_controller && !is_static)
    plan.format_options.push_back(fmt::format("--initial-controllers={}", initial));
  return {};
}

}  // namespace castellan::cli::bitnami
