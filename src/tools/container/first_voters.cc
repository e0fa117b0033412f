// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/container/first_voters.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <set>
#include <sstream>

#include "common/base/words.h"
#include "common/config/addresses.h"
#include "common/config/table.h"
#include "tools/container/bitnami.h"
#include "tools/container/variables.h"
#include "tools/doctor/hosts.h"

namespace castellan::cli {
namespace {

constexpr std::string_view how_to_join =
    "To join a running quorum, set CASTELLAN_FORMAT_OPTIONS=--no-initial-controllers";

struct OwnAddresses {
  std::set<std::string> hosts{"localhost", ""};  // in lower case
  std::string host_name;                         // without its domain
  std::set<uint16_t> controller_ports;
  bool names_controller_host = false;
};

std::string without_domain(std::string_view host) { return words::lower_case(host.substr(0, host.find('.'))); }

OwnAddresses own_addresses(const config::ConfigMap& settings) {
  OwnAddresses own;
  std::array<char, 256> name{};
  if (::gethostname(name.data(), name.size() - 1) == 0) own.host_name = without_domain(name.data());
  const auto controller_names = config::split_list(words::lower_case(text_at(settings, "controller.listener.names")));
  for (const char* key : {"listeners", "advertised.listeners"}) {
    for (const std::string& entry : config::split_list(text_at(settings, key))) {
      const auto listener = config::parse_listener_text(entry);
      if (!listener) continue;  // the storage tool reports it
      own.hosts.insert(words::lower_case(listener->host));
      if (std::ranges::count(controller_names, words::lower_case(listener->name)) == 0) continue;
      own.controller_ports.insert(listener->port);
      own.names_controller_host |= !listener->host.empty() && listener->host != "0.0.0.0" && listener->host != "::";
    }
  }
  return own;
}

enum class Listed : uint8_t { yes, no, unknown };

// Whether one of the bootstrap servers is this node.
Listed find_own_address(const std::vector<config::HostPort>& servers, const OwnAddresses& own) {
  if (own.controller_ports.empty()) return Listed::unknown;
  std::vector<std::string> hosts;
  for (const config::HostPort& server : servers) {
    if (!own.controller_ports.contains(server.port)) continue;
    if (own.hosts.contains(words::lower_case(server.host)) || without_domain(server.host) == own.host_name)
      return Listed::yes;
    hosts.push_back(server.host);
  }
  Listed listed = Listed::no;
  // The name of a compose service is in no setting, and is not the container's host name.
  for (const std::string& host : hosts) {
    const auto facts = doctor::look_up_host(host);
    if (facts && (facts->is_local || facts->is_loopback)) return Listed::yes;
    if (!facts && !own.names_controller_host) listed = Listed::unknown;
  }
  return listed;
}

Result<void> start_own_quorum(ContainerPlan& plan) {
  const std::string_view text = text_at(plan.settings, "controller.quorum.bootstrap.servers");
  const auto servers = config::parse_bootstrap_servers(config::split_list(text));
  const bool is_default = plan.has_default_bootstrap_server && text == bitnami::default_bootstrap_server;
  if (servers && !servers->empty() && !is_default) {
    const Listed listed = find_own_address(*servers, own_addresses(plan.settings));
    if (listed == Listed::no) {
      return fail(ErrorCode::INVALID_CONFIG,
                  "this controller is none of its bootstrap servers, {}, so it would start a second quorum. {}. If it "
                  "is the first controller of a new cluster, set CASTELLAN_FORMAT_OPTIONS=--standalone",
                  text, how_to_join);
    }
    if (listed == Listed::unknown || servers->size() > 1) {
      plan.warnings.push_back(fmt::format(
          "this controller starts a quorum of its own, although its bootstrap servers, {}, may include another node. "
          "To form one quorum, give all controllers KAFKA_INITIAL_CONTROLLERS. {}",
          text, how_to_join));
    }
  }
  plan.format_options.emplace_back("--standalone");
  return {};
}

// The metadata directory comes first.
std::vector<std::string> node_directories(const config::ConfigMap& settings) {
  auto directories = config::split_list(text_at(settings, "log.dirs"));
  if (directories.empty()) directories = config::split_list(text_at(settings, "log.dir"));
  if (directories.empty()) directories.emplace_back("/tmp/kafka-logs");
  if (const auto metadata = text_at(settings, "metadata.log.dir"); !metadata.empty())
    directories.emplace(directories.begin(), metadata);
  return directories;
}

bool chooses_voters(std::string_view word) {
  return word == "-s" || word == "-N" || word.starts_with("-I") || word == "--standalone" ||
         word.contains("initial-controllers") || word.starts_with("--controller-quorum-voters");
}

}  // namespace

std::vector<std::string> given_format_options(const config::ConfigMap& variables) {
  std::vector<std::string> options;
  for (const char* name : {"CASTELLAN_FORMAT_OPTIONS", "STORAGE_FORMAT_ARGS"}) {
    std::istringstream text{std::string(text_at(variables, name))};
    for (std::string word; text >> word;) options.push_back(word);
  }
  return options;
}

Result<void> choose_first_voters(ContainerPlan& plan, const config::ConfigMap& variables, const io::FileSystem& files) {
  if (!text_at(plan.settings, "process.roles").contains("controller") ||
      !text_at(plan.settings, "controller.quorum.voters").empty() ||
      std::ranges::any_of(given_format_options(variables), chooses_voters) ||
      std::ranges::any_of(plan.format_options, chooses_voters))
    return {};
  // With this variable cp-kafka formats a controller that joins a running quorum.
  if (words::lower_case(text_at(variables, "IS_DYNAMIC_QUORUM")) == "true") {
    plan.format_options.emplace_back("--no-initial-controllers");
    return {};
  }
  if (!plan.is_bitnami) return {};
  if (plan.kraft_version == "0") {
    return fail(ErrorCode::INVALID_CONFIG,
                "KAFKA_KRAFT_VERSION=0 asks for a static quorum, which needs its voters. Set "
                "KAFKA_CFG_CONTROLLER_QUORUM_VOTERS, or remove KAFKA_KRAFT_VERSION");
  }
  const std::vector<std::string> directories = node_directories(plan.settings);
  const auto formatted = std::ranges::find_if(
      directories, [&](const std::string& directory) { return files.exists(io::join(directory, "meta.properties")); });
  if (formatted == directories.end()) return start_own_quorum(plan);
  if (formatted != directories.begin()) {
    return fail(ErrorCode::INVALID_CONFIG,
                "{} is formatted, but the metadata directory {} is not, and a new quorum would not know this node's "
                "data. Mount the volume that has the metadata, or correct metadata.log.dir. {}",
                *formatted, directories.front(), how_to_join);
  }
  // The metadata directory has the voters. The storage tool needs an option also if it formats only a new log
  // directory.
  plan.format_options.emplace_back("--no-initial-controllers");
  return {};
}

}  // namespace castellan::cli
