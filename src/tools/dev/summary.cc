// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/dev/summary.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cctype>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <functional>
#include <ranges>
#include <system_error>
#include <vector>

#include "common/base/shell_word.h"
#include "common/config/mask_secrets.h"
#include "tools/dev/client_access.h"
#include "tools/json.h"

namespace castellan::cli::dev {
namespace {

// Skips empty values.
template <class Property>
std::string list_of(const LocalCluster& cluster, Property property, std::string_view separator) {
  std::vector<std::string> values;
  for (const LocalNode& node : cluster.nodes) {
    if (std::string value = std::invoke(property, node); !value.empty()) values.push_back(std::move(value));
  }
  return fmt::format("{}", fmt::join(values, separator));
}

Json text_or_null(const std::string& text) { return text.empty() ? Json() : Json(text); }

// The path that started this process, unless the tarball's loader has run it.
std::string program_to_type() {
  std::error_code unknown;
  const bool is_direct = std::filesystem::equivalent(program_invocation_name, "/proc/self/exe", unknown);
  return is_direct ? shell_word(program_invocation_name) : "castellan";
}

std::string restart_command(const LocalNode& node) {
  std::string command = program_to_type() + " server";
  for (const std::string& argument : node.server_arguments()) command += " " + shell_word(argument);
  return command;
}

Json settings_json(const config::ConfigMap& security, const LocalCluster& cluster) {
  Json settings = Json::object().set("bootstrap.servers", list_of(cluster, &LocalNode::client_address, ","));
  for (const auto& [key, value] : security) settings.set(key, value);
  return settings;
}

Json client_settings_json(const Options& options, const LocalCluster& cluster, const User* user) {
  return Json::object()
      .set("java", settings_json(java_client_settings(options, cluster, user), cluster))
      .set("librdkafka", settings_json(librdkafka_settings(options, cluster, user), cluster));
}

Json node_json(const LocalNode& node, int32_t pid) {
  return Json::object()
      .set("id", node.config.node_id.value)
      .set("broker", node.client_address())
      .set("controller", node.controller_address())
      .set("webPage", text_or_null(node.web_page))
      .set("pid", pid)
      .set("log", node.output_file);
}

std::string first_commands(const LocalCluster& cluster) {
  const std::string addresses = list_of(cluster, &LocalNode::client_address, ",");
  std::string text = fmt::format("Castellan is running on {}. Try this in another terminal:\n", addresses);
  if (addresses != "localhost:9092" || std::getenv("CASTELLAN_BOOTSTRAP_SERVER"))
    text += fmt::format("  export CASTELLAN_BOOTSTRAP_SERVER={}\n", addresses);
  if (!cluster.client_file.empty())
    text += fmt::format("  export CASTELLAN_COMMAND_CONFIG={}\n", shell_word(cluster.client_file));
  return text + fmt::format("  echo hello | {0} produce greetings\n  {0} consume greetings\n", program_to_type());
}

std::string access_lines(const Options& options, const LocalCluster& cluster) {
  std::string text;
  if (options.has_tls) text += fmt::format("Clients need TLS, and must trust {}.\n", cluster.authority_file);
  if (!options.users.empty()) {
    text += fmt::format("Clients log in with SCRAM-SHA-256 or SCRAM-SHA-512, as {}.\n",
                        fmt::join(options.users | std::views::transform(&User::name), " or "));
  }
  if (options.has_acls)
    text += fmt::format("{} is a super user. Other users need ACLs: castellan acls --help\n", options.users[0].name);
  if (options.container)
    text += fmt::format("Containers connect to {}.\n", list_of(cluster, &LocalNode::container_address, ","));
  return text;
}

std::string failover_lines(const Options& options, const LocalCluster& cluster, const NodeProcesses& processes) {
  if (options.reads_commands) return "Type stop, kill, start or restart here, and then a node's id.\n";
  if (cluster.nodes.size() == 1 || !processes.is_running(0)) return {};
  const std::string text = fmt::format("To see a failover, kill node 1:\n  kill -9 {}\n", processes.pid(0));
  // A node that the user starts would outlive a temporary folder. Added listeners make the command too long.
  if (options.data_folder.empty() || options.is_secured() || options.container)
    return text + "With --control, a node can also be started again.\n";
  return text + fmt::format("To start it again:\n  {}\n", restart_command(cluster.nodes.front()));
}

}  // namespace

std::string json_summary(const Options& options, const LocalCluster& cluster, const NodeProcesses& processes) {
  Json nodes = Json::array();
  for (size_t i = 0; i < cluster.nodes.size(); ++i) nodes.add(node_json(cluster.nodes[i], processes.pid(i)));
  Json users = Json::object();
  for (const User& user : options.users) users.set(user.name, client_settings_json(options, cluster, &user));
  return Json::object()
             .set("bootstrapServers", list_of(cluster, &LocalNode::client_address, ","))
             .set("bootstrapControllers", list_of(cluster, &LocalNode::controller_address, ","))
             .set("containerBootstrapServers", text_or_null(list_of(cluster, &LocalNode::container_address, ",")))
             .set("clientSettings", client_settings_json(options, cluster, options.first_user()))
             .set("users", users)
             .set("commandConfig", text_or_null(cluster.client_file))
             .set("caFile", text_or_null(cluster.authority_file))
             .set("webPage", text_or_null(cluster.nodes.front().web_page))
             .set("clusterId", cluster.cluster_id)
             .set("dataFolder", cluster.folder)
             .set("nodes", nodes)
             .text() +
         "\n";
}

std::string text_summary(const Options& options, const LocalCluster& cluster, const NodeProcesses& processes) {
  const bool is_single = cluster.nodes.size() == 1;
  std::string text = first_commands(cluster) + access_lines(options, cluster);
  if (const std::string pages = list_of(cluster, &LocalNode::web_page, " "); !pages.empty())
    text += fmt::format("The web page shows the topics and their records: {}\n", pages);
  const std::string& log = cluster.nodes.front().output_file;
  if (is_single && !log.empty()) text += fmt::format("The node logs to {}.\n", log);
  else if (!options.logs_folder.empty()) text += fmt::format("The nodes log to {}/node-*.log.\n", io::parent(log));
  else if (!log.empty()) text += fmt::format("The nodes log to {}/node-*/server.out.\n", cluster.folder);
  text += failover_lines(options, cluster, processes);
  const std::string_view subject = is_single ? "node" : "nodes";
  if (options.data_folder.empty())
    return text + fmt::format("Ctrl-C stops the {} and deletes {}. --data keeps the data.\n", subject, cluster.folder);
  return text + fmt::format("Ctrl-C stops the {}. The data stays in {}.\n", subject, cluster.folder);
}

std::string command_response(const Options& options, const LocalCluster& cluster, const NodeProcesses& processes,
                             const Result<size_t>& outcome) {
  if (!outcome) {
    const std::string message = config::mask_secrets(outcome.error().message);
    return (options.prints_json ? Json::object().set("error", message).text() : "Error: " + message) + "\n";
  }
  const int32_t id = cluster.nodes[*outcome].config.node_id.value;
  const bool is_running = processes.is_running(*outcome);
  const int32_t pid = processes.pid(*outcome);
  if (options.prints_json)
    return Json::object().set("id", id).set("pid", is_running ? Json(pid) : Json()).text() + "\n";
  if (is_running) return fmt::format("Node {} is running as process {}.\n", id, pid);
  return fmt::format("Node {} has stopped.\n", id);
}

}  // namespace castellan::cli::dev
