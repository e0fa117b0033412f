// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// All pods of a StatefulSet share one template. Its placeholders stand for what differs between them.

#include <cctype>

#include "auth/java_compat/providers.h"
#include "auth/tls/context.h"
#include "common/base/parse_number.h"
#include "tools/input_file.h"
#include "tools/pod/commands.h"
#include "tools/pod/kubernetes.h"

namespace castellan::cli::pod {
namespace {

void replace_all(std::string& text, std::string_view placeholder, std::string_view value) {
  for (size_t at = text.find(placeholder); at != std::string::npos; at = text.find(placeholder, at + value.size()))
    text.replace(at, placeholder.size(), value);
}

std::string wait_for_value(const std::function<Result<std::string>()>& read, Environment& environment) {
  for (Retry retry(environment);;) {
    auto value = read();
    if (value) return std::move(*value);
    retry.pause(value.error().message);
  }
}

// The subject of the nodes' certificate, as a regular expression for ssl.principal.mapping.rules in a properties file.
Result<std::string> node_subject_pattern(const std::string& text) {
  TRY(auto properties, config::parse_properties(text, "the template"));
  TRY(auto resolved, java_compat::resolve_providers(std::move(properties)));
  TRY(const auto settings, config::SecuritySettings::of(std::move(resolved)));
  TRY(const auto context, tls::Context::load(settings, {.connects = true}));
  const std::string subject = context->keys.empty() ? "" : tls::subject_of(context->keys.front().chain.front().get());
  if (subject.empty()) {
    return fail(ErrorCode::INVALID_CONFIG,
                "The certificate has no subject, and the nodes recognize each other by it. Give it a commonName");
  }
  std::string pattern;
  for (const char c : subject) {
    const auto byte = static_cast<unsigned char>(c);
    pattern += byte >= 0x80 || std::isalnum(byte) != 0 ? std::string(1, c) : fmt::format("\\\\x{:02x}", byte);
  }
  return pattern;
}

Result<std::string> fill_template(std::string text, const Parsed& parsed, Environment& environment) {
  const std::string pod = *parsed.find("pod-name");
  const auto ordinal = parse_number<uint16_t>(pod.substr(pod.rfind('-') + 1));
  if (!ordinal)
    return fail(ErrorCode::INVALID_CONFIG, "--pod-name {} does not end with the ordinal of a StatefulSet", pod);
  if (text.contains("@RACK@")) {
    if (!parsed.has("rack-label") || !parsed.has("node-name"))
      return fail(ErrorCode::INVALID_CONFIG, "@RACK@ needs --rack-label and --node-name");
    const auto read = [&] { return read_node_label(*parsed.find("node-name"), *parsed.find("rack-label")); };
    replace_all(text, "@RACK@", wait_for_value(read, environment));
  }
  if (text.contains("@EXTERNAL_HOST@")) {
    std::string host = parsed.find("external-host").value_or("");
    if (host.empty()) host = wait_for_value([&] { return read_load_balancer_host(pod + "-external"); }, environment);
    replace_all(text, "@EXTERNAL_HOST@", config::is_ipv6(host) ? fmt::format("[{}]", host) : host);
  }
  replace_all(text, "@POD_NAME@", pod);
  replace_all(text, "@ORDINAL@", std::to_string(*ordinal));
  replace_all(text, "@NODE_ID@", std::to_string(parsed.integer("first-node-id", 0) + *ordinal));
  replace_all(text, "@NODE_PORT@", std::to_string(parsed.integer("first-node-port", 0) + *ordinal));
  if (text.contains("@NODE_SUBJECT@")) {
    TRY(const std::string pattern, node_subject_pattern(text));
    replace_all(text, "@NODE_SUBJECT@", pattern);
  }
  return text;
}

}  // namespace

Result<config::ServerConfig> write_config(const Parsed& parsed, Environment& environment) {
  const std::string output = *parsed.find("output");
  TRY(std::string text, read_input(*parsed.find("template"), environment.files));
  TRY(text, fill_template(std::move(text), parsed, environment));
  TRY_VOID(environment.files.replace_file(output, as_bytes(text)));
  TRY(auto properties, config::parse_properties(text, output));
  TRY(const auto resolved, java_compat::resolve_providers(std::move(properties)));
  return config::ServerConfig::parse(resolved);
}

}  // namespace castellan::cli::pod
