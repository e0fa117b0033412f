// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The upload of one segment. A worker encodes a block at a time into a part, and the store sends the parts:
//
//   encode, encode, ... -> add_part, ... -> complete -> put .indexes -> put .rsm-manifest -> head all three
//
// A segment that fits into one part is sent with one put. All parts but the last have the same size, because some
// stores refuse anything else.
//
// Owner: Writer, on the loop. To destroy an upload ends it without a call of `done`.

#pragma once

#include <deque>

#include "remote/objects/format/segment_encoder.h"
#include "remote/objects/part_buffers.h"
#include "remote/objects/surroundings.h"
#include "system/io/completions.h"

namespace castellan::objects {

class Upload {
 public:
  // `paid_until` is the time at which the rate limit allows all bytes that the writer's uploads have encoded.
  Upload(const Surroundings& around, MonotonicTime& paid_until, PartBuffers& buffers, catalog::SegmentPtr segment,
         io::Done<std::optional<Bytes>> done);
  ~Upload();

  // `done` may destroy this object.
  void start(SegmentSource source);

 private:
  // A worker owns it during a step.
  struct Encoding {
    std::optional<SegmentEncoder> encoder;
    std::deque<Bytes> parts;  // These are not sent yet. Each but the last is full.
    std::optional<SegmentEncoder::Rest> rest;
  };
  enum class Phase : uint8_t { before_part, encoding, encoded };

  // The first part moves into `buffer` if that is large enough. The result is the number of bytes that it has added.
  static Result<uint64_t> encode_step(Encoding& encoding, uint64_t part_bytes, Bytes buffer);
  void encode();
  void pay_for(uint64_t bytes);
  void send_part();
  void on_part_sent(Result<Bytes> part);
  void put_rest();
  void check_size(size_t object);
  void succeed();
  // The result is a callback for the store, which goes on unless the upload ends.
  io::Done<> then(std::function<void()> next);
  // It ends the upload after an error of the store or a cancellation.
  template <class T>
  bool ends_after(const Result<T>& response);
  bool ends_if_cancelled();
  void end(Result<std::optional<Bytes>> result);

  const Surroundings& around_;
  MonotonicTime& paid_until_;
  PartBuffers& buffers_;
  const catalog::SegmentPtr segment_;
  const std::string stem_;
  io::Done<std::optional<Bytes>> done_;
  std::shared_ptr<const std::atomic<bool>> cancelled_;
  std::shared_ptr<Encoding> encoding_ = std::make_shared<Encoding>();
  Phase phase_ = Phase::before_part;
  std::shared_ptr<io::ObjectUpload> parts_;
  int parts_in_flight_ = 0;
  std::array<uint64_t, 3> sizes_{};  // of the three objects
  std::optional<Deadlines::Id> pause_;
  io::Completions completions_;
};

}  // namespace castellan::objects
