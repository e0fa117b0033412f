// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Any bytes as each binary part of a remote segment: its batches, its indexes, its list of chunks and its custom
// metadata. The first byte chooses the part.

#include "common/base/check.h"
#include "remote/objects/format/chunk_index.h"
#include "remote/objects/format/compression.h"
#include "remote/objects/format/indexes.h"
#include "remote/objects/format/keys.h"

namespace {

using namespace castellan;
using namespace castellan::objects;

void fuzz_batches(Bytes bytes, catalog::RemoteSegment segment, uint8_t variant) {
  // A fuzzer cannot guess a CRC.
  record::BatchScanner scanner(bytes);
  for (auto batch = scanner.next(); batch && *batch; batch = scanner.next())
    record::set_crc(std::span(bytes).subspan(scanner.position() - (*batch)->size(), (*batch)->size()));
  segment.size = static_cast<int32_t>(bytes.size());
  Cursor cursor{.offset = variant % 4, .is_claimed = (variant & 4) != 0};
  int64_t next_offset = 0;
  const auto visit = [&](const record::BatchView& batch, uint64_t position) {
    CHECK(batch.base_offset() >= next_offset && position + batch.size() <= bytes.size());
    next_offset = batch.next_offset();
    CHECK(next_offset <= segment.end_offset);
  };
  for (const size_t end : {bytes.size() / 2, bytes.size()}) {
    const BytesView rest = BytesView(bytes).first(end).subspan(cursor.position);
    if (!walk_batches(rest, segment, variant & 8 ? bytes.size() : 0, cursor, visit)) return;
  }
  CHECK(cursor.position == bytes.size());
}

void fuzz_chunk_sizes(BytesView list, uint8_t variant) {
  Bytes frame;
  FrameCodec().compress(list, frame);
  const ChunkIndex index{.chunk_size = 1000, .file_size = 500u * variant};
  std::ignore = decode_chunk_sizes(list, index);
  if (const auto ends = decode_chunk_sizes(frame, index))
    CHECK(decode_chunk_sizes(encode_chunk_sizes(*ends), index) == ends);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size == 0) return 0;
  const BytesView input(data + 1, size - 1);
  const uint8_t variant = data[0] / 8;
  const catalog::RemoteSegment segment{.end_offset = 1000, .epochs = {{0, 0}, {2, 5}}, .size = 1 << 20};
  switch (data[0] % 8) {
    case 0: fuzz_chunk_sizes(input, variant); break;
    case 1:
      CHECK(SeekIndex(segment, input, {}).seek(variant).offset <= variant);
      CHECK(SeekIndex(segment, {}, input).seek_time(variant) < segment.end_offset);
      break;
    case 2:
      if (const auto aborted = decode_aborted(input)) CHECK(std::ranges::equal(encode_aborted(*aborted), input));
      break;
    case 3:
      if (const auto epochs = decode_epochs(input)) CHECK(decode_epochs(encode_epochs(*epochs)) == epochs);
      break;
    case 4:
      if (const auto metadata = decode_custom_metadata(input))
        CHECK(decode_custom_metadata(encode_custom_metadata(*metadata).value_or(Bytes{0})) == metadata);
      break;
    default: fuzz_batches(to_bytes(input), segment, variant);
  }
  return 0;
}
