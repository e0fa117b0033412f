// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Writes partition folders into the log directories of a stopped broker.
//
// A folder is written under a name that a broker would delete. commit() stores the log starts, and then gives the
// folders their names. So a partition is restored whole or not at all.

#pragma once

#include "common/config/server_config.h"
#include "log/directory/directory.h"
#include "remote/catalog/remote_segment.h"
#include "tools/environment.h"

namespace castellan::cli::restore {

class Folders {
 public:
  // The caller holds the locks of the directories, and they are formatted.
  static Result<Folders> open(const config::ServerConfig& server, Environment& environment);

  // The path of a partition's folder, or of any partition's if none is named.
  std::optional<std::string> existing(const std::optional<log::TopicPartition>& partition = std::nullopt) const;

  // The log continues behind the remote prefix. If `abort_epoch` is set, open transactions get abort markers with it.
  Result<void> add_tiered(const log::TopicPartition& partition, TopicId id, const log::RemotePrefix& prefix,
                          std::optional<int32_t> abort_epoch);
  // A partition of __remote_log_metadata, in which these segments are finished.
  Result<void> add_catalog(int32_t index, TopicId id, std::span<const catalog::RemoteSegment* const> segments);
  Result<void> commit();

 private:
  explicit Folders(Environment& environment) : environment_(environment) {}
  Result<void> add(const log::TopicPartition& partition, TopicId id, bool is_tiered,
                   const std::function<Result<void>(log::Log&)>& fill);

  Environment& environment_;
  std::vector<std::unique_ptr<log::LogDirectory>> directories_;
  std::vector<std::pair<std::string, std::string>> renames_;
};

}  // namespace castellan::cli::restore
