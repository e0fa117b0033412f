// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/index_file.h"

#include "common/base/check.h"
#include "common/base/planted_fault.h"

namespace castellan::log {
namespace {

bool all_zero(BytesView bytes) {
  return std::ranges::all_of(bytes, [](uint8_t byte) { return byte == 0; });
}

}  // namespace

Result<void> IndexFile::open_file() {
  if (file_) return {};
  TRY(file_, files_.open(path_, io::OpenMode::create));
  return {};
}

Result<std::shared_ptr<io::File>> IndexFile::file_to_sync() {
  TRY_VOID(write_tail());
  if (!unsynced_) return nullptr;
  TRY_VOID(open_file());
  unsynced_ = false;
  return file_;
}

Result<void> IndexFile::load() {
  if (loaded_) return {};
  last_in_file_.reset();
  if (files_.exists(path_)) {
    TRY_VOID(open_file());
    TRY(const uint64_t size, file_->size());
    in_file_ = size / entry_size_;
    file_is_longer_ = size != in_file_ * entry_size_;
    // Zeros behind the last entry are room that was preallocated. Entries rise, so a zero one is never in their midst.
    size_t low = 0, high = in_file_;
    Bytes entry(entry_size_);
    while (low < high) {
      // The last entry is tried first, because a file that was closed cleanly has no zeros.
      const size_t middle = high == in_file_ ? high - 1 : low + (high - low) / 2;
      TRY_VOID(file_->read_at(middle * entry_size_, entry));
      if (all_zero(entry)) high = middle;
      else low = middle + 1;
    }
    if (low != in_file_) file_is_longer_ = true;
    else if (in_file_ > 0) remember_last_in_file(entry);
    in_file_ = low;
  }
  loaded_ = true;
  return {};
}

void IndexFile::let_go() {
  file_.reset();
  if (tail_.empty() && !file_is_longer_) loaded_ = false;
}

Result<size_t> IndexFile::count() {
  TRY_VOID(load());
  return in_file_ + tail_.size() / entry_size_;
}

Result<void> IndexFile::append(BytesView entry) {
  CHECK(entry.size() == entry_size_);
  TRY_VOID(load());
  tail_.insert(tail_.end(), entry.begin(), entry.end());
  if (tail_.size() < write_tail_at_) return {};
  auto written = write_tail();
  if (!written && io::is_shortage(written.error()) && !planted(Fault::failed_append_kept)) return {};
  return written;
}

Result<void> IndexFile::get(size_t i, std::span<uint8_t> entry) {
  TRY_VOID(load());
  if (i >= in_file_) {
    const size_t at = (i - in_file_) * entry_size_;
    CHECK(at + entry_size_ <= tail_.size());
    std::copy_n(tail_.begin() + static_cast<ptrdiff_t>(at), entry_size_, entry.begin());
    return {};
  }
  const bool is_last = i + 1 == in_file_;
  if (is_last && last_in_file_) {
    std::copy_n(last_in_file_->begin(), entry_size_, entry.begin());
    return {};
  }
  TRY_VOID(open_file());
  TRY(const size_t got, file_->read_at(i * entry_size_, entry.first(entry_size_)));
  if (got < entry_size_) return fail(ErrorCode::KAFKA_STORAGE_ERROR, Cause::not_found, "{} became shorter while it was in use", path_);
  if (is_last) remember_last_in_file(entry.first(entry_size_));
  return {};
}

void IndexFile::remember_last_in_file(BytesView entry) {
  CHECK(entry.size() <= max_entry_size);
  std::ranges::copy(entry, last_in_file_.emplace().begin());
}

Result<void> IndexFile::get(size_t first, size_t end, Bytes& entries) {
  entries.resize((end - first) * entry_size_);
  const size_t from_file = first < in_file_ ? std::min(end, in_file_) - first : 0;
  if (from_file > 0) {
    TRY_VOID(open_file());
    TRY(const size_t got, file_->read_at(first * entry_size_, std::span(entries).first(from_file * entry_size_)));
    if (got < from_file * entry_size_) return fail(ErrorCode::KAFKA_STORAGE_ERROR, Cause::not_found, "{} became shorter while it was in use", path_);
  }
  if (from_file < end - first) {
    const size_t in_tail = first + from_file - in_file_;
    std::copy_n(tail_.begin() + static_cast<ptrdiff_t>(in_tail * entry_size_), (end - first - from_file) * entry_size_,
                entries.begin() + static_cast<ptrdiff_t>(from_file * entry_size_));
  }
  return {};
}

Result<bool> IndexFile::all_of(const Test& test) {
  TRY(const size_t total, count());
  constexpr size_t entries_at_once = 8192;
  Bytes entries;
  for (size_t first = 0; first < total; first += entries_at_once) {
    const size_t end = std::min(total, first + entries_at_once);
    TRY_VOID(get(first, end, entries));
    for (size_t at = 0; at < entries.size(); at += entry_size_)
      if (!test(entries.data() + at)) return false;
  }
  return true;
}

Result<size_t> IndexFile::partition_point(const Test& before) {
  TRY(const size_t total, count());
  size_t low = 0, high = total;
  // Down to one block by single entries, then that block in one read.
  const size_t block = tail_limit / entry_size_;
  Bytes buffer(entry_size_);
  while (high - low > block) {
    const size_t middle = low + (high - low) / 2;
    TRY_VOID(get(middle, buffer));
    if (before(buffer.data())) low = middle + 1;
    else high = middle;
  }
  TRY_VOID(get(low, high, buffer));
  for (const uint8_t* at = buffer.data(); low < high && before(at); at += entry_size_) ++low;
  return low;
}

Result<void> IndexFile::truncate(size_t new_count) {
  TRY(const size_t total, count());
  if (new_count >= total) return {};
  if (new_count >= in_file_) {
    tail_.resize((new_count - in_file_) * entry_size_);
    return {};
  }
  tail_.clear();
  in_file_ = new_count;
  last_in_file_.reset();
  file_is_longer_ = true;
  return write_tail();
}

void IndexFile::clear_in_memory() {
  tail_.clear();
  in_file_ = 0;
  loaded_ = file_is_longer_ = true;
}

Result<void> IndexFile::write_tail() {
  TRY_VOID(load());
  write_tail_at_ = tail_.size() + tail_limit;  // after a failure, the next attempt waits for another block
  if (!file_is_longer_ && tail_.empty() && !must_create_) return {};
  TRY_VOID(open_file());
  must_create_ = false;
  unsynced_ = true;
  if (file_is_longer_) {
    TRY_VOID(file_->truncate(in_file_ * entry_size_));
    file_is_longer_ = false;
  }
  if (tail_.empty()) return {};
  if (auto written = file_->write_at(in_file_ * entry_size_, tail_); !written) {
    file_is_longer_ = !file_->truncate(in_file_ * entry_size_);
    return written;
  }
  in_file_ += tail_.size() / entry_size_;
  remember_last_in_file(BytesView(tail_).last(entry_size_));
  tail_.clear();
  if (tail_.capacity() > 2 * tail_limit) tail_.shrink_to_fit();
  write_tail_at_ = tail_limit;
  return {};
}

Result<void> IndexFile::seal() {
  if (!file_ && !files_.exists(path_)) must_create_ = true;
  auto written = write_tail();
  if (!written && io::is_shortage(written.error())) return {};
  return written;
}

Result<void> IndexFile::sync() {
  TRY(const auto file, file_to_sync());
  return file ? file->sync() : Result<void>{};
}

void IndexFile::rename(std::string path) {
  path_ = std::move(path);
}

// --- offsets

Result<void> OffsetIndex::append(int64_t offset, uint64_t position) {
  CHECK(offset >= base_offset_ && offset - base_offset_ <= INT32_MAX && position <= INT32_MAX, "offset {} at {} in an index from {}", offset, position,
        base_offset_);
  uint8_t entry[entry_size];
  store_big_endian<int32_t>(entry, static_cast<int32_t>(offset - base_offset_));
  store_big_endian<int32_t>(entry + 4, static_cast<int32_t>(position));
  return file_.append(entry);
}

Result<OffsetIndex::Entry> OffsetIndex::find(int64_t offset) {
  TRY(const size_t after, file_.partition_point([&](const uint8_t* entry) { return decode(entry).offset <= offset; }));
  if (after == 0) return Entry{base_offset_, 0};
  uint8_t entry[entry_size];
  TRY_VOID(file_.get(after - 1, entry));
  return decode(entry);
}

Result<std::optional<OffsetIndex::Entry>> OffsetIndex::entry_from(uint64_t position) {
  TRY(const size_t at, file_.partition_point([&](const uint8_t* entry) { return decode(entry).position < position; }));
  TRY(const size_t count, file_.count());
  if (at == count) return std::nullopt;
  uint8_t entry[entry_size];
  TRY_VOID(file_.get(at, entry));
  return decode(entry);
}

Result<uint64_t> OffsetIndex::position_before(uint64_t position) {
  TRY(const size_t after, file_.partition_point([&](const uint8_t* entry) { return decode(entry).position < position; }));
  if (after == 0) return 0;
  uint8_t entry[entry_size];
  TRY_VOID(file_.get(after - 1, entry));
  return decode(entry).position;
}

Result<std::optional<OffsetIndex::Entry>> OffsetIndex::last() {
  TRY(const size_t count, file_.count());
  if (count == 0) return std::nullopt;
  uint8_t entry[entry_size];
  TRY_VOID(file_.get(count - 1, entry));
  return decode(entry);
}

Result<void> OffsetIndex::truncate_to(int64_t offset) {
  TRY(const size_t kept, file_.partition_point([&](const uint8_t* entry) { return decode(entry).offset < offset; }));
  return file_.truncate(kept);
}

Result<bool> OffsetIndex::sane(uint64_t log_size) {
  std::optional<Entry> before;
  return file_.all_of([&](const uint8_t* bytes) {
    const Entry entry = decode(bytes);
    const bool rises = before ? entry.offset > before->offset && entry.position > before->position : entry.offset >= base_offset_;
    before = entry;
    return rises && entry.position < log_size;
  });
}

// --- times

Result<void> TimeIndex::maybe_append(int64_t timestamp, int64_t offset) {
  TRY(const Entry before, last());
  if (timestamp <= before.timestamp || offset < before.offset) return {};
  uint8_t entry[entry_size];
  store_big_endian<int64_t>(entry, timestamp);
  store_big_endian<int32_t>(entry + 8, static_cast<int32_t>(offset - base_offset_));
  return file_.append(entry);
}

Result<TimeIndex::Entry> TimeIndex::find(int64_t timestamp) {
  TRY(const size_t after, file_.partition_point([&](const uint8_t* entry) { return decode(entry).timestamp <= timestamp; }));
  if (after == 0) return Entry{-1, base_offset_};
  uint8_t entry[entry_size];
  TRY_VOID(file_.get(after - 1, entry));
  return decode(entry);
}

Result<TimeIndex::Entry> TimeIndex::last() {
  TRY(const size_t count, file_.count());
  if (count == 0) return Entry{-1, base_offset_};
  uint8_t entry[entry_size];
  TRY_VOID(file_.get(count - 1, entry));
  return decode(entry);
}

Result<void> TimeIndex::truncate_to(int64_t offset) {
  TRY(const size_t kept, file_.partition_point([&](const uint8_t* entry) { return decode(entry).offset < offset; }));
  return file_.truncate(kept);
}

Result<bool> TimeIndex::sane() {
  Entry before{-1, base_offset_};
  return file_.all_of([&](const uint8_t* bytes) {
    const Entry entry = decode(bytes);
    const bool rises = entry.timestamp > before.timestamp && entry.offset >= before.offset;
    before = entry;
    return rises;
  });
}

}  // namespace castellan::log
