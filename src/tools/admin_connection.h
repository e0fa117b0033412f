// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What the tools for a running cluster have in common: the options that say where it is, the properties file that says more of the connection
// (--command-config), and the error codes of its answers.
//
//   TRY(const AdminConnection connection, read_connection(parsed, "kafka-features", environment.files));
//   client::Cluster cluster(connection.options);

#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "tools/arguments/parsed.h"
#include "client/cluster.h"
#include "client/error_texts.h"
#include "common/config/properties.h"
#include "tools/environment.h"

namespace castellan::cli {

// --bootstrap-server, --bootstrap-controller, --command-config.
const std::vector<Option>& connection_options();
// A command's own options and these.
std::vector<Option> with_connection(std::vector<Option> options);

struct AdminConnection {
  client::ClusterOptions options;
  std::optional<config::ConfigMap> properties;  // of --command-config
};

// Of a file that an option names. Errors are mistakes (tools/exceptions.h) that name it.
Result<std::string> read_text_file(const std::string& path);
Result<config::ConfigMap> read_properties_file(const std::string& path);

// Of "host:port,..." and a Java client's properties: security, timeouts, client.id. `option` is named in errors.
// What is waited for shows as a Progress (tools/terminal.h) for as long as the options live. Apache Kafka's scripts do not warn of closed connections.
Result<client::ClusterOptions> cluster_options(std::string_view option, std::string_view addresses, const config::ConfigMap& properties, std::string client_id,
                                               bool warns_of_closes = true);

// One of the two --bootstrap options is given. Errors name the option, the file or the key.
Result<AdminConnection> read_connection(const Parsed& parsed, std::string client_id, const io::FileSystem& files);

template <class Response>
ErrorCode top_error(const Response& response) {
  return static_cast<ErrorCode>(response.error_code);
}

template <class Response>
Result<void> succeeded(const Response& response) {
  const auto error = static_cast<ErrorCode>(response.error_code);
  if (error == ErrorCode::NONE) return {};
  return fail(error, "{}: {} ({})", client::exception_class(error), response.error_message.value_or(std::string(client::usual_text(error))), error_name(error));
}

}  // namespace castellan::cli
