// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/tier/remote_producers.h"

#include "log/recovery/producer_replay.h"

namespace castellan::tier {

namespace {

class SnapshotRebuild : public std::enable_shared_from_this<SnapshotRebuild> {
 public:
  SnapshotRebuild(Services& services, const Partition& partition, int64_t offset, io::Done<Bytes> done)
      : services_(services),
        id_(partition.id()),
        epochs_(partition.log()->leader_epochs()),
        history_{epochs_, partition.log()->log_start_offset(), offset, &bad_copies_},
        done_(std::move(done)) {}

  // It searches backwards from `offset`.
  void find_snapshot(int64_t offset) {
    if (offset <= history_.log_start) return replay(history_.log_start);
    const catalog::History before{epochs_, history_.log_start, offset, &bad_copies_};
    const auto source = services_.segments_of(id_).holding(before, offset - 1);
    if (!source) return done_(missing(offset - 1));
    const SegmentPtr segment = source->segment;
    if (segment->end_offset != offset) return post(&SnapshotRebuild::find_snapshot, segment->start_offset);
    services_.download_indexes(segment, [self = shared_from_this(), segment, offset](const auto& indexes) {
      if (!indexes && indexes.error().code == ErrorCode::KAFKA_STORAGE_ERROR)
        return self->on_error(segment, indexes.error(), &SnapshotRebuild::find_snapshot, offset);
      if (indexes && self->producers_.decode_snapshot((*indexes)->producer_snapshot, 0, INT64_MAX))
        return self->replay(offset);
      self->producers_.clear();
      self->post(&SnapshotRebuild::find_snapshot, segment->start_offset);
    });
  }

 private:
  using Step = void (SnapshotRebuild::*)(int64_t);

  static Result<Bytes> missing(int64_t offset) {
    return fail(ErrorCode::RESOURCE_NOT_FOUND, "no readable remote segment has offset {}", offset);
  }

  void post(Step step, int64_t offset) { services_.post(std::bind_front(step, shared_from_this(), offset)); }

  // Each turn of the loop replays one piece, which a download has just put into the page cache.
  void replay(int64_t offset) {
    constexpr uint32_t piece_bytes = 256 << 10;
    constexpr std::chrono::milliseconds poll_interval{10};
    if (offset >= history_.log_end) return done_(producers_.encode_snapshot());
    const auto source = services_.segments_of(id_).holding(history_, offset);
    if (!source) return done_(missing(offset));
    const auto read = services_.reader.read(source->segment, offset, piece_bytes, source->end_offset, true, nullptr);
    if (!read && read.error().code == ErrorCode::OPERATION_NOT_ATTEMPTED) {
      services_.after(poll_interval, std::bind_front(&SnapshotRebuild::replay, shared_from_this(), offset));
      return;
    }
    if (!read) return on_error(source->segment, read.error(), &SnapshotRebuild::replay, offset);
    if (read->data.length == 0) return post(&SnapshotRebuild::replay, source->end_offset);
    const auto bytes = store::RemoteCopy{.data = read->data, .data_end = read->end_offset}.load();
    if (!bytes) {
      services_.reader.forget(source->segment->id);
      return done_(fail(ErrorCode::KAFKA_STORAGE_ERROR, "the cache is unreadable: {}", bytes.error().message));
    }
    record::BatchScanner scanner(*bytes);
    while (const auto batch = scanner.next().value_or(std::nullopt)) log::replay_batch(producers_, *batch);
    post(&SnapshotRebuild::replay, read->end_offset);
  }

  // The step is repeated with another copy if this one is bad.
  void on_error(const SegmentPtr& segment, const Error& error, Step step, int64_t offset) {
    const auto on_verified = [self = shared_from_this(), segment, error, step, offset](const Result<void>& verified) {
      if (verified || verified.error().code == ErrorCode::KAFKA_STORAGE_ERROR) return self->done_(unexpected(error));
      self->bad_copies_.insert(segment->id);
      self->post(step, offset);
    };
    if (error.code == ErrorCode::KAFKA_STORAGE_ERROR) services_.verifier.verify(segment, on_verified);
    else on_verified(unexpected(error));
  }

  Services& services_;
  const TopicIdPartition id_;
  const log::LeaderEpochCache epochs_;
  std::set<Uuid> bad_copies_;
  const catalog::History history_;  // It ends at the snapshot's offset.
  const io::Done<Bytes> done_;
  log::ProducerStates producers_;
};

}  // namespace

void rebuild_remote_snapshot(Services& services, const Partition& partition, int64_t offset, io::Done<Bytes> done) {
  const auto rebuild = std::make_shared<SnapshotRebuild>(services, partition, offset, std::move(done));
  services.post([rebuild, offset] { rebuild->find_snapshot(offset); });
}

}  // namespace castellan::tier
