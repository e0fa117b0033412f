// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/storage/aliases.h"

#include <algorithm>

#include "common/base/crc32c.h"
#include "common/base/parse_number.h"
#include "common/base/prng.h"
#include "common/config/table.h"
#include "metadata/image/metadata_version.h"

namespace castellan::cli {
namespace {

// The result is on disk, and nodes of different releases must agree on it: never change this function.
Uuid derived_directory_id(std::string_view cluster_id, int32_t node_id) {
  return Prng(uint64_t{crc32c(as_bytes(cluster_id))} << 32 | static_cast<uint32_t>(node_id)).uuid();
}

// As --initial-controllers spells it. What has no known form stays, and its parser reports the error.
std::string with_directory_id(const std::string& entry, std::string_view cluster_id) {
  const size_t at = entry.find('@');
  if (at == std::string::npos) return entry;
  const std::string_view id = std::string_view(entry).substr(0, at);
  if (const size_t dash = id.find('-', 1); dash != std::string_view::npos)
    return fmt::format("{}{}:{}", id.substr(0, dash), entry.substr(at), id.substr(dash + 1));
  const size_t bracket = entry.rfind(']');  // an IPv6 address has colons of its own
  const auto node_id = parse_number<int32_t>(id);
  if (!node_id || std::ranges::count(entry.substr(bracket == std::string::npos ? at : bracket), ':') != 1) return entry;
  return fmt::format("{}:{}", entry, derived_directory_id(cluster_id, *node_id));
}

}  // namespace

Result<std::optional<std::string>> release_version_of(const Parsed& parsed, bool unstable_versions_enabled) {
  std::optional<image::MetadataVersion> chosen;
  std::string chosen_by;
  if (!parsed.has("release-software") && !parsed.has("metadata-version")) return parsed.find("release-version");
  for (const FlagName option : FlagNames{"release-version", "release-software", "metadata-version"}) {
    const auto text = parsed.find(option);
    if (!text) continue;
    const auto level = option == "metadata-version" ? parse_number<int16_t>(*text) : std::nullopt;
    TRY(const auto version, level ? image::MetadataVersion::from_level(*level)
                                  : image::MetadataVersion::parse(*text, unstable_versions_enabled));
    if (chosen && *chosen != version) {
      return fail(ErrorCode::INVALID_CONFIG, "{} means {}, but --{} {} means {}. Give one of them.", chosen_by,
                  chosen->name(), option, *text, version.name());
    }
    chosen = version;
    chosen_by = fmt::format("--{} {}", option, *text);
  }
  return std::string(chosen->name());
}

Result<std::optional<InitialVoters>> initial_voters_of(const Parsed& parsed) {
  std::optional<InitialVoters> voters;
  if (const auto text = parsed.find("initial-controllers")) {
    TRY(voters, parse_initial_voters(*text));
  }
  const auto alias = parsed.find("controller-quorum-voters");
  if (!alias) return voters;
  for (const FlagName other : FlagNames{"standalone", "no-initial-controllers"}) {
    if (parsed.has(other))
      return fail(ErrorCode::INVALID_CONFIG, "--controller-quorum-voters is not allowed with --{}. Give one of them.",
                  other);
  }
  std::string entries;
  for (const std::string& entry : config::split_list(*alias))
    entries += with_directory_id(entry, *parsed.find("cluster-id")) + ",";
  TRY(auto alias_voters, parse_initial_voters(entries));
  if (voters && *voters != alias_voters)
    return fail(ErrorCode::INVALID_CONFIG,
                "--initial-controllers and --controller-quorum-voters name different voters. Give one of them.");
  return alias_voters;
}

}  // namespace castellan::cli
