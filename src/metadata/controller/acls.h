// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// CreateAcls and DeleteAcls (KIP-140, KIP-801). Each ACL and each filter has its own result.

#pragma once

#include "metadata/controller/context.h"

namespace castellan::wire {
struct CreateAclsRequest;
struct DeleteAclsRequest;
}  // namespace castellan::wire

namespace castellan::controller {

// One that already exists is a success, and writes nothing.
ControllerResult create_acls(const Context& context, const wire::CreateAclsRequest& request);
// Deletes nothing when the filters match more than one batch takes.
ControllerResult delete_acls(const Context& context, const wire::DeleteAclsRequest& request);

}  // namespace castellan::controller
