// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Log lines for the changes that a request makes: settings, ACLs, quotas, credentials, tokens, replicas and leaders.
// They are derived from the records, so every API that writes such a record is covered. Secrets are hidden. Pure.

#pragma once

#include "metadata/controller/result.h"
#include "metadata/image/image.h"

namespace castellan::controller {

// False for the APIs by which nodes run the cluster.
bool is_administrative(wire::ApiKey api);

// `before` is the image that the records were decided against. Topics and features have notes of their handlers.
std::vector<std::string> change_notes(const image::Image& before, const MetadataRecords& records);

}  // namespace castellan::controller
