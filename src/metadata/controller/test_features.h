// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// For the tests of feature changes: a TestCluster that sends UpdateFeatures and takes records directly.

#pragma once

#include "metadata/controller/test_cluster.h"
#include "metadata/image/invariants.h"
#include "metadata/image/snapshot.h"
#include "protocol/wire/messages/update_features_request.h"
#include "protocol/wire/messages/update_features_response.h"

namespace castellan::controller {

struct FeatureCluster : TestCluster {
  enum Type : int8_t { upgrade = 1, safe = 2, unsafe = 3 };
  static inline const std::string version = "metadata.version";
  static inline const std::string elr = "eligible.leader.replicas.version";

  using TestCluster::TestCluster;

  // The response's message is in `message`.
  bool update(const image::FeatureLevels& levels, Type type, bool dry_run = false) {
    wire::UpdateFeaturesRequest request;
    request.validate_only = dry_run;
    for (const auto& [name, level] : levels)
      request.feature_updates.push_back({.feature = name, .max_version_level = level, .upgrade_type = type});
    const auto response = call<wire::UpdateFeaturesResponse>(request);
    message = response.error_message.value_or("");
    if (response.error_code != 0) {
      EXPECT_EQ(response.error_code, number(ErrorCode::INVALID_UPDATE_VERSION)) << message;
    }
    if (response.error_code != 0 || dry_run) {
      EXPECT_TRUE(last.records.empty());
    }
    return response.error_code == 0;
  }
  bool lower_to(int16_t level) { return update({{version, level}}, unsafe); }

  testing::AssertionResult says(std::string_view words) const {
    return message.contains(words) ? testing::AssertionSuccess() << message : testing::AssertionFailure() << message;
  }

  void put(wire::AnyMetadataRecord record, int16_t record_version = 0) {
    apply({.version = record_version, .message = std::move(record)});
  }
  void add_controller(int32_t id, int16_t highest_metadata_version = 33) {
    image::ControllerRegistration registration{.id = NodeId{id}, .features = image::supported_features(false)};
    registration.features[version].max = highest_metadata_version;
    apply(image::controller_record(registration));
  }

  std::string message;
};

}  // namespace castellan::controller
