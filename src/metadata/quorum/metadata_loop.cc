// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/quorum/metadata_loop.h"

#include <algorithm>

#include "common/base/planted_fault.h"
#include "metadata/raft/control_records.h"
#include "protocol/record/reader.h"

namespace castellan::quorum {
namespace {

bool has_kraft_version(const record::BatchView& control_batch) {
  const auto records = raft::decode_control_batch(control_batch);
  return records && records->kraft_version;
}

}  // namespace

MetadataLoop::MetadataLoop(Surroundings surroundings, const Options& options, RaftLoop& raft, std::optional<raft::SnapshotId> snapshot,
                           std::vector<image::MetadataRecord> bootstrap_records)
    : surroundings_(surroundings),
      print_(options.print),
      print_controller_(options.print_controller ? options.print_controller : options.print),
      fatal_(options.fatal),
      on_published_(options.published),
      config_(options.config),
      controller_listeners_(options.controller_listeners),
      raft_(raft),
      incarnation_(Prng(options.seed).uuid()),
      first_snapshot_(snapshot),
      bootstrap_records_(std::move(bootstrap_records)),
      publisher_(surroundings.metadata, [this] { release_replies(); }),
      authorization_(options, surroundings.clock),
      snapshot_pace_(*config_),
      broker_watch_(config_->node_id) {
  if (config_->is_controller) {
    controller::Settings settings{.cluster_id = options.cluster_id, .node_id = config_->node_id, .server = config_};
    settings.slice_size = options.slice_size.value_or(settings.slice_size);
    controller_ = std::make_unique<controller::Controller>(std::move(settings), options.seed + 1);
    if (options.metrics) metrics_ = std::make_unique<ControllerMetrics>(*options.metrics, config_->milliseconds("broker.heartbeat.interval.ms") / 2);
  }
}

MetadataLoop::~MetadataLoop() = default;

void MetadataLoop::post_start() {
  surroundings_.metadata.post([this] {
    snapshot_pace_.restart(now().monotonic);
    change_view([this](QuorumView& view) {
      view.leader_since = now();
      view.advanced = view.leader_since.monotonic;
    });
    if (first_snapshot_ && *first_snapshot_ != raft::bootstrap_snapshot) {
      if (auto loaded = load_snapshot(*first_snapshot_); !loaded) return fail_node(loaded.error().message);
      if (failed_) return;
      publish(std::make_shared<image::Replay>(*committed_replay_));
      resume_downgrade();
    }
  });
}

void MetadataLoop::on_leader(const LeaderNews& news) {
  voters_ = news.voters;
  kraft_version_ = news.kraft_version;
  // News of this node's own leadership comes once; everything else means that it is over.
  renounce();
  if (news.is_self && !stopping_) leading_ = Leading{news.epoch, news.epoch_end, news.generation};
  // Between two commits: with them alone, the mistake hardly ever shows.
  if (planted(Fault::snapshot_of_wrong_epoch)) maybe_snapshot();
  change_view([&](QuorumView& view) {
    view.epoch = news.epoch;
    view.leader = news.leader;
    view.leader_endpoint = news.leader_endpoint;
    view.is_leader = news.is_self;
    view.kraft_version = news.kraft_version;
  });
  maybe_activate();
  request_batches();
}

void MetadataLoop::on_committed(Offset end) {
  committed_ = std::max(committed_, end);
  if (active()) commit_steps();
  else request_batches();
  authorization_.follow(committed_replay_->stable(), caught_up());  // a snapshot may have had it all
  note_progress();
}

void MetadataLoop::request_batches() {
  if (reading_ || active() || failed_ || next_ >= committed_) return;
  reading_ = true;
  raft_.post_read_committed(next_);
}

void MetadataLoop::on_batches(SharedBytes batches) {
  if (!std::exchange(reading_, false) || active() || failed_) return;
  apply_batches(*batches);
  if (failed_) return;
  if (next_ >= committed_) publish(std::make_shared<image::Replay>(*committed_replay_));
  maybe_activate();
  request_batches();
}

void MetadataLoop::apply_batches(BytesView bytes) {
  const auto applied = [&]() -> Result<void> {
    record::BatchScanner scanner(bytes);
    for (;;) {
      TRY(const auto batch, scanner.next());
      if (!batch) return {};
      if (batch->base_offset() < next_.value) continue;
      LevelChange level_change = LevelChange::none;
      if (batch->is_control()) {
        TRY_VOID(apply_control_batch(*batch));
        if (failed_) return {};
        if (!committed_replay_->stable().empty() && has_kraft_version(*batch)) level_change = LevelChange::raised;
      } else {
        committed_replay_->set_provenance(Epoch{batch->leader_epoch()}, WallTime{batch->max_timestamp()});
        record::RecordReader reader(*batch);
        record::Record record;
        image::MetadataRecord decoded;
        for (;;) {
          TRY(const bool more, reader.next(record));
          if (!more) break;
          TRY_VOID(image::decode_metadata_record(record.value.value_or(BytesView{}), decoded));
          if (!supports(decoded)) return {};
          level_change = std::max(level_change, level_change_of(*committed_replay_, decoded));
          // An election before this start would raise its alert a second time.
          if (metrics_ && batch->max_timestamp() >= started_at_.milliseconds) metrics_->count_election(committed_replay_->tip(), decoded);
          TRY_VOID(committed_replay_->apply(decoded, Offset{record.offset}));
        }
      }
      next_ = Offset{batch->next_offset()};
      last_epoch_ = Epoch{batch->leader_epoch()};
      snapshot_pace_.read(batch->size());
      note_level_change(level_change);
    }
  }();
  if (!applied) fail_node(fmt::format("metadata log, after offset {}: {}", next_, applied.error().message));
}

// The quorum tells of its own records only while this node leads. kraft.version is a feature like others, and everybody is to name it.
Result<void> MetadataLoop::apply_control_batch(const record::BatchView& batch) {
  TRY(const auto records, raft::decode_control_batch(batch));
  if (records.kraft_version && supports(image::kraft_version_feature, *records.kraft_version)) change_view([&](QuorumView& view) { view.kraft_version = *records.kraft_version; });
  return {};
}

Result<void> MetadataLoop::load_snapshot(raft::SnapshotId id) {
  const MonotonicTime begun = now().monotonic;
  image::Image loaded;
  image::NewMembers new_members;
  TRY(const auto reader, log::SnapshotReader::open(surroundings_.files, raft_.folder(), {id.offset.value, id.epoch.value}));
  is_migrating_from_zookeeper_ = false;
  int64_t records = 0;
  WallTime timestamp{-1};
  for (;;) {
    TRY(const auto batch, reader->next());
    if (!batch) break;
    timestamp = WallTime{batch->max_timestamp()};
    if (batch->is_control()) {
      TRY_VOID(apply_control_batch(*batch));
      if (failed_) return {};
      continue;
    }
    record::RecordReader in_batch(*batch);
    record::Record record;
    image::MetadataRecord decoded;
    for (;;) {
      TRY(const bool more, in_batch.next(record));
      if (!more) break;
      TRY_VOID(image::decode_metadata_record(record.value.value_or(BytesView{}), decoded));
      if (!supports(decoded)) return {};
      TRY_VOID(image::apply(loaded, decoded, id.offset - 1, &new_members));
      ++records;
    }
  }
  new_members.put_into(loaded.topics);
  remove_outdated_bootstrap(loaded);
  committed_replay_ = std::make_shared<image::Replay>(std::move(loaded));
  committed_replay_->set_provenance(id.epoch, timestamp);
  next_ = id.offset;
  last_epoch_ = id.epoch;
  snapshot_pace_.restart(now().monotonic);
  snapshot_pace_.set_size(reader->size());
  print_(logging::Level::info, fmt::format("metadata snapshot {} loaded: {} records in {} ms", id, records, (now().monotonic - begun).count() / 1'000'000));
  return {};
}

void MetadataLoop::on_snapshot_needed(raft::SnapshotId id) {
  if (!std::exchange(reading_, false) || active() || failed_) return;
  if (auto loaded = load_snapshot(id); !loaded) return fail_node(loaded.error().message);
  if (failed_) return;
  publish(std::make_shared<image::Replay>(*committed_replay_));
  // A node that missed a downgrade never reads its records, so this line stands for "the downgrade is complete".
  print_(logging::Level::info, fmt::format("node {} has skipped to metadata snapshot {}, at metadata.version {}", config_->node_id, id,
                        committed_replay_->stable().features.version_or_minimum().name()));
  maybe_activate();
  request_batches();
}

// The snapshot of the start ended in that tail. Its image stays published until the log is replayed again: an earlier one would lack changes.
void MetadataLoop::on_tail_discarded(Offset end, std::optional<raft::SnapshotId> snapshot) {
  if (failed_ || next_ <= end) return;
  committed_replay_ = std::make_shared<image::Replay>();
  next_ = Offset{0};
  last_epoch_ = Epoch{0};
  published_ = Offset{-1};
  note_progress();
  if (!snapshot) return;
  if (auto loaded = load_snapshot(*snapshot); !loaded) fail_node(loaded.error().message);
}

// `replay` is the committed state, and nobody changes it any more.
void MetadataLoop::publish(std::shared_ptr<const image::Replay> replay) {
  authorization_.follow(replay->stable(), caught_up());  // before its readers ask for it
  if (on_published_) on_published_(replay->stable());  // first: a broker that serves has the users and the keys of its image
  publisher_.publish(ImagePtr(replay, &replay->stable()));
  published_ = next_ - 1;
  note_progress();
  maybe_register();
  maybe_snapshot();
  watch_brokers();
}

MonotonicTime MetadataLoop::next_deadline() const {
  if (failed_ || stopping_ || !controller_) return stop_by_;
  const MonotonicTime watch = std::min(stop_by_, surroundings_.connector ? broker_watch_.next_deadline() : MonotonicTime::never());
  return active() && !hearing_out_ ? std::min({watch, controller_->next_deadline(), retry_postponed_}) : watch;
}

void MetadataLoop::wake() {
  if (now().monotonic >= stop_by_) finish_stop();
  if (failed_ || stopping_) return;
  watch_brokers();
  if (!active() || hearing_out_) return;
  if (retry_postponed_ <= now().monotonic) decide_postponed();
  if (controller_->next_expiry() <= now().monotonic) hear_out();
  else run_controller_timers();
}

QuorumView MetadataLoop::view() const {
  const std::lock_guard lock(view_mutex_);
  return view_;
}

void MetadataLoop::on_view_changed(std::function<void(const QuorumView&)> changed) {
  surroundings_.metadata.post([this, changed = std::move(changed)]() mutable {
    view_changed_ = std::move(changed);
    if (view_changed_) view_changed_(view());
  });
}

void MetadataLoop::note_progress() {
  const std::lock_guard lock(view_mutex_);
  if (std::exchange(view_.high_watermark, committed_) != committed_) view_.advanced = now().monotonic;
  view_.applied = published_;
}

void MetadataLoop::change_view(const std::function<void(QuorumView&)>& change) {
  QuorumView before, after;
  {
    const std::lock_guard lock(view_mutex_);
    before = view_;
    change(view_);
    const Now time = now();
    if (before.leader != view_.leader) {
      view_.leader_since = time;
      ++view_.leader_changes;
      if (view_.leader) ++view_.leaders_elected;
    }
    after = view_;
  }
  const bool news = before.epoch != after.epoch || before.leader != after.leader || before.is_leader != after.is_leader || before.active != after.active ||
                    before.leader_endpoint != after.leader_endpoint;
  if (news && view_changed_) view_changed_(after);
}

void MetadataLoop::fail_node(const std::string& reason) {
  if (std::exchange(failed_, true)) return;
  print_(logging::Level::error, reason);
  renounce();
  fatal_(reason);
  finish_stop();
}

}  // namespace castellan::quorum
