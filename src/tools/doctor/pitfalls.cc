// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Lines and values with which a node starts, and which are seldom what was meant.

#include <filesystem>

#include "common/base/trimmed.h"
#include "common/base/words.h"
#include "common/config/http_address.h"
#include "common/config/loggable_key.h"
#include "server/node/security/http_security.h"
#include "tools/doctor/checks.h"

namespace castellan::cli::doctor {
namespace {

void check_repeated_keys(const std::string& file, std::string_view text, Report& report) {
  std::map<std::string, std::pair<size_t, std::string>> earlier;  // the line and the value of each key
  std::string setting;
  size_t number = 0;
  size_t first_number = 0;
  for (std::string_view line : words::split(text, '\n')) {
    ++number;
    if (line.ends_with('\r')) line.remove_suffix(1);
    const std::string_view bare = trimmed(line, " \t\f");
    if (setting.empty() && (bare.starts_with('#') || bare.starts_with('!'))) continue;
    if (setting.empty()) first_number = number;
    setting.append(line).push_back('\n');
    const size_t backslashes = line.size() - (line.find_last_not_of('\\') + 1);
    if (backslashes % 2 == 1) continue;
    const auto parsed = config::parse_properties(std::exchange(setting, {}), file);
    for (const auto& [key, value] : parsed.value_or(config::ConfigMap())) {
      const auto before = std::exchange(earlier[key], {first_number, value});
      if (before.first == 0 || before.second == value) continue;
      report.warning("repeated-key",
                     fmt::format("{}: {} is set twice, with different values. Line {} overrides line {}", file,
                                 config::loggable_key(key), first_number, before.first),
                     "Keep only the line that you mean");
    }
  }
}

// OpenSSL and keytool print a name with spaces between its parts, but the principal of a certificate has none.
void check_distinguished_name(const std::string& file, std::string_view principal, Report& report) {
  if (!principal.contains('=')) return;
  std::string compact;
  bool follows_separator = false;
  for (const char character : principal) {
    if (character == ' ' && follows_separator) continue;
    const bool is_escaped = compact.ends_with('\\');
    const bool ends_type = character == ':' && !compact.contains(':');
    follows_separator = !is_escaped && (character == ',' || character == '=' || ends_type);
    while (follows_separator && compact.ends_with(' ') && !compact.ends_with("\\ ")) compact.pop_back();
    compact += character;
  }
  if (compact == principal) return;
  report.warning(
      "doubtful-setting",
      fmt::format("{}: super.users has {}, which matches no certificate because of its spaces", file, principal),
      fmt::format("Write {}", compact));
}

// A distinguished name has commas too.
void check_super_users(const Subject& subject, Report& report) {
  for (const std::string_view user : words::split(subject.config.given_text("super.users"), ';')) {
    const auto parts = words::split(user, ',');
    const auto is_principal = [](std::string_view part) { return trimmed(part, " ").starts_with("User:"); };
    if (std::ranges::count_if(parts, is_principal) < 2) {
      check_distinguished_name(subject.file, trimmed(user, " \t"), report);
      continue;
    }
    report.warning("doubtful-setting",
                   fmt::format("{}: super.users has {} as one principal, because a comma does not separate principals",
                               subject.file, user),
                   "Separate the principals with semicolons");
  }
}

void check_record_view(const Subject& subject, Report& report) {
  if (!subject.config.is_broker || !subject.config.values.boolean("castellan.http.page.records.enable")) return;
  const auto address = config::http_address(subject.config.values);
  const bool has_address = address && *address;
  if (has_address && node::page_access(subject.config) != node::PageAccess::off) return;
  report.warning(
      "shadowed-setting",
      fmt::format("{}: castellan.http.page.records.enable has no effect, because the web page is off", subject.file),
      fmt::format("Remove it, or set {}. Anyone who can connect to the page can then read every topic",
                  has_address ? "castellan.http.page.enable=true" : "castellan.http.address"));
}

// A size in the file turns off Linux's tuning, which would go up to 4 MiB.
void check_socket_buffers(const Subject& subject, Report& report) {
  if (!subject.config.is_broker) return;
  constexpr int64_t min_buffer_bytes = 1 << 20;
  const auto check = [&](config::IntegerKey key) {
    const std::string name(key);
    const int64_t bytes = subject.config.values.integer(key);
    if (!subject.config.given.contains(name) || bytes <= 0 || bytes >= min_buffer_bytes) return;
    report.warning("socket-buffer",
                   fmt::format("{}: {} is {}. A connection then moves only about that many bytes per round trip, "
                               "which slows distant clients and followers",
                               subject.file, name, bytes),
                   "Remove the setting or set it to -1, so that Linux sizes the buffer");
  };
  check("socket.send.buffer.bytes");
  check("socket.receive.buffer.bytes");
}

void check_published_password(const Subject& subject, Report& report) {
  for (const auto& [key, value] : subject.config.given) {
    if (!key.ends_with("sasl.jaas.config") || !value.contains("=\"bitnami\"")) continue;
    return report.warning(
        "default-password", fmt::format("{} has the published password of bitnami/kafka", key),
        "Choose another. The image starts only if KAFKA_CLIENT_PASSWORDS, KAFKA_INTER_BROKER_PASSWORD "
        "and KAFKA_CONTROLLER_PASSWORD are set for the listeners that use them");
  }
}

void check_metrics_access(const Subject& subject, Report& report) {
  const auto address = config::http_address(subject.config.values).value_or(std::nullopt);
  const bool is_local =
      !address || address->host == "localhost" || address->host.starts_with("127.") || address->host == "::1";
  if (is_local || node::metrics_access(subject.config) != node::MetricsAccess::totals) return;
  report.add(
      Severity::note, "anonymous-scrape",
      "This node has an authorizer, so an anonymous scrape from another machine gets no series of topics or groups",
      "Give Prometheus a login and set castellan.http.metrics.login.enable=true, or set it to false");
}

void check_broker_limits(const Subject& subject, Report& report) {
  if (!subject.config.is_broker) return;
  const image::Configs& stored = subject.stored.image.configs;
  const config::ServerConfig effective =
      subject.config.with_dynamic(stored.of_cluster(), stored.of_broker(subject.config.node_id));
  const config::Values& values = effective.values;
  check_request_size(subject.file, "message.max.bytes", values.integer("message.max.bytes"),
                     values.integer("socket.request.max.bytes"), report);
  // check_health_through_node() reports the cordon of a running broker.
  const auto is_cordoned = [&](const std::string& path) { return effective.is_cordoned(path); };
  if (subject.own_address || !std::ranges::all_of(effective.log_dirs, is_cordoned)) return;
  report.warning("cordoned", "cordoned.log.dirs covers all log directories, so this broker accepts no new replicas",
                 "Unless it is being emptied, remove the key from its file and from its dynamic settings");
}

}  // namespace

void check_request_size(std::string_view limited, std::string_view key, int64_t batch_bytes, int64_t request_bytes,
                        Report& report) {
  if (batch_bytes <= request_bytes) return;
  report.warning(
      "request-size",
      fmt::format("{}: {} is {}, but socket.request.max.bytes is {}. A broker closes the connection of a "
                  "producer that sends a larger request",
                  limited, key, batch_bytes, request_bytes),
      fmt::format("Raise socket.request.max.bytes above {} and restart the brokers, or lower {}", batch_bytes, key));
}

void check_pitfalls(const Subject& subject, Report& report) {
  const io::FileSystem& files = subject.environment.files;
  // A pipe has been read already, and opening a named one again would block.
  if (std::error_code ignored; std::filesystem::is_regular_file(subject.file, ignored)) {
    if (const auto text = files.read_file(subject.file)) check_repeated_keys(subject.file, as_text(*text), report);
  }
  check_super_users(subject, report);
  check_record_view(subject, report);
  check_metrics_access(subject, report);
  check_published_password(subject, report);
  check_socket_buffers(subject, report);
  check_broker_limits(subject, report);
  for (const std::string& directory : subject.config.all_directories()) {
    if (directory != "/tmp" && !directory.starts_with("/tmp/")) continue;
    report.warning(
        "temporary-directory",
        fmt::format("The log directory {} lies under /tmp. A reboot or systemd-tmpfiles can delete its files",
                    directory),
        "Stop the node, move the directory to a permanent place such as /var/lib/kafka, and set log.dirs");
  }
}

}  // namespace castellan::cli::doctor
