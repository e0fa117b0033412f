// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/objects/upload.h"

#include "remote/objects/format/keys.h"

namespace castellan::objects {
namespace {

constexpr int max_parts_in_memory = 2;
constexpr std::array<std::string_view, 3> upload_order = {log_suffix, indexes_suffix, manifest_suffix};
// A timer that fires late must not lower the rate.
constexpr Duration unused_rate_kept = std::chrono::milliseconds(100);

}  // namespace

Upload::Upload(const Surroundings& around, MonotonicTime& paid_until, PartBuffers& buffers, catalog::SegmentPtr segment,
               io::Done<std::optional<Bytes>> done)
    : around_(around),
      paid_until_(paid_until),
      buffers_(buffers),
      segment_(std::move(segment)),
      stem_(key_stem(*segment_, around.settings.key_prefix)),
      done_(std::move(done)),
      completions_(around.loop, around.workers) {}

Upload::~Upload() {
  if (pause_) around_.deadlines.cancel(*pause_);
}

void Upload::start(SegmentSource source) {
  cancelled_ = source.cancelled;
  auto begin = [encoding = encoding_, segment = segment_, source = std::move(source), settings = around_.settings,
                random = around_.random]() mutable -> Result<void> {
    TRY(encoding->encoder, SegmentEncoder::begin(*segment, std::move(source), settings, random));
    return {};
  };
  completions_.on_worker(std::move(begin), [this](const Result<void>& begun) {
    if (ends_if_cancelled()) return;
    begun ? encode() : end(unexpected(begun.error()));
  });
}

Result<uint64_t> Upload::encode_step(Encoding& encoding, uint64_t part_bytes, Bytes buffer) {
  SegmentEncoder& encoder = *encoding.encoder;
  Bytes& part = encoding.parts.empty() ? encoding.parts.emplace_back() : encoding.parts.front();
  const size_t before = part.size();
  const size_t capacity = before + encoder.room_for(part_bytes - before);
  if (buffer.capacity() >= capacity) {
    buffer.assign(part.begin(), part.end());
    part = std::move(buffer);
  }
  part.reserve(capacity);
  if (!encoder.is_at_end()) TRY_VOID(encoder.encode_block(part));
  const size_t size = part.size();
  for (size_t at = part_bytes; at < size; at += part_bytes)
    encoding.parts.push_back(to_bytes(BytesView(part).subspan(at, std::min<size_t>(part_bytes, size - at))));
  part.resize(std::min<size_t>(size, part_bytes));
  if (!encoder.is_at_end()) return size - before;
  TRY(encoding.rest, encoder.finish());
  encoding.encoder.reset();
  return size - before + encoding.rest->indexes.size() + encoding.rest->manifest.size();
}

void Upload::encode() {
  const uint64_t part_bytes = around_.store.part_bytes();
  // A segment that fits into one part would not return the buffer.
  const bool takes_buffer = phase_ == Phase::before_part && std::cmp_greater(segment_->size, part_bytes);
  phase_ = Phase::encoding;
  completions_.on_worker(
      [encoding = encoding_, part_bytes, buffer = takes_buffer ? buffers_.take() : Bytes()]() mutable {
        return encode_step(*encoding, part_bytes, std::move(buffer));
      },
      [this](const Result<uint64_t>& bytes) {
        // A truncation cancels the upload first, and then looks like damage.
        if (ends_if_cancelled()) return;
        bytes ? pay_for(*bytes) : end(unexpected(bytes.error()));
      });
}

void Upload::pay_for(uint64_t bytes) {
  const auto rate = around_.settings.upload_bytes_per_second;
  if (!rate) return send_part();
  const MonotonicTime now = around_.clock.monotonic();
  paid_until_ = std::max(paid_until_, now + -unused_rate_kept) + Duration(bytes * 1'000'000'000 / *rate);
  if (paid_until_ <= now) return send_part();
  pause_ = around_.deadlines.add(paid_until_, [this] {
    if (!ends_if_cancelled()) send_part();
  });
}

void Upload::send_part() {
  std::deque<Bytes>& unsent = encoding_->parts;
  if (!encoding_->rest && (unsent.empty() || unsent.front().size() < around_.store.part_bytes())) return encode();
  Bytes part = std::move(unsent.front());
  unsent.pop_front();
  const bool is_last = encoding_->rest && unsent.empty();
  sizes_[0] += part.size();
  const std::string key = stem_ + std::string(log_suffix);
  if (is_last && !parts_) return around_.store.put(key, std::move(part), then([this] { put_rest(); }));
  if (!parts_) parts_ = around_.store.begin_upload(key);
  ++parts_in_flight_;
  parts_->add_part(std::move(part), completions_.on_loop<Bytes>(std::bind_front(&Upload::on_part_sent, this)));
  phase_ = is_last ? Phase::encoded : Phase::before_part;
  if (!is_last && parts_in_flight_ < max_parts_in_memory) send_part();
}

void Upload::on_part_sent(Result<Bytes> part) {
  if (ends_after(part)) return;
  if (part->capacity() >= around_.store.part_bytes()) buffers_.keep(std::move(*part));
  --parts_in_flight_;
  if (phase_ == Phase::before_part) return send_part();
  if (phase_ == Phase::encoded && parts_in_flight_ == 0) parts_->complete(then([this] { put_rest(); }));
}

void Upload::put_rest() {
  sizes_[1] = encoding_->rest->indexes.size();
  sizes_[2] = encoding_->rest->manifest.size();
  around_.store.put(stem_ + std::string(indexes_suffix), std::move(encoding_->rest->indexes), then([this] {
                      around_.store.put(stem_ + std::string(manifest_suffix), std::move(encoding_->rest->manifest),
                                        then([this] { check_size(0); }));
                    }));
}

void Upload::check_size(size_t object) {
  if (object == upload_order.size()) return succeed();
  const std::string key = stem_ + std::string(upload_order[object]);
  around_.store.head(key, completions_.on_loop<uint64_t>([this, key, object](const Result<uint64_t>& size) {
    if (size && *size == sizes_[object]) return check_size(object + 1);
    end(fail(ErrorCode::KAFKA_STORAGE_ERROR, "the store does not confirm the {} bytes of {}: {}", sizes_[object], key,
             size ? fmt::format("it has {}", *size) : size.error().message));
  }));
}

void Upload::succeed() {
  const Settings& settings = around_.settings;
  CustomMetadata metadata;
  if (settings.records_size) metadata.stored_bytes = sizes_[0] + sizes_[1] + sizes_[2];
  if (settings.records_prefix) metadata.prefix = settings.key_prefix;
  if (settings.records_key) metadata.name = segment_name(*segment_);
  end(encode_custom_metadata(metadata));
}

io::Done<> Upload::then(std::function<void()> next) {
  return completions_.on_loop([this, next = std::move(next)](const Result<void>& result) {
    if (!ends_after(result)) next();
  });
}

template <class T>
bool Upload::ends_after(const Result<T>& response) {
  if (ends_if_cancelled()) return true;
  if (!response) end(fail(ErrorCode::KAFKA_STORAGE_ERROR, "{}", response.error().message));
  return !response;
}

bool Upload::ends_if_cancelled() {
  if (!cancelled_ || !*cancelled_) return false;
  end(fail(ErrorCode::OPERATION_NOT_ATTEMPTED, "the upload of {} was cancelled", stem_));
  return true;
}

void Upload::end(Result<std::optional<Bytes>> result) { std::exchange(done_, nullptr)(std::move(result)); }

}  // namespace castellan::objects
