// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The spellings that KIP-778 and KIP-853 give to options of `format`, beside those that Apache Kafka shipped.
//
// Pure. Errors: INVALID_CONFIG names the options that disagree, or the value that cannot be read.

#pragma once

#include "tools/arguments/parsed.h"
#include "tools/storage/voters.h"

namespace castellan::cli {

// Reads --release-version, --release-software and --metadata-version, which also takes a level's number.
Result<std::optional<std::string>> release_version_of(const Parsed& parsed, bool unstable_versions_enabled);

// Reads --initial-controllers and --controller-quorum-voters. The latter takes id@host:port:directory-id,
// id-directory-id@host:port and id@host:port.
//
// A directory id that is left out is derived from the cluster id and the node id. So all nodes that are formatted with
// the same list get the same voters.
Result<std::optional<InitialVoters>> initial_voters_of(const Parsed& parsed);

}  // namespace castellan::cli
