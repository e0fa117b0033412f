// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/quorum/feature_levels.h"

namespace castellan::quorum {
namespace {

image::SupportedRange supported_range(bool unstable_versions_enabled, std::string_view feature) {
  const image::SupportedFeatures supported = image::supported_features(unstable_versions_enabled);
  const auto found = supported.find(feature);
  return found == supported.end() ? image::SupportedRange{} : found->second;
}

std::string level_with_name(std::string_view feature, int16_t level) {
  const auto version = image::MetadataVersion::from_level(level);
  if (feature != image::metadata_version_feature || !version) return std::to_string(level);
  return fmt::format("{} ({})", level, version->name());
}

std::string what_to_install(std::string_view feature, int16_t level, image::SupportedRange range) {
  if (level < range.min) return "Upgrade the feature with the software that wrote this metadata, then start this one.";
  if (level > supported_range(true, feature).max)
    return "Install a newer release that supports the level, or lower it with the software that has set it.";
  return "The level is not stable in this release: set unstable.feature.versions.enable=true, or install a newer "
         "release.";
}

}  // namespace

LevelChange level_change_of(const image::Replay& replay, const image::MetadataRecord& record) {
  const auto* change = std::get_if<wire::FeatureLevelRecord>(&record.message);
  if (change == nullptr || replay.stable().empty() || change->name == image::kraft_version_feature)
    return LevelChange::none;
  const int16_t before = replay.tip().features.level(change->name);
  if (change->feature_level == before) return LevelChange::none;
  return change->feature_level > before ? LevelChange::raised : LevelChange::lowered;
}

Result<void> check_node_supports(const config::ServerConfig& server, std::string_view feature, int16_t level) {
  const auto range = supported_range(server.values.boolean("unstable.feature.versions.enable"), feature);
  if (level >= range.min && level <= range.max) return {};
  const std::string supported = range == image::SupportedRange{}
                                    ? "does not know this feature"
                                    : fmt::format("supports the levels {} to {}", level_with_name(feature, range.min),
                                                  level_with_name(feature, range.max));
  const std::string unregister =
      server.is_broker ? fmt::format(
                             " To take this broker out of the cluster instead, run: kafka-cluster.sh unregister "
                             "--bootstrap-server HOST:PORT --id {}",
                             server.node_id)
                       : "";
  return fail(ErrorCode::UNSUPPORTED_VERSION, "the metadata has {} at level {}, but node {} {}. {}{}", feature,
              level_with_name(feature, level), server.node_id, supported, what_to_install(feature, level, range),
              unregister);
}

}  // namespace castellan::quorum
