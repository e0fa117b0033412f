// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Checks that the ACLs hide no topic, group or transactional id from the principal. A listing omits those without an
// error, so a tool that must see everything asks here first. It blocks. Any one thread.

#pragma once

#include "client/admin/admin.h"
#include "metadata/authorizer/acl.h"

namespace castellan::cli::admin {

// Returns an error that names a hidden name or prefix. It needs Describe on the cluster. `type` is TOPIC, GROUP or
// TRANSACTIONAL_ID. A question about the last two creates their coordinators' topic, if that is missing.
Result<void> require_full_view(client::admin::Admin& admin, security::AclResourceType type);

}  // namespace castellan::cli::admin
