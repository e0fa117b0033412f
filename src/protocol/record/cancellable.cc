// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "protocol/record/cancellable.h"

namespace castellan::record {
namespace {

class CancellableDecompressor final : public Decompressor {
 public:
  CancellableDecompressor(std::unique_ptr<Decompressor> codec, const std::atomic<bool>& cancelled)
      : codec_(std::move(codec)), cancelled_(cancelled) {}

  size_t claimed_size() const override { return codec_->claimed_size(); }
  Result<size_t> read(std::span<uint8_t> out) override {
    if (cancelled_) return validation_cancelled();
    return codec_->read(out);
  }

 private:
  std::unique_ptr<Decompressor> codec_;
  const std::atomic<bool>& cancelled_;
};

class CancellableCompressor final : public Compressor {
 public:
  CancellableCompressor(std::unique_ptr<Compressor> codec, const std::atomic<bool>& cancelled)
      : codec_(std::move(codec)), cancelled_(cancelled) {}

  void write(BytesView bytes, Bytes& out) override {
    constexpr size_t max_piece = 128 << 10;
    while (!bytes.empty() && !cancelled_) {
      const size_t size = std::min(bytes.size(), max_piece);
      codec_->write(bytes.first(size), out);
      bytes = bytes.subspan(size);
    }
  }
  void finish(Bytes& out) override { codec_->finish(out); }
  size_t held_bytes() const override { return codec_->held_bytes(); }

 private:
  std::unique_ptr<Compressor> codec_;
  const std::atomic<bool>& cancelled_;
};

}  // namespace

std::unexpected<Error> validation_cancelled() {
  return fail(ErrorCode::NOT_LEADER_OR_FOLLOWER, "the broker is shutting down and has not validated the records");
}

std::unique_ptr<Decompressor> cancellable(std::unique_ptr<Decompressor> codec, const std::atomic<bool>* cancelled) {
  if (!codec || !cancelled) return codec;
  return std::make_unique<CancellableDecompressor>(std::move(codec), *cancelled);
}

std::unique_ptr<Compressor> cancellable(std::unique_ptr<Compressor> codec, const std::atomic<bool>* cancelled) {
  if (!codec || !cancelled) return codec;
  return std::make_unique<CancellableCompressor>(std::move(codec), *cancelled);
}

}  // namespace castellan::record
