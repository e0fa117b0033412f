// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Subscriptions by regular expression, in the syntax of RE2; one has to match the whole name of a topic. Pure.

#pragma once

#include "coordinator/group/modern/edit.h"
#include "metadata/authorizer/rights.h"

namespace castellan::group::consumer {

// INVALID_REGULAR_EXPRESSION, also for one that is too large to match quickly.
Result<void> check_expression(const std::string& expression);

// Matches the group's new expressions, and once a second at most all of them, when topics or ACLs have come or gone.
// Only topics count that the member who is heard from may describe. True when one has other topics than before.
bool match_expressions(Edit& edit, const security::Rights& rights);

}  // namespace castellan::group::consumer
