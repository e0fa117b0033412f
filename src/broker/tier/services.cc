// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/tier/services.h"

namespace castellan::tier {

void Services::post(std::function<void()> task) const { context.loop.post(completions.bind(std::move(task))); }

Deadlines::Id Services::after(Duration delay, std::function<void()> task) const {
  return context.deadlines.add(context.now().monotonic + delay, completions.bind(std::move(task)));
}

catalog::History Services::trusted_history(const Partition& partition) const {
  catalog::History history = history_of(*partition.log());
  if (const auto found = distrusted.find(partition.id()); found != distrusted.end()) history.excluded = &found->second;
  return history;
}

int64_t Services::first_pending_upload(const Partition& partition) const {
  const log::SegmentSet& local = partition.log()->segments();
  const auto chain =
      segments_of(partition.id()).covering(trusted_history(partition), local.start_offset(), local.end_offset());
  return chain.empty() ? local.start_offset() : chain.back()->end_offset;
}

bool Services::lacks_copy(const Partition& partition) const {
  return first_pending_upload(partition) < segments_of(partition.id()).uploaded_end(history_of(*partition.log()));
}

SegmentPtr Services::find(const catalog::RemoteSegment& segment, SegmentState state) const {
  SegmentPtr found = segments_of(segment.partition).find(segment.id);
  return found && found->state == state ? found : nullptr;
}

void Services::publish(catalog::RemoteSegment segment, SegmentState state, io::Done<> done,
                       const catalog::Headers& headers) const {
  segment.state = state;
  segment.broker = context.node_id;
  segment.event_timestamp = context.now().wall.milliseconds;
  metadata.publish(segment, std::move(done), headers);
}

void Services::read_snapshot(const Partition& partition, log::SnapshotTask task,
                             io::Done<log::SnapshotTask::Snapshot> done) const {
  context.workers_for(partition.directory(), store::DiskWork::background_sync)
      .run([&loop = context.loop, task = std::move(task), lease = partition.lease_folder(),
            done = completions.bind(std::move(done))]() mutable {
        loop.post([snapshot = task.run(), lease = std::move(lease), done = std::move(done)]() mutable {
          done(std::move(snapshot));
        });
      });
}

void Services::download_indexes(const SegmentPtr& segment,
                                const io::Done<std::shared_ptr<const objects::SegmentIndexes>>& done) const {
  constexpr std::chrono::milliseconds poll_interval{10};
  auto indexes = reader.indexes(segment);
  if (indexes || indexes.error().code != ErrorCode::OPERATION_NOT_ATTEMPTED) return done(std::move(indexes));
  after(poll_interval, [this, segment, done] { download_indexes(segment, done); });
}

}  // namespace castellan::tier
