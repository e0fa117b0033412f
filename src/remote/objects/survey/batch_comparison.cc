// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/objects/survey/batch_comparison.h"

#include "protocol/record/batch.h"
#include "remote/objects/format/keys.h"

namespace castellan::objects {

namespace {

// The base offset and the CRC of a batch that has all its records.
using BatchIdentity = std::optional<std::pair<int64_t, uint32_t>>;

class BatchSearch : public std::enable_shared_from_this<BatchSearch> {
 public:
  BatchSearch(StoreClient& client, StoredSegment stored, int64_t offset, io::Done<BatchIdentity> done)
      : client_(client), stored_(std::move(stored)), offset_(offset), done_(std::move(done)) {}

  void start(const catalog::RemoteSegment& segment) {
    if (stored_.seek_range().length == 0) return walk(0);
    const auto seek = [stored = stored_, segment, offset = offset_](BytesView bytes) -> Result<uint64_t> {
      TRY(const SeekIndex index, stored.decode_seek_index(bytes, segment));
      return index.seek(offset).position;
    };
    client_.download<uint64_t>(stored_.key(indexes_suffix), stored_.seek_range(), seek,
                               [self = shared_from_this()](const Result<uint64_t>& position) {
                                 position ? self->walk(*position) : self->done_(unexpected(position.error()));
                               });
  }

 private:
  void walk(uint64_t position) {
    while (position + record::batch_header_size <= stored_.manifest().chunks.file_size) {
      if (position + record::batch_header_size > window_end_) return load(position);
      const record::BatchView header(BytesView(window_).last(window_end_ - position));
      if (header.magic() != 2 || header.base_offset() > offset_) break;
      if (header.base_offset() < 0 || header.size() < record::batch_header_size || header.size() > INT32_MAX)
        return done_(fail(ErrorCode::CORRUPT_MESSAGE, "{} is damaged at {}", stored_.key(log_suffix), position));
      if (offset_ - header.base_offset() <= header.last_offset_delta()) {
        if (header.records_count() != int64_t{header.last_offset_delta()} + 1) break;
        return done_(BatchIdentity(std::in_place, header.base_offset(), header.crc()));
      }
      position += header.size();
    }
    done_(BatchIdentity());
  }

  // A header may begin in one block and end in the next.
  void load(uint64_t position) {
    window_ = to_bytes(BytesView(window_).last(window_end_ - std::min(position, window_end_)));
    const ByteRange block = stored_.block_at(std::max(position, window_end_));
    const auto decode = [stored = stored_, block](BytesView bytes) -> Result<Bytes> {
      Bytes content;
      TRY_VOID(stored.decode_block(block, bytes, content));
      return content;
    };
    client_.download<Bytes>(stored_.key(log_suffix), stored_.stored_range(block), decode,
                            [self = shared_from_this(), block, position](const Result<Bytes>& content) {
                              if (!content) return self->done_(unexpected(content.error()));
                              self->window_.insert(self->window_.end(), content->begin(), content->end());
                              self->window_end_ = block.end();
                              self->walk(position);
                            });
  }

  StoreClient& client_;
  StoredSegment stored_;
  int64_t offset_;
  io::Done<BatchIdentity> done_;
  Bytes window_;
  uint64_t window_end_ = 0;
};

void identify_batch(StoreClient& client, const catalog::RemoteSegment& segment, int64_t offset,
                    const io::Done<BatchIdentity>& done) {
  client.open(segment, [=, &client](Result<StoredSegment> stored) {
    if (!stored) return done(unexpected(stored.error()));
    std::make_shared<BatchSearch>(client, std::move(*stored), offset, done)->start(segment);
  });
}

}  // namespace

void compare_batches(StoreClient& client, const catalog::RemoteSegment& one, const catalog::RemoteSegment& other,
                     int64_t offset, const io::Done<bool>& done) {
  identify_batch(client, one, offset, [=, &client](const Result<BatchIdentity>& first) {
    if (!first) return done(unexpected(first.error()));
    identify_batch(client, other, offset, [first = *first, done](const Result<BatchIdentity>& second) {
      if (!second) return done(unexpected(second.error()));
      done(first && *second && first != *second);
    });
  });
}

}  // namespace castellan::objects
