// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The OFFSET.snapshot files of an open log (doc/internals/formats/producer-snapshot.md). They can be derived from the
// batches, so a lack of space or descriptors only postpones a write until the next flush.
//
// Owner: LogParts, on the log's thread. Errors are the disk's.

#pragma once

#include <functional>

#include "log/log_folder.h"
#include "log/producers/producer_states.h"

namespace castellan::log {

inline constexpr uint64_t max_snapshot_bytes = uint64_t{1} << 30;

// Expired producers do not count, because they make a snapshot depend on the time of its write.
bool have_same_producers(BytesView snapshot, BytesView other, WallTime now, int64_t expiration_ms);

class ProducerSnapshots {
 public:
  explicit ProducerSnapshots(LogFolder& folder) : folder_(folder) {}

  Result<void> take(int64_t offset, const ProducerStates& producers);
  bool exists(int64_t offset) const;
  // In rising order.
  Result<std::vector<int64_t>> offsets() const;
  // While a log is opened, this spares further listings of its folder. It holds until a change, or until let_go.
  void use_listing(std::span<const io::DirectoryEntry> entries);
  Result<void> remove(int64_t offset);
  Result<void> remove_if(const std::function<bool(int64_t offset)>& which);
  // Writes a postponed snapshot, and hands over the files that are not synced yet.
  Result<void> add_to(FolderSync& sync);
  // Closes those files without a sync. They have a checksum, and a recovery does without a bad one.
  void let_go() {
    unsynced_.clear();
    listed_.reset();
  }

 private:
  Result<void> write();

  LogFolder& folder_;
  std::optional<std::pair<int64_t, Bytes>> unwritten_;
  std::vector<std::shared_ptr<io::File>> unsynced_;
  std::optional<std::vector<int64_t>> listed_;
};

}  // namespace castellan::log
