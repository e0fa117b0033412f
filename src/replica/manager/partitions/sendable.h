// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What was found in a log, as the records of a response.

#pragma once

#include "log/log.h"
#include "protocol/wire/records.h"

namespace castellan::store {

// A slice of the file, for sendfile; a copy where that is cheaper than a second call to the system.
// Cause::not_found if another program has shortened the file.
Result<wire::Records> sendable(const log::FetchData& data);

}  // namespace castellan::store
