// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/dev/client_access.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/stat.h>

#include <algorithm>
#include <vector>

#include "common/base/address_text.h"
#include "common/base/words.h"
#include "tools/dev/certificates.h"
#include "tools/exceptions.h"
#include "tools/input_file.h"

namespace castellan::cli::dev {
namespace {

using Listeners = std::vector<config::Listener>;
using config::SecurityProtocol;

constexpr uint16_t default_container_port = 29092;
constexpr const char* client_mechanism = "SCRAM-SHA-512";
constexpr std::string_view scram_module = "org.apache.kafka.common.security.scram.ScramLoginModule required";

SecurityProtocol protocol_of(const Options& options) {
  using enum SecurityProtocol;
  if (options.users.empty()) return options.has_tls ? SSL : PLAINTEXT;
  return options.has_tls ? SASL_SSL : SASL_PLAINTEXT;
}

std::string key_store_file(const LocalNode& node) { return io::join(node.folder, "keystore.pem"); }

std::string listeners_text(const Listeners& listeners) {
  std::vector<std::string> entries;
  for (const config::Listener& one : listeners)
    entries.push_back(fmt::format("{}://{}", one.name, address_text(one.host, one.port)));
  return fmt::format("{}", fmt::join(entries, ","));
}

// The listeners of a node while they are changed.
struct ListenerPlan {
  Listeners bound;
  Listeners advertised;
};

Result<void> add_client_listener(const Options& options, LocalNode& node, ListenerPlan& plan, PortReservations& ports) {
  const auto bound = std::ranges::find(plan.bound, "PLAINTEXT", &config::Listener::name);
  const auto advertised = std::ranges::find(plan.advertised, "PLAINTEXT", &config::Listener::name);
  if (bound == plan.bound.end() || advertised == plan.advertised.end() ||
      bound->protocol != SecurityProtocol::PLAINTEXT || !is_loopback_host(bound->host)) {
    return mistake(
        "--user and --tls need the listener PLAINTEXT on localhost, and the listeners in {} were edited. Restore "
        "them, or use another folder",
        node.settings_file());
  }
  TRY(const uint16_t port, ports.reserve(0));
  const config::Listener internal{"PLAINTEXT", "127.0.0.1", port};
  node.secured_address = {bound->host, bound->port};
  bound->name = advertised->name = "CLIENT";
  bound->protocol = protocol_of(options);
  plan.bound.push_back(internal);
  plan.advertised.push_back(internal);
  return {};
}

Result<void> add_container_listener(const Options& options, int index, LocalNode& node, ListenerPlan& plan,
                                    PortReservations& ports) {
  const ContainerAddress& container = *options.container;
  const int first = container.port.value_or(options.port == 0 ? 0 : default_container_port);
  const std::string interface = is_ipv4_address(container.host) ? container.host : "0.0.0.0";
  const auto port = ports.reserve(static_cast<uint16_t>(first == 0 ? 0 : first + index), interface);
  if (!port) {
    return mistake("--container-host: {}. Give a name or an address of this machine, and a free port, as HOST:PORT",
                   port.error().message);
  }
  plan.bound.push_back({"CONTAINER", interface, *port, protocol_of(options)});
  plan.advertised.push_back({"CONTAINER", container.host, *port});
  node.container_address = address_text(container.host, *port);
  return {};
}

// With the listener's prefix, so that other listeners of an edited file keep their settings.
void add_security_settings(const Options& options, std::string_view listener, LocalNode& node) {
  const std::string prefix = fmt::format("listener.name.{}.", words::lower_case(listener));
  if (options.has_tls) {
    node.overrides.emplace(prefix + "ssl.keystore.type", "PEM");
    node.overrides.emplace(prefix + "ssl.keystore.location", key_store_file(node));
  }
  if (options.users.empty()) return;
  node.overrides.emplace(prefix + "sasl.enabled.mechanisms", "SCRAM-SHA-256,SCRAM-SHA-512");
  for (const char* mechanism : {"scram-sha-256", "scram-sha-512"})
    node.overrides.emplace(fmt::format("{}{}.sasl.jaas.config", prefix, mechanism), fmt::format("{};", scram_module));
}

// Each client must log in, so only the nodes' own loopback listeners are anonymous.
Result<void> add_authorizer(const Options& options, LocalNode& node) {
  TRY(auto in_file, config::parse_properties(node.settings, node.settings_file()));
  const std::string others = node.overrides.emplace("super.users", in_file["super.users"]).first->second;
  node.overrides["super.users"] =
      fmt::format("User:ANONYMOUS;User:{}{}{}", options.users.front().name, others.empty() ? "" : ";", others);
  node.overrides.emplace("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
  return {};
}

// Only its owner may read the file. The process has one thread, so the umask affects nothing else.
Result<void> write_secret(const std::string& path, std::string_view text, io::FileSystem& files) {
  TRY_VOID(files.remove(path + ".tmp"));
  const mode_t former = ::umask(S_IRWXG | S_IRWXO);
  auto written = files.replace_file(path, as_bytes(text));
  ::umask(former);
  return written;
}

// The certificate is written last, so a key without one belongs to an interrupted start, and no client trusts it.
Result<Credential> stored_authority(const std::string& key_file, const std::string& certificate_file,
                                    io::FileSystem& files) {
  if (files.exists(certificate_file)) {
    TRY(std::string key, read_input(key_file, files));
    TRY(std::string certificate, read_input(certificate_file, files));
    return Credential{std::move(key), std::move(certificate)};
  }
  TRY(Credential authority, create_authority());
  TRY_VOID(write_secret(key_file, authority.key, files));
  TRY_VOID(files.replace_file(certificate_file, as_bytes(authority.certificate)));
  ::chmod(certificate_file.c_str(), 0644);  // A client may run in a container, as another user.
  return authority;
}

Result<void> write_certificates(const Options& options, LocalCluster& cluster, io::FileSystem& files) {
  cluster.authority_file = io::join(cluster.folder, "ca.pem");
  std::vector<std::string> hosts{"localhost", "127.0.0.1", "::1"};
  if (options.container) hosts.push_back(options.container->host);
  const auto authority = stored_authority(io::join(cluster.folder, "ca-key.pem"), cluster.authority_file, files);
  const auto issued = authority ? issue_certificate(*authority, hosts) : authority;
  if (!issued) return mistake("{}. For a new authority, delete {}", issued.error().message, cluster.authority_file);
  for (const LocalNode& node : cluster.nodes)
    TRY_VOID(write_secret(key_store_file(node), issued->key + issued->certificate, files));
  return {};
}

std::string jaas_string(std::string_view text) {
  std::string quoted = "\"";
  for (const char letter : text) {
    if (letter == '"' || letter == '\\') quoted += '\\';
    quoted += letter;
  }
  return quoted + '"';
}

}  // namespace

Result<void> plan_client_access(const Options& options, int index, LocalNode& node, PortReservations& ports) {
  if (!options.is_secured() && !options.container) return {};
  ListenerPlan plan{node.config.listeners, node.config.advertised_broker_listeners};
  std::ranges::copy(node.config.advertised_controller_listeners, std::back_inserter(plan.advertised));
  if (options.is_secured()) {
    TRY_VOID(add_client_listener(options, node, plan, ports));
    add_security_settings(options, "CLIENT", node);
  }
  if (options.container) {
    TRY_VOID(add_container_listener(options, index, node, plan, ports));
    add_security_settings(options, "CONTAINER", node);
  }
  auto protocols = node.config.protocol_of_listener;
  for (const config::Listener& listener : plan.bound) protocols[listener.name] = listener.protocol;
  std::vector<std::string> pairs;
  pairs.reserve(protocols.size());
  for (const auto& [name, protocol] : protocols)
    pairs.push_back(fmt::format("{}:{}", name, config::security_protocol_name(protocol)));
  node.overrides["listeners"] = listeners_text(plan.bound);
  node.overrides["advertised.listeners"] = listeners_text(plan.advertised);
  node.overrides["listener.security.protocol.map"] = fmt::format("{}", fmt::join(pairs, ","));
  return options.has_acls ? add_authorizer(options, node) : Result<void>();
}

Result<void> write_client_access(const Options& options, LocalCluster& cluster, io::FileSystem& files) {
  if (!options.is_secured()) return {};
  if (options.has_tls) TRY_VOID(write_certificates(options, cluster, files));
  std::string text;
  for (const auto& [key, value] : java_client_settings(options, cluster, options.first_user()))
    text += config::format_property(key, value);
  cluster.client_file = io::join(cluster.folder, "client.properties");
  return write_secret(cluster.client_file, text, files);
}

config::ConfigMap java_client_settings(const Options& options, const LocalCluster& cluster, const User* user) {
  config::ConfigMap settings;
  if (options.is_secured()) settings["security.protocol"] = config::security_protocol_name(protocol_of(options));
  if (options.has_tls)
    settings.insert({{"ssl.truststore.type", "PEM"}, {"ssl.truststore.location", cluster.authority_file}});
  if (!user) return settings;
  settings["sasl.mechanism"] = client_mechanism;
  settings["sasl.jaas.config"] =
      fmt::format("{} username={} password={};", scram_module, jaas_string(user->name), jaas_string(user->password));
  return settings;
}

config::ConfigMap librdkafka_settings(const Options& options, const LocalCluster& cluster, const User* user) {
  config::ConfigMap settings;
  if (options.is_secured()) settings["security.protocol"] = config::security_protocol_name(protocol_of(options));
  if (options.has_tls) settings["ssl.ca.location"] = cluster.authority_file;
  if (!user) return settings;
  settings["sasl.mechanism"] = client_mechanism;
  settings["sasl.username"] = user->name;
  settings["sasl.password"] = user->password;
  return settings;
}

}  // namespace castellan::cli::dev
