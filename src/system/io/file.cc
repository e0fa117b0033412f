// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/io/file.h"

#include <cerrno>
#include <system_error>

#include "common/base/crc32c.h"

namespace castellan::io {

namespace {

Cause cause_of(int error_number) {
  switch (error_number) {
    case ENOENT: return Cause::not_found;
    case ENOSPC:
    case EDQUOT: return Cause::no_space;
    case EMFILE:
    case ENFILE: return Cause::too_many_open_files;
    case EAGAIN: return Cause::busy;
    default: return Cause::unspecified;
  }
}

Result<std::shared_ptr<File>> open_to_read(const FileSystem& files, const std::string& path) {
  // Opening to read changes nothing, whatever the signature says.
  TRY(std::shared_ptr<File> file, const_cast<FileSystem&>(files).open(path, OpenMode::read_only));
  return file;
}

Result<Bytes> read_whole(const File& file, uint64_t limit) {
  TRY(const uint64_t size, file.size());
  if (size > limit) return fail(ErrorCode::KAFKA_STORAGE_ERROR, "{} has {} bytes, more than the {} that such a file may have", file.path(), size, limit);
  Bytes content(size);
  TRY(const size_t count, file.read_at(0, content));
  content.resize(count);
  return content;
}

}  // namespace

Error storage_error(std::string_view action, std::string_view path, int error_number) {
  return {ErrorCode::KAFKA_STORAGE_ERROR, fmt::format("cannot {} {}: {}", action, path, std::generic_category().message(error_number)),
          cause_of(error_number)};
}

bool is_not_found(const Error& error) { return error.cause == Cause::not_found; }
bool is_no_space(const Error& error) { return error.cause == Cause::no_space; }
bool is_too_many_open_files(const Error& error) { return error.cause == Cause::too_many_open_files; }
bool is_shortage(const Error& error) { return is_no_space(error) || is_too_many_open_files(error) || error.cause == Cause::busy; }

Result<void> File::write_at(uint64_t position, std::span<const BytesView> pieces) {
  for (const BytesView piece : pieces) {
    TRY_VOID(write_at(position, piece));
    position += piece.size();
  }
  return {};
}

Result<Bytes> FileSystem::read_file(const std::string& path, uint64_t limit) const {
  TRY(const auto file, open_to_read(*this, path));
  return read_whole(*file, limit);
}

Result<Bytes> FileSystem::read_checked_file(const std::string& path) const {
  TRY(const auto file, open_to_read(*this, path));
  TRY(Bytes content, read_whole(*file, small_file_limit));
  if (const auto stored = file->stored_checksum(); stored && *stored != crc32c(content))
    return fail(ErrorCode::CORRUPT_MESSAGE, "{} is damaged: its checksum is {:08x}, but was {:08x} when it was written", path, crc32c(content), *stored);
  return content;
}

Result<void> FileSystem::replace_file(const std::string& path, BytesView content, std::string_view temporary_suffix, bool sync) {
  return replace(path, content, path + std::string(temporary_suffix), sync, std::nullopt);
}

Result<void> FileSystem::replace_checked_file(const std::string& path, BytesView content, bool sync) {
  return replace(path, content, path + ".tmp", sync, crc32c(content));
}

Result<void> FileSystem::replace(const std::string& path, BytesView content, const std::string& temporary, bool sync, std::optional<uint32_t> checksum) {
  auto replaced = [&]() -> Result<void> {
    TRY(const auto file, open(temporary, OpenMode::create));
    TRY_VOID(file->truncate(0));
    TRY_VOID(file->write_at(0, content));
    if (checksum) file->store_checksum(*checksum);
    if (sync) TRY_VOID(file->sync());
    return rename(temporary, path);
  }();
  if (!replaced) {
    (void)remove(temporary);  // it may hold the last free blocks; the next attempt overwrites one that stays
    return replaced;
  }
  return sync ? sync_directory(parent(path)) : Result<void>{};
}

std::string join(std::string_view directory, std::string_view name) {
  std::string path(directory);
  if (!path.empty() && path.back() != '/') path += '/';
  return path += name;
}

std::string parent(std::string_view path) {
  const size_t slash = path.rfind('/');
  if (slash == std::string_view::npos) return ".";
  return std::string(slash == 0 ? "/" : path.substr(0, slash));
}

std::string base_name(std::string_view path) {
  const size_t slash = path.rfind('/');
  return std::string(slash == std::string_view::npos ? path : path.substr(slash + 1));
}

}  // namespace castellan::io
