// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/epoch_file.h"

namespace castellan::log {

Result<void> EpochFile::write(const LeaderEpochCache& epochs, bool sync) {
  if (is_unwritten()) stored_ = Stored::unknown;  // A write that fails may have replaced the file.
  TRY_VOID(epochs.write(folder_.files(), folder_.path(leader_epochs_name), sync));
  is_unsynced_ |= !sync;
  mark_written();
  return {};
}

Result<void> EpochFile::change(LeaderEpochCache changed) {
  if (folder_.is_partition()) mark_unwritten();
  else TRY_VOID(write(changed, false));
  cache_ = std::move(changed);
  return {};
}

Result<void> EpochFile::assign(int32_t epoch, int64_t start_offset) {
  const auto latest = cache_.latest();
  if (latest && latest->epoch == epoch && latest->start_offset <= start_offset) return {};
  LeaderEpochCache changed = cache_;
  if (!changed.assign(epoch, start_offset)) return {};
  const size_t in_file = cache_.entries().size() - (stored_ == Stored::all_but_latest ? 1 : 0);
  const bool extends_file = stored_ != Stored::unknown && changed.entries().size() == in_file + 1;
  TRY_VOID(change(std::move(changed)));
  if (extends_file && is_unwritten()) stored_ = Stored::all_but_latest;
  return {};
}

void EpochFile::withdraw_unused(int64_t end_offset) {
  if (stored_ != Stored::all_but_latest || cache_.entries().back().start_offset != end_offset) return;
  if (cache_.entries().size() == 1 && end_offset > 0) return;
  cache_.truncate_from_end(end_offset);
  mark_written();
}

Result<void> EpochFile::forget_from(int64_t offset) {
  LeaderEpochCache changed = cache_;
  return changed.truncate_from_end(offset) ? change(std::move(changed)) : Result<void>{};
}

Result<void> EpochFile::keep_between(int64_t start_offset, int64_t end_offset) {
  const bool end_changed = cache_.truncate_from_end(end_offset);
  if (!cache_.truncate_from_start(start_offset) && !end_changed) return {};
  if (!folder_.is_partition()) return write(cache_, true);
  mark_unwritten();
  return {};
}

void EpochFile::replace(LeaderEpochCache epochs, bool is_written) {
  cache_ = std::move(epochs);
  stored_ = is_written ? Stored::all : Stored::unknown;
}

void EpochFile::copy_from(LeaderEpochCache original, int64_t end_offset) {
  original.truncate_from_end(end_offset);
  if (original.entries() != cache_.entries()) replace(std::move(original));
}

Result<void> EpochFile::write_if_possible() {
  auto written = is_unwritten() ? write(cache_, false) : Result<void>{};
  // An open would give the outdated epochs to the emptied log. A missing file has no epochs either, and needs no space.
  if (!written && io::is_shortage(written.error()) && cache_.entries().empty())
    written = folder_.files().remove(folder_.path(leader_epochs_name));
  return written || io::is_shortage(written.error()) ? Result<void>{} : written;
}

Result<void> EpochFile::add_to(FolderSync& sync) {
  if (is_unwritten()) TRY_VOID(write(cache_, false));
  if (!is_unsynced_) return {};
  TRY(std::shared_ptr<io::File> file, folder_.files().open(folder_.path(leader_epochs_name), io::OpenMode::read_write));
  is_unsynced_ = false;
  sync.files.push_back(std::move(file));
  sync.includes_folder = true;
  return {};
}

}  // namespace castellan::log
