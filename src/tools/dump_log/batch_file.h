// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A file of batches, one after another by the lengths that they name, whether or not they are whole.

#pragma once

#include <memory>
#include <optional>

#include "system/io/file.h"
#include "protocol/record/batch.h"

namespace castellan::cli {

class BatchFile {
 public:
  static Result<BatchFile> open(io::FileSystem& files, const std::string& path);

  // The batch or old message at `position`, when it ends by `end`; nothing when it does not, CORRUPT_MESSAGE when its length cannot be. The bytes
  // live until the next call.
  Result<std::optional<BytesView>> at(uint64_t position, uint64_t end);
  uint64_t size() const { return size_; }
  const io::File& file() const { return *file_; }

 private:
  BatchFile(std::unique_ptr<io::File> file, uint64_t size) : file_(std::move(file)), size_(size) {}

  std::unique_ptr<io::File> file_;
  uint64_t size_;
  Bytes bytes_;
};

// Header fields of either: of an old message as protocol/record/old_format.h maps them.
class BatchHead {
 public:
  explicit BatchHead(BytesView batch);
  const record::BatchView& view() const { return view_; }
  bool is_old() const { return old_; }
  bool checksum_valid() const { return valid_; }

 private:
  std::array<uint8_t, record::batch_header_size> header_{};
  record::BatchView view_;
  bool old_;
  bool valid_;
};

}  // namespace castellan::cli
