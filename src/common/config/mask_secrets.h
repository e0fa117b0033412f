// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The last check on a message that is printed or logged. No message quotes a setting that is known to be secret. But
// a stray backslash joins the next line to the value of any other key, and a stray space makes an argument of half a
// SCRAM credential; messages do quote those. Pure.

#pragma once

#include <string>
#include <string_view>

namespace castellan::config {

// Replaces by [hidden] a PEM private key, and the value in NAME=VALUE where the name is that of a password or a secret.
std::string mask_secrets(std::string_view message);

}  // namespace castellan::config
