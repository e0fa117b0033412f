// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/doctor/compatibility.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/base/trimmed.h"
#include "common/base/words.h"
#include "common/config/remote_storage_checks.h"
#include "common/config/security_settings.h"
#include "common/config/stored_value.h"
#include "common/config/synonyms.h"

namespace castellan::cli::doctor {
namespace {

constexpr std::string_view keys_without_effect[] = {
#include "common/config/without_effect.inc"
};

constexpr std::string_view policy_keys[] = {"create.topic.policy.class.name", "alter.config.policy.class.name",
                                            "client.quota.callback.class"};

constexpr std::string_view stored_setting_remedy = "Change or delete the setting with kafka-configs.sh --alter";

// Null if the name is not that of a key, with or without the prefixes of a listener and a mechanism.
const config::Key* key_behind_prefixes(std::string_view name) {
  int prefixes = words::skip(name, "listener.name.") ? 2 : 0;
  const config::Key* key = prefixes > 0 ? nullptr : config::find_key(config::Scope::broker, name);
  for (; key == nullptr && prefixes > 0; --prefixes) {
    name.remove_prefix(name.find('.') + 1);
    key = config::find_key(config::Scope::broker, name);
  }
  return key;
}

bool is_refused_class(const config::Key& key, const std::string& value) {
  if (value.empty()) return false;
  if (key.name == "authorizer.class.name") return value != "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
  if (std::ranges::contains(policy_keys, key.name)) return true;
  // With a value of the right type, only a foreign class makes SecuritySettings fail.
  return config::parse_value(key, value) && !config::SecuritySettings::of({{std::string(key.name), value}});
}

// The value itself has passwords, so only the module's name is returned.
std::optional<std::string> foreign_login_module(std::string_view jaas) {
  const std::string_view module = jaas.substr(0, jaas.find_first_of(" \t\r\n"));
  if (!module.ends_with("LoginModule") || module.starts_with("org.apache.kafka.") ||
      module.ends_with("Krb5LoginModule"))
    return std::nullopt;
  return std::string(module);
}

bool is_ignored_class(std::string_view key, const std::string& value) {
  if (key == "replica.selector.class") return !value.empty() && !value.starts_with("org.apache.kafka.common.replica.");
  return key.ends_with(".reporters") && !value.empty() && value != "org.apache.kafka.common.metrics.JmxReporter";
}

bool is_ignored_value(const config::Key& key, const std::string& value) {
  // Castellan detects the type of a store, so these two keys get what they ask for.
  if (!std::ranges::contains(keys_without_effect, key.name) || key.name.ends_with("store.type")) return false;
  const auto parsed = config::parse_value(key, value);
  return parsed && *parsed != config::default_value(key);
}

}  // namespace

bool is_enabled(const config::ConfigMap& settings, std::string_view key) {
  const auto found = settings.find(key);
  return found != settings.end() && words::lower_case(trimmed(found->second)) == "true";
}

std::string some_of(const std::vector<std::string>& names) {
  constexpr size_t shown_max = 20;
  const auto shown = std::span(names).first(std::min(names.size(), shown_max));
  const std::string rest = names.size() > shown_max ? fmt::format(" and {} more", names.size() - shown_max) : "";
  return fmt::format("{}{}", fmt::join(shown, ", "), rest);
}

std::vector<std::string> check_compatibility(const config::ConfigMap& settings, bool is_broker, std::string_view where,
                                             Report& report) {
  std::vector<std::string> refused;
  std::vector<std::string> ignored;
  for (const auto& [name, text] : settings) {
    const config::Key* key = key_behind_prefixes(name);
    if (key == nullptr) continue;
    const std::string value(trimmed(text, " \t\r\n"));
    const auto module = key->name == "sasl.jaas.config" ? foreign_login_module(value) : std::nullopt;
    if (module || is_refused_class(*key, value)) {
      report.error("java-plugin",
                   fmt::format("{}: {} names the Java plugin {}. Castellan cannot run it and does not start", where,
                               name, module.value_or(value)),
                   name == "authorizer.class.name"
                       ? "Use org.apache.kafka.metadata.authorizer.StandardAuthorizer, or keep this node on Apache "
                         "Kafka. Without an authorizer every client may do everything"
                       : "Remove the plugin or use a built-in one, or keep this node on Apache Kafka");
      refused.push_back(name);
    } else if (is_ignored_class(name, value)) {
      report.warning("ignored-plugin", fmt::format("{}: Castellan ignores the Java plugin {}={}", where, name, value),
                     "Remove the key. For metrics, set castellan.http.address and scrape /metrics");
    } else if (is_ignored_value(*key, value)) {
      ignored.push_back(name);
    }
  }
  if (const auto classes = config::check_remote_classes(settings);
      !classes && is_broker && is_enabled(settings, "remote.log.storage.system.enable")) {
    report.error("tiered-storage", fmt::format("{}: {}", where, classes.error().message),
                 "Copy the records that you need to other topics and disable tiered storage, or keep this broker on "
                 "Apache Kafka");
  }
  if (const std::string key = "zookeeper.metadata.migration.enable"; is_enabled(settings, key)) {
    report.error("zookeeper", fmt::format("{}: {}=true, so the migration from ZooKeeper is not finished", where, key),
                 "Finish it with Apache Kafka 3.9, which includes a restart of each controller without this setting");
    refused.push_back(key);
  }
  if (!ignored.empty()) {
    report.note("ignored-setting", fmt::format("{}: Castellan ignores {}", where, some_of(ignored)),
                "No change is needed. These settings only affect Apache Kafka");
  }
  return refused;
}

void check_dynamic_setting(std::string_view key, std::string_view where, Report& report) {
  if (key_behind_prefixes(key) == nullptr || config::changes_at_run_time(key)) return;
  report.warning("dynamic-setting",
                 fmt::format("{}: {} is set dynamically, and Castellan does not apply it", where, key),
                 key.starts_with("listener.name.")
                     ? "Put the setting in server.properties, and delete the dynamic one"
                     : "Put the setting in server.properties, or give it a listener's prefix. Then delete it");
}

void check_stored_broker_value(std::string_view name, std::string_view text, std::string_view where, Report& report) {
  const config::Key* key = key_behind_prefixes(name);
  if (const auto warning = key != nullptr ? config::stored_value_warning(*key, text) : std::nullopt)
    report.warning("stored-setting", fmt::format("{}: {}", where, *warning), stored_setting_remedy);
}

void StoredTopicSettings::add(const std::string& topic, const config::ConfigMap& settings) {
  for (const std::string& warning : config::topic_setting_warnings(settings)) topics_[warning].push_back(topic);
}

void StoredTopicSettings::report_to(Report& report) const {
  for (const auto& [warning, topics] : topics_)
    report.warning("stored-setting", fmt::format("{} for these topics: {}", warning, some_of(topics)),
                   stored_setting_remedy);
}

void report_tiered_topics(const std::vector<std::string>& topics, const std::vector<std::string>& brokers,
                          Report& report) {
  if (topics.empty() || brokers.empty()) return;
  report.error("tiered-topic",
               fmt::format("These topics have remote.storage.enable=true: {}. These brokers have no tiered storage, "
                           "and cannot serve them: {}",
                           some_of(topics), some_of(brokers)),
               "Set remote.log.storage.system.enable=true and the same rsm.config.* on every broker");
}

void check_stored_settings(const image::Image& image, const config::ServerConfig& server, Report& report) {
  for (const auto* settings : {&image.configs.of_cluster(), &image.configs.of_broker(server.node_id)}) {
    for (const auto& [key, value] : *settings) {
      check_dynamic_setting(key, "the cluster's metadata", report);
      check_stored_broker_value(key, value, "the cluster's metadata", report);
    }
    check_compatibility(*settings, true, "the cluster's metadata", report);
  }
  std::vector<std::string> tiered;
  StoredTopicSettings stored;
  for (const auto& [name, id] : image.topics.ids) {
    stored.add(name, image.configs.of_topic(name));
    if (is_enabled(image.configs.of_topic(name), "remote.storage.enable")) tiered.push_back(name);
  }
  stored.report_to(report);
  if (!is_enabled(server.given, "remote.log.storage.system.enable"))
    report_tiered_topics(tiered, {std::to_string(server.node_id.value)}, report);
}

}  // namespace castellan::cli::doctor
