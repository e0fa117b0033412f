// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The few requests that a pod sends to the Kubernetes API, with its service account. Each reads the token again.
// Errors name the request. Blocks. Any thread.

#pragma once

#include <optional>
#include <string>

#include "common/base/result.h"

namespace castellan::cli::pod {

// Whether the environment names an API server, as that of every pod does.
bool runs_in_kubernetes();

// The cluster id in the ConfigMap. None only if the API server says that the ConfigMap does not exist.
Result<std::optional<std::string>> read_cluster_record(const std::string& name);
Result<void> write_cluster_record(const std::string& name, const std::string& cluster_id);

Result<std::string> read_node_label(const std::string& node, const std::string& label);
// An error until the Service has an address.
Result<std::string> read_load_balancer_host(const std::string& service);

}  // namespace castellan::cli::pod
