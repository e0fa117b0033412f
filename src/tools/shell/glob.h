// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Patterns for one part of a path: `*` any text, `?` one character, `{a,b}` either, `\` before a character that means itself. Pure.

#pragma once

#include <string_view>

namespace castellan::cli {

// A part with none of these in it, or with a `{` that is not closed, is a name and nothing else.
bool is_glob(std::string_view part);
bool glob_matches(std::string_view pattern, std::string_view name);

}  // namespace castellan::cli
