// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/feature_lookup.h"

#include <ostream>

#include "tools/storage/features.h"
#include "metadata/image/metadata_version.h"

namespace castellan::cli {

Result<void> print_version_mapping(const std::optional<std::string>& asked, std::ostream& out) {
  const std::string release = asked.value_or(std::string(image::MetadataVersion::latest_production().name()));
  TRY(auto version, image::MetadataVersion::parse(release, true));
  out << fmt::format("metadata.version={} ({})\n", version.level(), release);
  for (const image::Feature& feature : image::features()) out << fmt::format("{}={}\n", feature.name, feature.default_level(version));
  return {};
}

Result<void> print_feature_dependencies(std::span<const std::string> features, std::ostream& out) {
  for (const std::string& text : features) {
    size_t equals = text.find('=');
    if (equals == std::string::npos) {
      return fail(ErrorCode::INVALID_CONFIG, "Invalid feature format: {}. Expected format: 'feature=version' (e.g. 'group.version=1')", text);
    }
    auto parsed_level = parse_feature_level(text);
    if (!parsed_level) return fail(ErrorCode::INVALID_CONFIG, "Invalid version format: {} for feature {}", text.substr(equals + 1), text.substr(0, equals));
    auto [name, level] = *parsed_level;
    if (name == image::metadata_version_feature) {
      auto version = image::MetadataVersion::from_level(level);
      if (!version) return fail(ErrorCode::INVALID_CONFIG, "Unknown metadata.version {}", level);
      out << fmt::format("{}={} ({}) has no dependencies.\n", name, level, version->name());
      continue;
    }
    const image::Feature* feature = image::find_feature(name);
    if (!feature) return fail(ErrorCode::INVALID_CONFIG, "Unknown feature: {}", name);
    const image::FeatureLevel* found = feature->find(level);
    if (!found) return fail(ErrorCode::INVALID_CONFIG, "Feature level {} is not supported for feature {}", level, name);
    out << fmt::format("{}={} {}\n", name, level, found->dependencies.empty() ? "has no dependencies." : "requires:");
    for (const auto& [other, needed] : found->dependencies) {
      auto version = image::MetadataVersion::from_level(needed);
      bool is_metadata_version = other == image::metadata_version_feature && version;
      out << fmt::format("    {}={}{}\n", other, needed, is_metadata_version ? fmt::format(" ({})", version->name()) : "");
    }
  }
  return {};
}

}  // namespace castellan::cli
