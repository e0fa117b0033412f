// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/node/logging/audit_log.h"

#include <spdlog/pattern_formatter.h>

#include "common/config/log_word.h"
#include "common/logging/logger.h"
#include "common/metrics/table.h"
#include "server/node/logging/log_format.h"
#include "server/node/logging/log_text.h"

namespace castellan::node {
namespace {

constexpr size_t max_audit_field_bytes = 300;

std::string_view audit_type_name(logging::AuditType type) {
  constexpr std::array<std::string_view, 7> names{"login",  "failed_login",    "logout",   "denial",
                                                  "change", "record_deletion", "page_read"};
  return names.at(static_cast<size_t>(type));
}

std::string audit_requester(const logging::AuditEvent& event) {
  if (event.type == logging::AuditType::failed_login) return fmt::format("a client from {}", event.address);
  return config::requester_text(event.principal, event.address);
}

}  // namespace

Result<std::unique_ptr<AuditLog>> AuditLog::open(const config::ServerConfig& config, const io::Clock& clock,
                                                 metrics::Registry& metrics) {
  auto log =
      std::make_unique<AuditLog>(config.node_id, clock, metrics.counter(metric::castellan_audit_events_dropped_total));
  if (const std::string path = config.values.text("castellan.audit.log.file"); !path.empty()) {
    const LogFile options{.path = path,
                          .bytes_max = static_cast<size_t>(config.values.integer("castellan.audit.log.file.max.bytes")),
                          .older_files = static_cast<size_t>(config.values.integer("castellan.audit.log.files")),
                          .is_private = true};
    RotatingFile& file = log->file_.emplace(options, std::make_unique<spdlog::pattern_formatter>("%v"));
    if (const auto opened = file.open(); !opened) {
      return fail(ErrorCode::INVALID_CONFIG, "castellan.audit.log.file: {}. Name a file that this user can write",
                  opened.error().message);
    }
  }
  logging::set_audit_output(std::bind_front(&AuditLog::record, log.get()));
  return log;
}

void AuditLog::record(logging::AuditEvent event) {
  using logging::Level;
  const Level level = event.is_in_node_log && !file_ ? Level::debug : Level::info;
  if (!logging::audit.is_enabled(level)) return;
  if (event.address.starts_with('/')) event.address.remove_prefix(1);
  const std::lock_guard lock(mutex_);
  const auto omitted = admit(event);
  if (!omitted) return;
  if (file_) {
    const std::string line = json_line(event, *omitted);
    const auto written = file_->write({logging::audit.name(), spdlog::level::info, line});
    if (written.value_or(false)) return;
    dropped_.add();
    if (!written)
      logging::server.warn("audit events go to this log until castellan.audit.log.file can be written: {}",
                           written.error().message);
  }
  logging::audit.log(level, "{} {}{}", audit_requester(event), event.message, logging::omitted_suffix(*omitted));
}

std::optional<uint64_t> AuditLog::admit(const logging::AuditEvent& event) {
  using enum logging::AuditType;
  // Otherwise a client could hide a change behind many others.
  if (event.type == record_deletion || (event.type == change && !event.is_frequent)) return 0;
  const MonotonicTime now = clock_.monotonic();
  const std::string client =
      fmt::format("{} {}", audit_type_name(event.type), logging::client_key(event.principal, event.address));
  std::optional<uint64_t> repeats = 0;
  if (event.type == login || event.type == denial || event.type == page_read) {
    const std::string_view message = event.message.substr(0, 2 * max_audit_field_bytes);
    repeats = repeats_.admit(fmt::format("{} {} {} {}", client.size(), client, event.api, message), now);
  }
  if (!repeats) return std::nullopt;
  const auto omitted = of_client_.admit(client, now);
  if (omitted) return *omitted + *repeats;
  dropped_.add();
  return std::nullopt;
}

std::string AuditLog::json_line(const logging::AuditEvent& event, uint64_t omitted) const {
  std::string line = fmt::format(R"({{"timestamp":"{}","logger":"{}","node_id":{},"event":"{}")",
                                 timestamp_with_zone(spdlog::log_clock::now()), logging::audit.name(), node_,
                                 audit_type_name(event.type));
  const std::array<std::pair<std::string_view, std::string_view>, 7> fields{{{"principal", event.principal},
                                                                             {"address", event.address},
                                                                             {"listener", event.listener},
                                                                             {"api", event.api},
                                                                             {"operation", event.operation},
                                                                             {"resource_type", event.resource_type},
                                                                             {"resource", event.resource}}};
  for (const auto& [name, value] : fields) {
    if (!value.empty()) line += fmt::format(R"(,"{}":{})", name, json_string(value.substr(0, max_audit_field_bytes)));
  }
  if (event.metadata_offset >= 0) line += fmt::format(R"(,"metadata_offset":{})", event.metadata_offset);
  if (omitted > 0) line += fmt::format(R"(,"omitted":{})", omitted);
  return fmt::format(R"({},"message":{}}})", line, json_string(safe_log_text(event.message)));
}

}  // namespace castellan::node
