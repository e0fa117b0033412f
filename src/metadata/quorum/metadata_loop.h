// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The metadata loop: follows the committed log into the image, and runs the controller while this node leads.
//
//   standby   asks the raft loop for committed batches, applies them, publishes, asks again
//   active    decides against the tip; each batch is proposed and, with the image after it, put into a short ring; when it is
//             committed its image is published, and its reply leaves once this node's readers have applied that image
//
//   standby --leads, and has applied everything before its epoch's own records--> active
//   active  --somebody else may lead--> standby: the tip is dropped, what was not committed is refused
//
// When the quorum puts records of its own between proposals (a voter change), what was proposed for their place is decided anew.
//
// Threads: everything but post_* runs on the metadata executor; post_*, readers, image and view on any.

#pragma once

#include <deque>
#include <memory>
#include <mutex>

#include "common/base/complaints.h"
#include "metadata/controller/broker_watch.h"
#include "metadata/controller/controller.h"
#include "metadata/image/apply.h"
#include "metadata/quorum/authorization.h"
#include "metadata/quorum/controller_metrics.h"
#include "metadata/quorum/feature_levels.h"
#include "metadata/quorum/image_publisher.h"
#include "metadata/quorum/raft_loop.h"
#include "metadata/quorum/snapshot_pace.h"
#include "protocol/record/builder.h"

namespace castellan::quorum {

class MetadataLoop final : public Loop, public QuorumListener {
 public:
  MetadataLoop(Surroundings surroundings, const Options& options, RaftLoop& raft, std::optional<raft::SnapshotId> snapshot,
               std::vector<image::MetadataRecord> bootstrap_records);
  ~MetadataLoop() override;

  void post_start();
  void post_request(MetadataRequest request, MetadataNode::Reply reply);
  void post_heartbeats_ended(NodeId broker, BrokerEpoch epoch);
  // Waits a few seconds at most for the files of a downgrade, renounces, then `done`.
  void post_stop(std::function<void()> done);

  MonotonicTime next_deadline() const override;
  void wake() override;

  ImagePublisher& publisher() { return publisher_; }
  security::AuthorizerPtr authorizer() const { return authorization_.current(); }
  QuorumView view() const;
  std::map<NodeId, MonotonicTime> heartbeat_times() const;
  void on_view_changed(std::function<void(const QuorumView&)> changed);

  // QuorumListener
  void on_leader(const LeaderNews& news) override;
  void on_committed(Offset end) override;
  void on_control_records(Offset base, Offset end, uint64_t generation, int16_t kraft_version, std::vector<NodeId> voters) override;
  void on_batches(SharedBytes batches) override;
  void on_snapshot_needed(raft::SnapshotId id) override;
  void on_tail_discarded(Offset end, std::optional<raft::SnapshotId> snapshot) override;
  void on_snapshot_allowed(raft::SnapshotId id, const raft::ControlRecords& control) override;
  void on_snapshot_refused(raft::SnapshotId id, const std::string& reason) override;
  void on_snapshot_requested(Offset end) override;
  void on_old_segments_deleted(Offset downgraded_at, Offset log_start) override;

 private:
  // One request on its way through the controller. Kept until its records are committed, since it may have to be decided anew.
  struct Work {
    MetadataRequest request;
    MetadataNode::Reply reply;
    controller::Request decoded;
    MonotonicTime received;
    Result<Bytes> answer = Bytes{};  // released when the time has come
    std::optional<Result<void>> kraft_upgrade;  // what the quorum said to a change of kraft.version that this asks for
    std::optional<Fetchers> fetchers;           // what the quorum said, where the decision needs it
    bool is_sliced = false;                     // its records are in several results, so it cannot be decided again
    bool waits_for_readers = true;
  };
  using WorkPtr = std::shared_ptr<Work>;
  // One batch that was proposed, and the image with it. The last one may still be open.
  struct Step {
    Offset end;
    std::shared_ptr<const image::Replay> replay;
    Epoch epoch;
    std::vector<WorkPtr> works;  // answered when this is committed
    bool has_first_records = false;
    bool whole = true;           // holds all records of its work; a part cannot be decided anew by itself
    uint64_t bytes = 0;
    LevelChange level_change = LevelChange::none;
  };
  struct Leading {
    Epoch epoch;
    Offset epoch_end;
    uint64_t generation = 0;
  };

  Now now() const { return surroundings_.clock.now(); }
  bool active() const { return controller_ && controller_->active(); }
  bool caught_up() const { return committed_.value > 0 && next_ >= committed_; }
  Offset tip_end() const { return steps_.empty() ? next_ : steps_.back().end; }
  const image::Replay& tip() const { return steps_.empty() ? *committed_replay_ : *steps_.back().replay; }

  // metadata_loop.cc: following
  void request_batches();
  void apply_batches(BytesView batches);
  Result<void> apply_control_batch(const record::BatchView& batch);
  Result<void> load_snapshot(raft::SnapshotId id);  // publishes nothing
  void publish(std::shared_ptr<const image::Replay> replay);
  void fail_node(const std::string& reason);

