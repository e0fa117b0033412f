// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The manifest of a partition's sealed segments (doc/internals/formats/manifest.md). A segment matches its entry or it
// does not, so nothing has to guess whether a gap is a loss or the work of the cleaner.
// The file never claims more than the disk has. Its name has the offset below which its entries are void, and ends in
// .deleted, so Apache Kafka and earlier releases remove it before they write to the log.
//
// Owner: LogParts, on the log's thread. The metadata log has no manifest: nothing is recorded or written for it.

#pragma once

#include <map>
#include <set>

#include "log/leader_epochs.h"
#include "log/log_folder.h"

namespace castellan::log {

inline constexpr std::string_view manifest_suffix = ".manifest.deleted";

struct SealedSegment {
  // The segment is known to lack its end, but not how many bytes.
  static constexpr uint64_t unknown_size = UINT64_MAX;

  int64_t base_offset = 0;
  int64_t end_offset = 0;  // the base offset of the next segment
  uint64_t size = 0;
  // Of all batch headers (log/segment.h). It is absent until this broker has written or read the whole segment.
  std::optional<uint32_t> digest;
  int64_t largest_timestamp = -1;  // valid with a digest
  uint32_t transaction_index_checksum = 0;

  friend bool operator==(const SealedSegment&, const SealedSegment&) = default;
};

struct ManifestContent {
  // All offsets below lie in sealed segments that were synced.
  int64_t synced_end = 0;
  std::map<int64_t, SealedSegment> segments;  // by base offset
  std::vector<EpochEntry> epochs;             // that start below synced_end
  std::set<int64_t> damaged;                  // base offsets of the segments that each open reads whole

  friend bool operator==(const ManifestContent&, const ManifestContent&) = default;
};

Bytes encode_manifest(const ManifestContent& content);
// No bytes are a manifest without segments. CORRUPT_MESSAGE for bytes that encode_manifest has not written.
Result<ManifestContent> decode_manifest(BytesView bytes);

class Manifest {
 public:
  // The version that stage() has written. 0: nothing was staged.
  using Ticket = uint64_t;

  explicit Manifest(LogFolder& folder) : folder_(folder) {}

  // `names` is the folder's listing. A damaged file is reported and removed.
  Result<void> load(std::span<const io::DirectoryEntry> names);
  bool has_file() const { return valid_from_.has_value(); }
  const ManifestContent& content() const { return content_; }
  const SealedSegment* find(int64_t base_offset) const;
  bool is_unwritten() const { return stored_version_ != version_; }

  void record(const SealedSegment& segment);
  void erase(int64_t base_offset) { version_ += content_.segments.erase(base_offset); }
  void set_damaged(std::set<int64_t> base_offsets);

  // Before a log's first roll. An empty file tells a recovery that no gap is the cleaner's.
  Result<void> create();
  // Before the segments below `offset` are deleted. `offset` is a base offset. It needs no space.
  Result<void> void_below(int64_t offset) { return void_between(INT64_MIN, offset); }
  // Before the segments in that range are replaced. The file loses the earlier entries too, until the next flush.
  Result<void> void_between(int64_t first_offset, int64_t offset);
  // The segments from `base_offset` on are no longer sealed. If the file has them, this waits for the disk.
  Result<void> truncate(int64_t base_offset);
  // Before all segments are removed. Unlike truncate(), it does not wait for the disk.
  Result<void> clear();
  // The segments with a base offset in that range have other content. This waits for the disk.
  Result<void> forget(int64_t first_offset, int64_t end_offset);

  // For a flush that syncs all below `synced_end`. If the file cannot be written, a later flush tries again.
  Result<Ticket> stage(int64_t synced_end, const LeaderEpochCache& epochs, FolderSync& sync);
  // That flush has ended. The error is that of the rename, which a later flush repeats.
  Result<void> finish(Ticket ticket, bool is_synced);

 private:
  struct Staged {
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
  uint64_t version_ = 0;
  uint64_t stored_version_ = 0;
};

}  // namespace castellan::log
