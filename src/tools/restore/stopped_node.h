// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A node that the restore works on. Its directories are formatted, and locked while this object lives.

#pragma once

#include "broker/tier/settings.h"
#include "common/config/server_config.h"
#include "remote/objects/bucket_survey.h"
#include "tools/environment.h"

namespace castellan::cli::restore {

struct StoppedNode {
  static Result<StoppedNode> open(const std::string& config_file, Environment& environment);

  std::string metadata_folder() const;
  // It is an error if the node has been part of a running cluster.
  Result<void> check_never_started(const io::FileSystem& files) const;
  // It is an error unless the node is a broker with tiered storage.
  Result<std::shared_ptr<tier::Settings>> open_bucket(Environment& environment) const;

  std::string config_file;
  config::ServerConfig server;
  std::string cluster_id;
  std::vector<std::unique_ptr<io::FileLock>> locks;
};

// It prints what it has found. Two topics of one name are an error.
Result<objects::BucketSurvey> survey_and_print(const tier::Settings& bucket, const objects::PartitionFilter& is_wanted,
                                               Environment& environment);

// `given` is the topic's name, or its folder in the bucket, which is NAME-ID.
bool names_topic(std::string_view given, const std::string& name, TopicId id);

// The producers at the end of the remote tier.
log::ProducerStates producers_of(const objects::FoundPartition& partition);

}  // namespace castellan::cli::restore
