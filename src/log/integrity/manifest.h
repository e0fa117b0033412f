// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The manifest of a partition's sealed segments (doc/internals/formats/manifest.md). A segment matches its entry or it
// does not, so nothing has to guess whether a gap is a loss or the work of the cleaner.
//
// The file never claims more than the disk has:
//
//   a roll       record() notes the entry in memory
//   a flush      stage() writes a new file, the flush syncs it with the segments, and install() renames it
//   retention    void_below() renames the file before the segments go. That needs no space and no descriptor
//   compaction   the same, before the swap. The next flush stores the new entries
//   truncation   truncate() rewrites and syncs the file before the segments change
//
// The number in the file's name is the offset below which its entries are void. The name ends in .deleted, so Apache
// Kafka and earlier releases remove the file before they write to the log.
//
// Owner: LogParts, on the log's thread. The metadata log has no manifest: nothing is recorded or written for it.

#pragma once

#include "log/integrity/manifest_format.h"
#include "log/log_folder.h"

namespace castellan::log {

inline constexpr std::string_view manifest_suffix = ".manifest.deleted";

class Manifest {
 public:
  // Identifies one call of stage(). 0: nothing was staged.
  using Ticket = uint64_t;

  explicit Manifest(LogFolder& folder) : folder_(folder) {}

  // `names` is the folder's listing. A damaged file is reported and removed.
  Result<void> load(std::span<const io::DirectoryEntry> names);
  bool has_file() const { return valid_from_.has_value(); }
  const ManifestContent& content() const { return content_; }
  const SealedSegment* find(int64_t base_offset) const;
  bool is_unwritten() const { return stored_version_ != version_; }

  void record(const SealedSegment& segment);
  void erase(int64_t base_offset);
  void set_damaged(std::set<int64_t> base_offsets);

  // Before a log's first roll. An empty file tells a recovery that no gap is the cleaner's.
  Result<void> create();
  // Before the segments below `offset` are deleted or replaced. `offset` is a base offset.
  Result<void> void_below(int64_t offset);
  // The segments from `base_offset` on are no longer sealed. If the file has them, this waits for the disk.
  Result<void> truncate(int64_t base_offset);
  // Before all segments are removed.
  Result<void> clear();
  // The segments with a base offset in that range have other content. This waits for the disk.
  Result<void> forget(int64_t first_offset, int64_t end_offset);

  // For a flush that syncs all below `synced_end`. If the file cannot be written, a later flush tries again.
  Ticket stage(int64_t synced_end, const LeaderEpochCache& epochs, FolderSync& sync);
  // That flush has ended.
  void finish(Ticket ticket, bool is_synced);

 private:
  struct Staged {
    Ticket ticket = 0;
    uint64_t version = 0;
    int64_t synced_end = 0;
    int64_t valid_from = 0;
  };

  std::string path(int64_t valid_from) const;
  Result<std::shared_ptr<io::File>> write_staged(int64_t synced_end);
  Result<void> install(const Staged& staged);
  Result<void> store_now();
  Result<void> remove_file();

  LogFolder& folder_;
  ManifestContent content_;            // synced_end is the file's. The entries include those that it lacks.
  std::optional<int64_t> valid_from_;  // of the file's name
  std::optional<Staged> staged_;
  Ticket last_ticket_ = 0;
  uint64_t version_ = 0;
  uint64_t stored_version_ = 0;
};

}  // namespace castellan::log
