// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Which nodes must support a feature level before it is finalized (KIP-584, KIP-778, KIP-919): this controller, every
// registered broker (fenced ones too), every voter, and every other registered controller that has not left.
//
// A controller has left when it is no voter and does not fetch the metadata log. Its registration must not block an
// upgrade, because only UnregisterController removes it, and that needs metadata.version 4.4-IV2.
//
// Pure.

#pragma once

#include <set>

#include "metadata/controller/context.h"

namespace castellan::controller {

// Controllers that have left and do not support the level are added to `departed`.
// Errors: INVALID_UPDATE_VERSION with the node, its range and the way out.
Result<void> check_level_supported(const Context& context, std::string_view feature, int16_t level,
                                   std::set<NodeId>& departed);

}  // namespace castellan::controller
