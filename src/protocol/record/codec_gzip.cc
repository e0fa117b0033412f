// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// gzip (RFC 1952): one or more members back to back. libdeflate is the fastest, but needs room for the whole output. ISA-L reads what is
// larger, and says what is wrong with the rest. libdeflate also compresses up to 1 MiB, and zlib what is larger.
// Both readers accept some invalid streams, so validation uses strict_gzip.cc.

#include <isa-l/igzip_lib.h>
#include <libdeflate.h>
#include <zlib.h>

#include "common/base/check.h"
#include "protocol/record/codecs.h"

namespace castellan::record {
namespace {

constexpr size_t smallest_gzip_member = 18;
enum GzipFlag : uint8_t { gzip_header_crc = 2, gzip_extra = 4, gzip_name = 8, gzip_comment = 16, gzip_reserved = 0xe0 };

bool starts_gzip_member(BytesView bytes) { return bytes.size() >= smallest_gzip_member && bytes[0] == 0x1f && bytes[1] == 0x8b; }

std::string_view inflate_error(int status) {
  switch (status) {
    case ISAL_INCORRECT_CHECKSUM: return "incorrect data check";
    case ISAL_INVALID_WRAPPER: return "incorrect header check";
    case ISAL_UNSUPPORTED_METHOD: return "unknown compression method";
    case ISAL_INVALID_LOOKBACK: return "invalid distance too far back";
    default: return "invalid block";
  }
}

class GzipDecompressor final : public Decompressor {
 public:
  explicit GzipDecompressor(BytesView input) : input_(input) {}

  size_t claimed_size() const override { return gzip_claimed_size(input_); }

  Result<size_t> read(std::span<uint8_t> out) override {
    if (ended_) return 0;
    if (!stream_) {
      if (const auto size = read_whole(out)) return *size;
      stream_ = std::make_unique_for_overwrite<inflate_state>();
      TRY_VOID(begin_member({}));
    }
    stream_->next_out = out.data();
    stream_->avail_out = static_cast<uint32_t>(out.size());
    while (!ended_ && stream_->avail_out > 0) {
      const auto before = std::pair(stream_->avail_in, stream_->avail_out);
      if (const int status = isal_inflate(stream_.get()); status != ISAL_DECOMP_OK) return broken_stream("gzip", inflate_error(status));
      if (stream_->block_state == ISAL_BLOCK_FINISH) {
        // Another member may follow; anything else behind the last one is ignored, as Java's reader ignores it.
        input_ = input_.last(stream_->avail_in + static_cast<size_t>(stream_->read_in_length) / 8);
        ended_ = !starts_gzip_member(input_);
        if (!ended_) TRY_VOID(begin_member(out.last(stream_->avail_out)));
      } else if (before == std::pair(stream_->avail_in, stream_->avail_out)) {
        return broken_stream("gzip", "it ends early");
      }
    }
    return out.size() - stream_->avail_out;
  }

 private:
  std::optional<size_t> read_whole(std::span<uint8_t> out) {
    // It does not check the header's checksum, and Java clients do.
    if (!starts_gzip_member(input_) || (input_[3] & gzip_header_crc) || claimed_size() > out.size()) return std::nullopt;
    thread_local const std::unique_ptr<libdeflate_decompressor, void (*)(libdeflate_decompressor*)> library(libdeflate_alloc_decompressor(),
                                                                                                             libdeflate_free_decompressor);
    size_t taken = 0, size = 0;
    ended_ = library &&
             libdeflate_gzip_decompress_ex(library.get(), input_.data(), input_.size(), out.data(), out.size(), &taken, &size) == LIBDEFLATE_SUCCESS &&
             !starts_gzip_member(input_.subspan(taken));
    return ended_ ? std::optional(size) : std::nullopt;
  }

  // The header is skipped here, so that both libraries accept the same ones.
  Result<void> begin_member(std::span<uint8_t> room) {
    TRY(const size_t at, gzip_header_size(input_));
    isal_inflate_init(stream_.get());
    stream_->next_out = room.data();
    stream_->avail_out = static_cast<uint32_t>(room.size());
    stream_->crc_flag = ISAL_GZIP_NO_HDR_VER;
    stream_->next_in = const_cast<uint8_t*>(input_.data() + at);
    stream_->avail_in = static_cast<uint32_t>(input_.size() - at);
    return {};
  }

