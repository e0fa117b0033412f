// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/controller/feature_support.h"

#include <algorithm>

namespace castellan::controller {
namespace {

// Nothing when the level is supported.
std::optional<std::string> unsupported_because(const image::SupportedFeatures& supported, std::string_view feature,
                                               int16_t level) {
  const auto found = supported.find(feature);
  const image::SupportedRange range = found == supported.end() ? image::SupportedRange{} : found->second;
  if (level >= range.min && level <= range.max) return std::nullopt;
  if (range == image::SupportedRange{}) return "does not support this feature";
  return fmt::format("only supports versions {}-{}", range.min, range.max);
}

Result<void> check_local_controller(const Context& context, std::string_view feature, int16_t level) {
  const bool unstable = context.settings.server->values.boolean("unstable.feature.versions.enable");
  const auto reason = unsupported_because(image::supported_features(unstable), feature, level);
  if (!reason) return {};
  const bool is_unstable_level = !unsupported_because(image::supported_features(true), feature, level);
  return fail(ErrorCode::INVALID_UPDATE_VERSION, "Local controller {} {}. {}", context.settings.node_id, *reason,
              is_unstable_level
                  ? "The level is not stable: it needs unstable.feature.versions.enable=true on every node."
                  : "Choose a feature and a level that kafka-features.sh describe shows as supported.");
}

Result<void> check_brokers(const Context& context, std::string_view feature, int16_t level) {
  for (const auto& [id, broker] : context.image.cluster.brokers) {
    const auto reason = unsupported_because(broker.features, feature, level);
    if (!reason) continue;
    return fail(ErrorCode::INVALID_UPDATE_VERSION,
                "Broker {0} {1}. Restart it with software that supports the level. If it is gone for good, run "
                "kafka-cluster.sh unregister --id {0}.",
                id, *reason);
  }
  return {};
}

Result<void> check_controllers(const Context& context, std::string_view feature, int16_t level,
                               std::set<NodeId>& departed) {
  const image::Cluster& cluster = context.image.cluster;
  for (const auto& [id, controller] : cluster.controllers) {
    const auto reason = unsupported_because(controller.features, feature, level);
    if (id == context.settings.node_id || !reason) continue;
    const bool is_voter = std::ranges::contains(context.voters, id);
    // With a broker of the same id, the fetches are that broker's, and its registration shows what the node supports.
    if (!is_voter && (cluster.broker(id) != nullptr || !context.may_be_fetching(id))) {
      departed.insert(id);
      continue;
    }
    return fail(ErrorCode::INVALID_UPDATE_VERSION,
                "Controller {} {}. Restart it with software that supports the level, or {}.", id, *reason,
                is_voter ? "remove it from the voters and stop it"
                         : "stop it and try again in a few seconds: it is no voter, and counts only while it fetches");
  }
  for (const NodeId voter : context.voters) {
    if (voter == context.settings.node_id || cluster.controller(voter) != nullptr) continue;
    return fail(ErrorCode::INVALID_UPDATE_VERSION,
                "controller {} has not registered, and may not support this feature. Start it and try again, or remove "
                "it from the voters.",
                voter);
  }
  return {};
}

}  // namespace

Result<void> check_level_supported(const Context& context, std::string_view feature, int16_t level,
                                   std::set<NodeId>& departed) {
  TRY_VOID(check_local_controller(context, feature, level));
  if (planted(Fault::level_support_unchecked)) return {};
  TRY_VOID(check_brokers(context, feature, level));
  if (!context.metadata_version().controller_registration_supported()) return {};
  return check_controllers(context, feature, level, departed);
}

}  // namespace castellan::controller
