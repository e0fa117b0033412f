// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/dev/node_plan.h"

#include <fmt/format.h>

#include <algorithm>

#include "auth/java_compat/providers.h"
#include "client/endpoint.h"
#include "common/config/table.h"
#include "server/node/security/http_security.h"
#include "tools/dev/client_access.h"
#include "tools/dev/node_settings.h"
#include "tools/dev/own_directories.h"
#include "tools/directory_spelling.h"
#include "tools/exceptions.h"
#include "tools/input_file.h"

namespace castellan::cli::dev {
namespace {

constexpr int cluster_size = 3;
constexpr uint16_t default_port = 9092;
constexpr uint16_t default_http_port = 8080;
// A free port is reserved on this address only, and localhost may also resolve to ::1.
constexpr std::string_view free_port_host = "127.0.0.1";

Result<uint16_t> reserve_for(std::string_view option, int port, PortReservations& ports) {
  auto reserved = ports.reserve(static_cast<uint16_t>(port));
  if (reserved) return reserved;
  return mistake("{0}. Choose another port with {1}, or a free one with {1} 0", reserved.error().message, option);
}

// Two consecutive ports from `first`, or two free ones if that is 0.
Result<NodeAddresses> reserve_addresses(int first, PortReservations& ports) {
  NodeAddresses addresses{std::string(first == 0 ? free_port_host : "localhost")};
  TRY(addresses.client_port, reserve_for("--port", first, ports));
  TRY(addresses.controller_port, reserve_for("--port", first == 0 ? 0 : first + 1, ports));
  return addresses;
}

// The settings stay empty if the node has no file yet.
Result<LocalNode> read_node(std::string folder, const io::FileSystem& files) {
  LocalNode node{.folder = std::move(folder)};
  if (!files.exists(node.settings_file())) return node;
  TRY(node.settings, read_input(node.settings_file(), files));
  if (node.settings.empty()) return mistake("{} is empty. Restore it, or delete it", node.settings_file());
  return node;
}

Result<std::vector<LocalNode>> read_nodes(int count, const std::string& folder, const io::FileSystem& files) {
  std::vector<LocalNode> nodes;
  for (int id = 1; id <= count; ++id) {
    TRY(LocalNode node, read_node(count == 1 ? folder : io::join(folder, fmt::format("node-{}", id)), files));
    nodes.push_back(std::move(node));
  }
  TRY_VOID(follow_moved_folder(folder, nodes, files));
  return nodes;
}

Result<std::vector<LocalNode>> plan_single_node(const Options& options, const std::string& folder,
                                                PortReservations& ports, const io::FileSystem& files) {
  TRY(auto nodes, read_nodes(1, folder, files));
  LocalNode& node = nodes.front();
  const auto stored = addresses_in(node.settings);
  if (node.settings.empty()) {
    TRY(const NodeAddresses addresses, reserve_addresses(options.port.value_or(default_port), ports));
    node.settings = single_node_settings(addresses, folder);
  } else if (options.port && !stored) {
    return mistake("the port cannot be set, because the listeners in {} were edited. Change the port in that file",
                   node.settings_file());
  } else if (options.port && *options.port != stored->client_port) {
    TRY(const NodeAddresses addresses, reserve_addresses(*options.port, ports));
    node.settings = with_ports(node.settings, *stored, addresses.client_port, addresses.controller_port);
  }
  return nodes;
}

// The voters' addresses are stored in the metadata, so a cluster keeps its ports.
Result<void> complete_cluster(const Options& options, const std::string& folder, const LocalNode& existing,
                              std::vector<LocalNode>& nodes, PortReservations& ports) {
  const auto stored = addresses_in(nodes.front().settings);
  if (stored && options.port.value_or(0) != 0 && *options.port != stored->client_port) {
    return mistake("the cluster in {} has the port {}. For port {}, delete that folder or use another one", folder,
                   stored->client_port, *options.port);
  }
  for (size_t i = 0; i < nodes.size(); ++i) {
    if (!nodes[i].settings.empty()) continue;
    TRY(const auto controllers, controllers_of(existing));
    const io::Endpoint& own = controllers[i];
    TRY(const uint16_t port, reserve_for("--port", own.host == free_port_host ? 0 : own.port - 1, ports));
    nodes[i].settings =
        cluster_node_settings(static_cast<int>(i) + 1, {own.host, port, own.port}, controllers, nodes[i].folder);
  }
  return {};
}

Result<std::vector<LocalNode>> plan_three_nodes(const Options& options, const std::string& folder,
                                                PortReservations& ports, const io::FileSystem& files) {
  TRY(auto nodes, read_nodes(cluster_size, folder, files));
  const auto existing = std::ranges::find_if(nodes, [](const LocalNode& node) { return !node.settings.empty(); });
  if (existing != nodes.end()) {
    TRY_VOID(complete_cluster(options, folder, *existing, nodes, ports));
    return nodes;
  }
  const int first = options.port.value_or(default_port);
  std::vector<NodeAddresses> addresses;
  std::vector<io::Endpoint> controllers;
  for (int i = 0; i < cluster_size; ++i) {
    TRY(NodeAddresses reserved, reserve_addresses(first == 0 ? 0 : first + 2 * i, ports));
    controllers.push_back({reserved.host, reserved.controller_port});
    addresses.push_back(std::move(reserved));
  }
  for (size_t i = 0; i < nodes.size(); ++i)
    nodes[i].settings = cluster_node_settings(static_cast<int>(i) + 1, addresses[i], controllers, nodes[i].folder);
  return nodes;
}

// Sets the node's `config` from its settings and overrides.
Result<void> parse_settings(LocalNode& node, const io::FileSystem& files) {
  TRY(auto properties, config::parse_properties(node.settings, node.settings_file()));
  for (const auto& [key, value] : node.overrides) properties.insert_or_assign(key, value);
  auto parsed = config::ServerConfig::parse(java_compat::resolve_providers_leniently(properties));
  if (!parsed) {
    return mistake("{}{}: {}", node.settings_file(), node.overrides.empty() ? "" : " with --override",
                   parsed.error().message);
  }
  settle_directory_names(*parsed, files);
  node.config = std::move(*parsed);
  return {};
}

Result<void> configure_node(const Options& options, const std::string& folder, LocalNode& node,
                            const io::FileSystem& files) {
  if (options.has_tiered_storage) node.settings = with_tiered_storage(node.settings, io::join(folder, "bucket"));
  // Nobody starts the node again on a temporary folder.
  constexpr std::string_view without_syncs = "castellan.log.sync.enable=false\n";
  if (options.data_folder.empty() && !node.settings.contains(without_syncs)) node.settings += without_syncs;
  node.overrides = options.overrides;
  TRY_VOID(parse_settings(node, files));
  return check_own_directories(node, files);
}

// The ports of an existing file. The node itself reports a conflict on another interface.
Result<void> reserve_listeners(const LocalNode& node, bool can_change_port, PortReservations& ports) {
  for (const config::Listener& listener : node.config.listeners) {
    if (!is_loopback_host(listener.host) || listener.port == 0 || ports.holds(listener.port)) continue;
    if (const auto reserved = ports.reserve(listener.port); !reserved) {
      return mistake("{}, and {} names it. Stop the program that has the port, or {}", reserved.error().message,
                     node.settings_file(), can_change_port ? "choose another with --port" : "use another folder");
    }
  }
  return {};
}

Result<void> add_web_page(const Options& options, int index, LocalNode& node, PortReservations& ports,
                          const io::FileSystem& files) {
  if (!options.has_web_page) return {};
  TRY(const auto in_file, config::parse_properties(node.settings, node.settings_file()));
  const auto is_http_key = [](const auto& setting) { return setting.first.starts_with("castellan.http."); };
  if (!options.http_port && std::ranges::any_of(in_file, is_http_key)) return {};
  const int wanted = options.http_port.value_or(0) == 0 ? 0 : *options.http_port + index;
  const bool searches = !options.http_port && options.port != 0;
  TRY(const uint16_t port,
      searches ? ports.reserve_from(default_http_port) : reserve_for("--http-port", wanted, ports));
  node.overrides.emplace("castellan.http.address", fmt::format("127.0.0.1:{}", port));
  node.overrides.emplace("castellan.http.page.records.enable", "true");
  // The port still serves the metrics and the health checks.
  TRY_VOID(parse_settings(node, files));
  if (castellan::node::page_access(node.config) == castellan::node::PageAccess::off) return {};
  node.web_page =
      fmt::format("{}://127.0.0.1:{}/", castellan::node::serves_https(node.config) ? "https" : "http", port);
  return {};
}

}  // namespace

int node_count_of(const Options& options, const std::string& folder, const io::FileSystem& files) {
  const bool has_only_cluster =
      files.exists(io::join(folder, "cluster-id")) && !files.exists(io::join(folder, "server.properties"));
  return options.node_count.value_or(has_only_cluster ? cluster_size : 1);
}

Result<void> check_stored_nodes(const Options& options, const std::string& folder, const io::FileSystem& files) {
  TRY(auto nodes, read_nodes(node_count_of(options, folder, files), folder, files));
  for (LocalNode& node : nodes) {
    if (!node.settings.empty()) TRY_VOID(configure_node(options, folder, node, files));
  }
  return {};
}

Result<std::vector<LocalNode>> plan_nodes(const Options& options, const std::string& folder, PortReservations& ports,
                                          const io::FileSystem& files) {
  const bool is_single = node_count_of(options, folder, files) == 1;
  TRY(auto nodes, (is_single ? plan_single_node : plan_three_nodes)(options, folder, ports, files));
  for (LocalNode& node : nodes) {
    TRY_VOID(configure_node(options, folder, node, files));
    TRY_VOID(reserve_listeners(node, is_single, ports));
  }
  for (size_t i = 0; i < nodes.size(); ++i) {
    TRY_VOID(plan_client_access(options, static_cast<int>(i), nodes[i], ports));
    TRY_VOID(parse_settings(nodes[i], files));
  }
  // Last, so that the search for a page's port skips the ports of all listeners.
  for (size_t i = 0; i < nodes.size(); ++i)
    TRY_VOID(add_web_page(options, static_cast<int>(i), nodes[i], ports, files));
  return nodes;
}

Result<std::vector<io::Endpoint>> controllers_of(const LocalNode& node) {
  TRY(auto properties, config::parse_properties(node.settings, node.settings_file()));
  std::vector<io::Endpoint> controllers;
  for (const std::string& entry : config::split_list(properties["controller.quorum.bootstrap.servers"])) {
    if (const auto address = client::parse_endpoint(entry)) controllers.push_back(*address);
  }
  if (controllers.size() == cluster_size) return controllers;
  return mistake("controller.quorum.bootstrap.servers in {} must list the controllers of nodes 1, 2 and 3",
                 node.settings_file());
}

}  // namespace castellan::cli::dev
