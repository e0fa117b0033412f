// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/cluster/downgrade_warnings.h"

#include "metadata/controller/name_list.h"
#include "tools/cluster/feature_arguments.h"

namespace castellan::cli {
namespace {

// The first metadata.version of each release.
constexpr int16_t first_level_of_3_9 = 21;
constexpr int16_t first_level_of_4_0 = 22;
constexpr int16_t first_level_of_4_1 = 26;

struct FeatureGroups {
  std::string_view feature;
  std::string_view type;  // in a listing
  std::string_view clients;
  std::string_view remedy;
};

constexpr std::array group_protocols{
    FeatureGroups{image::group_version_feature, "Consumer", "consumers with group.protocol=consumer",
                  "Restart them with group.protocol=classic"},
    FeatureGroups{image::share_version_feature, "Share", "share consumers", "Stop them"},
    FeatureGroups{image::streams_version_feature, "Streams", "applications with group.protocol=streams",
                  "Restart them with group.protocol=classic"},
};

std::optional<std::string> warning_about_members(const FeatureGroups& protocol, const GroupLister& list_groups) {
  const std::string effect = fmt::format("Disabling {} stops all {}", protocol.feature, protocol.clients);
  const auto groups = list_groups();
  if (!groups) return fmt::format("{}. Their groups could not be listed ({}).", effect, groups.error().message);
  controller::NameList names;
  for (const auto& group : *groups) {
    if (group.type == protocol.type && group.state != "Empty" && group.state != "Dead") names.add("{}", group.id);
  }
  if (names.empty()) return std::nullopt;
  return fmt::format("{}. These groups have members: {}. {}, or keep {} at its level.", effect, names.text(),
                     protocol.remedy, protocol.feature);
}

std::optional<std::string> warning_about_groups(const GroupLister& list_groups) {
  constexpr std::string_view consequence =
      "Apache Kafka 4.0 cannot load a partition of __consumer_offsets that has their records, and all groups of that "
      "partition lose their coordinator. Before it starts, delete them and let compaction remove their records.";
  const auto groups = list_groups();
  if (!groups)
    return fmt::format("Share groups and streams groups could not be listed ({}). {}", groups.error().message,
                       consequence);
  controller::NameList names;
  for (const auto& group : *groups) {
    if (group.type == "Share" || group.type == "Streams") names.add("{}", group.id);
  }
  if (names.empty()) return std::nullopt;
  return fmt::format("The cluster has share groups or streams groups: {}. {}", names.text(), consequence);
}

}  // namespace

std::vector<std::string> downgrade_warnings(const wire::ApiVersionsResponse& cluster,
                                            const image::FeatureLevels& levels, const GroupLister& list_groups) {
  std::optional<Result<std::vector<client::admin::GroupListing>>> listed;
  const GroupLister list_once = [&] { return listed ? *listed : listed.emplace(list_groups()); };
  std::vector<std::string> warnings;
  for (const FeatureGroups& protocol : group_protocols) {
    const auto level = levels.find(protocol.feature);
    if (level == levels.end() || level->second > 0 || finalized_level(cluster, protocol.feature) == 0) continue;
    if (auto warning = warning_about_members(protocol, list_once)) warnings.push_back(std::move(*warning));
  }
  const auto target = levels.find(image::metadata_version_feature);
  if (target == levels.end() || target->second >= finalized_level(cluster, target->first)) return warnings;
  if (target->second < first_level_of_4_1) {
    if (auto warning = warning_about_groups(list_once)) warnings.push_back(std::move(*warning));
  }
  if (target->second < first_level_of_3_9 && finalized_level(cluster, image::kraft_version_feature) > 0)
    warnings.emplace_back(
        "kraft.version stays at 1 and cannot be lowered. No release before Apache Kafka 3.9 opens these directories.");
  if (target->second < first_level_of_4_0)
    warnings.emplace_back(
        "Committed offsets keep their current format, which releases before Apache Kafka 4.0.0 may not read. 4.0.0 is "
        "the oldest release that is supported on these directories.");
  warnings.emplace_back(
      "The metadata log of Apache Kafka's own nodes, and of any node that is down, keeps records of the higher level. "
      "On such a broker, delete the folder __cluster_metadata-0 and any bootstrap.checkpoint before older software "
      "starts. Start a controller that is down with its current software first.");
  return warnings;
}

}  // namespace castellan::cli
