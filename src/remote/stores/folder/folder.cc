// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/stores/folder/folder.h"

#include <algorithm>

#include "common/base/words.h"

namespace castellan::stores {
namespace {

std::string unfinished_name(std::string_view key, uint64_t id) { return fmt::format("{}.{:016x}.unfinished", key, id); }

// It returns the key of the upload, if the name is that of one.
std::optional<std::string_view> key_of_unfinished(std::string_view name) {
  const size_t suffix = unfinished_name("", 0).size();
  if (name.size() <= suffix || !name.ends_with(".unfinished") || name[name.size() - suffix] != '.') return std::nullopt;
  return name.substr(0, name.size() - suffix);
}

// "a/b/c" and "a/b/c/" have the directory "a/b/". "a" has the empty one.
std::string directory_of(std::string_view key) {
  if (key.ends_with('/')) key.remove_suffix(1);
  return std::string(key.substr(0, key.rfind('/') + 1));
}

}  // namespace

bool stays_in_folder(std::string_view key) {
  return !key.starts_with('/') && !key.contains('\0') && std::ranges::count(words::split(key, '/'), "..") == 0;
}

Result<std::string> Folder::path_of(const std::string& key) const {
  if (!stays_in_folder(key))
    return fail(ErrorCode::KAFKA_STORAGE_ERROR, "the key {} leads out of {}", words::printable(key), root_);
  if (!files_.is_directory(root_))
    return fail(ErrorCode::KAFKA_STORAGE_ERROR, "cannot reach {}: the root {} is not a directory", key, root_);
  return io::join(root_, key);
}

Result<std::unique_ptr<io::File>> Folder::begin(const std::string& key, uint64_t id) const {
  TRY(const std::string path, path_of(unfinished_name(key, id)));
  // A removal may delete the directory while it is still empty.
  for (int attempt = 1;; ++attempt) {
    const auto made = files_.make_directories(io::parent(path));
    auto file = made ? files_.open(path, io::OpenMode::create_new) : unexpected(made.error());
    if (file || !io::is_not_found(file.error()) || attempt == 3) return file;
  }
}

Result<void> Folder::finish(const std::string& key, uint64_t id, io::File& file) const {
  TRY(const std::string path, path_of(key));
  TRY_VOID(file.sync());
  TRY_VOID(files_.rename(unfinished_name(path, id), path));
  // Any of the directories may be new, and its creator may not have synced it yet.
  for (std::string directory = directory_of(key); !directory.empty(); directory = directory_of(directory))
    TRY_VOID(files_.sync_directory(io::parent(io::join(root_, directory))));
  return files_.sync_directory(root_);
}

void Folder::abandon(const std::string& key, uint64_t id) const { std::ignore = remove(unfinished_name(key, id)); }

Result<std::shared_ptr<io::File>> Folder::open(const std::string& key) const {
  TRY(const std::string path, path_of(key));
  auto file = files_.open(path, io::OpenMode::read_only);
  if (file) return std::move(*file);
  TRY_VOID(path_of(key));  // The mount may have gone since the first look.
  return fail(io::is_not_found(file.error()) ? ErrorCode::RESOURCE_NOT_FOUND : ErrorCode::KAFKA_STORAGE_ERROR, "{}",
              file.error().message);
}

Result<Bytes> Folder::get(const std::string& key, uint64_t position, uint64_t length) const {
  TRY(const auto file, open(key));
  TRY(const uint64_t size, file->size());
  if (length == 0 || position >= size) return Bytes();
  Bytes bytes(std::min(length, size - position));
  TRY(const size_t count, file->read_at(position, bytes));
  bytes.resize(count);
  return bytes;
}

Result<uint64_t> Folder::head(const std::string& key) const {
  TRY(const auto file, open(key));
  return file->size();
}

Result<void> Folder::remove(const std::string& key) const {
  TRY(const std::string path, path_of(key));
  if (key.empty()) return fail(ErrorCode::KAFKA_STORAGE_ERROR, "cannot delete from {}: the key is empty", root_);
  TRY_VOID(files_.remove(path));
  TRY_VOID(path_of(key));  // A removal succeeds without its file, also when the mount has just gone.
  if (auto synced = files_.sync_directory(io::parent(path)); !synced && !io::is_not_found(synced.error()))
    return synced;
  // This fails at the first directory that is not empty.
  std::string directory = directory_of(key);
  while (!directory.empty() && files_.remove(io::parent(io::join(root_, directory))))
    directory = directory_of(directory);
  return {};
}

Result<std::vector<io::DirectoryEntry>> Folder::entries_of(const std::string& directory) const {
  TRY(const std::string path, path_of(directory));
  auto entries = files_.list(path);
  if (!entries && io::is_not_found(entries.error())) return {};
  return entries;
}

Result<void> Folder::abort_uploads(const std::string& key) const {
  const std::string directory = directory_of(key);
  TRY(const auto entries, entries_of(directory));
  for (const auto& entry : entries) {
    const std::string name = directory + entry.name;
    if (key_of_unfinished(name) != key) continue;
    TRY_VOID(remove(name));
  }
  return {};
}

Result<void> Folder::collect(const std::string& directory, const std::string& prefix,
                             std::vector<io::ObjectInfo>& found) const {
  TRY(const auto entries, entries_of(directory));
  for (const auto& entry : entries) {
    const std::string name = directory + entry.name;
    // The root may be that of a file system, where only the superuser can read lost+found.
    if (!name.starts_with(prefix) || name == "lost+found") continue;
    if (entry.is_directory) {
      TRY_VOID(collect(name + "/", prefix, found));
      continue;
    }
    const auto size = head(name);
    if (!size && size.error().code == ErrorCode::RESOURCE_NOT_FOUND) continue;
    if (!size) return unexpected(size.error());
    const auto upload = key_of_unfinished(name);
    found.push_back({.key = std::string(upload.value_or(name)),
                     .size = *size,
                     .modified_ms = files_.modified_ms(io::join(root_, name)).value_or(0),
                     .is_unfinished = upload.has_value()});
  }
  return {};
}

Result<std::vector<io::ObjectInfo>> Folder::list(const std::string& prefix) const {
  std::vector<io::ObjectInfo> found;
  TRY_VOID(collect(prefix.substr(0, prefix.rfind('/') + 1), prefix, found));
  std::ranges::stable_sort(found, {}, &io::ObjectInfo::key);
  return found;
}

}  // namespace castellan::stores
