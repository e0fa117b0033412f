// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// kafka-run-class.sh: scripts name a tool by its Java class.

#pragma once

#include <string>
#include <vector>

#include "tools/arguments/parsed.h"

namespace castellan::cli {

// Converts [-daemon] [-name NAME] [-loggc] CLASS ARGUMENT... to the name of the tool and its arguments.
Result<std::vector<std::string>> command_of_class(const Parsed& parsed);

}  // namespace castellan::cli
