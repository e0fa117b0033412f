// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A new controller of a dynamic quorum needs a format option that says who the first voters are.
// Blocks on the resolver. Thread: any one.

#pragma once

#include "tools/container/properties.h"

namespace castellan::cli {

// Returns the words of CASTELLAN_FORMAT_OPTIONS, and of STORAGE_FORMAT_ARGS as the image apache/kafka reads it.
std::vector<std::string> given_format_options(const config::ConfigMap& variables);

// Adds that option unless the user has given one. `plan.settings` must be those of the file that the node will run.
// It fails if the node would start a second quorum. The error names the options that the user can give.
Result<void> choose_first_voters(ContainerPlan& plan, const config::ConfigMap& variables, const io::FileSystem& files);

}  // namespace castellan::cli
