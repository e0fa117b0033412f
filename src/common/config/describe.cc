// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "common/config/describe.h"

#include <ranges>

#include "common/base/default_copies.h"
#include "common/config/min_isr.h"
#include "common/config/stored_value.h"
#include "common/config/synonyms.h"
#include "common/config/topic_config.h"

namespace castellan::config {
namespace {

bool wanted(const Names* names, std::string_view name) { return !names || std::find(names->begin(), names->end(), name) != names->end(); }

// The type of a broker setting, also of one with a listener prefix; nullptr for a key that we do not know.
const Key* broker_key(std::string_view name) {
  if (const Key* key = find_key(Scope::broker, name)) return key;
  return find_key(Scope::broker, broker_synonyms(name).back());
}

// A controller asked itself keeps any text for running nodes; they ignore what the key's type cannot hold.
bool can_hold(std::string_view name, const std::string& text) {
  const Key* key = find_key(Scope::broker, name);
  return !key || parse_stored_value(*key, text).has_value();
}

bool is_described(std::string_view dynamic_key) { return dynamic_key.starts_with("listener.name.") || changes_at_run_time(dynamic_key); }

// Every place where a broker setting has a value, the strongest first. Kafka leaves out what stands before the name itself: of log.retention.hours
// the synonyms begin there, and a key without a value of its own has none.
std::vector<Synonym> broker_chain(const ServerConfig& server, const DynamicSettings& dynamic, std::string_view name, bool sensitive) {
  std::vector<Synonym> chain;
  auto add = [&](std::string_view synonym, std::optional<std::string> value, Source source) {
    if (sensitive) value.reset();
    chain.push_back({std::string(synonym), std::move(value), source});
  };
  auto names = broker_synonyms(name);
  auto add_all = [&](const ConfigMap& map, Source source) {
    for (std::string_view synonym : names) {
      if (auto found = map.find(synonym); found != map.end() && can_hold(synonym, found->second)) add(synonym, found->second, source);
    }
  };
  if (is_described(name)) {  // else it is set so, but does not hold
    add_all(dynamic.broker, Source::DYNAMIC_BROKER_CONFIG);
    add_all(dynamic.cluster, Source::DYNAMIC_DEFAULT_BROKER_CONFIG);
  }
  add_all(server.given, Source::STATIC_BROKER_CONFIG);
  for (std::string_view synonym : names) {
    const Key* key = find_key(Scope::broker, synonym);
    if (key && key->default_text) add(synonym, std::string(key->default_text), Source::DEFAULT_CONFIG);
  }
  auto own = std::find_if(chain.begin(), chain.end(), [&](const Synonym& synonym) { return synonym.name == name; });
  chain.erase(chain.begin(), own);
  return chain;
}

Entry make_entry(std::string_view name, const Key* key, std::optional<std::string> value, std::vector<Synonym> synonyms) {
  Entry entry;
  entry.name = name;
  entry.type = key ? key->type : Type::UNKNOWN;
  entry.sensitive = !key || key->sensitive();
  if (!entry.sensitive) entry.value = std::move(value);
  entry.source = synonyms.empty() ? Source::DEFAULT_CONFIG : synonyms.front().source;
  entry.synonyms = std::move(synonyms);
  if (key) entry.documentation = key->documentation;
  return entry;
}

std::optional<std::string> text_in_force(const Key& key, const std::string& given) {
  auto value = parse_value(key, given);
  return value ? value_text(*value) : std::optional(given);
}

}  // namespace

TopicDescriber::TopicDescriber(const ServerConfig& server, const DynamicSettings& dynamic, bool with_synonyms) : with_synonyms_(with_synonyms) {
  const ServerConfig effective = server.with_dynamic(dynamic.cluster, dynamic.broker);
  chosen_min_isr_ = min_isr_in(effective.given);
  for (const Key& key : keys_of(Scope::topic)) {
    std::vector<Synonym> chain;
    if (auto behind = broker_key_of_topic_key(key.name)) chain = broker_chain(server, dynamic, *behind, key.sensitive());
    inherited_.push_back(make_entry(key.name, &key, value_text(broker_value_for_topic(effective, key.name)), std::move(chain)));
    if (!with_synonyms && key.name != std::string_view(min_isr_key)) inherited_.back().synonyms.clear();
  }
}

std::vector<Entry> TopicDescriber::describe(const ConfigMap& topic, size_t replication_factor, const Names* names) const {
  std::vector<Entry> entries;
  entries.reserve(names ? std::min(names->size(), inherited_.size()) : inherited_.size());
  for (const auto& [key, inherited] : std::views::zip(keys_of(Scope::topic), inherited_)) {
    const auto own = topic.find(key.name);
    if (!wanted(names, key.name) || (key.internal && own == topic.end())) continue;
    Entry& entry = entries.emplace_back(inherited);
    if (own != topic.end()) {
      if (!entry.sensitive) entry.value = text_in_force(key, own->second);
      entry.source = Source::DYNAMIC_TOPIC_CONFIG;
      entry.synonyms.insert(entry.synonyms.begin(), {entry.name, entry.value, entry.source});
    } else if (key.name == std::string_view(min_isr_key)) {
      show_default(entry, min_isr_for(chosen_min_isr_, replication_factor));
    }
    if (!with_synonyms_) entry.synonyms.clear();
  }
  return entries;
}

void show_default(Entry& entry, int32_t value) {
  if (entry.value == std::to_string(value) && (value == 1 || entry.synonyms.front().value != "1")) return;
  entry.value = std::to_string(value);
  entry.synonyms.erase(entry.synonyms.begin(), std::ranges::find(entry.synonyms, entry.value, &Synonym::value));
  if (entry.synonyms.empty()) entry.synonyms.push_back({entry.name, entry.value, Source::DEFAULT_CONFIG});
  entry.source = entry.synonyms.front().source;
}

std::vector<Entry> describe_broker(const ServerConfig& server, const DynamicSettings& dynamic, const Names* names) {
  const ServerConfig effective = server.with_dynamic(dynamic.cluster, dynamic.broker);
  std::map<std::string, std::optional<std::string>, std::less<>> values;
  for (const auto* map : {&server.given, &dynamic.cluster, &dynamic.broker}) {
    for (const auto& [name, value] : *map) {  // also those that no table knows
      if (map == &server.given || is_described(name)) values[name] = value;
    }
  }
  for (const Key& key : keys_of(Scope::broker)) {
    if (!key.internal || values.contains(key.name)) values.insert_or_assign(std::string(key.name), value_text(effective.values.value(AnyKey::named(key.name))));
  }
  std::vector<Entry> entries;
  for (auto& [name, value] : values) {
    if (!wanted(names, name) || name == std::string_view(min_isr_mark_key)) continue;
    const Key* key = broker_key(name);
    bool sensitive = !key || key->sensitive();
    Entry entry = make_entry(name, key, std::move(value), broker_chain(server, dynamic, name, sensitive));
    const Key* own = find_key(Scope::broker, name);
    entry.read_only = !own || own->dynamic == Dynamic::read_only;
    entries.push_back(std::move(entry));
  }
  return entries;
}

std::vector<Entry> describe_cluster(const ConfigMap& cluster, const Names* names) {
  std::vector<Entry> entries;
  for (const auto& [name, text] : cluster) {
    if (!wanted(names, name) || name == std::string_view(min_isr_mark_key)) continue;
    const Key* key = broker_key(name);
    Synonym synonym{name, text, Source::DYNAMIC_DEFAULT_BROKER_CONFIG};
    if (!key || key->sensitive()) synonym.value.reset();
    Entry entry = make_entry(name, key, text, {std::move(synonym)});
    const Key* own = find_key(Scope::broker, name);
    entry.read_only = !own || own->dynamic == Dynamic::read_only;
    entries.push_back(std::move(entry));
  }
  return entries;
}

std::vector<Entry> describe_group(const ServerConfig& server, const DynamicSettings& dynamic, const ConfigMap& group, const Names* names) {
  const ServerConfig effective = server.with_dynamic(dynamic.cluster, dynamic.broker);
  std::vector<Entry> entries;
  for (const Key& key : keys_of(Scope::group)) {
    auto own = group.find(key.name);
    if (!wanted(names, key.name) || (key.internal && own == group.end())) continue;
    auto behind = broker_key_of_group_key(key.name);
    std::optional<std::string> value;
    if (own != group.end()) {
      value = text_in_force(key, own->second);
    } else if (key.name == "streams.assignor.name") {
      const auto& assignors = effective.values.list(ListKey::named(*behind));
      if (!assignors.empty()) value = assignors.front();
    } else {
      value = value_text(behind ? effective.values.value(AnyKey::named(*behind)) : default_value(key));
    }
    std::vector<Synonym> chain;
    if (behind) {
      chain = broker_chain(server, dynamic, *behind, key.sensitive());
    } else if (key.default_text) {
      chain.push_back({std::string(key.name), std::string(key.default_text), Source::DEFAULT_CONFIG});
    }
    if (own != group.end()) chain.insert(chain.begin(), {std::string(key.name), value, Source::DYNAMIC_GROUP_CONFIG});
    entries.push_back(make_entry(key.name, &key, value, std::move(chain)));
  }
  return entries;
}

std::vector<Entry> describe_client_metrics(const ConfigMap& subscription, const Names* names) {
  std::vector<Entry> entries;
  for (const Key& key : keys_of(Scope::client_metrics)) {
    if (!wanted(names, key.name)) continue;
    auto own = subscription.find(key.name);
    auto value = own != subscription.end() ? text_in_force(key, own->second) : value_text(default_value(key));
    std::vector<Synonym> chain;
    if (own != subscription.end()) chain.push_back({std::string(key.name), value, Source::DYNAMIC_CLIENT_METRICS_CONFIG});
    entries.push_back(make_entry(key.name, &key, value, std::move(chain)));
  }
  return entries;
}

}  // namespace castellan::config
