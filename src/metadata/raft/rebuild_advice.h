// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The remedy that every message about lost metadata names first.

#pragma once

#include <string_view>

namespace castellan::raft {

inline constexpr std::string_view rebuild_advice =
    "To keep all metadata, rebuild the quorum from the longest log of any node: stop all nodes, find it with "
    "`castellan quorum compare DIR...`, and run `castellan quorum recover --config FILE --from DIR --yes` on one "
    "controller (doc/operations/runbooks/lost-quorum.md)";

}  // namespace castellan::raft
