// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/admin_connection.h"

#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cstdio>

#include "common/base/parse_number.h"
#include "common/base/trimmed.h"
#include "tools/exceptions.h"
#include "tools/input_file.h"
#include "tools/terminal.h"
#include "client/endpoint.h"
#include "client/security.h"
#include "common/config/table.h"
#include "auth/java_compat/providers.h"

namespace castellan::cli {
namespace {

Result<std::vector<io::Endpoint>> addresses_of(std::string_view option, std::string_view text) {
  std::vector<io::Endpoint> addresses;
  for (const auto& entry : config::split_list(text)) {
    if (entry.empty()) continue;
    const auto address = client::parse_endpoint(entry);
    if (!address) return fail(ErrorCode::INVALID_CONFIG, "{}: {} is no address of the form host:port", option, entry);
    addresses.push_back(*address);
  }
  if (addresses.empty()) return fail(ErrorCode::INVALID_CONFIG, "{} names no address", option);
  return addresses;
}

// What --command-config says of the connection: how it is secured, and how long to try.
Result<void> configure(client::ClusterOptions& options, const config::ConfigMap& given) {
  TRY(options.make_transport, client::transport_of(given));
  TRY(const auto properties, java_compat::resolve_providers(given));
  for (const auto& [key, time] : {std::pair("default.api.timeout.ms", &options.timeout), std::pair("request.timeout.ms", &options.one_attempt)}) {
    const auto found = properties.find(key);
    if (found == properties.end()) continue;
    const auto milliseconds = parse_number<int32_t>(trimmed(found->second));
    if (!milliseconds || *milliseconds < 0) return fail(ErrorCode::INVALID_CONFIG, "{}={} is no number of milliseconds", key, found->second);
    *time = std::chrono::milliseconds(*milliseconds);
  }
  if (!properties.contains("default.api.timeout.ms")) options.timeout = std::max(options.timeout, options.one_attempt);
  if (const auto id = properties.find("client.id"); id != properties.end()) options.client_id = id->second;
  return {};
}

}  // namespace

const std::vector<Option>& connection_options() {
  static const std::vector<Option> options{
      {.name = "--bootstrap-server", .value = "BOOTSTRAP_SERVER", .exclusive_group = 1, .help = "A comma-separated list of host:port pairs of brokers."},
      {.name = "--bootstrap-controller", .value = "BOOTSTRAP_CONTROLLER", .exclusive_group = 1, .help = "A comma-separated list of host:port pairs of controllers."},
      {.name = "--command-config", .value = "COMMAND_CONFIG", .help = "A file with client properties."}};
  return options;
}

std::vector<Option> with_connection(std::vector<Option> options) {
  options.insert(options.end(), connection_options().begin(), connection_options().end());
  return options;
}


// Not through io::FileSystem, which knows no pipes: scripts say /dev/stdin and <(...).
Result<std::string> read_text_file(const std::string& path) {
  constexpr size_t bytes_max = size_t{256} << 20;
  const std::unique_ptr<FILE, int (*)(FILE*)> file(std::fopen(path.c_str(), "re"), std::fclose);
  std::string text;
  std::array<char, 65536> piece;
  while (file && !std::feof(file.get()) && !std::ferror(file.get())) {
    text.append(piece.data(), std::fread(piece.data(), 1, piece.size(), file.get()));
    if (text.size() > bytes_max) return mistake("Unable to read file {}: it has more than {} bytes", path, bytes_max);
  }
  if (!file || std::ferror(file.get())) return mistake("Unable to read file {}: {}", path, std::strerror(errno));
  if (text.starts_with("\xff\xfe") || text.starts_with("\xfe\xff")) return mistake("Unable to read file {}: it is UTF-16; save it as UTF-8", path);
  if (text.starts_with("\xef\xbb\xbf")) text.erase(0, 3);
  return text;
}

Result<config::ConfigMap> read_properties_file(const std::string& path) {
  TRY(const std::string text, read_text_file(path));
  auto properties = config::parse_properties(text, path);
  if (!properties) return mistake("{}", properties.error().message);
  return properties;
}

Result<client::ClusterOptions> cluster_options(std::string_view option, std::string_view addresses, const config::ConfigMap& properties, std::string client_id,
                                               bool warns_of_closes) {
  client::ClusterOptions options{.controllers = option == "--bootstrap-controller", .client_id = std::move(client_id)};
  TRY(options.bootstrap, addresses_of(option, addresses));
  TRY_VOID(configure(options, properties));
  options.waiting = [warns_of_closes, progress = std::make_shared<Progress>(), closed = std::make_shared<std::atomic<int>>()](const Error& why, client::Deadline end) {
    const std::string text = fmt::format("Trying for {} s more: {}", end.left().count() / 1000, why.message);
    progress->show(text);
    // A node that stops closes one connection. A listener with another security protocol closes each one.
    constexpr int closed_before_warning = 5;
    if (end.left() < std::chrono::seconds(10)) return;  // the error follows soon
    if (why.cause == Cause::connection_closed && ++*closed == closed_before_warning && warns_of_closes && !::isatty(STDERR_FILENO))
      std::fputs((text + "\n").c_str(), stderr);
  };
  return options;
}

Result<AdminConnection> read_connection(const Parsed& parsed, std::string client_id, const io::FileSystem& files) {
  AdminConnection connection;
  if (const auto file = parsed.find("command-config")) {
    if (!files.exists(*file)) return fail(ErrorCode::INVALID_CONFIG, "Properties file {} does not exist.", *file);
    TRY(connection.properties, read_properties(*file, files));
  }
  const auto option = parsed.has("bootstrap-controller") ? FlagName("bootstrap-controller") : FlagName("bootstrap-server");
  TRY(connection.options, cluster_options(fmt::format("--{}", option), *parsed.find(option), connection.properties.value_or(config::ConfigMap()), std::move(client_id),
                                          parsed.reporter->is_native()));
  return connection;
}

}  // namespace castellan::cli
