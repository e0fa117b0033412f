// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Splits a stream into frames. Small ones come many to a read; large ones are read straight into their own memory,
// which grows as the bytes come and is used again once nobody holds it. Pure.
//
//   frames.filled(read(frames.room()));
//   while (const auto frame = frames.next()) use(frame->bytes);

#pragma once

#include <array>
#include <memory>
#include <optional>

#include "common/base/bytes.h"

namespace castellan::client::records {

struct Frame {
  BytesView bytes;  // without the size
  std::shared_ptr<const void> owner;
};

class FrameReader {
 public:
  // After next() has given nothing.
  std::span<uint8_t> room();
  void filled(size_t count);
  std::optional<Frame> next();
  // The size that the frame on its way claims to have.
  size_t announced() const { return current_ ? size_ : 0; }

 private:
  std::shared_ptr<Bytes> unused_memory();

  std::array<uint8_t, 4096> small_{};
  size_t begin_ = 0;
  size_t end_ = 0;
  std::shared_ptr<Bytes> current_;
  size_t size_ = 0;
  size_t have_ = 0;
  std::vector<std::shared_ptr<Bytes>> memory_;
};

}  // namespace castellan::client::records
