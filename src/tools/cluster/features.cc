// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// kafka-features: the levels of the cluster's features, and changes of them while it runs (KIP-584, KIP-778, KIP-1022). Output forms are Kafka's.

#include <algorithm>
#include <ostream>

#include "common/base/parse_number.h"
#include "tools/cluster/nodes.h"
#include "tools/feature_lookup.h"
#include "tools/storage/features.h"
#include "tools/terminal.h"
#include "tools/tools.h"
#include "tools/version.h"
#include "client/admin/admin.h"
#include "metadata/image/metadata_version.h"
#include "protocol/wire/messages/api_versions_request.h"
#include "protocol/wire/messages/update_features_request.h"
#include "protocol/wire/messages/update_features_response.h"

namespace castellan::cli {
namespace {

using Kind = Option::Kind;
using image::MetadataVersion;

// The numbers are on the wire.
enum class Change : int8_t { upgrade = 1, safe_downgrade = 2, unsafe_downgrade = 3 };

CommandLine features_command_line() {
  const Option metadata{"--metadata", "", Kind::value, false, 0, "The old way to give a level of metadata.version, by its name."};
  const Option release{"--release-version", "", Kind::value, false, 0, "The release whose levels all features get; version-mapping shows them."};
  const Option feature{"--feature", "", Kind::repeated, false, 0, "A feature and its level, feature=level."};
  const Option dry_run{"--dry-run", "", Kind::flag, false, 0, "Validate the change, but do not make it."};
  const Option unsafe{"--unsafe", "", Kind::flag, false, 0, "Make the change even if it loses metadata."};
  return {"kafka-features",
          "This tool manages feature flags in Kafka.",
          {{"describe", "Describes the current active feature flags.",
            with_connection({{"--node-id", "", Kind::value, false, 0, "The node to ask; any without it."}, json_option})},
           {"upgrade", "Upgrade one or more feature flags.", with_connection({metadata, release, feature, dry_run})},
           {"downgrade", "Downgrade one or more feature flags.", with_connection({metadata, release, feature, unsafe, dry_run})},
           {"disable", "Disable one or more feature flags. This is the same as downgrading the version to zero.",
            with_connection({{"--feature", "", Kind::repeated, false, 0, "A feature to disable."}, unsafe, dry_run})},
           {"version-mapping", "Look up the features of a release.", with_connection({release})},
           {"feature-dependencies", "Look up what a feature's level needs of other features.",
            with_connection({{"--feature", "", Kind::repeated, true, 0, "A feature and its level, feature=level."}})}}};
}

std::string level_text(std::string_view feature, int16_t level) {
  if (feature != image::metadata_version_feature) return std::to_string(level);
  const auto version = MetadataVersion::from_level(level);
  return version ? std::string(version->name()) : fmt::format("UNKNOWN {}", level);
}

Result<wire::ApiVersionsResponse> ask_node(const AdminConnection& connection, const std::optional<std::string>& id_text) {
  TRY(const auto cluster, describe_cluster(connection));
  if (cluster.brokers.empty()) return fail(ErrorCode::BROKER_NOT_AVAILABLE, "the cluster names no node that could be asked");
  if (!id_text) return ask_api_versions(connection, endpoint_of(cluster.brokers.front()));
  const auto id = parse_number<int32_t>(*id_text);
  if (!id) return fail(ErrorCode::INVALID_REQUEST, "could not convert '{}' to an integer", *id_text);
  if (*id < 0) return fail(ErrorCode::INVALID_REQUEST, "Invalid node id {}: must be non-negative.", *id);
  const auto node = std::ranges::find(cluster.brokers, *id, &ClusterNode::broker_id);
  if (node == cluster.brokers.end()) return fail(ErrorCode::BROKER_NOT_AVAILABLE, "the cluster has no node {}", *id);
  return ask_api_versions(connection, endpoint_of(*node));
}

int16_t finalized_level(const wire::ApiVersionsResponse& versions, std::string_view feature) {
  const auto found = std::ranges::find(versions.finalized_features, feature, [](const auto& one) { return std::string_view(one.name); });
  return found == versions.finalized_features.end() ? int16_t{0} : found->max_version_level;
}

Result<std::string> describe(const AdminConnection& connection, const Parsed& parsed) {
  TRY(auto versions, ask_node(connection, parsed.value("--node-id")));
  std::ranges::sort(versions.supported_features, {}, [](const auto& feature) { return std::string_view(feature.name); });
  std::string text;
  Json features = Json::array();
  for (const auto& feature : versions.supported_features) {
    const int16_t level = finalized_level(versions, feature.name);
    text += fmt::format("Feature: {:<40}  SupportedMinVersion: {:<15}  SupportedMaxVersion: {:<15}  FinalizedVersionLevel: {:<15}  Epoch: {}\n", feature.name,
                        level_text(feature.name, feature.min_version), level_text(feature.name, feature.max_version), level_text(feature.name, level),
                        versions.finalized_features_epoch < 0 ? "-" : std::to_string(versions.finalized_features_epoch));
    features.add(Json::object().set("feature", feature.name).set("supportedMinVersion", feature.min_version).set("supportedMaxVersion", feature.max_version)
                     .set("finalizedVersionLevel", level).set("finalizedVersion", level_text(feature.name, level)).set("epoch", versions.finalized_features_epoch));
  }
  return parsed.has("--json") ? features.text() + "\n" : text;
}

Result<void> add_level(image::FeatureLevels& levels, std::string name, int16_t level) {
  if (levels.emplace(name, level).second) return {};
  return fail(ErrorCode::INVALID_REQUEST, "Feature {} was specified more than once.", name);
}

// The levels that the command line asks for.
Result<image::FeatureLevels> levels_of(const Parsed& parsed, Change change, std::ostream& out) {
  image::FeatureLevels levels;
  if (parsed.command == "disable") {
    for (const std::string& name : parsed.values("--feature")) TRY_VOID(add_level(levels, name, 0));
    return levels;
  }
  if (const auto release = parsed.value("--release-version")) {
    if (parsed.has("--metadata") || parsed.has("--feature")) return fail(ErrorCode::INVALID_REQUEST, "Can not specify `release-version` with other feature flags.");
    TRY(const auto version, MetadataVersion::parse(*release, true));
    levels.emplace(image::metadata_version_feature, version.level());
    for (const image::Feature& feature : image::features()) {
      // Nothing is upgraded to 0.
      if (const int16_t level = feature.default_level(version); level > 0 || change != Change::upgrade) levels.emplace(feature.name, level);
    }
    return levels;
  }
  if (const auto metadata = parsed.value("--metadata")) {
    out << " `metadata` flag is deprecated and may be removed in a future release.\n";
    TRY(const auto version, MetadataVersion::parse(*metadata, true));
    levels.emplace(image::metadata_version_feature, version.level());
  }
  for (const std::string& text : parsed.values("--feature")) {
    TRY(auto feature, parse_feature_level(text));
    TRY_VOID(add_level(levels, std::move(feature.first), feature.second));
  }
  return levels;
}

void until_levels_known(const AdminConnection& connection, const image::FeatureLevels& levels) {
  client::admin::Admin admin(connection.options);
  const wire::ApiVersionsRequest request{.client_software_name = "castellan", .client_software_version = std::string(program_version)};
  admin.until_known([&](const client::admin::Route& broker) -> Result<bool> {
    TRY(const auto versions, admin.ask<wire::ApiVersionsResponse>("describeFeatures", broker, request));
    return std::ranges::all_of(levels, [&](const auto& one) { return finalized_level(versions, one.first) == one.second; });
  });
}

// Prints a line for each feature; an error when one of them could not be changed.
Result<void> update(const AdminConnection& connection, const Parsed& parsed, std::ostream& out) {
  const Change change = parsed.command == "upgrade" ? Change::upgrade : parsed.has("--unsafe") ? Change::unsafe_downgrade : Change::safe_downgrade;
  TRY(const auto levels, levels_of(parsed, change, out));
  if (levels.empty()) return fail(ErrorCode::INVALID_REQUEST, "You must specify at least one feature to {}", parsed.command);
  const bool dry_run = parsed.has("--dry-run");
  wire::UpdateFeaturesRequest request;
  request.validate_only = dry_run;
  for (const auto& [name, level] : levels) {
    auto& update = request.feature_updates.emplace_back();
    update.feature = name;
    update.max_version_level = level;
    update.upgrade_type = static_cast<int8_t>(change);
  }
  client::Cluster cluster(connection.options);
  TRY(const auto response, cluster.ask<wire::UpdateFeaturesResponse>(request, 1, top_error<wire::UpdateFeaturesResponse>));

  clear_progress();
  const auto all = succeeded(response);
  size_t failed = 0;
  for (const auto& [name, level] : levels) {
    std::string error = all ? "" : response.error_message.value_or(std::string(error_name(all.error().code)));
    const auto own = std::ranges::find(response.results, name, [](const auto& result) { return std::string_view(result.feature); });
    if (all && own != response.results.end() && own->error_code != 0)
      error = own->error_message.value_or(std::string(error_name(static_cast<ErrorCode>(own->error_code))));
    const bool disables = parsed.command == "disable";
    if (error.empty()) {
      out << fmt::format("{}{}{}\n", name, dry_run ? " can be " : " was ", disables ? "disabled." : fmt::format("{}d to {}.", parsed.command, level));
    } else {
      ++failed;
      out << fmt::format("{}{} {}{}. {}\n", dry_run ? "Can not " : "Could not ", parsed.command, name, disables ? "" : fmt::format(" to {}", level), error);
    }
  }
  if (failed > 0) return fail(ErrorCode::INVALID_UPDATE_VERSION, "{} out of {} operation(s) failed.", failed, levels.size());
  if (!dry_run) until_levels_known(connection, levels);
  return {};
}

Result<void> run_features_command(const Parsed& parsed, Environment& environment) {
  if (parsed.command == "version-mapping") return print_version_mapping(parsed.value("--release-version"), environment.out);
  if (parsed.command == "feature-dependencies") return print_feature_dependencies(parsed.values("--feature"), environment.out);
  if (!parsed.has("--bootstrap-server") && !parsed.has("--bootstrap-controller"))
    return fail(ErrorCode::INVALID_REQUEST, "Command line error: You must specify either --bootstrap-controller or --bootstrap-server. Type --help for help.");
  TRY(const AdminConnection connection, read_connection(parsed, "kafka-features", environment.files));
  if (parsed.command != "describe") return update(connection, parsed, environment.out);
  TRY(const std::string text, describe(connection, parsed));
  clear_progress();
  environment.out << text;
  return {};
}

}  // namespace

Manual features_manual() { return features_command_line().manual(); }

int run_features(std::span<const std::string> arguments, Environment& environment) {
  on_interrupt_say("A change that was sent is not undone; describe shows the levels.");
  const Parsed parsed = features_command_line().parse(command_first(arguments, connection_options()), environment.files);
  if (parsed.exit_code) return end_with(*parsed.exit_code, parsed.message, environment);
  return end_with(run_features_command(parsed, environment), environment);
}

}  // namespace castellan::cli
