// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/io/reserved_files.h"

#include "common/base/prng.h"

namespace castellan::io {
namespace {

constexpr uint64_t piece = 4 << 10;   // small: what the write does not need, a partition takes
constexpr uint64_t room_to_fill = 4;  // times the reserve must be free before it takes any of it

}  // namespace

template <typename Operation>
auto ReservedFiles::with_reserve(const std::string& path, const Operation& operation) -> decltype(operation()) {
  auto result = operation();
  // Another writer may be quicker to take what was given.
  while (!result && is_no_space(result.error()) && options_.may_use(path) && give()) result = operation();
  return result;
}

class ReservedFiles::ReservedFile final : public File {
 public:
  ReservedFile(ReservedFiles& files, std::shared_ptr<File> below) : files_(files), below_(std::move(below)) {}

  Result<size_t> read_at(uint64_t position, std::span<uint8_t> buffer) const override {
    return below_->read_at(position, buffer);
  }
  Result<void> write_at(uint64_t position, BytesView bytes) override {
    return written([&] { return below_->write_at(position, bytes); });
  }
  Result<void> write_at(uint64_t position, std::span<const BytesView> pieces) override {
    return written([&] { return below_->write_at(position, pieces); });
  }
  Result<void> truncate(uint64_t size) override {
    return files_.with_reserve(path(), [&] { return below_->truncate(size); });
  }
  // Never repeated: a second sync would succeed without writing the pages that the first one lost.
  Result<void> sync() override { return below_->sync(); }
  void start_write_back(uint64_t position, uint64_t length) const override {
    below_->start_write_back(position, length);
  }
  void forget_cached(uint64_t position) const override { below_->forget_cached(position); }
  Result<uint64_t> size() const override { return below_->size(); }
  void store_checksum(uint32_t checksum) override { below_->store_checksum(checksum); }
  std::optional<uint32_t> stored_checksum() const override { return below_->stored_checksum(); }
  int native_handle() const override { return below_->native_handle(); }
  const std::string& path() const override { return below_->path(); }

 private:
  template <typename Write>
  Result<void> written(const Write& write) {
    auto result = files_.with_reserve(path(), write);
    if (result && files_.short_) files_.keep();
    return result;
  }

  ReservedFiles& files_;
  const std::shared_ptr<File> below_;
};

Result<std::unique_ptr<File>> ReservedFiles::open(const std::string& path, OpenMode mode) {
  TRY(std::shared_ptr<File> file, with_reserve(path, [&] { return below_.open(path, mode); }));
  return std::make_unique<ReservedFile>(*this, std::move(file));
}

Result<void> ReservedFiles::make_directories(const std::string& path) {
  return with_reserve(path, [&] { return below_.make_directories(path); });
}

Result<void> ReservedFiles::rename(const std::string& from, const std::string& to) {
  return with_reserve(to, [&] { return below_.rename(from, to); });
}

bool ReservedFiles::give() {
  const std::scoped_lock lock(mutex_);
  const auto file = below_.open(options_.path, OpenMode::read_write);
  const auto size = file ? (*file)->size() : Result<uint64_t>(0);
  if (!size || *size == 0) return false;
  short_ = true;
  return (*file)->truncate(*size > piece ? *size - piece : 0).has_value();
}

void ReservedFiles::keep() {
  const std::scoped_lock lock(mutex_);
  const auto space = below_.disk_space(parent(options_.path));
  if (!space || space->usable_bytes < room_to_fill * options_.bytes) return;
  // Where it fails, what was written of it is a reserve too.
  short_ = !fill();
}

Result<void> ReservedFiles::fill() {
  TRY(const auto file, below_.open(options_.path, OpenMode::create));
  TRY(const uint64_t size, file->size());
  if (size >= options_.bytes) return {};
  // Freeing a large buffer would raise glibc's thresholds for mapping and trimming, and the heap would stay larger.
  constexpr uint64_t write_bytes = 32 << 10;
  Prng prng(size);
  for (uint64_t position = size; position < options_.bytes; position += write_bytes) {
    // Zeros would take no room where the file system compresses.
    Bytes content(std::min(write_bytes, options_.bytes - position));
    for (uint8_t& byte : content) byte = static_cast<uint8_t>(prng.next());
    TRY_VOID(file->write_at(position, content));
  }
  return {};
}

}  // namespace castellan::io
