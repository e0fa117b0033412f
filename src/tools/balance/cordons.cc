// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/balance/cordons.h"

#include "protocol/wire/messages/create_topics_request.h"
#include "protocol/wire/messages/create_topics_response.h"

namespace castellan::cli::balancer {

namespace {

constexpr const char* cordon_key = "cordoned.log.dirs";
// The broker reports a cordon in its next heartbeat. That is every two seconds by default.
constexpr std::chrono::seconds heartbeat_wait{5};

// No request reads the controller's cordons, but it validates a new topic against them. Nothing is created.
// Returns no value if the principal may not create topics.
Result<std::optional<bool>> is_cordoned_for_controller(Admin& admin, int32_t broker) {
  wire::CreateTopicsRequest request{.timeout_ms = admin.timeout_ms(), .validate_only = true};
  request.topics.push_back({.name = "castellan-balance-probe", .num_partitions = -1, .replication_factor = -1});
  request.topics.front().assignments.push_back({0, {broker}});
  TRY(const auto response,
      admin.ask<wire::CreateTopicsResponse>("createTopics", Route::controller(), request,
                                            [](const auto& one) { return first_code(one.topics); }));
  const auto code = static_cast<ErrorCode>(first_code(response.topics));
  if (code != ErrorCode::NONE && code != ErrorCode::INVALID_REPLICA_ASSIGNMENT) return std::nullopt;
  return code != ErrorCode::NONE;
}

Result<void> wait_for_controller(Session& session, int32_t broker, bool is_cordoned) {
  const auto deadline = client::Deadline::in(heartbeat_wait);
  for (;;) {
    TRY(const std::optional<bool> known, is_cordoned_for_controller(session.admin(), broker));
    if (known == is_cordoned || deadline.over()) return {};
    TRY_VOID(session.pause(fmt::format("The controller may not know yet of the change on broker {}.", broker)));
  }
}

// Returns the directories that are cordoned afterwards.
Result<Names> set_cordon(Session& session, int32_t broker, const Names& paths) {
  const auto value = paths.empty() ? std::nullopt : std::optional(fmt::format("{}", fmt::join(paths, ",")));
  balance::SettingChanges changes{{cordon_key, value}};
  TRY(const auto settings, describe_dynamic_settings(session.admin(), broker));
  // The chart does not take over a cordon that an operator has set.
  if (session.is_for_chart && value && !settings.contains(cordon_key)) changes[chart_cordon_mark] = "chart";
  else if (settings.contains(chart_cordon_mark) && !(session.is_for_chart && value)) changes[chart_cordon_mark] = {};
  TRY_VOID(alter_broker_settings(session.admin(), broker, changes));
  TRY(const auto directories, describe_log_dirs(session.admin(), broker, Partitions()));
  Names cordoned;
  for (const LogDir& directory : directories) {
    if (directory.is_cordoned) cordoned.push_back(directory.path);
  }
  return cordoned;
}

// The broker's cordoned directories, with that one added or removed.
Result<Names> cordons_with(Session& session, int32_t broker, const std::string& path, bool is_cordoned) {
  TRY(const auto directories, describe_log_dirs(session.admin(), broker, Partitions()));
  TRY(const LogDir* changed, find_log_dir(directories, broker, path));
  Names paths;
  for (const LogDir& directory : directories) {
    if (&directory == changed ? is_cordoned : directory.is_cordoned) paths.push_back(directory.path);
  }
  return paths;
}

}  // namespace

Result<const LogDir*> find_log_dir(const std::vector<LogDir>& directories, int32_t broker, std::string_view path) {
  while (path.size() > 1 && path.ends_with('/')) path.remove_suffix(1);
  Names paths;
  for (const LogDir& directory : directories) {
    if (directory.path == path) return &directory;
    paths.push_back(directory.path);
  }
  return fail(ErrorCode::LOG_DIR_NOT_FOUND, "broker {} has no log directory {}. It has {}", broker, path,
              fmt::join(paths, ", "));
}

Result<void> cordon(Session& session, int32_t broker, const std::optional<std::string>& path) {
  TRY(const Names paths, path ? cordons_with(session, broker, *path, true) : Names{"*"});
  TRY(auto settings, describe_dynamic_settings(session.admin(), broker));
  if (const std::string& before = settings[cordon_key]; !path && !before.empty() && before != "*")
    session.say(fmt::format("Broker {} had cordoned {}. An undrain will not restore that.", broker, before));
  const auto cordoned = set_cordon(session, broker, paths);
  if (cordoned && !cordoned->empty()) return path ? Result<void>{} : wait_for_controller(session, broker, true);
  if (!cordoned && cordoned.error().code != ErrorCode::INVALID_CONFIG) return unexpected(cordoned.error());
  // Apache Kafka before 4.3 stores the setting without knowing it. It would take effect after an upgrade.
  if (cordoned) TRY_VOID(set_cordon(session, broker, {}));
  session.say(
      fmt::format("Broker {} cannot be cordoned, because that needs metadata.version 4.3-IV0. New topics and a "
                  "rebalance may use it again.",
                  broker));
  return {};
}

Result<void> uncordon(Session& session, int32_t broker, const std::optional<std::string>& path) {
  TRY(const Names paths, path ? cordons_with(session, broker, *path, false) : Names());
  TRY(const auto settings, describe_dynamic_settings(session.admin(), broker));
  // A cluster without cordons refuses even the deletion of that setting.
  if (paths.empty() && !settings.contains(cordon_key)) {
    TRY(const auto directories, describe_log_dirs(session.admin(), broker, Partitions()));
    if (std::ranges::none_of(directories, &LogDir::is_cordoned)) return wait_for_controller(session, broker, false);
  }
  TRY(const Names cordoned, set_cordon(session, broker, paths));
  if (cordoned.size() <= paths.size()) return wait_for_controller(session, broker, false);
  return fail(refusal, "Broker {} still cordons {}. Remove {} from its configuration file, and restart it.", broker,
              fmt::join(cordoned, ", "), cordon_key);
}

}  // namespace castellan::cli::balancer
