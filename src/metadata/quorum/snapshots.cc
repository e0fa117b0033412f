// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// When the metadata loop writes a snapshot of the image, and how. Every node writes its own; two nodes at the same offset write the
// same bytes, so times come from the log, not from a clock.

#include "common/base/planted_fault.h"
#include "metadata/image/snapshot.h"
#include "metadata/quorum/downgrade_marker.h"
#include "metadata/quorum/metadata_loop.h"
#include "metadata/raft/control_records.h"
#include "protocol/record/builder.h"
#include "protocol/wire/messages/kraft_version_record.h"
#include "protocol/wire/messages/voters_record.h"

namespace castellan::quorum {
namespace {

constexpr int32_t records_per_batch = 1024;
constexpr size_t batch_bytes_max = 4 << 20;

// How many bytes it has.
Result<uint64_t> write_image(io::FileSystem& files, const std::string& folder, log::SnapshotId id, const image::Image& image, const raft::ControlRecords& control,
                         std::vector<std::string>& losses) {
  TRY(const auto writer, log::SnapshotWriter::create(files, folder, id));
  const int64_t time = image.last_timestamp.milliseconds;
  wire::KRaftVersionRecord version{.kraft_version = control.kraft_version.value_or(0)};
  wire::VotersRecord voters;
  if (control.voters) voters = raft::voters_to_wire(*control.voters);
  TRY_VOID(writer->append(log::snapshot_header_batch(id, time, control.kraft_version ? &version : nullptr, control.voters ? &voters : nullptr, time)));

  int64_t offset = 1 + (control.kraft_version ? 1 : 0) + (control.voters ? 1 : 0);
  // A snapshot has millions of records, so memory is used again.
  std::optional<record::BatchBuilder> builder;
  const auto begin_batch = [&](Bytes memory) {
    builder.emplace(record::BatchOptions{.base_offset = offset, .leader_epoch = id.epoch}, std::move(memory));
  };
  begin_batch({});
  Result<void> written;
  const auto flush = [&] {
    if (builder->empty() || !written) return;
    offset += builder->records_count();
    Bytes batch = builder->finish();
    written = writer->append(batch);
    begin_batch(std::move(batch));
  };
  losses = image::snapshot_records(image, [&](BytesView record) {
    if (!written) return;
    builder->append(time, std::nullopt, record);
    if (builder->records_count() >= records_per_batch || builder->size() >= batch_bytes_max) flush();
  });
  flush();
  if (!written) return unexpected(written.error());
  TRY_VOID(writer->append(log::snapshot_footer_batch(id, offset, time)));
  TRY_VOID(writer->freeze());
  return writer->size();
}

}  // namespace

void MetadataLoop::maybe_snapshot() {
  if (is_migrating_from_zookeeper_) return;  // The image lacks that state, so a snapshot would hide it.
  const bool requested = snapshot_requested_at_ && next_ >= *snapshot_requested_at_;
  if (snapshotting_ || failed_ || !(requested || snapshot_pace_.due(now().monotonic)) || committed_replay_->in_transaction() || committed_replay_->stable().empty()) return;
  if (requested) snapshot_requested_at_.reset();
  snapshotting_ = true;
  snapshot_pace_.restart(now().monotonic);
  snapshot_image_ = publisher_.latest();
  raft::SnapshotId id{next_, last_epoch_};
  if (planted(Fault::snapshot_inside_a_batch)) id.offset = id.offset - 1;
  if (planted(Fault::snapshot_of_the_tip) && !steps_.empty()) {
    const std::shared_ptr<const image::Replay> replay = steps_.back().replay;
    snapshot_image_ = ImagePtr(replay, &replay->stable());
    id = {steps_.back().end, steps_.back().epoch};
  }
  raft_.post_snapshot_wanted(id);
}

void MetadataLoop::on_snapshot_requested(Offset end) {
  snapshot_requested_at_ = end;
  maybe_take_requested_snapshot();
}

// An idle cluster publishes no further image that would start it.
void MetadataLoop::maybe_take_requested_snapshot() {
  if (snapshot_requested_at_ && published_ == next_ - 1) maybe_snapshot();
}

void MetadataLoop::on_snapshot_refused(raft::SnapshotId id, const std::string& reason) {
  snapshotting_ = false;
  snapshot_image_.reset();
  print_(logging::Level::debug, fmt::format("no metadata snapshot {}: {}", id, reason));
  // A change of level may have asked for it. A node that has just lost its leader refuses, and the next leader writes a record.
  if (!snapshot_requested_at_) snapshot_requested_at_ = id.offset + 1;
  maybe_take_requested_snapshot();
}

void MetadataLoop::on_snapshot_allowed(raft::SnapshotId id, const raft::ControlRecords& control) { write_snapshot(id, control); }

void MetadataLoop::write_snapshot(raft::SnapshotId id, const raft::ControlRecords& control) {
  const MonotonicTime begun = now().monotonic;
  surroundings_.snapshots.post([this, id, control, begun, after_downgrade = downgraded_at_.has_value(), image = std::exchange(snapshot_image_, nullptr)]() mutable {
    std::vector<std::string> losses;
    const auto write = [&]() -> Result<uint64_t> {
      if (after_downgrade) TRY_VOID(write_downgrade_marker(surroundings_.files, raft_.folder()));
      return write_image(surroundings_.files, raft_.folder(), {id.offset.value, id.epoch.value}, *image, control, losses);
    };
    auto written = write();
    // The image goes back to be freed where freeing it holds up nobody else.
    surroundings_.metadata.post([this, id, begun, image = std::move(image), losses = std::move(losses), written = std::move(written)] {
      snapshotting_ = false;
      if (!written && io::is_shortage(written.error()) && !planted(Fault::full_disk_ends_node)) {
        // The log says it all the same.
        snapshot_pace_.put_off(now().monotonic);
        return print_(logging::Level::warn, fmt::format("no metadata snapshot {}: {}. It is tried again in a minute; until then the log only grows", id, written.error().message));
      }
      if (!written) return fail_node(written.error().message);
      snapshot_pace_.set_size(*written);
      for (const std::string& loss : losses) print_(logging::Level::warn, fmt::format("metadata snapshot {}: {}", id, loss));
      print_(logging::Level::info, fmt::format("metadata snapshot {} written in {} ms", id, (now().monotonic - begun).count() / 1'000'000));
      raft_.post_snapshot_written(id);
      maybe_take_requested_snapshot();
    });
  });
}

}  // namespace castellan::quorum
