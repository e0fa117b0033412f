// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The header of a journal, and the files that it makes and removes. The upkeep does one step at a time.

#include <algorithm>

#include "log/journal/journal.h"
#include "system/io/space_limited_files.h"

#include <cerrno>

namespace castellan::log {

namespace {

// A larger write would delay the groups on a slow volume.
constexpr uint64_t journal_zeroed_piece_bytes = 256 << 10;

Result<std::unique_ptr<io::File>> create_direct(io::FileSystem& files, const std::string& path) {
  TRY_VOID(files.open(path, io::OpenMode::create));
  return files.open(path, io::OpenMode::direct);
}

}  // namespace

JournalHeader Journal::wanted_header() const {
  return {.id = id_, .start = tail(), .files = static_cast<uint32_t>(ring_.files()), .run = run_};
}

// A header for each move of the tail would cost as many writes as the groups do.
bool Journal::needs_header() const {
  if (may_have_other_run_) return true;
  if (!has_header_) return needs_file();
  const uint64_t start = tail();
  const bool has_emptied = start > ring_.start() && start == ring_.end();
  return has_emptied || ring_.frees_file(start);
}

bool Journal::needs_file() const {
  const uint64_t wanted_room = std::max(limits_.file_bytes / 2, (ring_.end() - tail()) / 2);
  return is_used_ && ring_.files() < limits_.files && ring_.room() < wanted_room + 4 * journal_block_bytes;
}

void Journal::start_upkeep(std::unique_lock<std::mutex>& lock) {
  const bool is_due = upkeep_ == Task::idle && !is_stopped_ && (needs_header() || needs_file());
  if (is_due) upkeep_ = Task::running;
  lock.unlock();
  if (is_due) surroundings_.upkeep.run([this] { run_upkeep(); });
}

void Journal::run_upkeep() {
  std::unique_lock lock(mutex_);
  const bool adds_file = !needs_header() && needs_file();
  JournalHeader header = wanted_header();
  lock.unlock();
  // A file takes groups only after the header counts it, so a start notices when it is missing.
  Result<void> done = adds_file ? create_file(header.files++) : Result<void>{};
  if (done) done = write_header(header);
  lock.lock();
  upkeep_ = done ? Task::idle : Task::failed;
  if (!done) {
    lock.unlock();
    return surroundings_.listener.on_upkeep_failed(done.error());
  }
  if (adds_file) ring_.add_file(limits_.file_bytes);
  ring_.raise_start(header.start);
  index_.forget_before(header.start);
  may_have_other_run_ = header.run != run_;
  has_header_ = true;
  start_upkeep(lock);
  surroundings_.listener.on_header_stored();
}

// A power failure tears one copy at most.
Result<void> Journal::write_header(const JournalHeader& header) const {
  io::FileSystem& files = surroundings_.files;
  TRY(const auto file, create_direct(files, io::join(directory_, journal_name)));
  io::AlignedBytes aligned;
  const std::span<uint8_t> block = aligned.resize(journal_block_bytes);
  std::ranges::copy(encode_journal_header(header), block.begin());
  for (size_t copy = 0; copy < 2; ++copy) {
    TRY_VOID(file->write_at(copy * journal_block_bytes, BytesView(block)));
    TRY_VOID(file->sync());
  }
  // Files are added only after that, and each syncs the directory itself.
  return header.files == 0 ? files.sync_directory(directory_) : Result<void>{};
}

// Writes the file full of zeros. A group then changes no metadata of the file system, and costs one write.
Result<void> Journal::create_file(size_t number) const {
  io::FileSystem& files = surroundings_.files;
  const std::string path = path_of(number);
  const auto space = files.disk_space(directory_);
  if (space && space->total_bytes > 0 && io::bytes_above_reserve(*space) < 2 * limits_.file_bytes)
    return unexpected(io::storage_error("create", path, ENOSPC));
  TRY(const auto file, create_direct(files, path));
  io::AlignedBytes aligned;
  const std::span<uint8_t> zeros = aligned.resize(std::min(journal_zeroed_piece_bytes, limits_.file_bytes));
  std::ranges::fill(zeros, 0);
  for (uint64_t at = 0; at < limits_.file_bytes; at += zeros.size())
    TRY_VOID(file->write_at(at, BytesView(zeros.first(std::min<uint64_t>(zeros.size(), limits_.file_bytes - at)))));
  TRY_VOID(file->truncate(limits_.file_bytes));  // An earlier attempt may have had other limits.
  TRY_VOID(file->sync());
  return files.sync_directory(directory_);
}

void Journal::store_run(std::optional<wire::SyncedRun> run) {
  std::unique_lock lock(mutex_);
  may_have_other_run_ |= run != run_;
  run_ = std::move(run);
  start_upkeep(lock);
}

bool Journal::is_run_stored() const {
  const std::scoped_lock lock(mutex_);
  return !may_have_other_run_;
}

void Journal::resume() {
  std::unique_lock lock(mutex_);
  if (is_stopped_) return;
  if (writer_ == Task::failed) writer_ = Task::idle;
  if (upkeep_ == Task::failed) upkeep_ = Task::idle;
  start_upkeep(lock);
  start_writing();
}

void Journal::stop() {
  const std::scoped_lock lock(mutex_);
  is_stopped_ = true;
}

Result<void> Journal::remove_if_empty() {
  const std::scoped_lock lock(mutex_);
  if (index_.tail() || writer_ == Task::running || upkeep_ == Task::running) return {};
  is_stopped_ = true;
  writer_ = Task::failed;  // It takes no more entries.
  io::FileSystem& files = surroundings_.files;
  file_.reset();
  // With this header, a start does not miss the files that a crash has left removed.
  if (ring_.files() > 0) TRY_VOID(write_header({.id = id_, .start = ring_.end()}));
  for (size_t number = 0; number <= ring_.files(); ++number) TRY_VOID(files.remove(path_of(number)));
  return files.remove(io::join(directory_, journal_name));
}

}  // namespace castellan::log
