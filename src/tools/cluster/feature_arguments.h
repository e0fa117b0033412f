// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The command line of kafka-features.sh, in the spellings of Apache Kafka and of KIP-584 and KIP-778, and the levels
// that it asks for.
//
//   TRY(auto levels, requested_levels(parsed, out));
//   fit_levels_to_cluster(parsed, versions, levels);
//
// Pure. Errors describe invalid arguments.

#pragma once

#include <iosfwd>

#include "metadata/image/metadata_version.h"
#include "protocol/wire/messages/api_versions_response.h"
#include "tools/arguments/parsed.h"

namespace castellan::cli {

// For upgrade, downgrade and disable. The notice about a deprecated flag goes to `out`.
Result<image::FeatureLevels> requested_levels(const Parsed& parsed, std::ostream& out);

// --release-version, --upgrade-all and --downgrade-all name no feature. So they leave out each feature that would move
// in the other direction, and they never change kraft.version. Features that are named stay as they are.
void fit_levels_to_cluster(const Parsed& parsed, const wire::ApiVersionsResponse& cluster,
                           image::FeatureLevels& levels);

int16_t finalized_level(const wire::ApiVersionsResponse& versions, std::string_view feature);

}  // namespace castellan::cli
