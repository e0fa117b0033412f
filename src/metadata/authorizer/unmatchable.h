// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Recognises an ACL that no request can match. As a DENY, such an ACL protects nothing. Pure.

#pragma once

#include <optional>
#include <string>

#include "metadata/image/image.h"

namespace castellan::security {

// Returns the reason, with the spelling that would match.
std::optional<std::string> why_deny_never_matches(const image::AclEntry& acl);

}  // namespace castellan::security
