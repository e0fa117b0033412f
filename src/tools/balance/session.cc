// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/balance/session.h"

#include <ostream>
#include <thread>

#include "common/base/parse_number.h"
#include "common/config/alter.h"
#include "protocol/wire/messages/describe_configs_request.h"
#include "protocol/wire/messages/describe_configs_response.h"
#include "tools/admin_connection.h"

namespace castellan::cli::balancer {

namespace {

constexpr std::chrono::milliseconds poll_interval{200};
constexpr std::chrono::seconds progress_line_interval{10};

Result<int64_t> positive(const Parsed& parsed, FlagName option, int64_t otherwise) {
  const int64_t value = parsed.integer(option, otherwise);
  if (value > 0) return value;
  return fail(ErrorCode::INVALID_REQUEST, "--{} is {}, but must be at least 1", std::string_view(option), value);
}

}  // namespace

Result<void> refuse_for(const Names& lines) {
  if (lines.empty()) return {};
  return fail(refusal, "{}", fmt::join(lines, "\n"));
}

Result<void> Session::read_options() {
  if (parsed.has("exclude-topics")) excluded_topics = parsed.find("exclude-topics");
  TRY(throttle, positive(parsed, "throttle", throttle));
  TRY(const int64_t max_moves, positive(parsed, "max-moves", settings.max_moves_per_broker));
  settings.max_moves_per_broker = static_cast<int>(max_moves);
  TRY(const int64_t disk_limit, positive(parsed, "disk-limit", settings.disk_limit_percent));
  if (disk_limit > 100)
    return fail(ErrorCode::INVALID_REQUEST, "--disk-limit is {}, but must be at most 100", disk_limit);
  settings.disk_limit_percent = static_cast<int>(disk_limit);
  TRY(const int64_t seconds, positive(parsed, "timeout", 1));
  TRY_VOID(positive(parsed, "to", 1));
  if (parsed.has("timeout")) deadline_ = client::Deadline::in(std::chrono::seconds(seconds));
  for (const std::string& item : config::split_list(parsed.find("brokers").value_or(""))) {
    const auto id = parse_number<int32_t>(item);
    if (!id) return fail(ErrorCode::INVALID_REQUEST, "--brokers has '{}', which is no id. Give a list like 4,5", item);
    if (!balance::contains(brokers, *id)) brokers.push_back(*id);
  }
  if (parsed.has("brokers") && brokers.empty())
    return fail(ErrorCode::INVALID_REQUEST, "--brokers names no broker. Give a list like 4,5");
  return {};
}

// Apache Kafka hides the values of these settings, and a broker may not respond. The defaults apply then.
bool Session::read_cluster_settings(const std::vector<Node>& nodes) {
  bool is_mode_on = false;
  for (const Node& node : nodes) {
    wire::DescribeConfigsRequest request;
    request.resources.push_back(
        {static_cast<int8_t>(config::ResourceType::BROKER), std::to_string(node.id), std::nullopt});
    const auto response =
        admin_->ask<wire::DescribeConfigsResponse>("describeConfigs", Route::node_once(node.id), request);
    if (!response || response->results.empty()) continue;
    for (const auto& setting : response->results.front().configs) {
      if (!setting.value || setting.value->empty()) continue;
      const auto take = [&]<class Number>(std::string_view key, Number& value) {
        if (setting.name == key) value = std::max(parse_number<Number>(*setting.value).value_or(value), Number{1});
      };
      take("castellan.balance.throttle.bytes.per.second", throttle);
      take("castellan.balance.max.moves.per.broker", settings.max_moves_per_broker);
      take("castellan.balance.disk.limit.percent", settings.disk_limit_percent);
      take("castellan.balance.threshold.percent", settings.threshold_percent);
      if (setting.name == "castellan.balance.mode") is_mode_on = setting.value != "off";
      // `replication-factor` names its topics itself. A topic that does not move must still stay available.
      if (setting.name == "castellan.balance.exclude.topics" && parsed.command != "replication-factor" &&
          parsed.command != "can-stop")
        excluded_topics = setting.value;
    }
    break;
  }
  return is_mode_on;
}

Result<void> Session::open(std::optional<client::ClusterOptions> connection) {
  TRY_VOID(read_options());
  if (is_offline()) return {};
  if (!connection) {
    TRY(AdminConnection given, read_connection(parsed, "castellan-balance", environment.files));
    connection = std::move(given.options);
  }
  admin_ = std::make_unique<Admin>(*connection);
  // The operator may stop the bootstrap broker while the command runs.
  TRY(const auto nodes, admin_->nodes());
  for (const Node& node : nodes) connection->bootstrap.push_back(node.address);
  admin_ = std::make_unique<Admin>(std::move(*connection));
  settings = {};
  const bool is_continuous_mode_on = read_cluster_settings(nodes);
  const int clusters_limit = settings.disk_limit_percent;
  TRY_VOID(read_options());
  if (!is_continuous_mode_on || is_dry_run() || parsed.command == "status" ||
      settings.disk_limit_percent <= clusters_limit)
    return {};
  return fail(refusal,
              "--disk-limit is {}, but the controller would undo moves beyond {}. Raise "
              "castellan.balance.disk.limit.percent instead.",
              settings.disk_limit_percent, clusters_limit);
}

balance::Owner Session::owner() const {
  Ids sorted = brokers;
  std::ranges::sort(sorted);
  const std::string verb = parsed.command == "decommission" ? "drain" : parsed.command;
  return balance::owner_for_goal(
      fmt::format("{} {} {} {}", verb, ids_text(sorted), parsed.find("topics").value_or(""), parsed.integer("to", 0)));
}

std::string Session::connection_trouble() const {
  return admin_ && !admin_->trouble().empty() ? fmt::format(" ({})", admin_->trouble()) : "";
}

void Session::say(std::string_view line) {
  clear_progress();
  (prints_json() ? environment.err : environment.out) << line << "\n" << std::flush;
}

void Session::say_once(const std::string& line) {
  if (said_.insert(line).second) say(line);
}

bool Session::is_progress_due() const { return next_progress_.over(); }

void Session::show_progress(std::string_view line) {
  const bool is_terminal = progress_.due();
  if (is_terminal) progress_.show(line);
  else say(line);
  next_progress_ = client::Deadline::in(is_terminal ? std::chrono::seconds(1) : progress_line_interval);
}

Result<void> Session::check_may_continue(std::string_view state) const {
  if (interrupted()) return fail(refusal, "Interrupted. {}", state);
  if (deadline_ && deadline_->over()) return fail(refusal, "The timeout has passed. {}", state);
  return {};
}

Result<void> Session::pause(std::string_view state) const {
  TRY_VOID(check_may_continue(state));
  std::this_thread::sleep_for(poll_interval);
  return {};
}

std::string size_text(int64_t bytes) {
  if (bytes < 1024) return fmt::format("{} B", bytes);
  auto value = static_cast<double>(bytes) / 1024;
  std::string_view prefixes = "KMGTPE";
  while (value >= 1024) {
    value /= 1024;
    prefixes.remove_prefix(1);
  }
  return fmt::format("{:.1f} {}iB", value, prefixes.front());
}

std::string ids_text(const Ids& ids) { return fmt::format("{}", fmt::join(ids, ",")); }

}  // namespace castellan::cli::balancer
