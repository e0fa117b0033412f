// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/cluster/feature_arguments.h"

#include <algorithm>
#include <array>
#include <ostream>

#include "tools/admin_connection.h"
#include "tools/storage/features.h"
#include "tools/tools.h"
#include "tools/version.h"

namespace castellan::cli {
namespace {

// --version without a level asks for the program's version. Beside a change it is an error, because exit code 0 would
// say that the change was made.
std::string features_version_for(std::span<const std::string> arguments) {
  const auto version = std::ranges::find(arguments, "--version");
  if (version == arguments.end() || (version + 1 != arguments.end() && !version[1].starts_with("--"))) return {};
  const auto is_other_command = [](std::string_view word) {
    if (word.starts_with("--")) return word.starts_with("--upgrade") || word.starts_with("--downgrade");
    return word != "describe" && std::ranges::contains(command_names(features_spec()), word);
  };
  return std::ranges::any_of(arguments, is_other_command) ? "" : std::string(kafka_version);
}

Result<void> add_requested_level(image::FeatureLevels& levels, const std::string& name, int16_t level) {
  if (levels.emplace(name, level).second) return {};
  return fail(ErrorCode::INVALID_REQUEST, "Feature {} was specified more than once.", name);
}

// --feature NAME=LEVEL, or pairs of --feature NAME --version LEVEL.
Result<void> add_named_features(const Parsed& parsed, image::FeatureLevels& levels) {
  const auto &features = parsed.values("feature"), &versions = parsed.values("version");
  if (!versions.empty() && versions.size() != features.size())
    return fail(ErrorCode::INVALID_REQUEST,
                "Each --version needs exactly one --feature, but there are {} and {}. Or write --feature NAME=LEVEL.",
                versions.size(), features.size());
  for (size_t i = 0; i < features.size(); ++i) {
    const std::string& text = features[i];
    const std::string* version = versions.empty() ? nullptr : &versions[i];
    TRY(const auto feature, parse_feature_level(version && !text.contains('=') ? text + "=" + *version : text));
    if (version) {
      TRY(const auto other, parse_feature_level(feature.first + "=" + *version));
      if (other != feature)
        return fail(ErrorCode::INVALID_REQUEST, "--feature {} and --version {} disagree. Give one of them.", text,
                    *version);
    }
    TRY_VOID(add_requested_level(levels, feature.first, feature.second));
  }
  return {};
}

// Every feature that can rise, to the highest stable level that this tool and the cluster's node know.
image::FeatureLevels highest_levels(const wire::ApiVersionsResponse& cluster) {
  const image::SupportedFeatures known = image::supported_features(false);
  image::FeatureLevels levels;
  for (const auto& feature : cluster.supported_features) {
    const auto found = known.find(feature.name);
    if (found == known.end()) continue;
    const int16_t level = std::min(found->second.max, feature.max_version);
    if (level > finalized_level(cluster, feature.name)) levels.emplace(feature.name, level);
  }
  return levels;
}

// Every feature above the highest stable level that this tool knows, to that level; an unknown one to 0.
image::FeatureLevels known_levels(const wire::ApiVersionsResponse& cluster) {
  const image::SupportedFeatures known = image::supported_features(false);
  image::FeatureLevels levels;
  for (const auto& feature : cluster.finalized_features) {
    const auto found = known.find(feature.name);
    const int16_t level = found == known.end() ? int16_t{0} : found->second.max;
    if (level < feature.max_version_level) levels.emplace(feature.name, level);
  }
  return levels;
}

}  // namespace

ToolSpec features_spec() {
  const Option metadata{
      .name = "--metadata", .value = "METADATA", .help = "Deprecated. The name of a metadata.version level."};
  const Option release{.name = "--release-version",
                       .value = "RELEASE_VERSION",
                       .help = "Sets all features to the levels of this release. version-mapping shows those levels."};
  const Option feature{
      .name = "--feature", .value = "FEATURE", .repeated = true, .help = "A feature and its level, as feature=level."};
  const Option dry_run{.name = "--dry-run", .help = "Validates the change without applying it."};
  const Option unsafe{.name = "--unsafe", .help = "Applies the change even if it loses metadata."};
  const Option force = {.name = "--force", .help = "The same as --unsafe.", .is_alias = true};
  const Option version = {.name = "--version",
                          .value = "VERSION",
                          .repeated = true,
                          .help = "The level of a --feature that is given without one. Give one for each --feature.",
                          .is_alias = true};
  const Option upgrade_all = {
      .name = "--upgrade-all",
      .help = "Raises every feature except kraft.version to its highest stable level. Needs no command.",
      .selects_command = true,
      .is_alias = true};
  const Option downgrade_all = {
      .name = "--downgrade-all",
      .help = "Lowers every feature to the highest stable level that this tool knows. Needs no command.",
      .selects_command = true,
      .is_alias = true};
  return {
      .program = "kafka-features",
      .purpose = "Shows and changes the feature levels of a cluster, such as metadata.version.",
      .commands = {{"describe", "Shows the supported and finalized level of each feature.",
                    with_connection(
                        {{.name = "--node-id", .value = "NODE_ID", .help = "The node to query. Default: any node."},
                         json_option,
                         {.name = "--describe",
                          .help = "Another spelling of the command.",
                          .selects_command = true,
                          .is_alias = true}})},
                   {"upgrade", "Raises the level of features.",
                    with_connection({metadata,
                                     release,
                                     feature,
                                     dry_run,
                                     version,
                                     upgrade_all,
                                     {.name = "--upgrade",
                                      .help = "Another spelling of the command.",
                                      .selects_command = true,
                                      .is_alias = true}})},
                   {"downgrade", "Lowers the level of features.",
                    with_connection({metadata,
                                     release,
                                     feature,
                                     unsafe,
                                     dry_run,
                                     force,
                                     version,
                                     downgrade_all,
                                     {.name = "--downgrade",
                                      .help = "Another spelling of the command.",
                                      .selects_command = true,
                                      .is_alias = true}})},
                   {"disable", "Sets features to level 0.",
                    with_connection(
                        {{.name = "--feature", .value = "FEATURE", .repeated = true, .help = "A feature to disable."},
                         unsafe,
                         dry_run,
                         force})},
                   {"version-mapping", "Shows the feature levels of a release.", with_connection({release})},
                   {"feature-dependencies", "Shows which other feature levels a feature level requires.",
                    with_connection({{.name = "--feature",
                                      .value = "FEATURE",
                                      .required = true,
                                      .repeated = true,
                                      .help = "A feature and its level, as feature=level."}})}},
      .script = {.connection_may_precede_command = true, .version_for = features_version_for},
      .native = {
          .changes_cluster = with("upgrade downgrade disable --upgrade --upgrade-all --downgrade --downgrade-all"),
          .takes_address = without("version-mapping feature-dependencies"),
          .examples = {{"Show the feature levels", "castellan features describe"},
                       {"Check an upgrade to the levels of a release",
                        "castellan features upgrade --release-version 4.4 --dry-run"}}}};
}

Result<image::FeatureLevels> requested_levels(const Parsed& parsed, std::ostream& out) {
  image::FeatureLevels levels;
  const bool names_features = parsed.has("metadata") || parsed.has("feature") || parsed.has("version");
  const auto release = parsed.find("release-version");
  for (const FlagName all : FlagNames{"upgrade-all", "downgrade-all"}) {
    if (!parsed.has(all)) continue;
    if (!names_features && !release) return levels;
    return fail(ErrorCode::INVALID_REQUEST, "Can not specify --{} with other feature flags.", all);
  }
  if (release) {
    if (names_features)
      return fail(ErrorCode::INVALID_REQUEST, "Can not specify `release-version` with other feature flags.");
    TRY(const auto version, image::MetadataVersion::parse(*release, true));
    levels = image::default_feature_levels(version);
    // Nothing is upgraded to 0.
    if (parsed.command == "upgrade") std::erase_if(levels, [](const auto& entry) { return entry.second == 0; });
    return levels;
  }
  if (const auto metadata = parsed.find("metadata")) {
    out << " `metadata` flag is deprecated and may be removed in a future release.\n";
    TRY(const auto version, image::MetadataVersion::parse(*metadata, true));
    levels.emplace(image::metadata_version_feature, version.level());
  }
  if (parsed.command == "disable") {
    for (const std::string& name : parsed.values("feature")) TRY_VOID(add_requested_level(levels, name, 0));
  } else {
    TRY_VOID(add_named_features(parsed, levels));
  }
  if (levels.empty())
    return fail(ErrorCode::INVALID_REQUEST, "You must specify at least one feature to {}", parsed.command);
  return levels;
}

void fit_levels_to_cluster(const Parsed& parsed, const wire::ApiVersionsResponse& cluster,
                           image::FeatureLevels& levels) {
  if (parsed.has("upgrade-all")) levels = highest_levels(cluster);
  else if (parsed.has("downgrade-all")) levels = known_levels(cluster);
  else if (!parsed.has("release-version")) return;
  std::erase_if(levels, [&](const auto& entry) {
    const auto& [name, level] = entry;
    const int16_t current = finalized_level(cluster, name);
    // A release in the wrong direction is an error, and the controller says so.
    if (name == image::metadata_version_feature || level == current) return false;
    return name == image::kraft_version_feature || (parsed.command == "upgrade") != (level > current);
  });
}

int16_t finalized_level(const wire::ApiVersionsResponse& versions, std::string_view feature) {
  const auto found = std::ranges::find(versions.finalized_features, feature,
                                       [](const auto& one) { return std::string_view(one.name); });
  return found == versions.finalized_features.end() ? int16_t{0} : found->max_version_level;
}

}  // namespace castellan::cli
