// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/node/observability/in_sync.h"

#include <fmt/format.h>

namespace castellan::node {
namespace {

// The alert and the web page have the same limit.
constexpr std::chrono::seconds max_voter_silence{10};

std::optional<std::string> replicas_outside_isr(NodeId broker, const image::Topics& topics, bool names_partitions) {
  constexpr size_t named_max = 5;
  const auto has_broker = [broker](std::span<const NodeId> list) { return std::ranges::contains(list, broker); };
  std::vector<std::string> named;
  size_t count = 0;
  for (const image::PartitionKey& key : topics.of_broker(broker)) {
    const image::Partition& partition = *topics.partition(key);
    if (has_broker(partition.isr()) || has_broker(partition.adding()) || partition.leader() == no_node) continue;
    if (++count <= named_max) named.push_back(fmt::format("{}-{}", topics.topic(key.topic)->name, key.partition));
  }
  if (count == 0) return std::nullopt;
  std::string text = fmt::format("{} of the broker's replicas are not in the ISR", count);
  if (!names_partitions) return text;
  return fmt::format("{}: {}{}", text, fmt::join(named, ", "), count > named_max ? ", ..." : "");
}

}  // namespace

std::vector<std::string> what_is_not_in_sync(const InSyncFacts& facts, const image::Image& image) {
  std::vector<std::string> missing;
  if (facts.must_vote && facts.is_observer) missing.emplace_back("the controller has not become a voter yet");
  for (const auto& [voter, silence] : facts.voter_silences) {
    if (silence > max_voter_silence)
      missing.push_back(fmt::format("voter {} has not fetched for {} s", voter, silence / std::chrono::seconds(1)));
  }
  if (facts.started && image.last_timestamp < *facts.started)
    missing.emplace_back("the controller has not applied a metadata record that was written after its start");
  if (auto replicas =
          facts.is_broker ? replicas_outside_isr(facts.node, image.topics, facts.names_partitions) : std::nullopt)
    missing.push_back(std::move(*replicas));
  return missing;
}

}  // namespace castellan::node
