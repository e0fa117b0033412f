// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/journal/reader.h"

#include <algorithm>
#include <map>

#include "common/base/planted_fault.h"

namespace castellan::log {

namespace {

// No journal that a broker has written comes near these.
constexpr size_t max_journal_files = 1 << 16;
constexpr uint64_t max_journal_file_bytes = 64 << 20;

class JournalReader {
 public:
  JournalReader(io::FileSystem& files, const std::string& directory) : files_(files), directory_(directory) {}

  Result<StoredJournal> read() {
    TRY_VOID(read_header());
    if (!stored_.header) return std::move(stored_);
    stored_.end = stored_.header->start;
    for (size_t number = 0; number < stored_.header->files; ++number) TRY_VOID(locate(number));
    // The last file that begins at or below the start has the first group.
    auto first = by_base_.upper_bound(stored_.end);
    if (first != by_base_.begin()) first = by_base_.lower_bound(std::prev(first)->first);
    for (auto at = first; at != by_base_.end(); ++at) {
      const auto next = by_base_.upper_bound(at->first);
      TRY_VOID(read_groups(at->second, at->first, next == by_base_.end() ? UINT64_MAX : next->first));
    }
    return std::move(stored_);
  }

 private:
  std::string path_of(size_t number) const { return io::join(directory_, journal_file_name(number)); }

  void note_damage(std::string what) {
    if (stored_.damage.empty()) stored_.damage = std::move(what);
  }

  // Returns no bytes for a file that does not exist.
  Result<Bytes> read_bytes(const std::string& path, uint64_t position, uint64_t length) const {
    auto file = files_.open(path, io::OpenMode::read_only);
    if (!file) return io::is_not_found(file.error()) ? Result<Bytes>(Bytes()) : unexpected(std::move(file).error());
    Bytes bytes(length);
    TRY(const size_t got, (*file)->read_at(position, bytes));
    bytes.resize(got);
    return bytes;
  }

  Result<void> read_header() {
    const std::string path = io::join(directory_, journal_name);
    // The first copy is written first, so it is the newer one.
    for (size_t copy = 0; copy < 2 && !stored_.header; ++copy) {
      TRY(const Bytes block, read_bytes(path, copy * journal_block_bytes, journal_block_bytes));
      stored_.header = decode_journal_header(block);
    }
    if (stored_.header && stored_.header->version != journal_version) {
      return fail(ErrorCode::KAFKA_STORAGE_ERROR,
                  "{} has version {}, and this release reads version {}. Start the release that wrote it, and stop it "
                  "cleanly",
                  path, stored_.header->version, journal_version);
    }
    if (stored_.header && stored_.header->files <= max_journal_files) return {};
    stored_.header.reset();
    return rebuild_header(path);
  }

  // Takes the id from a file's first block, which never holds a record's bytes in that place.
  Result<void> rebuild_header(const std::string& path) {
    uint32_t number = 0;
    for (; number < max_journal_files && files_.exists(path_of(number)); ++number) {
      TRY(const Bytes block, read_bytes(path_of(number), 0, journal_block_bytes));
      const auto group = decode_journal_group(block);
      if (group && !stored_.header) stored_.header = JournalHeader{.id = group->journal_id};
    }
    if (!stored_.header) return {};
    stored_.header->files = number;
    note_damage(fmt::format("{} is missing or damaged", path));
    return {};
  }

  std::optional<JournalGroup> own_group(BytesView bytes) const {
    const auto group = decode_journal_group(bytes);
    return group && group->journal_id == stored_.header->id ? group : std::nullopt;
  }

  // Finds the address at which a file begins. If its first block is invalid, the newest group in it tells.
  Result<void> locate(size_t number) {
    JournalFile& found = stored_.files.emplace_back();
    auto file = files_.open(path_of(number), io::OpenMode::read_only);
    if (!file && !io::is_not_found(file.error())) return unexpected(std::move(file).error());
    if (file) {
      TRY(const uint64_t size, (*file)->size());
      found.size = std::min(size, max_journal_file_bytes) / journal_block_bytes * journal_block_bytes;
    }
    if (found.size == 0) note_damage(fmt::format("{} is missing or empty", path_of(number)));
    TRY(Bytes bytes, read_bytes(path_of(number), 0, std::min<uint64_t>(found.size, journal_block_bytes)));
    if (std::ranges::all_of(bytes, [](uint8_t byte) { return byte == 0; })) return {};
    if (!own_group(bytes)) {
      TRY(bytes, read_bytes(path_of(number), 0, found.size));
    }
    std::optional<uint64_t> base;
    for (size_t at = 0; at < bytes.size(); at += journal_block_bytes) {
      const auto group = own_group(BytesView(bytes).subspan(at));
      if (group && group->address >= at) base = std::max(base.value_or(0), group->address - at);
    }
    if (base) by_base_.emplace(*base, number);
    return {};
  }

  Result<void> read_groups(size_t number, uint64_t base, uint64_t next_base) {
    JournalFile& file = stored_.files[number];
    const uint64_t first = std::max(stored_.end, base) - base;
    const uint64_t end = std::min(file.size, next_base - base);
    if (first >= end) return {};
    if (next_base == UINT64_MAX) {
      // The process that ended may have left its last group in the page cache only.
      TRY(const auto last, files_.open(path_of(number), io::OpenMode::read_write));
      TRY_VOID(last->sync());
    }
    TRY(const Bytes bytes, read_bytes(path_of(number), first, end - first));
    for (size_t at = 0; at < bytes.size();) {
      const BytesView rest = BytesView(bytes).subspan(at);
      const uint64_t address = base + first + at;
      const auto group = own_group(rest);
      const bool is_current = group && (group->address == address || planted(Fault::journal_stale_group_accepted));
      const auto entries = is_current ? journal_group_entries(*group, rest) : std::nullopt;
      if (!entries) {
        at += journal_block_bytes;
        continue;
      }
      // One group is written at a time, so each group before this one was on disk.
      if (address != stored_.end)
        note_damage(fmt::format("the groups before byte {} of {} are damaged", first + at, path_of(number)));
      index_entries(address, *entries);
      at += group->size();
      file.base = base;
      file.end = stored_.end = address + group->size();
    }
    return {};
  }

  void index_entries(uint64_t address, BytesView entries) {
    for (size_t at = 0; at < entries.size();) {
      const auto entry = decode_journal_entry(entries.subspan(at));
      if (!entry) return note_damage(fmt::format("the journal of {} has an invalid entry", directory_));
      stored_.index.add(*entry, address, static_cast<uint32_t>(journal_group_header_bytes + at));
      at += entry->size();
    }
  }

  io::FileSystem& files_;
  const std::string& directory_;
  StoredJournal stored_;
  // Two files have the same base if the first group of one was torn.
  std::multimap<uint64_t, size_t> by_base_;
};

}  // namespace

Result<StoredJournal> read_journal(io::FileSystem& files, const std::string& directory) {
  return JournalReader(files, directory).read();
}

}  // namespace castellan::log
