// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// `castellan transactions repair`: makes the partitions and the transaction coordinators agree after a restore from
// snapshots of different times (doc/operations/backup.md). It blocks, and can be repeated.

#pragma once

#include "tools/admin/invocation.h"

namespace castellan::cli::admin {

Result<void> repair_transactions(Invocation& run);

}  // namespace castellan::cli::admin
