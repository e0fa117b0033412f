// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Reads gzip with zlib's verdict, at nearly the speed of the faster libraries. They get only regular blocks
// (deflate_block.h), so every block's header must be found:
//
//   libdeflate  most regular blocks, if the whole member fits the output (libdeflate_block.h).
//   ISA-L       the other regular blocks.
//   zlib        the rest of the member, from the first block that is not regular.

#include <isa-l/crc.h>
#include <isa-l/igzip_lib.h>
#include <zlib.h>

#include "common/base/check.h"
#include "protocol/record/codecs.h"
#include "protocol/record/libdeflate_block.h"

namespace castellan::record {
namespace {

// The output that the next block may refer to.
class DeflateHistory {
 public:
  void add(BytesView output) {
    if (output.size() >= window) bytes_.clear();
    if (bytes_.size() >= 2 * window) bytes_.erase(bytes_.begin(), bytes_.end() - window);
    output = output.last(std::min(output.size(), window));
    bytes_.append_range(output);
  }
  void clear() { bytes_.clear(); }
  std::span<uint8_t> get() { return std::span(bytes_).last(std::min(bytes_.size(), window)); }

 private:
  static constexpr size_t window = 32 << 10;
  Bytes bytes_;
};

class StrictGzipDecompressor final : public Decompressor {
 public:
  StrictGzipDecompressor(BytesView input, bool limits_blocks) : input_(input), limits_blocks_(limits_blocks) {}
  StrictGzipDecompressor(const StrictGzipDecompressor&) = delete;
  StrictGzipDecompressor& operator=(const StrictGzipDecompressor&) = delete;
  ~StrictGzipDecompressor() override {
    if (zlib_) inflateEnd(&*zlib_);
  }

  size_t claimed_size() const override { return gzip_claimed_size(input_); }

  Result<size_t> read(std::span<uint8_t> out) override {
    size_t filled = 0;
    while (next_ != Next::nothing && filled < out.size()) {
      TRY(const size_t size, advance(out, filled));
      if (size > 0) crc_ = crc32_gzip_refl(crc_, &out[filled], size);
      member_size_ += size;
      filled += size;
      total_size_ += size;
      // An empty block with codes of its own takes as long as a kilobyte of output.
      constexpr size_t free_blocks = 256, min_average_block_size = 1 << 10;
      if (limits_blocks_ && all_blocks_ > free_blocks + total_size_ / min_average_block_size)
        return fail(ErrorCode::OPERATION_NOT_ATTEMPTED, "the gzip stream has too many small blocks");
    }
    return filled;
  }

 private:
  enum class Next : uint8_t { member, block, isal, zlib, trailer, nothing };

  // These return the size of their output.
  Result<size_t> advance(std::span<uint8_t> out, size_t filled) {
    switch (next_) {
      case Next::member: return begin_member();
      case Next::block: return begin_block(out, filled);
      case Next::isal: return run_isal(out.subspan(filled));
      case Next::zlib: return run_zlib(out.subspan(filled));
      default: return end_member();
    }
  }

  Result<size_t> begin_member() {
    TRY(const size_t header_size, gzip_header_size(whole_bytes_left()));
    position_ += header_size * 8;
    crc_ = 0;
    member_size_ = 0;
    history_.clear();
    next_ = Next::block;
    return 0;
  }

  Result<size_t> end_member() {
    constexpr size_t trailer_size = 8;
    const BytesView rest = whole_bytes_left();
    if (rest.size() < trailer_size) return broken_stream("gzip", "it ends early");
    if (load_little_endian32(rest.data()) != crc_) return broken_stream("gzip", "incorrect data check");
    if (load_little_endian32(&rest[4]) != static_cast<uint32_t>(member_size_))
      return broken_stream("gzip", "incorrect length check");
    position_ = (input_.size() - rest.size() + trailer_size) * 8;
    // Java's reader ignores anything but another member.
    next_ = as_text(whole_bytes_left()).starts_with("\x1f\x8b") ? Next::member : Next::nothing;
    return 0;
  }

  size_t begin_block(std::span<uint8_t> out, size_t filled) {
    // The fast libraries build large tables for each block, which makes them slower than zlib on many small blocks.
    constexpr size_t free_blocks = 8, min_average_block_bits = 8 << 10;
    const DeflateBlock block = classify_deflate_block(input_, position_);
    is_final_block_ = block.is_final;
    ++all_blocks_;
    if (!block.is_regular || ++blocks_ > free_blocks + position_ / min_average_block_bits) {
      begin_zlib();
      return 0;
    }
    const size_t history = history_.get().size();
    if (tries_libdeflate_ && suits_libdeflate(block) && claimed_size() <= out.size() && history <= filled) {
      if (const auto inflated =
              inflate_with_libdeflate(input_, position_, block, out.subspan(filled - history), history)) {
        if (!is_final_block_) history_.add(out.subspan(filled, inflated->size));
        end_block(inflated->end_bit);
        return inflated->size;
      }
      tries_libdeflate_ = false;
    }
    begin_isal();
    return 0;
  }

