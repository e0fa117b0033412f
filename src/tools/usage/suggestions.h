// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Finds the names that a user may have meant by an unknown word. Pure.

#pragma once

#include <span>
#include <string>
#include <string_view>

namespace castellan::cli::usage {

// " Did you mean 'topics'?" with the closest names, or "" if none is close. A name is close if it differs by a typing
// error or two. If there is no such name, the names that contain the word are close.
std::string did_you_mean(std::string_view word, std::span<const std::string> names);

}  // namespace castellan::cli::usage
