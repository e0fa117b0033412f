// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What a broker needs for tiered storage beyond its ServerConfig. The node makes it from rsm.config.* and
// rlmm.config.*.

#pragma once

#include "broker/tier/metadata_topic.h"
#include "remote/objects/settings.h"
#include "system/io/object_store.h"

namespace castellan::tier {

struct Settings {
  std::shared_ptr<io::ObjectStore> store;  // The broker stops it.
  objects::Settings objects;
  MetadataTopicSettings metadata;
  // The node lets a replica's folder use reserved space while local retention is about to delete a segment in it.
  using OnDeletionDue = std::function<void(const std::string& folder, bool is_due)>;
  OnDeletionDue on_deletion_due = [](const std::string& /*folder*/, bool /*is_due*/) {};
};

}  // namespace castellan::tier
