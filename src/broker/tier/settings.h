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
};

}  // namespace castellan::tier
