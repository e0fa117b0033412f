// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The errors and warnings of a server.properties, with their kinds as data. The doctor chooses its remedy by the kind.
// Other callers use ServerConfig::parse. Pure.

#pragma once

#include <concepts>

#include "common/config/server_config.h"

namespace castellan::config {

enum class Rule : uint8_t {
  other,
  listener_syntax,
  listener_has_protocol,
  distinct_listener_names,
  distinct_listener_ports,
  advertised_host_is_routable,
  advertised_listener_is_bound,
  inter_broker_listener_is_advertised,
  inter_broker_listener_has_protocol,
  listener_references,
  controller_listeners,
  broker_is_no_voter,
  controller_is_voter,
  quorum_is_named,
};

struct Violation : Error {
  // It is implicit, so that TRY passes on a plain Error.
  Violation(Error error, Rule violated = Rule::other) : Error(std::move(error)), rule(violated) {}

  Rule rule;
};

template <class T = void>
using Checked = std::expected<T, Violation>;

template <class... Args>
std::unexpected<Violation> violates(Rule rule, fmt::format_string<Args...> format, Args&&... args) {
  return std::unexpected(
      Violation({ErrorCode::INVALID_CONFIG, fmt::format(format, std::forward<Args>(args)...)}, rule));
}

struct Warning {
  enum class Kind : uint8_t { other, unknown_key, ignored_class, short_session };

  Kind kind = Kind::other;
  std::string text;
};

Checked<ServerConfig> parse_server_config(const ConfigMap& input);
// Warns of keys that are unknown, deprecated, given to the wrong role, or doubtful together. `server` is from `input`.
std::vector<Warning> warnings_about(const ServerConfig& server, const ConfigMap& input);

}  // namespace castellan::config

namespace castellan {

// TRY calls this overload, which keeps the rule.
std::unexpected<config::Violation> unexpected(std::same_as<config::Violation> auto violation) {
  return std::unexpected(std::move(violation));
}

}  // namespace castellan
