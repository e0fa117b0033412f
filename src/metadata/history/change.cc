// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/history/change.h"

#include <fmt/ranges.h>

#include <chrono>
#include <format>

#include "common/base/control_characters.h"
#include "common/config/log_word.h"

namespace castellan::history {

namespace {

// The plural is accepted too.
template <class Enum>
Result<Enum> parse_name(std::span<const std::string_view> names, std::string_view name, std::string_view what) {
  const auto found = std::ranges::find_if(
      names, [name](std::string_view known) { return name == known || name == fmt::format("{}s", known); });
  if (found != names.end()) return static_cast<Enum>(found - names.begin());
  return fail(ErrorCode::INVALID_REQUEST, "{} is no {}. Give one of: {}", config::log_word(name), what,
              fmt::join(names, ", "));
}

}  // namespace

std::string Change::text() const {
  // Users choose the values of settings. This library has quoted their texts within all other values.
  const auto shown = [this](const std::optional<std::string>& value) {
    return !value ? "(none)" : kind == Kind::setting ? config::log_word(*value) : *value;
  };
  std::string line(resource_type_name());
  if (!resource.empty()) line += " " + config::log_word(resource);
  if (partition >= 0) line += fmt::format(" partition {}", partition);
  if (property.empty()) line += after ? ": created with " + *after : ": deleted. It had " + shown(before);
  else if (kind == Kind::acl) line += after ? ": ACL added: " + *after : ": ACL removed: " + shown(before);
  else
    line += fmt::format(": {} {} -> {}", kind == Kind::setting ? config::log_word(property) : property, shown(before),
                        shown(after));
  if (!settings.empty()) line += ", and the settings " + settings;
  if (!reason.empty()) line += ", because " + reason;
  return escape_control_characters(line);
}

bool Filter::matches(const Change& change) const {
  return wants(change.kind) && change.time >= since && change.time <= until &&
         (!resource_type || change.resource_type == *resource_type) && (!resource || change.resource == *resource) &&
         (!partition || change.partition < 0 || change.partition == *partition) &&
         (!principal || (change.author && change.author->principal == *principal));
}

Result<Kind> parse_kind(std::string_view name) { return parse_name<Kind>(kind_names, name, "kind of change"); }

Result<ResourceType> parse_resource_type(std::string_view name) {
  return parse_name<ResourceType>(resource_type_names, name, "type of resource");
}

std::string time_text(WallTime time) {
  using std::chrono::milliseconds;
  return std::format("{:%FT%T}Z", std::chrono::sys_time<milliseconds>(milliseconds(time.milliseconds)));
}

}  // namespace castellan::history
