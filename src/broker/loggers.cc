// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/loggers.h"

#include <spdlog/spdlog.h>

#include <algorithm>

#include "common/base/parse_number.h"

namespace castellan::broker {

namespace {

struct Level {
  std::string_view name;
  spdlog::level::level_enum level;
};
constexpr Level levels[] = {
    {"FATAL", spdlog::level::critical}, {"ERROR", spdlog::level::err},   {"WARN", spdlog::level::warn},
    {"INFO", spdlog::level::info},      {"DEBUG", spdlog::level::debug}, {"TRACE", spdlog::level::trace},
};

constexpr std::string_view root = "root";

const Level* find_level(std::string_view name) {
  const auto* found = std::ranges::find(levels, name, &Level::name);
  return found == std::end(levels) ? nullptr : found;
}

Result<void> check_level(std::string_view name) {
  if (find_level(name) != nullptr) return {};
  return fail(ErrorCode::INVALID_CONFIG,
              "Cannot set the log level of {} to {} as it is not a supported log level. Valid log levels are DEBUG, ERROR, FATAL, INFO, TRACE, WARN",
              root, name);
}

Result<void> require_own_node_id(NodeId own, const std::string& name) {
  const auto id = parse_number<int32_t>(name);
  if (!id) return fail(ErrorCode::INVALID_REQUEST, "Node id must be an integer, but it is: {}", name);
  if (*id != own.value) return fail(ErrorCode::INVALID_REQUEST, "Unexpected node id. Expected {}, but received {}", own, name);
  return {};
}

Result<void> check_change(const config::Change& change) {
  switch (change.operation) {
    case config::Operation::SET:
    case config::Operation::DELETE:
      if (change.key != root) return fail(ErrorCode::INVALID_CONFIG, "Logger {} does not exist!", change.key);
      if (change.operation == config::Operation::DELETE) return fail(ErrorCode::INVALID_REQUEST, "Removing the log level of the {} logger is not allowed", root);
      return check_level(change.value.value_or("null"));
    case config::Operation::APPEND: return fail(ErrorCode::INVALID_REQUEST, "APPEND operation is not allowed for the BROKER_LOGGER resource");
    case config::Operation::SUBTRACT: return fail(ErrorCode::INVALID_REQUEST, "SUBTRACT operation is not allowed for the BROKER_LOGGER resource");
  }
  return fail(ErrorCode::INVALID_REQUEST, "Unknown operation type {} is not allowed for the BROKER_LOGGER resource", static_cast<int>(change.operation));
}

}  // namespace

std::vector<Logger> loggers() {
  const auto current = spdlog::get_level();
  for (const auto& level : levels) {
    if (level.level == current) return {{std::string(root), std::string(level.name)}};
  }
  return {{std::string(root), "FATAL"}};
}

Result<void> set_root_level(std::string_view level) {
  TRY_VOID(check_level(level));
  spdlog::set_level(find_level(level)->level);
  return {};
}

Result<void> alter_loggers(NodeId own, const std::string& resource, std::span<const config::Change> changes, bool validate_only) {
  TRY_VOID(require_own_node_id(own, resource));
  for (const auto& change : changes) TRY_VOID(check_change(change));
  if (validate_only) return {};
  for (const auto& change : changes) spdlog::set_level(find_level(*change.value)->level);
  return {};
}

}  // namespace castellan::broker