  // active.cc: leading
  void maybe_activate();
  bool write_first_records();
  void renounce();
  void decide(WorkPtr work);
  controller::Context context_at(const image::Replay& replay);
  static void set_answer(Work& work, const controller::Reply& reply);
  void postpone(WorkPtr work);
  void decide_postponed();
  void log_decision(const Work& work, const image::Image& before, const controller::ControllerResult& result);
  void ask_quorum_to_upgrade(WorkPtr work, int16_t level, bool validate_only);
  void ask_quorum_for_fetchers(WorkPtr work);
  void append(controller::ControllerResult result, WorkPtr work);
  void append_records(controller::ControllerResult result, WorkPtr work);
  void propose(const controller::ControllerResult& result, size_t begin, size_t end, WorkPtr work, bool whole);
  void open_step(bool whole);
  void close_step();
  void send_proposals();
  void commit_steps();
  void release_replies();
  void run_controller_timers();
  // Before a broker is fenced for its silence: what the raft executor has not read off its connections yet may be its heartbeat.
  void hear_out();
  // Heartbeats that wait in the queue: their brokers are alive all the same.
  void note_contact(const MetadataRequest& request);
  void take_contacts();
  void answer(const WorkPtr& work);
  void refuse(const WorkPtr& work);

  // slices.cc
  void schedule_slice();
  void decide_slice();
  // Of a heartbeat without records: its response need not wait for the commit of the slices before it.
  bool overtakes_slices(const Work& heartbeat) const;
  // The controller has ended its changes in progress.
  void refuse_sliced();

  // balancing.cc
  // Updates the balancer's metrics, and runs its plan on the snapshot executor if one is due.
  void serve_balancer();

  // broker_watching.cc
  void note_registration(const controller::Request& request, const controller::Reply& reply);
  void watch_brokers();
  void fence_the_gone();

  // controller_registration.cc
  void maybe_register();
  void register_controller();
  void maybe_register_with_leader();

  // level_changes.cc
  // The batch that ends at next_ has the change.
  void note_level_change(LevelChange change);
  void resume_downgrade();
  void remove_outdated_bootstrap(const image::Image& snapshot);
  // When false, the node has begun to stop.
  bool supports(std::string_view feature, int16_t level);
  bool supports(const image::MetadataRecord& record);
  bool supports_migration_state();
  void finish_stop();

  // snapshots.cc
  void maybe_snapshot();
  void maybe_take_requested_snapshot();
  void write_snapshot(raft::SnapshotId id, const raft::ControlRecords& control);

  void note_progress();
  void change_view(const std::function<void(QuorumView&)>& change);

  Surroundings surroundings_;
  std::function<void(logging::Level, const std::string&)> print_;
  std::function<void(logging::Level, const std::string&)> print_controller_;
  Repeats refusals_;  // notes of requests that changed nothing
  std::function<void(const std::string&)> fatal_;
  std::function<void(const image::Image&)> on_published_;
  config::ServerConfigPtr config_;
  raft::Endpoints controller_listeners_;
  RaftLoop& raft_;
  std::unique_ptr<controller::Controller> controller_;
  std::unique_ptr<ControllerMetrics> metrics_;  // none: nobody counts
  WallTime started_at_ = now().wall;
  Uuid incarnation_;
  std::optional<raft::SnapshotId> first_snapshot_;
  std::vector<image::MetadataRecord> bootstrap_records_;
  bool writing_first_records_ = false;

  // Everything before next_ is in the image.
  std::shared_ptr<image::Replay> committed_replay_ = std::make_shared<image::Replay>();
  Offset next_;
  Epoch last_epoch_;
  Offset committed_{-1};
  Offset published_{-1};
  bool is_migrating_from_zookeeper_ = false;  // Only a controller tracks this.
  bool reading_ = false;
  bool failed_ = false;
  bool stopping_ = false;
  ImagePublisher publisher_;
  Authorization authorization_;

  std::optional<Leading> leading_;
  std::deque<Step> steps_;             // proposed and not committed
  // The last of steps_ while more may be decided into it.
  struct OpenStep {
    Offset base;
    std::shared_ptr<image::Replay> replay;
    record::BatchBuilder builder;
    int64_t timestamp = 0;  // of all its records: Apache Kafka reads no metadata batch in which they differ
    size_t requests = 0;    // that made records
  };
  std::optional<OpenStep> open_;
  // Closed, and on its way to the raft loop behind the requests that are waiting already: what those become is one write with it.
  std::optional<raft::Proposal> proposal_;
  bool sending_proposals_ = false;
  struct Parked {
    Offset image_offset;               // the reply waits for readers to have this
    WorkPtr work;
  };
  std::deque<Parked> parked_;          // committed
  std::vector<WorkPtr> postponed_;     // by the controller; they are decided again at retry_postponed_
  MonotonicTime retry_postponed_ = MonotonicTime::never();
  std::vector<std::pair<const controller::SlicedChange*, WorkPtr>> sliced_;  // answered with the last slice
  Offset last_slice_end_, previous_slice_end_;
  bool is_slice_scheduled_ = false;
  std::vector<NodeId> voters_;
  int16_t kraft_version_ = 0;
  bool registering_ = false;           // with another node that leads
  MonotonicTime next_registration_;    // not before

  SnapshotPace snapshot_pace_;
  std::optional<Offset> snapshot_requested_at_;  // one is due there, whatever the pace
  bool snapshotting_ = false;
  ImagePtr snapshot_image_;
  std::optional<Offset> downgraded_at_;          // files with earlier records are still to be deleted
  std::function<void()> stopped_;                // waits for that, until stop_by_
  MonotonicTime stop_by_ = MonotonicTime::never();

  struct Contact {
    NodeId broker;
    BrokerEpoch epoch;
    MonotonicTime at;
  };
  controller::BrokerWatch broker_watch_;
  bool hearing_out_ = false;
  mutable std::mutex contacts_mutex_;
  std::vector<Contact> contacts_;      // by any thread, until the loop has taken them
  std::map<NodeId, MonotonicTime> heartbeat_times_;

  mutable std::mutex view_mutex_;
  QuorumView view_;
  std::function<void(const QuorumView&)> view_changed_;
};

}  // namespace castellan::quorum
