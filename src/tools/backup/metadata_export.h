// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// `castellan backup`: a file with the topics, settings, ACLs, quotas and group offsets of a cluster, from which another
// cluster can be set up (doc/operations/backup.md). Both functions block. Errors are the cluster's and the file's.

#pragma once

#include "tools/admin/invocation.h"

namespace castellan::cli::admin {

// The file's spellings of the numbers in ACLs, by those numbers.
inline constexpr std::array<std::string_view, 5> acl_pattern_names{"Unknown", "Any", "Match", "Literal", "Prefixed"};
inline constexpr std::array<std::string_view, 4> acl_permission_names{"Unknown", "Any", "Deny", "Allow"};

// Prints the file.
Result<void> export_metadata(Invocation& run);
// Adds what the cluster lacks, and deletes nothing. It reads the whole file before the first change.
Result<void> import_metadata(Invocation& run, const std::string& path);

}  // namespace castellan::cli::admin
