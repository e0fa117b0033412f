// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/losses/stray_runbook.h"

#include "replica/manager/directories/adoption.h"
#include "replica/manager/replica_manager.h"

namespace castellan::sim::cluster {

namespace {

// Returns the first stray of a message that names the tool. Among several, that may be the wrong choice.
std::optional<std::string> stray_to_adopt(std::string_view message) {
  constexpr std::string_view suffix = "-stray";
  const size_t end = message.find(suffix);
  if (end == std::string_view::npos || !message.contains("castellan storage adopt")) return std::nullopt;
  const size_t begin = message.rfind(' ', end) + 1;
  return std::string(message.substr(begin, end + suffix.size() - begin));
}

}  // namespace

std::vector<std::string> find_strays(BrokerMachine& broker, const TopicPartition& name) {
  std::vector<std::string> strays;
  for (const std::string& directory : broker.directories()) {
    for (const auto entries = broker.disk().memory().list(directory).value(); const auto& entry : entries) {
      std::string path = io::join(directory, entry.name);
      if (!entry.name.starts_with(name.text() + ".") || !entry.name.ends_with("-stray")) continue;
      if (store::has_had_records(broker.disk().memory(), path).value()) strays.push_back(std::move(path));
    }
  }
  return strays;
}

void adopt_strays(Environment& environment, Cluster& cluster, BrokerMachine& broker,
                  const std::vector<std::string>& strays) {
  const image::ImagePtr& image = cluster.image();
  const auto adopted = [&]() -> Result<void> {
    io::FileSystem& files = broker.disk().memory();
    const store::StoppedNode node{broker.directories(), NodeId{broker.id()}, &image->topics};
    TRY(const auto plan,
        strays.empty() ? store::plan_adoption_of_all(files, node) : store::plan_adoption(files, node, strays));
    for (const auto& each : plan.adoptions) environment.trace("operator: broker {} adopts {}", node.id, each.stray);
    TRY_VOID(store::adopt(files, plan, environment.random));
    environment.coverage.count(Feature::adoptions, plan.adoptions.size());
    return {};
  }();
  if (!adopted)
    environment.report.violate("runbook", "adopt fails on broker {}: {}", broker.id(), adopted.error().message);
}

void adopt_named_strays(Environment& environment, Cluster& cluster, BrokerMachine& broker) {
  std::vector<std::string> strays;
  for (const TopicPartition& name : cluster.partitions()) {
    const store::Partition* replica = broker.replica(cluster.image()->topics.by_name(name.topic)->id, name.index);
    if (replica == nullptr || !replica->offline()) continue;
    if (auto stray = stray_to_adopt(replica->offline_reason())) strays.push_back(std::move(*stray));
  }
  if (strays.empty() || broker.ending()) return;
  broker.stop([] {});
  if (!environment.run_until([&] { return !broker.running(); }, std::chrono::seconds(3))) broker.kill();
  environment.coverage.count(Feature::named_adoptions, strays.size());
  adopt_strays(environment, cluster, broker, strays);
}

}  // namespace castellan::sim::cluster
