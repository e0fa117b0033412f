// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Sets and removes cordons (KIP-1066), which keep new replicas off a broker or a log directory.
// Only the broker itself accepts that setting, so it must be running. Blocks. Errors are the cluster's.

#pragma once

#include "tools/balance/requests.h"

namespace castellan::cli::balancer {

// The broker's setting that says that the Helm chart has cordoned it. It is stored in clusters, and must never change.
inline constexpr const char* chart_cordon_mark = "castellan.balance.cordon.owner";

// Without a path, these apply to the whole broker and return when the controller knows.
// A cluster that has no cordons yet gets a warning, and no error.
Result<void> cordon(Session& session, int32_t broker, const std::optional<std::string>& path);
Result<void> uncordon(Session& session, int32_t broker, const std::optional<std::string>& path);

// The directory of that path. An error lists the broker's directories.
Result<const LogDir*> find_log_dir(const std::vector<LogDir>& directories, int32_t broker, std::string_view path);

}  // namespace castellan::cli::balancer
