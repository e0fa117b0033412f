// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/cluster/feature_arguments.h"

#include <algorithm>
#include <array>
#include <ostream>

#include "tools/admin_connection.h"
#include "tools/storage/features.h"
#include "tools/version.h"

namespace castellan::cli {
namespace {

struct CommandSpelling {
  std::string_view word;
  std::string_view command;
};

constexpr std::array command_spellings = std::to_array<CommandSpelling>({
    {"describe", "describe"},
    {"upgrade", "upgrade"},
    {"downgrade", "downgrade"},
    {"disable", "disable"},
    {"version-mapping", "version-mapping"},
    {"feature-dependencies", "feature-dependencies"},
    {"--describe", "describe"},
    {"--upgrade", "upgrade"},
    {"--upgrade-all", "upgrade"},
    {"--downgrade", "downgrade"},
    {"--downgrade-all", "downgrade"},
});

// Whether the next argument is this one's value, and so no command.
bool is_followed_by_value(std::string_view argument) {
  constexpr std::array options =
      std::to_array<std::string_view>({"--bootstrap-server", "--bootstrap-controller", "--command-config", "--feature",
                                       "--metadata", "--release-version", "--node-id"});
  return argument.size() > 2 &&
         std::ranges::any_of(options, [&](std::string_view option) { return option.starts_with(argument); });
}

Parsed ends_with_message(int exit_code, std::string message) {
  Parsed parsed;
  parsed.exit_code = exit_code;
  parsed.message = std::move(message);
  return parsed;
}

Result<void> add_requested_level(image::FeatureLevels& levels, const std::string& name, int16_t level) {
  if (levels.emplace(name, level).second) return {};
  return fail(ErrorCode::INVALID_REQUEST, "Feature {} was specified more than once.", name);
}

// --feature NAME=LEVEL, or pairs of --feature NAME --version LEVEL.
Result<void> add_named_features(const Parsed& parsed, image::FeatureLevels& levels) {
  const auto &features = parsed.values("--feature"), &versions = parsed.values("--version");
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

CommandLine features_command_line() {
  using enum Option::Kind;
  const Option metadata{"--metadata", "", value, false, 0, "Deprecated. The name of a metadata.version level."};
  const Option release{"--release-version",
                       "",
                       value,
                       false,
                       0,
                       "Sets all features to the levels of this release. version-mapping shows those levels."};
  const Option feature{"--feature", "", repeated, false, 0, "A feature and its level, as feature=level."};
  const Option dry_run{"--dry-run", "", flag, false, 0, "Validates the change without applying it."};
  const Option unsafe{"--unsafe", "", flag, false, 0, "Applies the change even if it loses metadata."};
  const Option force = alias_option("--force", flag, "The same as --unsafe.");
  const Option version = alias_option(
      "--version", repeated, "The level of a --feature that is given without one. Give one for each --feature.");
  const auto stands_for_command = [](std::string_view name) {
    return alias_option(name, flag, "Another spelling of the command.");
  };
  const Option upgrade_all =
      alias_option("--upgrade-all", flag,
                   "Raises every feature except kraft.version to its highest stable level. Needs no command.");
  const Option downgrade_all =
      alias_option("--downgrade-all", flag,
                   "Lowers every feature to the highest stable level that this tool knows. Needs no command.");
  return {
      "kafka-features",
      "Shows and changes the feature levels of a cluster, such as metadata.version.",
      {{"describe", "Shows the supported and finalized level of each feature.",
        with_connection({{"--node-id", "", value, false, 0, "The node to query. Default: any node."},
                         json_option,
                         stands_for_command("--describe")})},
       {"upgrade", "Raises the level of features.",
        with_connection({metadata, release, feature, dry_run, version, upgrade_all, stands_for_command("--upgrade")})},
       {"downgrade", "Lowers the level of features.",
        with_connection({metadata, release, feature, unsafe, dry_run, force, version, downgrade_all,
                         stands_for_command("--downgrade")})},
       {"disable", "Sets features to level 0.",
        with_connection({{"--feature", "", repeated, false, 0, "A feature to disable."}, unsafe, dry_run, force})},
       {"version-mapping", "Shows the feature levels of a release.", with_connection({release})},
       {"feature-dependencies", "Shows which other feature levels a feature level requires.",
        with_connection({{"--feature", "", repeated, true, 0, "A feature and its level, as feature=level."}})}}};
}

Parsed parse_features_arguments(std::span<const std::string> arguments, const io::FileSystem& files) {
  const CommandLine line = features_command_line();
  std::vector<std::string> rest;
  const CommandSpelling* first = nullptr;
  bool has_command_flag = false;
  for (size_t at = 0; at < arguments.size(); ++at) {
    const auto* spelling = std::ranges::find(command_spellings, arguments[at], &CommandSpelling::word);
    const bool is_command =
        spelling != command_spellings.end() && (at == 0 || !is_followed_by_value(arguments[at - 1]));
    const bool is_flag = is_command && spelling->word != spelling->command;
    if (!is_command || is_flag) rest.push_back(arguments[at]);
    if (!is_command) continue;
    has_command_flag |= is_flag;
    if (first == nullptr) first = spelling;
    if (has_command_flag && first->command != spelling->command)
      return ends_with_message(
          1, line.error_text(fmt::format("{} and {} disagree: give one of them", first->word, spelling->word)));
  }
  const auto version = std::ranges::find(arguments, "--version");
  const bool lacks_level =
      version != arguments.end() && (version + 1 == arguments.end() || version[1].starts_with("--"));
  // Beside a change it is an error, and exit code 0 would say that the change was made.
  if (lacks_level && (first == nullptr || first->command == "describe"))
    return ends_with_message(0, fmt::format("{}\n", kafka_version));
  if (!has_command_flag) return line.parse(command_first(arguments, connection_options()), files);
  rest.emplace(rest.begin(), first->command);
  return line.parse(rest, files);
}

Result<image::FeatureLevels> requested_levels(const Parsed& parsed, std::ostream& out) {
  image::FeatureLevels levels;
  const bool names_features = parsed.has("--metadata") || parsed.has("--feature") || parsed.has("--version");
  const auto release = parsed.value("--release-version");
  for (const OptionName all : OptionNames{"--upgrade-all", "--downgrade-all"}) {
    if (!parsed.has(all)) continue;
    if (!names_features && !release) return levels;
    return fail(ErrorCode::INVALID_REQUEST, "Can not specify {} with other feature flags.", all);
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
  if (const auto metadata = parsed.value("--metadata")) {
    out << " `metadata` flag is deprecated and may be removed in a future release.\n";
    TRY(const auto version, image::MetadataVersion::parse(*metadata, true));
    levels.emplace(image::metadata_version_feature, version.level());
  }
  if (parsed.command == "disable") {
    for (const std::string& name : parsed.values("--feature")) TRY_VOID(add_requested_level(levels, name, 0));
  } else {
    TRY_VOID(add_named_features(parsed, levels));
  }
  if (levels.empty())
    return fail(ErrorCode::INVALID_REQUEST, "You must specify at least one feature to {}", parsed.command);
  return levels;
}

void fit_levels_to_cluster(const Parsed& parsed, const wire::ApiVersionsResponse& cluster,
                           image::FeatureLevels& levels) {
  if (parsed.has("--upgrade-all")) levels = highest_levels(cluster);
  else if (parsed.has("--downgrade-all")) levels = known_levels(cluster);
  else if (!parsed.has("--release-version")) return;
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
