// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// ELR needs one min.insync.replicas for the cluster (KIP-966). It replaces the values of single brokers, and a lower
// one would weaken acks=all. So the highest known value is chosen, and the operator is told of each difference.

#include <algorithm>

#include "common/config/min_isr.h"
#include "metadata/controller/features.h"
#include "metadata/controller/heartbeats.h"
#include "metadata/controller/name_list.h"

namespace castellan::controller {
namespace {

using config::min_isr_in;
using config::min_isr_key;

constexpr auto broker_resource_type = static_cast<int8_t>(config::ResourceType::BROKER);

// By broker id. Nothing stands for an unknown value.
using MinIsrOfBrokers = std::map<std::string, std::optional<int64_t>>;

void append_min_isr_record(const std::string& broker, std::optional<std::string> value, MetadataRecords& records,
                           std::string_view key = min_isr_key) {
  wire::ConfigRecord record;
  record.resource_type = broker_resource_type;
  record.resource_name = broker;
  record.name = key;
  record.value = std::move(value);
  add(records, std::move(record));
}

MinIsrOfBrokers dynamic_min_isr_of_brokers(const Image& image) {
  MinIsrOfBrokers values;
  for (const auto& [resource, settings] : image.configs.resources) {
    if (resource.type == broker_resource_type && !resource.name.empty() && settings.map->contains(min_isr_key))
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

void append_cluster_min_isr(const Context& context, int64_t value, bool is_chosen, MetadataRecords& records) {
  append_min_isr_record("", std::to_string(value), records);
  if (value == 1 && (is_chosen || context.settings.server->given.contains(min_isr_key)))
    append_min_isr_record("", "true", records, config::min_isr_mark_key);
  else if (context.image.configs.of_cluster().contains(config::min_isr_mark_key))
    append_min_isr_record("", std::nullopt, records, config::min_isr_mark_key);
}

// A higher minimum keeps each member of an ELR complete, so no ELR is cleared.
void adopt_min_isr_of(const Context& context, const image::BrokerRegistration& broker, ControllerResult& result) {
  const int32_t wanted = context.heartbeats->file_settings(broker).min_isr.value_or(1);
  if (wanted <= 1 || !config::has_unchosen_min_isr(context.image.configs.of_cluster())) return;
  append_cluster_min_isr(context, wanted, true, result.records);
  result.notes.push_back(fmt::format("min.insync.replicas={} of the file of broker {} now applies to the whole cluster",
                                     wanted, broker.id));
}

std::vector<std::string> append_elr_safety_records(const Context& context, MetadataRecords& records) {
  const MinIsrOfBrokers dynamic = dynamic_min_isr_of_brokers(context.image);
  MinIsrOfBrokers before = dynamic;
  std::optional<int64_t> after = min_isr_in(context.image.configs.of_cluster());
  if (!after) {
    after = context.settings.server->values.integer(min_isr_key);
    for (const auto& [id, broker] : context.image.cluster.brokers) {
      const auto entry =
          before.emplace(std::to_string(id.value), context.heartbeats->file_settings(broker).min_isr).first;
      after = std::max(after, entry->second);
    }
    const bool is_dynamic = std::ranges::any_of(dynamic, [&](const auto& entry) { return entry.second == after; });
    append_cluster_min_isr(context, *after, is_dynamic, records);
  }
  for (const auto& [broker, value] : dynamic) append_min_isr_record(broker, std::nullopt, records);
  return describe_min_isr_changes(before, *after);
}

}  // namespace castellan::controller