  void end_block(size_t end_bit) {
    position_ = end_bit;
    next_ = is_final_block_ ? Next::trailer : Next::block;
  }

  // ISA-L stops only after a final block. The block's first byte goes into its bit buffer with that flag set.
  void begin_isal() {
    if (!isal_) isal_ = std::make_unique_for_overwrite<inflate_state>();
    isal_inflate_init(isal_.get());
    if (const auto history = history_.get(); !history.empty())
      isal_inflate_set_dict(isal_.get(), history.data(), static_cast<uint32_t>(history.size()));
    const BytesView rest = input_.subspan(position_ / 8 + 1);
    isal_->read_in = (input_[position_ / 8] >> position_ % 8) | 1U;
    isal_->read_in_length = static_cast<int32_t>(8 - position_ % 8);
    isal_->next_in = const_cast<uint8_t*>(rest.data());
    isal_->avail_in = static_cast<uint32_t>(rest.size());
    next_ = Next::isal;
  }

  Result<size_t> run_isal(std::span<uint8_t> out) {
    isal_->next_out = out.data();
    isal_->avail_out = static_cast<uint32_t>(out.size());
    const int status = isal_inflate(isal_.get());
    if (status != ISAL_DECOMP_OK)
      return broken_stream("gzip", status == ISAL_INVALID_LOOKBACK ? "invalid distance too far back" : "invalid block");
    const size_t size = out.size() - isal_->avail_out;
    if (!is_final_block_) history_.add(out.first(size));
    if (isal_->block_state == ISAL_BLOCK_FINISH) {
      if (isal_->read_in_length < 0) return broken_stream("gzip", "it ends early");
      end_block((input_.size() - isal_->avail_in) * 8 - static_cast<size_t>(isal_->read_in_length));
    } else if (size == 0) {
      return broken_stream("gzip", "it ends early");
    }
    return size;
  }

  void begin_zlib() {
    constexpr int raw_deflate = -15;
    const int status = zlib_ ? inflateReset(&*zlib_) : inflateInit2(&zlib_.emplace(), raw_deflate);
    CHECK(status == Z_OK, "zlib cannot start: {}", status);
    if (const auto history = history_.get(); !history.empty())
      inflateSetDictionary(&*zlib_, history.data(), static_cast<uInt>(history.size()));
    if (const auto used = static_cast<int>(position_ % 8); used > 0)
      inflatePrime(&*zlib_, 8 - used, input_[position_ / 8] >> used);
    const BytesView rest = whole_bytes_left();
    zlib_->next_in = const_cast<Bytef*>(rest.data());
    zlib_->avail_in = static_cast<uInt>(rest.size());
    next_ = Next::zlib;
  }

  Result<size_t> run_zlib(std::span<uint8_t> out) {
    zlib_->next_out = out.data();
    zlib_->avail_out = static_cast<uInt>(out.size());
    const int status = inflate(&*zlib_, Z_BLOCK);
    const bool has_ended_block = zlib_->data_type & 128;
    all_blocks_ += has_ended_block;
    if (status == Z_STREAM_END) {
      position_ = (input_.size() - zlib_->avail_in) * 8;
      next_ = Next::trailer;
    } else if (status != Z_OK && !(status == Z_BUF_ERROR && has_ended_block)) {  // its end may take no new input
      return broken_stream("gzip", zlib_->msg ? zlib_->msg : "it ends early");
    }
    return out.size() - zlib_->avail_out;
  }

  BytesView whole_bytes_left() const { return input_.subspan((position_ + 7) / 8); }

  BytesView input_;
  bool limits_blocks_;
  size_t all_blocks_ = 0;
  size_t total_size_ = 0;
  size_t position_ = 0;  // in bits; it is not advanced while a library is inside a block
  Next next_ = Next::member;
  bool is_final_block_ = false;
  bool tries_libdeflate_ = true;  // until it has failed once, so that little is decoded twice
  size_t blocks_ = 0;             // regular ones
  uint32_t crc_ = 0;              // covers the member so far
  size_t member_size_ = 0;
  DeflateHistory history_;
  std::unique_ptr<inflate_state> isal_;
  std::optional<z_stream> zlib_;
};

}  // namespace

std::unique_ptr<Decompressor> make_strict_gzip_decompressor(BytesView input, bool limits_blocks) {
  return std::make_unique<StrictGzipDecompressor>(input, limits_blocks);
}

}  // namespace castellan::record
