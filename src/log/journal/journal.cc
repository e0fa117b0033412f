// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Entries on their way to the disk and back. The header and the files are in journal_upkeep.cc.

#include "log/journal/journal.h"

#include <algorithm>

#include "common/base/planted_fault.h"
#include "log/journal/entry_reader.h"

namespace castellan::log {

namespace {

constexpr uint64_t largest_journal_file_bytes = 4 << 20;
// A file is freed as a whole, so a small journal needs small files.
constexpr uint64_t min_journal_files = 8;
constexpr uint64_t max_journal_group_bytes = 1 << 20;
// A disk that is this far behind does better with flushes, which write each byte once.
constexpr uint64_t max_queued_journal_bytes = 8 << 20;
// Entries leave this room to cuts.
constexpr uint64_t journal_cut_reserve_bytes = 2 * journal_block_bytes;

}  // namespace

JournalLimits JournalLimits::of(uint64_t bytes) {
  const uint64_t file_bytes =
      std::min(bytes / min_journal_files / journal_block_bytes * journal_block_bytes, largest_journal_file_bytes);
  return {file_bytes, file_bytes == 0 ? 0 : static_cast<size_t>(bytes / file_bytes)};
}

Journal::Journal(Surroundings surroundings, std::string directory, JournalLimits limits, StoredJournal stored,
                 uint64_t new_id)
    : surroundings_(std::move(surroundings)),
      directory_(std::move(directory)),
      limits_(limits),
      id_(stored.header ? stored.header->id : new_id),
      inherited_end_(stored.end),
      ring_(std::move(stored.files), stored.header ? stored.header->start : 0, stored.end),
      index_(std::move(stored.index)),
      has_header_(stored.header.has_value()),
      run_(stored.header && stored.damage.empty() ? stored.header->run : std::nullopt) {}

uint64_t Journal::tail() const {
  if (planted(Fault::journal_tail_passes_entry)) return written_end();
  return std::min(index_.tail().value_or(UINT64_MAX), written_end());
}

Journal::Usage Journal::usage() const {
  const std::scoped_lock lock(mutex_);
  return {ring_.end(), ring_.end() - tail(), limits_.bytes()};
}

bool Journal::has_entries(const TopicIdPartition& partition) const {
  const std::scoped_lock lock(mutex_);
  return !index_.places(partition).empty();
}

std::vector<TopicIdPartition> Journal::partitions() const {
  const std::scoped_lock lock(mutex_);
  return index_.partitions();
}

// Returns the group that has taken the entry, or null if there is no room.
Journal::Group* Journal::enqueue(const JournalEntry& entry) {
  const auto size_with_entry = [&entry](size_t entry_bytes) {
    return round_up_to_blocks(journal_group_header_bytes + entry_bytes + entry.size());
  };
  const auto extends = [&](const Group& last) {
    const uint64_t size = size_with_entry(last.entries.size());
    return !last.is_closed && size <= max_journal_group_bytes && ring_.extend(size - last.size());
  };
  if (queue_.empty() || !extends(queue_.back())) {
    const uint64_t address = ring_.end();
    if (!ring_.begin_group(size_with_entry(0))) return nullptr;
    queue_.push_back({.address = address, .place = *ring_.find(address)});
  }
  Group& group = queue_.back();
  index_.add(entry, group.address, static_cast<uint32_t>(journal_group_header_bytes + group.entries.size()));
  append_journal_entry(group.entries, entry);
  return &group;
}

bool Journal::add(const JournalEntry& entry, JournalSource source) {
  std::unique_lock lock(mutex_);
  is_used_ = true;
  const uint64_t end = ring_.end();
  const bool has_room = writer_ != Task::failed && end - written_end() < max_queued_journal_bytes &&
                        ring_.room() >= entry.size() + journal_block_bytes + journal_cut_reserve_bytes;
  Group* group = has_room ? enqueue(entry) : nullptr;
  if (group != nullptr) {
    const auto [last, is_first] = group->last_receipts.try_emplace(entry.partition);
    if (is_first || group->receipts[last->second].source != source ||
        group->receipts[last->second].end_offset != entry.first_offset) {
      last->second = group->receipts.size();
      group->receipts.push_back({entry.partition, source, entry.first_offset});
    }
    group->receipts[last->second].end_offset = entry.end_offset;
    group->receipts[last->second].bytes += entry.batches.size();
  }
  if (group == nullptr || ring_.end() != end) start_upkeep(lock);
  return group != nullptr;
}

void Journal::cut(const TopicIdPartition& partition, int64_t offset) {
  if (planted(Fault::journal_cut_omitted)) return;
  std::unique_lock lock(mutex_);
  if (!index_.cut(partition, offset)) return;
  // Without room for the cut, a start may append the truncated records again, as after a truncation that is not synced.
  enqueue({.partition = partition, .first_offset = offset, .end_offset = offset});
  start_upkeep(lock);
  start_writing();
}

void Journal::release(const TopicIdPartition& partition, int64_t offset) {
  std::unique_lock lock(mutex_);
  if (index_.places(partition).empty()) return;
  index_.release(partition, offset);
  start_upkeep(lock);
}

void Journal::start_writing() {
  std::unique_lock lock(mutex_);
  if (writer_ != Task::idle || queue_.empty()) return;
  writer_ = Task::running;
  lock.unlock();
  surroundings_.writer.run([this] { write_next_group(); });
}

void Journal::write_next_group() {
  std::unique_lock lock(mutex_);
  Group& group = queue_.front();
  group.is_closed = true;
  lock.unlock();
  const MonotonicTime begun = surroundings_.clock.monotonic();
  const Result<void> written = write(group);
  const Duration took = surroundings_.clock.monotonic() - begun;
  lock.lock();
  if (!written) {
    writer_ = Task::failed;
    std::vector<JournalReceipt> receipts;
    for (Group& queued : queue_) {
      receipts.append_range(std::exchange(queued.receipts, {}));
      queued.last_receipts.clear();
    }
    lock.unlock();
    return surroundings_.listener.on_write_failed(std::move(receipts), written.error());
  }
  Group done = std::move(group);
  queue_.pop_front();
  const bool has_more = !queue_.empty();
  if (!has_more) writer_ = Task::idle;
  start_upkeep(lock);
  surroundings_.listener.on_written(std::move(done.receipts), done.size(), took);
  if (has_more) surroundings_.writer.run([this] { write_next_group(); });
}

Result<void> Journal::write(const Group& group) {
  if (!file_ || file_number_ != group.place.file) {
    file_.reset();
    TRY(file_, surroundings_.files.open(path_of(group.place.file), io::OpenMode::direct));
    file_number_ = group.place.file;
  }
  const std::span<uint8_t> blocks = blocks_.resize(group.size());
  encode_journal_group(blocks, id_, group.address, group.entries);
  TRY_VOID(file_->write_at(group.place.position, BytesView(blocks)));
  auto synced = file_->sync();
  // The next process must not take the page cache for the disk.
  if (!synced) file_->forget_cached(group.place.position);
  return synced;
}

Result<void> Journal::read_entries(const TopicIdPartition& partition, const VisitEntry& visit) const {
  std::vector<std::pair<JournalPlace, JournalRing::Position>> places;
  {
    const std::scoped_lock lock(mutex_);
    for (const JournalPlace& place : index_.places(partition)) {
      const auto found = ring_.find(place.group);
      if (found && place.group < written_end()) places.emplace_back(place, *found);
    }
  }
  JournalEntryReader reader(surroundings_.files, directory_);
  for (const auto& [place, group] : places) {
    // This process writes past the page cache, which may have older bytes.
    TRY_VOID(reader.visit(partition, place, group, place.group >= inherited_end_, visit));
  }
  return {};
}

}  // namespace castellan::log
