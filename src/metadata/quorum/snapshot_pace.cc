// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/quorum/snapshot_pace.h"

#include <algorithm>

namespace castellan::quorum {
namespace {

constexpr config::IntegerKey bytes_key = "metadata.log.max.record.bytes.between.snapshots";

}  // namespace

SnapshotPace::SnapshotPace(const config::ServerConfig& config)
    : bytes_max_(static_cast<uint64_t>(config.values.integer(bytes_key))),
      follows_size_(!config.given.contains(bytes_key)),
      interval_(config.milliseconds("metadata.log.max.snapshot.interval.ms")) {}

bool SnapshotPace::due(MonotonicTime now) const {
  if (now >= retry_at_) return true;
  if (bytes_ == 0) return false;
  return bytes_ >= (follows_size_ ? std::max(bytes_max_, size_) : bytes_max_) || (interval_ > Duration::zero() && now - last_ >= interval_);
}

}  // namespace castellan::quorum
