// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What DescribeConfigs answers: every key with its value, where the value comes from, and the chain of values behind it (synonyms, the strongest
// first). Also used by CreateTopics' answer.
//
//   auto entries = TopicDescriber(server, {cluster_map, broker_map}).describe(topic_map, replication_factor, asked_names);
//
// `server` is the config as the file gave it (without dynamic settings). `names` = nullptr asks for all. Synonyms are always filled in: the caller
// leaves them out when the request did not ask. Values of sensitive keys are null already. Entries are sorted by name. Pure.

#pragma once

#include <optional>
#include <string>
#include <vector>

#include "common/config/alter.h"
#include "common/config/server_config.h"

namespace castellan::config {

// The numbers go on the wire.
enum class Source : int8_t {
  UNKNOWN = 0,
  DYNAMIC_TOPIC_CONFIG = 1,
  DYNAMIC_BROKER_CONFIG = 2,
  DYNAMIC_DEFAULT_BROKER_CONFIG = 3,
  STATIC_BROKER_CONFIG = 4,
  DEFAULT_CONFIG = 5,
  DYNAMIC_BROKER_LOGGER_CONFIG = 6,
  DYNAMIC_CLIENT_METRICS_CONFIG = 7,
  DYNAMIC_GROUP_CONFIG = 8,
};

struct Synonym {
  std::string name;
  std::optional<std::string> value;
  Source source = Source::DEFAULT_CONFIG;

  friend bool operator==(const Synonym&, const Synonym&) = default;
};

struct Entry {
  std::string name;
  std::optional<std::string> value;
  Source source = Source::DEFAULT_CONFIG;
  Type type = Type::UNKNOWN;
  bool read_only = false;
  bool sensitive = false;
  std::vector<Synonym> synonyms;
  std::string_view documentation;
};

// The image's maps for BROKER "" and for BROKER node_id.
struct DynamicSettings {
  const ConfigMap& cluster;
  const ConfigMap& broker;
};

using Names = std::vector<std::string>;

// Resolves the broker's settings once, for any number of topics.
class TopicDescriber {
 public:
  TopicDescriber(const ServerConfig& server, const DynamicSettings& dynamic, bool with_synonyms = true);
  std::vector<Entry> describe(const ConfigMap& topic, size_t replication_factor = 1, const Names* names = nullptr) const;

 private:
  std::vector<Entry> inherited_;  // beside keys_of(Scope::topic)
  std::optional<int32_t> chosen_min_isr_;
  bool with_synonyms_;
};

// Gives the entry the value of common/base/default_copies.h or of the file, and drops the 1 that does not apply.
void show_default(Entry& entry, int32_t value);

std::vector<Entry> describe_broker(const ServerConfig& server, const DynamicSettings& dynamic, const Names* names = nullptr);
// BROKER "": only what is set for all brokers.
std::vector<Entry> describe_cluster(const ConfigMap& cluster, const Names* names = nullptr);
std::vector<Entry> describe_group(const ServerConfig& server, const DynamicSettings& dynamic, const ConfigMap& group, const Names* names = nullptr);
std::vector<Entry> describe_client_metrics(const ConfigMap& subscription, const Names* names = nullptr);

}  // namespace castellan::config
