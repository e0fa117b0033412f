// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/dev/summary.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cctype>
#include <cerrno>
#include <filesystem>
#include <functional>
#include <system_error>
#include <vector>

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

std::string shell_word(const std::string& word) {
  const auto is_plain = [](unsigned char letter) {
    return std::isalnum(letter) != 0 || std::string_view("-_./:=,+@").contains(static_cast<char>(letter));
  };
  if (std::ranges::all_of(word, is_plain)) return word;
  std::string quoted = "'";
  for (const char letter : word) quoted += letter == '\'' ? std::string("'\\''") : std::string(1, letter);
  return quoted + "'";
}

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

}  // namespace

std::string json_summary(const LocalCluster& cluster, const NodeProcesses& processes) {
  Json nodes = Json::array();
  for (size_t i = 0; i < cluster.nodes.size(); ++i) {
    const LocalNode& node = cluster.nodes[i];
    nodes.add(Json::object()
                  .set("id", node.config.node_id.value)
                  .set("broker", node.client_address())
                  .set("controller", node.controller_address())
                  .set("webPage", text_or_null(node.web_page))
                  .set("pid", int32_t{processes.pid(i)})
                  .set("log", node.output_file()));
  }
  return Json::object()
             .set("bootstrapServers", list_of(cluster, &LocalNode::client_address, ","))
             .set("bootstrapControllers", list_of(cluster, &LocalNode::controller_address, ","))
             .set("webPage", text_or_null(cluster.nodes.front().web_page))
             .set("clusterId", cluster.cluster_id)
             .set("dataFolder", cluster.folder)
             .set("nodes", nodes)
             .text() +
         "\n";
}

std::string text_summary(const LocalCluster& cluster, const NodeProcesses& processes, bool is_temporary) {
  const bool is_single = cluster.nodes.size() == 1;
  const std::string addresses = list_of(cluster, &LocalNode::client_address, ",");
  std::string text = fmt::format(
      "\nCastellan is running on {0}. Try this in another terminal:\n"
      "  export CASTELLAN_BOOTSTRAP_SERVER={0}\n"
      "  echo hello | {1} console-producer --topic greetings\n"
      "  {1} console-consumer --topic greetings --from-beginning --max-messages 1\n",
      addresses, program_to_type());
  if (const std::string pages = list_of(cluster, &LocalNode::web_page, " "); !pages.empty())
    text += fmt::format("The web page shows the topics and their records: {}\n", pages);
  if (!is_single) text += fmt::format("The nodes log to {}/node-*/server.out.\n", cluster.folder);
  if (!is_single && processes.is_running(0)) {
    text += fmt::format("To see a failover, kill node 1:\n  kill -9 {}\n", processes.pid(0));
    // A node that the user starts would outlive a temporary folder.
    if (!is_temporary) text += fmt::format("To start it again:\n  {}\n", restart_command(cluster.nodes.front()));
  }
  const std::string_view subject = is_single ? "node" : "nodes";
  if (is_temporary)
    return text + fmt::format("Ctrl-C stops the {} and deletes {}. --data keeps the data.\n", subject, cluster.folder);
  return text + fmt::format("Ctrl-C stops the {}. The data stays in {}.\n", subject, cluster.folder);
}

}  // namespace castellan::cli::dev
