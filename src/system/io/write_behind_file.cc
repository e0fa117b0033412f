// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A file of a WriteBehindFiles: its bytes on the disk, with the queued changes applied.

#include <algorithm>

#include "system/io/cached_reads.h"
#include "system/io/grouped_writes.h"
#include "system/io/write_behind_files.h"

namespace castellan::io {

namespace {

// Returns false unless the change writes all of those bytes.
bool copy_from(const Change& change, uint64_t position, std::span<uint8_t> buffer) {
  if (position < change.position || position + buffer.size() > change.position + change.bytes.size()) return false;
  std::ranges::copy(std::span(change.bytes).subspan(position - change.position, buffer.size()), buffer.begin());
  return true;
}

class WriteBehindFile final : public File {
 public:
  WriteBehindFile(const WriteBehindFiles& files, ChangeQueue& queue, std::shared_ptr<QueuedFile> file)
      : files_(files), queue_(queue), file_(std::move(file)) {}

  Result<size_t> read_at(uint64_t position, std::span<uint8_t> buffer) const override {
    if (!files_.defers()) TRY_VOID(wait_for_own_changes());
    if (!reopen_in_time()) return unexpected(not_open_yet(position, buffer.size()));
    if (is_current()) return file_->below->read_at(position, buffer);
    // The thread may carry out some of them meanwhile. Applying those again gives the same bytes.
    const std::vector<ChangePtr> changes = queued_changes();
    if (!changes.empty() && copy_from(*changes.back(), position, buffer)) return buffer.size();
    const bool is_open = file_->is_open;
    if (!is_open && file_->size_before_open != 0) return unexpected(not_open_yet(position, buffer.size()));
    TRY(const uint64_t size, size_after(changes));
    if (position >= size) return 0;
    buffer = buffer.first(std::min<uint64_t>(buffer.size(), size - position));
    std::ranges::fill(buffer, 0);
    if (is_open) TRY_VOID(file_->below->read_at(position, buffer));
    for (const ChangePtr& change : changes) {
      const bool truncates = change->kind == Change::Kind::truncate;
      const uint64_t first = std::max(position, change->position);
      const uint64_t end =
          std::min(position + buffer.size(), truncates ? UINT64_MAX : change->position + change->bytes.size());
      if (first >= end) continue;
      const auto part = buffer.subspan(first - position, end - first);
      if (truncates) std::ranges::fill(part, 0);
      else std::ranges::copy(std::span(change->bytes).subspan(first - change->position, part.size()), part.begin());
    }
    return buffer.size();
  }

  Result<uint64_t> size() const override {
    if (!files_.defers()) TRY_VOID(wait_for_own_changes());
    return size_after(queued_changes());
  }

  Result<void> write_at(uint64_t position, BytesView bytes) override {
    if (!files_.defers()) {
      TRY_VOID(queue_.wait_for_deferred());
      return file_->below->write_at(position, bytes);
    }
    if (bytes.empty()) return {};
    Change write{
        .kind = Change::Kind::write,
        .file = file_,
        .position = position,
        .bytes = Bytes(bytes.begin(), bytes.end()),
        .run = [](const Change& change) { return change.file->below->write_at(change.position, change.bytes); }};
    GroupedWrites* group = GroupedWrites::current();
    const auto number = group && can_group() ? queue_.add_to_group(write) : std::nullopt;
    if (!number) return queue_.submit(std::move(write));
    group->set_last(*number);
    return {};
  }

  Result<void> truncate(uint64_t size) override {
    return carry_out({.kind = Change::Kind::truncate, .file = file_, .position = size, .run = [](const Change& change) {
                        return change.file->below->truncate(change.position);
                      }});
  }

  void store_checksum(uint32_t checksum) override {
    std::ignore = carry_out({.kind = Change::Kind::attribute, .file = file_, .run = [checksum](const Change& change) {
                               change.file->below->store_checksum(checksum);
                               return Result<void>{};
                             }});
  }

  std::optional<uint32_t> stored_checksum() const override {
    return is_current() ? file_->below->stored_checksum() : std::nullopt;
  }

  Result<void> sync() override {
    TRY_VOID(queue_.wait_for_deferred());
    return file_->below->sync();
  }

  void start_write_back(uint64_t position, uint64_t length) const override {
    if (wait_for_own_changes()) file_->below->start_write_back(position, length);
  }

  void forget_cached(uint64_t position) const override {
    if (wait_for_own_changes()) file_->below->forget_cached(position);
  }

  // The kernel cannot send bytes that are still in the queue.
  FileDescriptor descriptor() const override {
    if (!is_current() && files_.defers()) queue_.finish_group();
    return is_current() && reopen_in_time() ? file_->below->descriptor() : FileDescriptor{};
  }

  const std::string& path() const override { return file_->path; }

 private:
  bool is_current() const { return file_->queued_changes == 0; }

  // The caller must see the errors of an open, and those of the files that a log can do without.
  bool can_group() const { return path().ends_with(".log") && file_->is_open && !files_.is_closed(*file_->below); }

  // An open may hang, so a loop has the directory's thread open a file that the layer below has closed.
  // Returns false if that is late.
  bool reopen_in_time() const {
    if (!files_.defers() || !file_->is_open || !files_.is_closed(*file_->below)) return true;
    if (queue_.is_behind()) return false;
    // The caller's own use reports an error. A deferred change that fails would take the directory offline.
    const auto use = [](const Change& change) {
      std::ignore = change.file->below->size();
      return Result<void>{};
    };
    return queue_.submit({.kind = Change::Kind::open, .file = file_, .run = use}) && is_current();
  }

  Result<void> wait_for_own_changes() const { return is_current() ? Result<void>{} : queue_.wait_for_deferred(); }

  Result<void> carry_out(Change change) {
    if (files_.defers()) return queue_.submit(std::move(change));
    TRY_VOID(queue_.wait_for_deferred());
    return change.run(change);
  }

  // The writes and truncations, the oldest first.
  std::vector<ChangePtr> queued_changes() const {
    std::vector<ChangePtr> changes;
    if (is_current()) return changes;
    queue_.visit_backwards([&](const ChangePtr& change) {
      if (change->file == file_ && (change->kind == Change::Kind::write || change->kind == Change::Kind::truncate))
        changes.push_back(change);
      return true;
    });
    std::ranges::reverse(changes);
    return changes;
  }

  Result<uint64_t> size_after(const std::vector<ChangePtr>& changes) const {
    std::optional<uint64_t> size = file_->size_before_open;
    if (file_->is_open) {
      TRY(size, file_->below->size());
    }
    if (!size) return unexpected(not_open_yet(0, 1));
    for (const ChangePtr& change : changes) {
      const bool truncates = change->kind == Change::Kind::truncate;
      size = truncates ? change->position : std::max(*size, change->position + change->bytes.size());
    }
    return *size;
  }

  // Under CachedReads a reader's thread waits for the open, as for any cold read.
  Error not_open_yet(uint64_t position, uint64_t length) const {
    auto missing = CachedReads::asked_for() ? CachedReads::miss(*this, position, length) : std::nullopt;
    return missing ? std::move(*missing) : delayed_error("read", path());
  }

  const WriteBehindFiles& files_;
  ChangeQueue& queue_;
  const std::shared_ptr<QueuedFile> file_;
};

}  // namespace

std::unique_ptr<File> make_write_behind_file(const WriteBehindFiles& files, ChangeQueue& queue,
                                             std::shared_ptr<QueuedFile> file) {
  return std::make_unique<WriteBehindFile>(files, queue, std::move(file));
}

}  // namespace castellan::io
