// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Records in the manifest that a log lacks offsets before its first segment. An open whose log start lies among them
// takes them for a lost segment, which a repair copies from another replica. No segment is changed.
//
// Any thread, while nothing else uses the log. Errors are the disk's.

#pragma once

#include "log/log.h"

namespace castellan::log {

// `base_offset` is that of the first missing batch. The log must be opened again afterwards, also after an error.
Result<void> record_missing_prefix(Log& log, int64_t base_offset);

}  // namespace castellan::log
