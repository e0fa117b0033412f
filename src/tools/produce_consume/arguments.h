// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The options that `produce` and `consume` share, and the forms of their values. Errors come from mistake().

#pragma once

#include <string>
#include <vector>

#include "tools/records/options.h"

namespace castellan::cli::records {

std::vector<Option> with_client_options(std::vector<Option> own);

// Returns the client's properties. --command-property overrides --command-config, which overrides `defaults`.
// A client file is often that of an application, so its `ignored_keys` do not count.
Result<ConfigMap> client_properties(const Parsed& parsed, ConfigMap defaults,
                                    std::initializer_list<const char*> ignored_keys);

// Replaces \n, \r, \t, \0, \\ and \xHH. Any other backslash stays.
std::string unescaped(std::string_view text);

}  // namespace castellan::cli::records
