// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/transaction_index.h"

#include "common/base/crc32c.h"

namespace castellan::log {
namespace {

constexpr int16_t current_version = 0;

void encode(uint8_t* to, const AbortedTransaction& entry) {
  store_big_endian<int16_t>(to, current_version);
  store_big_endian<int64_t>(to + 2, entry.producer_id);
  store_big_endian<int64_t>(to + 10, entry.first_offset);
  store_big_endian<int64_t>(to + 18, entry.last_offset);
  store_big_endian<int64_t>(to + 26, entry.last_stable_offset);
}

}  // namespace

Result<std::vector<AbortedTransaction>> TransactionIndex::read(io::FileSystem& files, const std::string& path) {
  std::shared_ptr<io::File> file;
  return read(files, path, file);
}

Result<std::vector<AbortedTransaction>> TransactionIndex::read(io::FileSystem& files, const std::string& path, std::shared_ptr<io::File>& file) {
  if (!file) {
    auto opened = files.open(path, io::OpenMode::read_only);
    if (!opened && io::is_not_found(opened.error())) return std::vector<AbortedTransaction>{};
    TRY(file, std::move(opened));
  }
  TRY(const uint64_t size, file->size());
  if (size > uint64_t{1} << 30) return fail(ErrorCode::KAFKA_STORAGE_ERROR, "{} has {} bytes, more than the 1 GiB that such a file may have", path, size);
  Bytes bytes(size);
  TRY(const size_t count, file->read_at(0, bytes));
  if (count % aborted_transaction_size != 0)
    return fail(ErrorCode::CORRUPT_MESSAGE, "{} has {} bytes, which is no multiple of {}", path, count, aborted_transaction_size);
  std::vector<AbortedTransaction> entries;
  for (size_t at = 0; at < count; at += aborted_transaction_size) {
    const uint8_t* from = bytes.data() + at;
    const int16_t version = load_big_endian<int16_t>(from);
    const AbortedTransaction entry{load_big_endian<int64_t>(from + 2), load_big_endian<int64_t>(from + 10), load_big_endian<int64_t>(from + 18),
                                   load_big_endian<int64_t>(from + 26)};
    if (version != current_version) return fail(ErrorCode::CORRUPT_MESSAGE, "{} has an entry of version {} at byte {}", path, version, at);
    if (entry.first_offset < 0 || entry.last_offset < entry.first_offset || (!entries.empty() && entry.last_offset <= entries.back().last_offset))
      return fail(ErrorCode::CORRUPT_MESSAGE, "{} has an entry out of order at byte {}", path, at);
    entries.push_back(entry);
  }
  return entries;
}

uint32_t TransactionIndex::checksum(std::span<const AbortedTransaction> entries) {
  uint32_t sum = 0;
  for (const AbortedTransaction& entry : entries) {
    uint8_t bytes[aborted_transaction_size];
    encode(bytes, entry);
    sum = crc32c(bytes, sum);
  }
  return sum;
}

Result<void> TransactionIndex::append(io::FileSystem& files, const std::string& path, const AbortedTransaction& entry) {
  TRY(const auto file, files.open(path, io::OpenMode::create));
  TRY(const uint64_t size, file->size());
  uint8_t bytes[aborted_transaction_size];
  encode(bytes, entry);
  return file->write_at(size / aborted_transaction_size * aborted_transaction_size, bytes);
}

Result<void> TransactionIndex::write(io::FileSystem& files, const std::string& path, std::span<const AbortedTransaction> entries, bool sync) {
  if (entries.empty()) return files.remove(path);
  Bytes bytes(entries.size() * aborted_transaction_size);
  for (size_t i = 0; i < entries.size(); ++i) encode(bytes.data() + i * aborted_transaction_size, entries[i]);
  // An empty or shorter file would look valid, so the old one stays until the new one is complete.
  return files.replace_file(path, bytes, ".tmp", sync);
}

}  // namespace castellan::log
