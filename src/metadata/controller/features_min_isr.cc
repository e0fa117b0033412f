// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// ELR needs one min.insync.replicas for the cluster (KIP-966). It replaces the values of single brokers, and a lower
// one would weaken acks=all. So the highest known value is chosen, and the operator is told of each difference.

#include <algorithm>

#include "common/base/parse_number.h"
#include "common/base/trimmed.h"
#include "common/config/alter.h"
#include "metadata/controller/features.h"
#include "metadata/controller/heartbeats.h"
#include "metadata/controller/name_list.h"

namespace castellan::controller {
namespace {

constexpr config::IntegerKey min_isr_setting = "min.insync.replicas";
constexpr auto broker_resource_type = static_cast<int8_t>(config::ResourceType::BROKER);

// By broker id. Nothing stands for an unknown value.
using MinIsrOfBrokers = std::map<std::string, std::optional<int64_t>>;

std::optional<int64_t> min_isr_in(const config::ConfigMap& settings) {
  const auto found = settings.find(min_isr_setting);
  return found == settings.end() ? std::nullopt : parse_number<int64_t>(trimmed(found->second));
}

void append_min_isr_record(const std::string& broker, std::optional<std::string> value, MetadataRecords& records) {
  wire::ConfigRecord record;
  record.resource_type = broker_resource_type;
  record.resource_name = broker;
  record.name = min_isr_setting;
  record.value = std::move(value);
  add(records, std::move(record));
}

MinIsrOfBrokers dynamic_min_isr_of_brokers(const Image& image) {
  MinIsrOfBrokers values;
  for (const auto& [resource, settings] : image.configs.resources) {
    if (resource.type == broker_resource_type && !resource.name.empty() && settings.map->contains(min_isr_setting))
      values.emplace(resource.name, min_isr_in(*settings.map));
  }
  return values;
}

std::vector<std::string> describe_min_isr_changes(const MinIsrOfBrokers& before, int64_t after) {
  NameList changed;
  for (const auto& [broker, value] : before) {
    if (value != after) changed.add("broker {} ({})", broker, value ? std::to_string(*value) : "unknown");
  }
  if (changed.empty()) return {};
  return {
      fmt::format("With eligible leader replicas, min.insync.replicas={} applies to the whole cluster. It replaces "
                  "the value of {}. To choose another value, run kafka-configs.sh --alter --entity-type brokers "
                  "--entity-default --add-config min.insync.replicas=N.",
                  after, changed.text())};
}

}  // namespace

std::vector<std::string> append_elr_safety_records(const Context& context, MetadataRecords& records) {
  const MinIsrOfBrokers dynamic = dynamic_min_isr_of_brokers(context.image);
  MinIsrOfBrokers before = dynamic;
  std::optional<int64_t> after = min_isr_in(context.image.configs.of_cluster());
  if (!after) {
    after = context.settings.server->values.integer(min_isr_setting);
    for (const auto& [id, broker] : context.image.cluster.brokers) {
      const auto entry = before.emplace(std::to_string(id.value), context.heartbeats->static_min_isr(broker)).first;
      after = std::max(after, entry->second);
    }
    append_min_isr_record("", std::to_string(*after), records);
  }
  for (const auto& [broker, value] : dynamic) append_min_isr_record(broker, std::nullopt, records);
  return describe_min_isr_changes(before, *after);
}

}  // namespace castellan::controller
