// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/io/open_file_cache.h"

#include <algorithm>

#include "system/io/cached_reads.h"
#include "system/io/open_file_table.h"

namespace castellan::io {

namespace {

class CachedFile final : public File {
 public:
  CachedFile(std::shared_ptr<OpenFileTable::Entry> entry, OpenFileCache::Verify verify)
      : entry_(std::move(entry)), verify_(verify) {}

  Result<size_t> read_at(uint64_t position, std::span<uint8_t> buffer) const override {
    if (CachedReads::asked_for()) {
      if (auto read = read_without_waiting(position, buffer)) return std::move(*read);
      // The miss names this file. The one below would stay open until a reader has its turn.
      if (auto missing = CachedReads::miss(*this, position, buffer.size())) return unexpected(std::move(*missing));
    }
    const WaitingReads waiting;
    TRY(const Use file, use());
    return file->read_at(position, buffer);
  }

  Result<void> write_at(uint64_t position, BytesView bytes) override {
    TRY(const Use file, use());
    TRY_VOID(file->write_at(position, bytes));
    note_written(position, bytes.size());
    return {};
  }

  Result<void> write_at(uint64_t position, std::span<const BytesView> pieces) override {
    TRY(const Use file, use());
    TRY_VOID(file->write_at(position, pieces));
    uint64_t length = 0;
    for (const BytesView piece : pieces) length += piece.size();
    note_written(position, length);
    return {};
  }

  Result<void> truncate(uint64_t size) override {
    TRY(const Use file, use());
    entry_->with_unsynced([size](Unsynced& unsynced) {
      for (auto* range : {&unsynced.since_open, &unsynced.before_close}) range->end = std::min(range->end, size);
      ++unsynced.truncations;
    });
    return file->truncate(size);
  }

  Result<void> sync() override {
    const auto file = use();
    // Nothing can read a removed file that is closed, so nothing is left to sync.
    if (!file) return entry_->table().is_removed(*entry_) ? Result<void>{} : unexpected(file.error());
    entry_->with_unsynced([](Unsynced& unsynced) { unsynced.since_open = {}; });
    TRY_VOID((*file)->sync());
    return verify_ ? verify_writes_before_close(**file) : Result<void>{};
  }

  void start_write_back(uint64_t position, uint64_t length) const override {
    if (const auto file = use()) (*file)->start_write_back(position, length);
  }

  void forget_cached(uint64_t position) const override {
    if (const auto file = use()) (*file)->forget_cached(position);
  }

  Result<uint64_t> size() const override {
    TRY(const Use file, use());
    return file->size();
  }

  void store_checksum(uint32_t checksum) override {
    if (const auto file = use()) (*file)->store_checksum(checksum);
  }

  std::optional<uint32_t> stored_checksum() const override {
    const auto file = use();
    return file ? (*file)->stored_checksum() : std::nullopt;
  }

  FileDescriptor descriptor() const override {
    const auto file = entry_->table().use(*entry_, false);
    if (!file || !*file) return {};
    const int number = (*file)->descriptor().number;
    auto hold = number >= 0 ? entry_->table().hold(*file) : nullptr;
    return hold ? FileDescriptor{number, std::move(hold)} : FileDescriptor{};
  }

  const std::string& path() const override { return entry_->path(); }
  bool is_closed() const { return !entry_->is_open(); }

 private:
  using Use = OpenFileTable::Use;
  using Unsynced = OpenFileTable::Unsynced;

  Result<Use> use() const { return entry_->table().use(*entry_); }

  // Returns nothing if the read would wait.
  std::optional<Result<size_t>> read_without_waiting(uint64_t position, std::span<uint8_t> buffer) const {
    const auto file = entry_->table().use(*entry_, false);
    if (!file) return unexpected(file.error());
    if (!*file) return std::nullopt;
    const CachedReads reads;
    auto read = (*file)->read_at(position, buffer);
    if (!reads.missing().empty()) return std::nullopt;
    return read;
  }

  void note_written(uint64_t position, uint64_t length) {
    entry_->with_unsynced([&](Unsynced& unsynced) { unsynced.since_open.add({position, position + length}); });
  }

  // The file is in use, so the range cannot grow meanwhile. A truncation beside this thread may shorten it.
  Result<void> verify_writes_before_close(const File& file) {
    const WaitingReads waiting;
    const auto current = [this] { return entry_->with_unsynced([](const Unsynced& unsynced) { return unsynced; }); };
    for (Unsynced before = current(); !before.before_close.empty(); before = current()) {
      const auto [begin, end] = before.before_close;
      file.forget_cached(begin);
      TRY(const bool is_intact, verify_(file, begin, end));
      if (!is_intact && current().truncations != before.truncations) continue;
      entry_->with_unsynced([](Unsynced& unsynced) { unsynced.before_close = {}; });
      if (is_intact) break;
      return fail(ErrorCode::CORRUPT_MESSAGE, "the disk does not have what was written to bytes {} to {} of {}", begin,
                  end - 1, path());
    }
    return {};
  }

  const std::shared_ptr<OpenFileTable::Entry> entry_;
  const OpenFileCache::Verify verify_;
};

}  // namespace

OpenFileCache::OpenFileCache(FileSystem& below, Options options)
    : ForwardingFiles(below),
      table_(std::make_shared<OpenFileTable>(below, options.capacity, std::move(options.on_full))),
      protection_of_(options.protection_of) {}

bool OpenFileCache::close_one() { return table_->close_one(); }

size_t OpenFileCache::open_files() const { return table_->open_files(); }

bool OpenFileCache::is_closed(const File& file) {
  const auto* cached = dynamic_cast<const CachedFile*>(&file);
  return cached != nullptr && cached->is_closed();
}

Result<std::unique_ptr<File>> OpenFileCache::open(const std::string& path, OpenMode mode) {
  // A close would lose the mode. Only a few files have it.
  if (mode == OpenMode::direct) return table_->with_descriptor([&] { return below().open(path, mode); });
  const Protection protection = protection_of_ ? protection_of_(path) : Protection{};
  TRY(auto entry, table_->open(path, mode, protection.stays_open_until_synced));
  return std::make_unique<CachedFile>(std::move(entry), protection.verify);
}

Result<std::vector<DirectoryEntry>> OpenFileCache::list(const std::string& path) const {
  return table_->with_descriptor([&] { return below().list(path); });
}

Result<void> OpenFileCache::remove(const std::string& path) {
  return table_->remove(path, [&] { return below().remove(path); });
}

Result<void> OpenFileCache::remove_all(const std::string& path) {
  return table_->remove(path, [&] { return below().remove_all(path); });
}

Result<void> OpenFileCache::rename(const std::string& from, const std::string& to) { return table_->rename(from, to); }

// Without a descriptor the sync has not begun, so it may be repeated.
Result<void> OpenFileCache::sync_directory(const std::string& path) {
  return table_->with_descriptor([&] { return below().sync_directory(path); });
}

}  // namespace castellan::io
