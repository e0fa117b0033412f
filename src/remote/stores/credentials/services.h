// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The sources of credentials that send requests: STS, the container endpoint of ECS and EKS, and the instance metadata
// service (version 2 only). credentials/sources.h describes threads and errors.

#pragma once

#include "remote/stores/credentials/sources.h"

namespace castellan::stores {

struct WebIdentity {
  std::string role_arn, token_file, session_name;
};

Result<CredentialSource> web_identity_source(const WebIdentity& identity, const SourceSurroundings& world);
Result<CredentialSource> container_source(const SourceSurroundings& world);
Result<CredentialSource> instance_source(const SourceSurroundings& world);

// The text of a small file, without white space at its ends.
Result<std::string> read_trimmed_file(const io::FileSystem& files, const std::string& path);

}  // namespace castellan::stores
