// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/dev/options.h"

#include <algorithm>
#include <string_view>

#include "common/base/parse_number.h"
#include "common/base/trimmed.h"
#include "common/base/words.h"
#include "tools/exceptions.h"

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
constexpr ManagedKey managed_keys[] = {{"broker.id", edit_the_file},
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

Result<std::optional<uint16_t>> read_port(const Parsed& parsed, OptionName option) {
  const auto text = parsed.value(option);
  if (!text) return std::optional<uint16_t>();
  const auto port = parse_number<uint16_t>(*text);
  if (port && *port <= first_port_max) return port;
  return mistake("{} is '{}'. Give a port from 1 to {}, or 0 for a free port", std::string_view(option), *text,
                 first_port_max);
}

Result<TopicRequest> read_topic(const std::string& text) {
  const auto parts = words::split(text, ':', 2);
  const auto partitions = parts.size() == 2 ? parse_number<int32_t>(parts[1]).value_or(0) : -1;
  if (parts[0].empty() || (parts.size() == 2 && partitions < 1))
    return mistake("--topic is '{}'. Give NAME or NAME:PARTITIONS, such as orders:6", text);
  return TopicRequest{std::string(parts[0]), partitions};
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

CommandLine dev_command_line() {
  using enum Option::Kind;
  std::vector<Option> options{
      {.name = "--nodes",
       .kind = value,
       .help = "The number of nodes. Three nodes have replication factor 3. Default: 1, or 3 if --data has a cluster.",
       .choices = "1|3"},
      {.name = "--port",
       .kind = value,
       .help = "The port for clients. The controller and the other nodes use the following ports. 0 selects free "
               "ports. Default: 9092, or the port of the previous run in --data."},
      {.name = "--http-port",
       .kind = value,
       .help = "The port of the first node's web page and metrics, 0 for a free port, or off. Default: the first free "
               "port from 8080, or any free port with --port 0."},
      {.name = "--data",
       .kind = value,
       .help = "The folder for the data, which is kept. Default: a temporary folder, which is deleted at the end."},
      {.name = "--topic",
       .kind = repeated,
       .help = "Creates a topic unless it exists: NAME, or NAME:PARTITIONS. May be repeated."},
      {.name = "--override",
       .kind = repeated,
       .help = "A server setting for this run, as KEY=VALUE. Applies to every node. May be repeated."},
      {.name = "--tiered", .help = "Enables tiered storage, with a directory in the data folder as the store."},
      {.name = "--json",
       .help = "Prints one line of JSON with the addresses when clients can produce and join groups. Prints nothing "
               "else to standard output."},
      {.name = "--stop-on-eof",
       .help = "Stops when standard input is closed, so that the nodes end with the program that started them."},
      {.name = "--timeout",
       .kind = value,
       .help = "How long to wait until the cluster is ready: seconds, or a time such as 2m. Default: 60.",
       .type = Option::Type::seconds}};
  return {"castellan dev",
          "Formats and runs a node or a cluster for development and tests, until Ctrl-C or SIGTERM. It needs no "
          "configuration file. The nodes and their web pages listen on the loopback interface only.",
          {{.options = std::move(options)}}};
}

Result<Options> read_options(const Parsed& parsed) {
  Options options;
  if (parsed.has("--nodes")) options.node_count = static_cast<int>(parsed.number("--nodes", 1));
  TRY(options.port, read_port(parsed, "--port"));
  options.has_web_page = parsed.value("--http-port") != "off";
  if (options.has_web_page) {
    TRY(options.http_port, read_port(parsed, "--http-port"));
  }
  options.data_folder = parsed.value("--data").value_or("");
  if (parsed.has("--data") && options.data_folder.empty())
    return mistake("--data is empty. Name a folder, or omit the option for a temporary folder");
  for (const std::string& text : parsed.values("--topic")) {
    TRY(TopicRequest topic, read_topic(text));
    if (std::ranges::count(options.topics, topic.name, &TopicRequest::name) > 0)
      return mistake("--topic names {} twice. Give each topic once", topic.name);
    options.topics.push_back(std::move(topic));
  }
  for (const std::string& text : parsed.values("--override")) TRY_VOID(add_override(text, options.overrides));
  options.has_tiered_storage = parsed.has("--tiered");
  options.prints_json = parsed.has("--json");
  options.stops_on_eof = parsed.has("--stop-on-eof");
  options.timeout = std::chrono::seconds(parsed.number("--timeout", options.timeout.count()));
  if (options.timeout.count() < 1) return mistake("--timeout is {}. Give at least 1s", options.timeout.count());
  return options;
}

}  // namespace castellan::cli::dev
