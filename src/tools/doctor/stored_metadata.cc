// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/doctor/stored_metadata.h"

#include "common/base/parse_number.h"
#include "log/metadata_snapshot.h"
#include "log/segment_scan.h"
#include "metadata/history/batch_replay.h"
#include "metadata/raft/control_records.h"

namespace castellan::cli::doctor {
namespace {

class MetadataReader {
 public:
  MetadataReader(io::FileSystem& files, std::string folder) : files_(files), folder_(std::move(folder)) {}

  StoredMetadata read() {
    if (const auto snapshots = log::list_snapshots(files_, folder_); snapshots && !snapshots->empty()) {
      stored_.has_snapshot = true;
      keep_error(read_snapshot(snapshots->back()));
    }
    const auto entries = files_.list(folder_);
    if (!entries) keep_error(unexpected(entries.error()));
    for (const auto& entry : entries.value_or(std::vector<io::DirectoryEntry>())) {
      const auto base = parse_number<int64_t>(entry.name.substr(0, entry.name.find('.')));
      if (base && entry.name.ends_with(".log")) keep_error(read_segment(io::join(folder_, entry.name), *base));
    }
    if (!stored_.unreadable.empty()) return {.unreadable = stored_.unreadable};
    stored_.image = *replay_.image();
    return std::move(stored_);
  }

 private:
  void keep_error(const Result<void>& read) {
    if (read || io::is_not_found(read.error())) return;  // A running node deletes files.
    if (read.error().code == ErrorCode::CORRUPT_MESSAGE) stored_.corruption.push_back(read.error().message);
    else if (read.error().code == ErrorCode::KAFKA_STORAGE_ERROR && files_.is_directory(folder_))
      stored_.unreadable = read.error().message;
  }

  Result<void> read_snapshot(log::SnapshotId id) {
    const bool is_bootstrap = id == log::bootstrap_snapshot;  // its records are written to the log again
    stored_.has_records = !is_bootstrap;
    TRY(const auto reader, log::SnapshotReader::open(files_, folder_, id));
    for (;;) {
      TRY(const auto batch, reader->next());
      if (!batch) break;
      take_voters(*batch);
      if (!is_bootstrap) TRY_VOID(replay_.add_snapshot_batch(*batch));
    }
    if (!is_bootstrap) replay_.end_snapshot(Offset{id.end_offset}, Epoch{id.epoch});
    return {};
  }

  Result<void> read_segment(const std::string& path, int64_t base) {
    TRY(const auto file, files_.open(path, io::OpenMode::read_only));
    TRY(const uint64_t size, file->size());
    log::SegmentScanner scanner(*file, 0, size, base, base, INT64_MAX, log::ScanDepth::checksums);
    for (;;) {
      TRY(const auto batch, scanner.next());
      if (!batch) break;
      stored_.has_records = true;
      if (batch->last_offset() < replay_.next_offset().value) continue;
      take_voters(*batch);
      TRY_VOID(replay_.add_log_batch(*batch));
    }
    // Invalid bytes at the end are a write in progress, or one that the node truncates when it starts.
    const auto bad = std::ranges::find_if(scanner.bad(), &log::BadBytes::good_follows);
    if (bad == scanner.bad().end()) return {};
    return fail(ErrorCode::CORRUPT_MESSAGE, "{} is corrupt at position {}: {}", path, bad->position, bad->reason);
  }

  void take_voters(const record::BatchView& batch) {
    if (!batch.is_control()) return;
    const auto control = raft::decode_control_batch(batch);
    if (!control) return;
    stored_.kraft_version = control->kraft_version.value_or(stored_.kraft_version);
    if (control->voters) stored_.voters = *control->voters;
  }

  io::FileSystem& files_;
  const std::string folder_;
  history::BatchReplay replay_;
  StoredMetadata stored_;
};

}  // namespace

StoredMetadata read_stored_metadata(io::FileSystem& files, const std::string& metadata_directory) {
  return MetadataReader(files, io::join(metadata_directory, fmt::format("{}-0", metadata_topic_name))).read();
}

}  // namespace castellan::cli::doctor
