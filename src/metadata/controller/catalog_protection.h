// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Protects __remote_log_metadata while a tiered topic exists. Brokers find remote segments by its records. Pure.

#pragma once

#include "metadata/controller/context.h"

namespace castellan::controller {

// The error is POLICY_VIOLATION. Every other topic passes both checks.
Result<void> check_catalog_deletion(const Context& context, std::string_view topic);
// INVALID_CONFIG if a changed setting could remove the records of a segment that has not expired.
Result<void> check_catalog_settings(const Context& context, std::string_view topic, const config::ConfigMap& before,
                                    const config::ConfigMap& after);

}  // namespace castellan::controller
