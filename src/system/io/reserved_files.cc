// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/io/reserved_files.h"

#include <algorithm>

#include "common/base/prng.h"

namespace castellan::io {

template <typename Operation>
auto ReservedFiles::with_reserve(const std::string& path, const Operation& operation) -> decltype(operation()) {
  auto result = operation();
  // Another writer may be quicker to take what was given.
  while (!result && is_no_space(result.error()) && (!options_.may_use || options_.may_use(path)) &&
         give(options_.can_wait && options_.can_wait(path)))
    result = operation();
  return result;
}

// A sync is never repeated: the second one would succeed without writing the pages that the first one lost.
class ReservedFiles::ReservedFile final : public ForwardingFile {
 public:
  ReservedFile(ReservedFiles& files, std::shared_ptr<File> below) : ForwardingFile(std::move(below)), files_(files) {}

  Result<void> write_at(uint64_t position, BytesView bytes) override {
    return written([&] { return ForwardingFile::write_at(position, bytes); });
  }
  Result<void> write_at(uint64_t position, std::span<const BytesView> pieces) override {
    return written([&] { return ForwardingFile::write_at(position, pieces); });
  }
  Result<void> truncate(uint64_t size) override {
    return files_.with_reserve(path(), [&] { return ForwardingFile::truncate(size); });
  }

 private:
  template <typename Write>
  Result<void> written(const Write& write) {
    auto result = files_.with_reserve(path(), write);
    if (result && files_.short_) files_.keep();
    return result;
  }

  ReservedFiles& files_;
};

Result<std::unique_ptr<File>> ReservedFiles::open(const std::string& path, OpenMode mode) {
  TRY(std::shared_ptr<File> file, with_reserve(path, [&] { return below().open(path, mode); }));
  return std::make_unique<ReservedFile>(*this, std::move(file));
}

Result<void> ReservedFiles::make_directories(const std::string& path) {
  return with_reserve(path, [&] { return below().make_directories(path); });
}

Result<void> ReservedFiles::remove(const std::string& path) {
  TRY_VOID(below().remove(path));
  if (short_) keep();  // before the program that has filled the volume takes this space too
  return {};
}

Result<void> ReservedFiles::rename(const std::string& from, const std::string& to) {
  return with_reserve(to, [&] { return below().rename(from, to); });
}

bool ReservedFiles::give(bool can_wait) {
  constexpr uint64_t piece = 4 << 10;  // small, because another program may take what the write does not need
  const std::scoped_lock lock(mutex_);
  const auto file = below().open(options_.path, OpenMode::read_write);
  const auto size = file ? (*file)->size() : Result<uint64_t>(0);
  if (!size || *size <= (can_wait ? whole_bytes_ / 4 : 0)) return false;
  short_ = true;
  return (*file)->truncate(*size > piece ? *size - piece : 0).has_value();
}

void ReservedFiles::keep() {
  const std::scoped_lock lock(mutex_);
  short_ = !fill().value_or(false);
}

Result<bool> ReservedFiles::fill() {
  TRY(const DiskSpace space, below().disk_space(parent(options_.path)));
  whole_bytes_ = std::min(options_.bytes, space.total_bytes / (100 / options_.max_percent));
  if (space.usable_bytes == 0) return whole_bytes_ == 0;
  TRY(const auto file, below().open(options_.path, OpenMode::create));
  TRY(const uint64_t size, file->size());
  const uint64_t end = std::min(whole_bytes_, size + space.usable_bytes);
  // Freeing a large buffer would raise glibc's thresholds for mapping and trimming, and the heap would stay larger.
  constexpr uint64_t write_bytes = 32 << 10;
  // An event loop may be waiting, so each random number fills eight bytes.
  std::vector<uint64_t> words(write_bytes / sizeof(uint64_t));
  Prng prng(size);
  for (uint64_t position = size; position < end; position += write_bytes) {
    // Zeros would take no room where the file system compresses.
    std::ranges::generate(words, [&prng] { return prng.next(); });
    const BytesView content(reinterpret_cast<const uint8_t*>(words.data()), std::min(write_bytes, end - position));
    TRY_VOID(file->write_at(position, content));
  }
  return end == whole_bytes_;
}

}  // namespace castellan::io