  BytesView input_;                        // from the present member on
  std::unique_ptr<inflate_state> stream_;  // none while libdeflate may do all
  bool ended_ = false;
};

class ZlibCompressor final : public Compressor {
 public:
  explicit ZlibCompressor(int level) {
    CHECK(deflateInit2(&stream_, level == default_level ? Z_DEFAULT_COMPRESSION : level, Z_DEFLATED, 15 + 16, 8, Z_DEFAULT_STRATEGY) == Z_OK,
          "gzip level {}", level);
  }
  ~ZlibCompressor() override { deflateEnd(&stream_); }

  void write(BytesView bytes, Bytes& out) override { run(bytes, out, Z_NO_FLUSH); }
  void finish(Bytes& out) override { run({}, out, Z_FINISH); }

 private:
  void run(BytesView bytes, Bytes& out, int flush) {
    stream_.next_in = const_cast<Bytef*>(bytes.data());
    stream_.avail_in = static_cast<uInt>(bytes.size());
    uint8_t buffer[8192];
    do {
      stream_.next_out = buffer;
      stream_.avail_out = sizeof buffer;
      const int status = deflate(&stream_, flush);
      CHECK(status == Z_OK || status == Z_STREAM_END || status == Z_BUF_ERROR, "deflate says {}", status);
      out.append_range(BytesView(buffer, stream_.next_out));
    } while (stream_.avail_out == 0);
  }

  z_stream stream_{};
};

// libdeflate is twice as fast as zlib, but takes only a whole input.
class GzipCompressor final : public Compressor {
 public:
  explicit GzipCompressor(int level) : level_(level) {}

  void write(BytesView bytes, Bytes& out) override {
    if (!stream_ && held_.size() + bytes.size() > max_held_bytes) stream_.emplace(level_).write(std::exchange(held_, {}), out);
    if (stream_) stream_->write(bytes, out);
    else held_.append_range(bytes);
  }

  void finish(Bytes& out) override {
    if (stream_) return stream_->finish(out);
    const int level = level_ == default_level || level_ == Z_DEFAULT_COMPRESSION ? usual_level : level_;
    const std::unique_ptr<libdeflate_compressor, void (*)(libdeflate_compressor*)> library(libdeflate_alloc_compressor(level), libdeflate_free_compressor);
    CHECK(library != nullptr, "gzip level {}", level);
    const size_t room = libdeflate_gzip_compress_bound(library.get(), held_.size());
    const auto packed = std::make_unique_for_overwrite<uint8_t[]>(room);
    const size_t size = libdeflate_gzip_compress(library.get(), held_.data(), held_.size(), packed.get(), room);
    CHECK(size > 0);
    out.append_range(BytesView(packed.get(), size));
  }

  size_t held_bytes() const override { return held_.size(); }

 private:
  static constexpr size_t max_held_bytes = 1 << 20;
  static constexpr int usual_level = 6;

  int level_;
  Bytes held_;
  std::optional<ZlibCompressor> stream_;
};

}  // namespace

Result<size_t> gzip_header_size(BytesView input) {
  if (!starts_gzip_member(input) || input[2] != 8 || (input[3] & gzip_reserved)) return broken_stream("gzip", "incorrect header check");
  const uint8_t flags = input[3];
  size_t at = 10;
  if (flags & gzip_extra) at += 2 + input[at] + (size_t{input[at + 1]} << 8);
  for (const uint8_t text : {gzip_name, gzip_comment}) {
    while ((flags & text) && at < input.size() && input[at++] != 0) {}
  }
  if (at + 2 >= input.size()) return broken_stream("gzip", "it ends early");
  if (flags & gzip_header_crc) {
    const auto stored = static_cast<uint16_t>(input[at] | input[at + 1] << 8);
    if (stored != static_cast<uint16_t>(libdeflate_crc32(0, input.data(), at))) return broken_stream("gzip", "header crc mismatch");
    at += 2;
  }
  return at;
}

size_t gzip_claimed_size(BytesView input) { return starts_gzip_member(input) ? load_little_endian32(input.last(4).data()) : 0; }

std::unique_ptr<Decompressor> make_gzip_decompressor(BytesView input) { return std::make_unique<GzipDecompressor>(input); }
std::unique_ptr<Compressor> make_gzip_compressor(int level) { return std::make_unique<GzipCompressor>(level); }

}  // namespace castellan::record
