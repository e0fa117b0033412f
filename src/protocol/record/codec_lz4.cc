// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// LZ4 frame. Kafka's Java reader takes independent blocks only and stops behind the first frame.

#include <lz4frame.h>

#include "common/base/check.h"
#include "protocol/record/codecs.h"
#include "protocol/record/compression.h"

namespace castellan::record {
namespace {

class Lz4Decompressor final : public Decompressor {
 public:
  explicit Lz4Decompressor(BytesView input) : input_(input) { CHECK(!LZ4F_isError(LZ4F_createDecompressionContext(&context_, LZ4F_VERSION))); }
  ~Lz4Decompressor() override { LZ4F_freeDecompressionContext(context_); }

  Result<size_t> read(std::span<uint8_t> out) override {
    size_t filled = 0;
    while (!ended_ && filled < out.size()) {
      size_t produced = out.size() - filled;
      size_t consumed = input_.size();
      const size_t status = LZ4F_decompress(context_, out.data() + filled, &produced, input_.data(), &consumed, nullptr);
      if (LZ4F_isError(status)) return broken_stream("lz4", LZ4F_getErrorName(status));
      filled += produced;
      input_ = input_.subspan(consumed);
      if (status == 0) ended_ = true;
      if (!ended_ && produced == 0 && consumed == 0) return broken_stream("lz4", "it ends early");
    }
    return filled;
  }

 private:
  BytesView input_;
  LZ4F_dctx* context_ = nullptr;
  bool ended_ = false;
};

class Lz4Compressor final : public Compressor {
 public:
  explicit Lz4Compressor(int level) {
    CHECK(!LZ4F_isError(LZ4F_createCompressionContext(&context_, LZ4F_VERSION)));
    preferences_.frameInfo.blockSizeID = LZ4F_max64KB;
    preferences_.frameInfo.blockMode = LZ4F_blockIndependent;
    preferences_.autoFlush = 1;
    // Kafka's default level, 9, means its fast compressor; every other level the slow one.
    preferences_.compressionLevel = level == default_level || level == 9 ? 0 : level;
  }
  ~Lz4Compressor() override { LZ4F_freeCompressionContext(context_); }

  // Each call of the library needs room for a whole block, so it gets whole blocks.
  void write(BytesView bytes, Bytes& out) override {
    while (!bytes.empty()) {
      const BytesView piece = bytes.first(std::min(bytes.size(), block_bytes - block_.size()));
      bytes = bytes.subspan(piece.size());
      block_.append_range(piece);
      if (block_.size() == block_bytes) compress_block(out);
    }
  }
  void finish(Bytes& out) override {
    compress_block(out);
    append(out, LZ4F_compressBound(0, &preferences_), [&](uint8_t* to, size_t room) { return LZ4F_compressEnd(context_, to, room, nullptr); });
  }

 private:
  static constexpr size_t block_bytes = 64 << 10;

  void compress_block(Bytes& out) {
    begin(out);
    if (block_.empty()) return;
    append(out, LZ4F_compressBound(block_.size(), &preferences_),
           [&](uint8_t* to, size_t room) { return LZ4F_compressUpdate(context_, to, room, block_.data(), block_.size(), nullptr); });
    block_.clear();
  }

  void begin(Bytes& out) {
    if (std::exchange(started_, true)) return;
    append(out, LZ4F_HEADER_SIZE_MAX, [&](uint8_t* to, size_t room) { return LZ4F_compressBegin(context_, to, room, &preferences_); });
  }

  template <class Step>
  void append(Bytes& out, size_t room, Step step) {
    const size_t start = out.size();
    out.resize(start + room);
    const size_t written = step(out.data() + start, room);
    CHECK(!LZ4F_isError(written), "{}", LZ4F_getErrorName(written));
    out.resize(start + written);
  }

  LZ4F_cctx* context_ = nullptr;
  LZ4F_preferences_t preferences_{};
  Bytes block_;
  bool started_ = false;
};

}  // namespace

bool lz4_readable_by_all(BytesView frame) {
  constexpr size_t flags_at = 4;  // behind the magic number
  constexpr uint8_t independent_blocks = 0x20, dictionary_or_reserved = 0x03;
  if (frame.size() <= flags_at) return true;  // no frame at all: that is found by who reads it
  return (frame[flags_at] & independent_blocks) && !(frame[flags_at] & dictionary_or_reserved);
}

std::unique_ptr<Decompressor> make_lz4_decompressor(BytesView input) { return std::make_unique<Lz4Decompressor>(input); }
std::unique_ptr<Compressor> make_lz4_compressor(int level) { return std::make_unique<Lz4Compressor>(level); }

}  // namespace castellan::record
