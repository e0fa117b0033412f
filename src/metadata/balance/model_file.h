// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Reads a model from the JSON that `castellan balance status --json` prints (doc/reference/tools/balance.md).
// It builds no document tree, because a model may have millions of partitions. Unknown members are skipped. Pure.

#pragma once

#include "common/base/result.h"
#include "metadata/balance/model.h"

namespace castellan::balance {

// INVALID_REQUEST names the entry and what is wrong with it.
Result<Model> parse_model(std::string_view json);

}  // namespace castellan::balance
