// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The names of a WriteBehindFiles: those on the disk, with the queued changes applied.

#include "system/io/write_behind_files.h"

#include <algorithm>
#include <cerrno>
#include <set>
#include <utility>

#include "common/base/prng.h"
#include "system/io/paths.h"

namespace castellan::io {

namespace {

thread_local bool thread_is_event_loop = false;

// What the queued changes say about a path.
struct QueuedName {
  enum class State : uint8_t { on_disk, absent, file, directory };
  State state = State::on_disk;
  std::string name;  // before the queued renames
  bool is_renamed = false;
  // The thread may just be carrying out one of them. Once its source is gone, the disk has `name_after`.
  std::string running_source;
  std::string name_after;
  bool has_queued_content = false;

  bool is_untouched() const { return state == State::on_disk && !is_renamed && !has_queued_content; }
};

QueuedName look_up_in(const ChangeQueue& queue, const std::string& path) {
  using Kind = Change::Kind;
  using State = QueuedName::State;
  QueuedName found{.name = path};
  if (!queue.is_behind()) return found;
  queue.visit_backwards([&found](const ChangePtr& change) {
    const std::string& name = found.name;
    found.running_source.clear();  // only the oldest change can be running
    if (change->file) {
      if (change->file->path != name || change->kind == Kind::open) return true;
      if (change->kind == Kind::create) found.state = State::file;
      else found.has_queued_content = true;
    } else if (change->kind == Kind::make_directory) {
      if (is_within(change->path, name)) found.state = State::directory;
    } else if (change->kind == Kind::rename && is_within(name, change->to)) {
      found.name_after = std::exchange(found.name, change->path + name.substr(change->to.size()));
      found.running_source = change->path;
      found.is_renamed = true;
    } else if (change->kind != Kind::attribute && is_within(name, change->path)) {
      found.state = State::absent;
    }
    return found.state == State::on_disk;
  });
  return found;
}

// A file system that compresses would give no space to zeros.
Bytes incompressible_bytes(size_t size) {
  Bytes bytes(size);
  std::ranges::generate(bytes, [random = Prng(0)]() mutable { return static_cast<uint8_t>(random.next()); });
  return bytes;
}

}  // namespace

WriteBehindFiles::WriteBehindFiles(FileSystem& below, Options options)
    : ForwardingFiles(below), options_(std::move(options)) {
  for (const std::string& directory : options_.directories) {
    const auto free_bytes = [&below, &directory] {
      const auto space = below.disk_space(directory);
      return space && space->total_bytes > 0 ? space->usable_bytes : UINT64_MAX;
    };
    const auto on_shortage = [this, &directory](const Error& error) { listener_.on_shortage(directory, error); };
    const auto on_behind = [this, &directory] { listener_.on_behind(directory); };
    const std::string spare = join(directory, spare_file_name);
    const auto write_spare = [this, &below, spare]() -> Result<void> {
      TRY(const auto file, below.open(spare, OpenMode::create));
      return file->write_at(0, incompressible_bytes(options_.limits.group_bytes));
    };
    const auto remove_spare = [&below, spare] { return below.remove(spare); };
    auto runner = options_.make_runner ? options_.make_runner(directory)
                                       : make_change_thread(fmt::format("writer{}", queues_.size()));
    ChangeQueue::Limits limits = options_.limits;
    if (options_.is_free_space_reliable && !options_.is_free_space_reliable(directory)) limits.group_bytes = 0;
    queues_.emplace_back(std::move(runner), limits,
                         ChangeQueue::Disk{free_bytes, on_shortage, on_behind, write_spare, remove_spare});
  }
}

void WriteBehindFiles::set_event_loop(bool is_event_loop) { thread_is_event_loop = is_event_loop; }

bool WriteBehindFiles::defers() const { return thread_is_event_loop && is_started_; }

void WriteBehindFiles::stop_waiting_for_space() {
  for (ChangeQueue& queue : queues_) queue.stop_waiting_for_space();
}

void WriteBehindFiles::stop() {
  is_started_ = false;
  stop_waiting_for_space();
  for (ChangeQueue& queue : queues_) std::ignore = queue.wait_for_deferred();  // its next change has the error
}

ChangeQueue* WriteBehindFiles::queue_of(std::string_view path) const {
  const auto index = find_directory(options_.directories, path);
  return index ? &queues_[*index] : nullptr;
}

bool WriteBehindFiles::is_any_behind() const { return std::ranges::any_of(queues_, &ChangeQueue::is_behind); }

bool WriteBehindFiles::is_behind(std::string_view path) const {
  const ChangeQueue* queue = is_any_behind() ? queue_of(path) : nullptr;
  return queue && queue->is_behind();
}

Duration WriteBehindFiles::delay(std::string_view path) const {
  return is_behind(path) ? queue_of(path)->delay() : Duration{};
}

Result<void> WriteBehindFiles::wait_for_deferred(std::string_view path) const {
  ChangeQueue* queue = queue_of(path);
  return queue ? queue->wait_for_deferred() : Result<void>{};
}

bool WriteBehindFiles::has_any_group() const { return std::ranges::any_of(queues_, &ChangeQueue::has_group); }

bool WriteBehindFiles::finish_group(std::string_view path, uint64_t number) {
  return queue_of(path)->finish_group(number);
}

void WriteBehindFiles::finish_groups() {
  for (ChangeQueue& queue : queues_) queue.start_group();
  for (ChangeQueue& queue : queues_) queue.finish_group();
}

Result<std::unique_ptr<File>> WriteBehindFiles::open(const std::string& path, OpenMode mode) {
  ChangeQueue* queue = queue_of(path);
  // No loop uses a direct file, and its writes depend on no deferred change.
  if (!queue || mode == OpenMode::direct) return below().open(path, mode);
  auto file = std::make_shared<QueuedFile>();
  file->path = path;
  if (defers()) {
    TRY_VOID(queue_open(*queue, file, mode));
  } else {
    TRY_VOID(queue->wait_for_deferred());
    TRY(file->below, below().open(path, mode));
    file->is_open = true;
  }
  return make_write_behind_file(*this, *queue, std::move(file));
}

// The errors that callers expect are found first, because a deferred change must not fail.
Result<void> WriteBehindFiles::queue_open(ChangeQueue& queue, const std::shared_ptr<QueuedFile>& file, OpenMode mode) {
  const std::string& path = file->path;
  const auto refuse = [&path](int error_number) { return unexpected(storage_error("open", path, error_number)); };
  queue.finish_group();  // It may change the size.
  bool is_new = false;
  if (look_up_in(queue, path).is_untouched()) {
    const auto size = options_.size_of(path);
    is_new = !size && is_not_found(size.error());
    if (!size && !is_new) return unexpected(size.error());
    file->size_before_open = size.value_or(0);
  } else if (is_directory(path)) {
    return refuse(EISDIR);
  } else if (!exists(path)) {
    is_new = true;
    file->size_before_open = 0;
  } else if (const auto name = look_up_in(queue, path);
             name.state == QueuedName::State::file && !name.has_queued_content && !name.is_renamed) {
    file->size_before_open = 0;
  }
  const bool creates = mode == OpenMode::create || mode == OpenMode::create_new;
  if (is_new && (!creates || !is_directory(parent(path)))) return refuse(ENOENT);
  if (!is_new && mode == OpenMode::create_new) return refuse(EEXIST);
  return queue.submit({.kind = is_new ? Change::Kind::create : Change::Kind::open,
                       .file = file,
                       .run = [this, mode](const Change& change) -> Result<void> {
                         TRY(change.file->below, below().open(change.file->path, mode));
                         change.file->is_open = true;
                         return {};
                       }});
}

bool WriteBehindFiles::is_there(const std::string& path, bool as_directory) const {
  const auto is_on_disk = [&](const std::string& name) {
    return as_directory ? below().is_directory(name) : below().exists(name);
  };
  if (!defers()) std::ignore = wait_for_deferred(path);
  if (!is_behind(path)) return is_on_disk(path);
  const ChangeQueue& queue = *queue_of(path);
  for (;;) {
    const uint64_t done = queue.changes_done();
    const QueuedName found = look_up_in(queue, path);
    if (found.state != QueuedName::State::on_disk)
      return found.state == QueuedName::State::directory || (found.state == QueuedName::State::file && !as_directory);
    if (!found.is_renamed) return is_on_disk(path);
    const bool result =
        is_on_disk(found.name) ||
        (!found.running_source.empty() && !below().exists(found.running_source) && is_on_disk(found.name_after));
    if (queue.changes_done() == done) return result;  // otherwise the earlier name may be another file's by now
  }
}

bool WriteBehindFiles::exists(const std::string& path) const { return is_there(path, false); }

bool WriteBehindFiles::is_directory(const std::string& path) const { return is_there(path, true); }

Result<std::vector<DirectoryEntry>> WriteBehindFiles::list(const std::string& path) const {
  if (!defers()) TRY_VOID(wait_for_deferred(path));
  if (!defers() || !is_behind(path)) return below().list(path);
  const ChangeQueue& queue = *queue_of(path);
  std::set<std::string> names;
  bool is_renamed = false;
  queue.visit_backwards([&](const ChangePtr& change) {
    is_renamed |= change->kind == Change::Kind::rename && is_within(path, change->to);
    const std::string& made = change->file ? change->file->path : change->to.empty() ? change->path : change->to;
    if (is_within(made, path) && parent(made) == path) names.insert(base_name(made));
    return true;
  });
  if (is_renamed) return unexpected(delayed_error("list", path));
  if (!is_directory(path)) return unexpected(storage_error("list", path, ENOENT));
  auto on_disk = below().list(path);
  if (!on_disk && !is_not_found(on_disk.error())) return on_disk;
  for (const DirectoryEntry& entry : on_disk.value_or(std::vector<DirectoryEntry>{})) names.insert(entry.name);
  std::vector<DirectoryEntry> entries;
  for (const std::string& name : names) {
    if (const std::string child = join(path, name); exists(child)) entries.push_back({name, is_directory(child)});
  }
  return entries;
}

Result<void> WriteBehindFiles::change_name(Change change) {
  if (ChangeQueue* queue = queue_of(change.path); queue && defers()) return queue->submit(std::move(change));
  TRY_VOID(wait_for_deferred(change.path));
  return change.run(change);
}

Result<void> WriteBehindFiles::make_directories(const std::string& path) {
  if (defers() && exists(path) && !is_directory(path))
    return unexpected(storage_error("make the directory", path, ENOTDIR));
  return change_name({.kind = Change::Kind::make_directory, .path = path, .run = [this](const Change& change) {
                        return below().make_directories(change.path);
                      }});
}

Result<void> WriteBehindFiles::remove(const std::string& path) {
  if (defers() && is_directory(path)) {
    TRY(const auto entries, list(path));
    if (!entries.empty()) return unexpected(storage_error("remove", path, ENOTEMPTY));
  }
  return change_name({.kind = Change::Kind::remove, .path = path, .run = [this](const Change& change) {
                        return below().remove(change.path);
                      }});
}

Result<void> WriteBehindFiles::remove_all(const std::string& path) {
  if (!defers() && is_behind(path)) {
    // A deferred change may be waiting for the space that this removal frees.
    bool is_touched = false;
    queue_of(path)->visit_backwards([&](const ChangePtr& change) {
      for (const std::string* name : {change->file ? &change->file->path : &change->path, &std::as_const(change->to)})
        is_touched |= !name->empty() && (is_within(*name, path) || is_within(path, *name));
      return !is_touched;
    });
    if (!is_touched) return below().remove_all(path);
  }
  return change_name({.kind = Change::Kind::remove, .path = path, .run = [this](const Change& change) {
                        return below().remove_all(change.path);
                      }});
}

Result<void> WriteBehindFiles::rename(const std::string& from, const std::string& to) {
  if (defers() && queue_of(from)) {
    const auto refuse = [&](int error_number) {
      return unexpected(storage_error("rename to " + to + " the file", from, error_number));
    };
    const auto size = look_up_in(*queue_of(from), from).is_untouched() ? options_.size_of(from) : Result<uint64_t>(0);
    // `exists` alone would take an error of the disk for a missing file.
    if (!exists(from)) return size || is_not_found(size.error()) ? refuse(ENOENT) : unexpected(size.error());
    if (is_directory(to)) {
      TRY(const auto entries, list(to));
      if (!entries.empty()) return refuse(ENOTEMPTY);
    }
  }
  return change_name({.kind = Change::Kind::rename, .path = from, .to = to, .run = [this](const Change& change) {
                        return below().rename(change.path, change.to);
                      }});
}

Result<void> WriteBehindFiles::sync_directory(const std::string& path) {
  TRY_VOID(wait_for_deferred(path));
  return below().sync_directory(path);
}

Result<int64_t> WriteBehindFiles::modified_ms(const std::string& path) const {
  if (!defers()) TRY_VOID(wait_for_deferred(path));
  else if (ChangeQueue* queue = queue_of(path)) queue->finish_group();
  if (defers() && is_behind(path) && !look_up_in(*queue_of(path), path).is_untouched())
    return unexpected(delayed_error("stat", path));
  return below().modified_ms(path);
}

Result<void> WriteBehindFiles::set_modified_ms(const std::string& path, int64_t milliseconds) {
  if (defers() && !exists(path)) return unexpected(storage_error("set the time of", path, ENOENT));
  return change_name({.kind = Change::Kind::attribute, .path = path, .run = [this, milliseconds](const Change& change) {
                        return below().set_modified_ms(change.path, milliseconds);
                      }});
}

}  // namespace castellan::io
