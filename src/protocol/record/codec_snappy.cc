// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Snappy in xerial's framing: a 16-byte header, then blocks of {int32 length, snappy buffer}. A stream without the
// header is one plain snappy buffer.

#include <snappy.h>

#include "common/base/check.h"
#include "protocol/record/codecs.h"

namespace castellan::record {
namespace {

constexpr uint8_t xerial_header[16] = {0x82, 'S', 'N', 'A', 'P', 'P', 'Y', 0, 0, 0, 0, 1, 0, 0, 0, 1};
constexpr size_t xerial_magic_size = 8;
constexpr size_t snappy_block_size = 32 << 10;
// The best a snappy element can do is 64 bytes out of 3: a larger claim is a lie and is not allocated for.
constexpr size_t snappy_best_ratio = 22;

class SnappyDecompressor final : public Decompressor {
 public:
  explicit SnappyDecompressor(BytesView input) : input_(input) {
    framed_ = starts_with_magic();
    if (framed_) input_ = input_.subspan(std::min(input_.size(), sizeof xerial_header));
  }

  size_t claimed_size() const override {
    size_t size = 0;
    return !framed_ && snappy::GetUncompressedLength(reinterpret_cast<const char*>(input_.data()), input_.size(), &size) ? size : 0;
  }

  Result<size_t> read(std::span<uint8_t> out) override {
    size_t filled = 0;
    while (filled < out.size()) {
      if (at_ == block_.size()) {
        if (input_.empty()) break;
        TRY(const size_t placed, next_block(out.subspan(filled)));
        filled += placed;
        continue;
      }
      const size_t count = std::min(out.size() - filled, block_.size() - at_);
      std::memcpy(out.data() + filled, block_.data() + at_, count);
      at_ += count;
      filled += count;
    }
    return filled;
  }

 private:
  bool starts_with_magic() const {
    return input_.size() >= xerial_magic_size && std::memcmp(input_.data(), xerial_header, xerial_magic_size) == 0;
  }

  // Into `room` if it fits, and then its size is returned; else into block_.
  Result<size_t> next_block(std::span<uint8_t> room) {
    BytesView compressed = input_;
    if (framed_) {
      if (starts_with_magic()) {  // streams may be joined end to end
        input_ = input_.subspan(std::min(input_.size(), sizeof xerial_header));
        return 0;
      }
      if (input_.size() < 4) return broken_stream("snappy", "it ends inside a block's length");
      const uint32_t length = load_big_endian<uint32_t>(input_.data());
      if (length > input_.size() - 4) return broken_stream("snappy", fmt::format("a block of {} bytes ends after {}", length, input_.size() - 4));
      compressed = input_.subspan(4, length);
      input_ = input_.subspan(4 + length);
    } else {
      input_ = {};
    }
    const char* data = reinterpret_cast<const char*>(compressed.data());
    size_t size = 0;
    if (!snappy::GetUncompressedLength(data, compressed.size(), &size) || size > compressed.size() * snappy_best_ratio)
      return broken_stream("snappy", "a block has an impossible length");
    const bool fits = size <= room.size();
    if (!fits) {
      block_.resize(size);
      at_ = 0;
    }
    if (!snappy::RawUncompress(data, compressed.size(), reinterpret_cast<char*>(fits ? room.data() : block_.data())))
      return broken_stream("snappy", "a block cannot be read");
    return fits ? size : 0;
  }

  BytesView input_;
  bool framed_;
  Bytes block_;
  size_t at_ = 0;
};

class SnappyCompressor final : public Compressor {
 public:
  void write(BytesView bytes, Bytes& out) override {
    while (!bytes.empty()) {
      const size_t count = std::min(bytes.size(), snappy_block_size - pending_.size());
      pending_.append_range(bytes.first(count));
      bytes = bytes.subspan(count);
      if (pending_.size() == snappy_block_size) flush(out);
    }
  }
  void finish(Bytes& out) override {
    if (!started_ || !pending_.empty()) flush(out);
  }

 private:
  void flush(Bytes& out) {
    if (!started_) out.insert(out.end(), std::begin(xerial_header), std::end(xerial_header));
    started_ = true;
    if (pending_.empty()) return;
    const size_t start = out.size();
    out.resize(start + 4 + snappy::MaxCompressedLength(pending_.size()));
    size_t size = 0;
    snappy::RawCompress(reinterpret_cast<const char*>(pending_.data()), pending_.size(), reinterpret_cast<char*>(out.data()) + start + 4, &size);
    store_big_endian<uint32_t>(out.data() + start, static_cast<uint32_t>(size));
    out.resize(start + 4 + size);
    pending_.clear();
  }

  Bytes pending_;
  bool started_ = false;
};

}  // namespace

std::unique_ptr<Decompressor> make_snappy_decompressor(BytesView input) { return std::make_unique<SnappyDecompressor>(input); }
std::unique_ptr<Compressor> make_snappy_compressor() { return std::make_unique<SnappyCompressor>(); }

}  // namespace castellan::record
