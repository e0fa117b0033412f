// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What differs between two images, as lines of the shell's tree:
//
//   - /image/configs/TOPIC:orders/retention.ms: 1000
//   + /image/configs/TOPIC:orders/retention.ms: 2000
//
// Between images of one log the cost follows the size of the change, not of the metadata. Pure.

#pragma once

#include <span>
#include <string>
#include <vector>

#include "metadata/image/image.h"

namespace castellan::cli {

// `paths` are absolute, in parts, which may be patterns; only what is at or below one of them counts.
// /image/provenance and /image/topics/byId, which would repeat other lines, count only for a path that names them.
std::string diff_images(const image::Image& before, const image::Image& after,
                        std::span<const std::vector<std::string>> paths);

}  // namespace castellan::cli
