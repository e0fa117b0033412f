// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/producers/producer_snapshots.h"

#include <tuple>

#include "log/segment.h"

namespace castellan::log {

namespace {

std::vector<int64_t> snapshot_offsets(std::span<const io::DirectoryEntry> entries) {
  std::vector<int64_t> offsets;
  for (const auto& entry : entries) {
    const auto offset = parse_segment_file_name(entry.name);
    if (offset && entry.name == segment_file_name(*offset, snapshot_suffix)) offsets.push_back(*offset);
  }
  return offsets;
}

}  // namespace

bool have_same_producers(BytesView snapshot, BytesView other, WallTime now, int64_t expiration_ms) {
  ProducerStates left;
  ProducerStates right;
  return left.decode_snapshot(snapshot, now.milliseconds, expiration_ms) &&
         right.decode_snapshot(other, now.milliseconds, expiration_ms) && left.all() == right.all();
}

Result<std::vector<int64_t>> ProducerSnapshots::offsets() const {
  if (listed_) return *listed_;
  TRY(const auto entries, folder_.files().list(folder_.directory()));
  return snapshot_offsets(entries);
}

void ProducerSnapshots::use_listing(std::span<const io::DirectoryEntry> entries) {
  listed_ = snapshot_offsets(entries);
}

Result<void> ProducerSnapshots::take(int64_t offset, const ProducerStates& producers) {
  unwritten_.emplace(offset, producers.encode_snapshot());
  auto written = write();
  return written || io::is_shortage(written.error()) ? Result<void>{} : written;
}

bool ProducerSnapshots::exists(int64_t offset) const {
  return folder_.files().exists(folder_.path(segment_file_name(offset, snapshot_suffix)));
}

Result<void> ProducerSnapshots::write() {
  if (!unwritten_) return {};
  listed_.reset();
  const std::string path = folder_.path(segment_file_name(unwritten_->first, snapshot_suffix));
  auto written = [&]() -> Result<void> {
    TRY(std::shared_ptr<io::File> file, folder_.files().open(path, io::OpenMode::create));
    TRY_VOID(file->truncate(0));
    TRY_VOID(file->write_at(0, unwritten_->second));
    unsynced_.push_back(std::move(file));
    return {};
  }();
  folder_.note_changed_names();
  if (written) unwritten_.reset();
  else std::ignore = folder_.files().remove(path);  // A file that stays fails its checksum.
  return written;
}

Result<void> ProducerSnapshots::add_to(FolderSync& sync) {
  auto written = write();
  std::ranges::move(std::exchange(unsynced_, {}), std::back_inserter(sync.files));
  return written;
}

Result<void> ProducerSnapshots::remove(int64_t offset) {
  if (unwritten_ && unwritten_->first == offset) unwritten_.reset();
  listed_.reset();
  return folder_.files().remove(folder_.path(segment_file_name(offset, snapshot_suffix)));
}

Result<void> ProducerSnapshots::remove_if(const std::function<bool(int64_t)>& which) {
  if (unwritten_ && which(unwritten_->first)) unwritten_.reset();
  TRY(const auto all, offsets());
  PendingRemoval removal;
  for (const int64_t offset : all) {
    if (!which(offset)) continue;
    listed_.reset();
    const std::string path = folder_.path(segment_file_name(offset, snapshot_suffix));
    TRY_VOID(folder_.retire(path, folder_.is_partition() ? &removal : nullptr));
  }
  folder_.remove_later(std::move(removal));
  return {};
}

}  // namespace castellan::log
