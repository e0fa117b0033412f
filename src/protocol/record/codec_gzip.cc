// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// gzip (RFC 1952): one or more members back to back.

#include <zlib.h>

#include "common/base/check.h"
#include "protocol/record/codecs.h"

namespace castellan::record {
namespace {

class GzipDecompressor final : public Decompressor {
 public:
  explicit GzipDecompressor(BytesView input) {
    stream_.next_in = const_cast<Bytef*>(input.data());
    stream_.avail_in = static_cast<uInt>(input.size());
    CHECK(inflateInit2(&stream_, 15 + 16) == Z_OK);
  }
  ~GzipDecompressor() override { inflateEnd(&stream_); }

  Result<size_t> read(std::span<uint8_t> out) override {
    stream_.next_out = out.data();
    stream_.avail_out = static_cast<uInt>(out.size());
    while (!ended_ && stream_.avail_out > 0) {
      const int status = inflate(&stream_, Z_NO_FLUSH);
      if (status == Z_STREAM_END) {
        // Another member may follow; anything else behind the last one is ignored, as Java's reader ignores it.
        if (stream_.avail_in < 18 || stream_.next_in[0] != 0x1f || stream_.next_in[1] != 0x8b) {
          ended_ = true;
        } else {
          inflateReset(&stream_);
        }
      } else if (status != Z_OK) {
        return broken_stream("gzip", stream_.msg ? stream_.msg : "it ends early");
      }
    }
    return out.size() - stream_.avail_out;
  }

 private:
  z_stream stream_{};
  bool ended_ = false;
};

class GzipCompressor final : public Compressor {
 public:
  explicit GzipCompressor(int level) {
    CHECK(deflateInit2(&stream_, level == default_level ? Z_DEFAULT_COMPRESSION : level, Z_DEFLATED, 15 + 16, 8, Z_DEFAULT_STRATEGY) == Z_OK,
          "gzip level {}", level);
  }
  ~GzipCompressor() override { deflateEnd(&stream_); }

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
      out.insert(out.end(), buffer, stream_.next_out);
    } while (stream_.avail_out == 0);
  }

  z_stream stream_{};
};

}  // namespace

std::unique_ptr<Decompressor> make_gzip_decompressor(BytesView input) { return std::make_unique<GzipDecompressor>(input); }
std::unique_ptr<Compressor> make_gzip_compressor(int level) { return std::make_unique<GzipCompressor>(level); }

}  // namespace castellan::record
