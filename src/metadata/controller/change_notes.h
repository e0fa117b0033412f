// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Log lines for the changes that a request makes: topics, settings, ACLs, quotas, credentials, tokens, replicas and
// leaders. They are derived from the records, so every API that writes such a record is covered. Secrets are hidden.
// Pure.

#pragma once

#include "metadata/controller/result.h"
#include "metadata/image/image.h"

namespace castellan::controller {

// False for the APIs by which nodes run the cluster.
bool is_administrative(wire::ApiKey api);

struct ChangeNote {
  std::string text;
  std::string_view resource_type;  // "Topic", or empty
  std::string resource;
  size_t record = 0;  // its position among the records
};

// `before` is the image that the records were decided against. Features have notes of their handler.
std::vector<ChangeNote> change_notes(const image::Image& before, std::span<const MetadataRecord> records,
                                     bool lists_partitions = true);

}  // namespace castellan::controller
