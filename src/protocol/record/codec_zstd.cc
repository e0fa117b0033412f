// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Zstd. Contexts are large, so each thread keeps the last one it used.

#include <zstd.h>

#include "common/base/check.h"
#include "protocol/record/codecs.h"

namespace castellan::record {
namespace {

struct FreeZstd {
  void operator()(ZSTD_DCtx* context) const { ZSTD_freeDCtx(context); }
  void operator()(ZSTD_CCtx* context) const { ZSTD_freeCCtx(context); }
};
thread_local std::unique_ptr<ZSTD_DCtx, FreeZstd> idle_zstd_decompressor;
thread_local std::unique_ptr<ZSTD_CCtx, FreeZstd> idle_zstd_compressor;

class ZstdDecompressor final : public Decompressor {
 public:
  explicit ZstdDecompressor(BytesView input) : input_{input.data(), input.size(), 0}, context_(std::move(idle_zstd_decompressor)) {
    if (!context_) context_.reset(ZSTD_createDCtx());
    CHECK(context_);
    ZSTD_DCtx_reset(context_.get(), ZSTD_reset_session_only);
  }
  ~ZstdDecompressor() override { idle_zstd_decompressor = std::move(context_); }

  size_t claimed_size() const override {
    const auto size = ZSTD_getFrameContentSize(input_.src, input_.size);
    return size == ZSTD_CONTENTSIZE_UNKNOWN || size == ZSTD_CONTENTSIZE_ERROR ? 0 : size;
  }

  Result<size_t> read(std::span<uint8_t> out) override {
    ZSTD_outBuffer output{out.data(), out.size(), 0};
    while (output.pos < output.size) {
      if (frame_ended_ && input_.pos == input_.size) break;
      const size_t before = input_.pos + output.pos;
      const size_t status = ZSTD_decompressStream(context_.get(), &output, &input_);
      if (ZSTD_isError(status)) return broken_stream("zstd", ZSTD_getErrorName(status));
      frame_ended_ = status == 0;
      if (!frame_ended_ && input_.pos + output.pos == before) return broken_stream("zstd", "it ends early");
    }
    return output.pos;
  }

 private:
  ZSTD_inBuffer input_;
  std::unique_ptr<ZSTD_DCtx, FreeZstd> context_;
  bool frame_ended_ = false;
};

class ZstdCompressor final : public Compressor {
 public:
  explicit ZstdCompressor(int level) : context_(std::move(idle_zstd_compressor)) {
    if (!context_) context_.reset(ZSTD_createCCtx());
    CHECK(context_);
    ZSTD_CCtx_reset(context_.get(), ZSTD_reset_session_and_parameters);
    ZSTD_CCtx_setParameter(context_.get(), ZSTD_c_compressionLevel, level == default_level ? 3 : level);
  }
  ~ZstdCompressor() override { idle_zstd_compressor = std::move(context_); }

  void write(BytesView bytes, Bytes& out) override { run(bytes, out, ZSTD_e_continue); }
  void finish(Bytes& out) override { run({}, out, ZSTD_e_end); }

 private:
  void run(BytesView bytes, Bytes& out, ZSTD_EndDirective mode) {
    ZSTD_inBuffer input{bytes.data(), bytes.size(), 0};
    uint8_t buffer[8192];
    for (;;) {
      ZSTD_outBuffer output{buffer, sizeof buffer, 0};
      const size_t left = ZSTD_compressStream2(context_.get(), &output, &input, mode);
      CHECK(!ZSTD_isError(left), "{}", ZSTD_getErrorName(left));
      out.append_range(BytesView(buffer, output.pos));
      if (mode == ZSTD_e_end ? left == 0 : input.pos == input.size) return;
    }
  }

  std::unique_ptr<ZSTD_CCtx, FreeZstd> context_;
};

}  // namespace

std::unique_ptr<Decompressor> make_zstd_decompressor(BytesView input) { return std::make_unique<ZstdDecompressor>(input); }
std::unique_ptr<Compressor> make_zstd_compressor(int level) { return std::make_unique<ZstdCompressor>(level); }

}  // namespace castellan::record
