// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The variables and folders of the image bitnami/kafka (doc/operations/container.md). Errors name the variable, never a
// password.

#pragma once

#include "tools/container/properties.h"

namespace castellan::cli::bitnami {

inline constexpr std::string_view default_bootstrap_server = "localhost:9093";

// Whether the container was written for that image. A stray KAFKA_CFG_* variable beside KAFKA_PROCESS_ROLES does not
// make it one: it must not get that image's default accounts.
bool is_meant(const config::ConfigMap& variables, const std::string& root, const io::FileSystem& files);

// Where its users mount server.properties, kafka_jaas.conf and certs/.
std::vector<std::string> config_folders(const std::string& root);

// Replaces NAME_FILE by NAME with that file's content, and refuses the variables that cannot be honoured.
Result<void> prepare(config::ConfigMap& variables, const io::FileSystem& files);

// Whether it is one that the image reads itself, and not a configuration key.
bool is_own_variable(std::string_view name);

// Returns the settings of KAFKA_CFG_* and, `with_aliases`, of the image's older names.
config::ConfigMap settings_of(const config::ConfigMap& variables, bool with_aliases);

// Adds what the image derives: defaults, keystores, accounts, the cluster's id and the options for formatting.
// Settings that the plan has already stay.
Result<void> complete(ContainerPlan& plan, const config::ConfigMap& variables, const std::string& root,
                      const io::FileSystem& files);

// The part of complete() that concerns listeners with TLS or SASL.
Result<void> secure_listeners(ContainerPlan& plan, const config::ConfigMap& variables, const std::string& root,
                              const io::FileSystem& files);

}  // namespace castellan::cli::bitnami
