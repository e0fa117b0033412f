// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Any bytes as the manifest of a remote segment. One that is accepted must be written and read again unchanged, and the
// bytes behind the first zero byte are decoded as its .log and .indexes objects.

#include "common/base/check.h"
#include "remote/objects/cache/piece.h"
#include "system/io/memory/memory_file_system.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace castellan;
  using namespace castellan::objects;
  const BytesView input(data, size);
  const BytesView text(input.begin(), std::ranges::find(input, 0));
  const BytesView object = input.subspan(std::min(size, text.size() + 1));
  const auto manifest = decode_manifest(text);
  if (!manifest) return 0;
  const auto again = decode_manifest(encode_manifest(*manifest));
  CHECK(again && *again == *manifest);

  catalog::RemoteSegment segment = manifest->segment.value_or(catalog::RemoteSegment{.end_offset = 100});
  segment.size = static_cast<int32_t>(manifest->chunks.file_size);
  const auto stored = StoredSegment::open(text, segment, {.block_bytes = 1024});
  if (!stored) return 0;
  std::ignore = stored->decode_seek_index(object, segment);
  std::ignore = stored->decode_state(object, segment);
  if (segment.size == 0) return 0;
  for (const int32_t position : {0, segment.size - 1}) {
    // The reader too holds a whole block, however large the writer has made its chunks.
    const ByteRange block = stored->block_at(position);
    if (block.length > 1 << 16) continue;
    Bytes content;
    std::ignore =
        stored->decode_block(block, object.first(std::min(object.size(), stored->stored_range(block).length)), content);
    CHECK(content.size() == block.length);
  }
  io::MemoryFileSystem disk;
  CacheFiles files(disk, "/cache", 1 << 20);
  ScanResult result{.scan = {.cursor = {.offset = segment.start_offset}}};
  for (uint64_t position = 0; result.outcome && position < std::min<uint64_t>(segment.size, object.size());) {
    const ByteRange block = stored->block_at(position);
    const ByteRange range = stored->stored_range(block);
    if (block.length > 1 << 16 || range.end() > object.size()) break;
    result = scan_block(std::move(result.scan), block, object.subspan(range.position, range.length), *stored, segment,
                        files);
    position = block.end();
    CHECK(result.scan.cursor.position <= position);
  }
  return 0;
}
