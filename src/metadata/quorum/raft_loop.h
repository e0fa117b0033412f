// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The raft loop: owns the core and the metadata log, performs the core's actions, serves fetches from the tail that it keeps in
// memory. It never loads metadata and never waits for a disk: syncs and cold reads go to other executors and come back as work.
//
// Threads: everything but post_* runs on the raft executor; post_* may be called on any thread.

#pragma once

#include <atomic>
#include <deque>
#include <map>
#include <memory>
#include <set>

#include "log/metadata_snapshot.h"
#include "metadata/quorum/acknowledged.h"
#include "metadata/quorum/commit_times.h"
#include "metadata/quorum/metadata_directory.h"
#include "metadata/quorum/metadata_node.h"
#include "metadata/quorum/peer_versions.h"
#include "metadata/quorum/recent_latency.h"
#include "metadata/quorum/recent_rate.h"
#include "metadata/quorum/report.h"
#include "metadata/quorum/voter_standing.h"
#include "metadata/raft/core.h"

namespace castellan::quorum {

// Batches of the log as they were written; shared with whoever reads them.
using SharedBytes = std::shared_ptr<const Bytes>;

// What the metadata loop hears of the quorum. Called on the metadata executor, in the order in which it happened.
class QuorumListener {
 public:
  virtual ~QuorumListener() = default;
  struct LeaderNews {
    Epoch epoch;
    std::optional<NodeId> leader;
    std::optional<raft::Endpoint> leader_endpoint;
    bool is_self = false;
    Offset epoch_end;         // where proposals of this epoch begin
    uint64_t generation = 0;  // to be named by them
    int16_t kraft_version = 0;
    std::vector<NodeId> voters;
  };
  virtual void on_leader(const LeaderNews& news) = 0;
  virtual void on_committed(Offset end) = 0;
  // The quorum wrote records of its own at [base, end) while this node leads. Proposals made for that place, or after it, under an
  // earlier generation are dropped.
  virtual void on_control_records(Offset base, Offset end, uint64_t generation, int16_t kraft_version, std::vector<NodeId> voters) = 0;
  // What read_committed asked for: whole committed batches from the offset asked for on; or the snapshot to load instead.
  virtual void on_batches(SharedBytes batches) = 0;
  virtual void on_snapshot_needed(raft::SnapshotId id) = 0;
  // The log was truncated to `end`, and later snapshots were deleted. `snapshot` is the latest that remains. Nothing after `end` was
  // announced as committed.
  virtual void on_tail_discarded(Offset end, std::optional<raft::SnapshotId> snapshot) = 0;
  // Whether a snapshot may be written, and what it says in its control records.
  virtual void on_snapshot_allowed(raft::SnapshotId id, const raft::ControlRecords& control) = 0;
  virtual void on_snapshot_refused(raft::SnapshotId id, const std::string& reason) = 0;
  // A snapshot that ends at `end` or later is to replace damaged files, or those from before a downgrade.
  virtual void on_snapshot_requested(Offset end) = 0;
  // What post_downgraded asked for is done. The snapshots before `log_start` are left to the listener.
  virtual void on_old_segments_deleted(Offset downgraded_at, Offset log_start) = 0;
};

// The replicas that have lately fetched from this one.
struct Fetchers {
  bool is_complete = false;  // it has led for so long that every running replica has found it
  std::set<NodeId> ids;
  std::set<NodeId> silent_voters;  // for a fetch timeout. The leader contacts the voters, so they need no time to find it.

  bool may_include(NodeId node) const { return !silent_voters.contains(node) && (!is_complete || ids.contains(node)); }
};

class RaftLoop final : public Loop {
 public:
  RaftLoop(Surroundings surroundings, const Options& options, raft::Config config, MetadataDirectory directory);
  ~RaftLoop() override;

  // Before post_start. Blocks on the disk, so that the loop need not.
  Result<void> create_position_files();

  void post_start(QuorumListener* listener);
  void post_request(MetadataRequest request, MetadataNode::Reply reply);
  void post_proposal(uint64_t generation, raft::Proposal proposal);
  // The next committed batches from `from` on, once there are any; a new call replaces the one before.
  void post_read_committed(Offset from);
  // `done` is called on the raft executor, after the news of the records that it led to.
  void post_upgrade_kraft_version(Epoch epoch, int16_t level, bool validate_only, std::function<void(Result<void>)> done);
  void post_snapshot_wanted(raft::SnapshotId id);
  void post_snapshot_written(raft::SnapshotId id);
  // A feature level was lowered before `end`: the segments with earlier records are to be deleted.
  void post_downgraded(Offset end, bool at_next_cleaning = false);
  // `done` is called on the raft executor.
  void post_list_fetchers(std::function<void(Fetchers)> done);
  void post_stop(std::function<void()> done);
  // `done` is called on the raft executor.
  void post_report(std::function<void(QuorumReport)> done);

  MonotonicTime next_deadline() const override;
  void wake() override;

  const std::string& folder() const { return folder_; }
  const CommitTimes& commit_times() const { return commit_times_; }
  // Any thread. It is set before the high watermark is announced.
  bool has_outdated_address() const { return has_outdated_address_; }
  // For tests and the simulator; on the raft executor.
  const raft::Core& core() const { return *core_; }
  // The end of what it has announced as committed; -1 for nothing yet.
  Offset committed() const { return committed_; }

 private:
  static constexpr Duration clean_period = std::chrono::minutes(1);

  struct TailPiece {
    Offset base;
    Offset end;
    SharedBytes batches;
  };
  struct Download {
    raft::SnapshotId id;
    std::unique_ptr<log::SnapshotWriter> writer;
  };

  Now now() const { return surroundings_.clock.now(); }
  void step(raft::Input input);
  void perform_actions();
  bool wait_for(int64_t after, raft::Action& action);
  void perform(raft::Action& action);
  void save_election(const raft::SaveElection& action);
  void append(raft::Append& action);
  void sync(const raft::Sync& action);
  void finish_sync(int64_t id);
  void send(raft::Send& action);
  void ask_versions(raft::Send action);
  void answer_later(uint64_t request_id, ErrorCode error);
  void tell_cannot_join(const raft::Endpoint& leader);
  void reply(uint64_t token, const raft::ResponseBody& body);
  void reply_with_records(raft::ReplyWithRecords& action);
  void reply_with_snapshot(raft::ReplyWithSnapshot& action);
  void store_snapshot_chunk(raft::StoreSnapshotChunk& action);
  void give_download_up(raft::SnapshotId id, const Error& error);
  void leader_changed(const raft::LeaderChanged& action);
  void committed(Offset end);
  void tell_committed();
  // Runs on the metadata executor.
  void tell(std::function<void(QuorumListener&)> news);
  void feed_reader();
  Bytes read_tail(Offset start, size_t max_bytes, Offset limit) const;
  void forget_tail() {
    tail_.clear();
    tail_bytes_ = 0;
  }
  bool tail_has(Offset start) const { return !tail_.empty() && start >= tail_.front().base && start < tail_.back().end; }
  struct OldSnapshot {
    raft::SnapshotId id;
    int64_t bytes = 0;
    std::optional<int64_t> timestamp;  // of the last record that it stands for
  };
  void clean();
  void clean_before(const std::vector<OldSnapshot>& snapshots);
  // False when the node has failed.
  bool delete_log_before(Offset start);
  void delete_snapshots_before(Offset start);
  // --- raft_downgrade.cc
  Duration fetcher_timeout() const;
  void note_fetch(const raft::RequestBody& request);
  void continue_downgrade();
  void roll_after_downgrade();
  void delete_segments_before_downgrade();
  // --- raft_history.cc
  struct CompletedFetch {
    uint64_t request_id = 0;
    raft::Endpoint peer;
    int16_t version = 0;
    raft::LogPosition at;
    MonotonicTime sent;
    raft::FetchResponse response;
  };
  void on_fetched(CompletedFetch fetch);
  void fetch_last_batch(CompletedFetch fetch, uint32_t own_crc);
  void compare_last_batch(CompletedFetch fetch, uint32_t own_crc, const raft::FetchResponse& response);
  void accept_fetch(CompletedFetch fetch);

  // --- raft_tail.cc
  void on_other_history(raft::OtherHistory history);
  void check_tail(const raft::OtherHistory& history);
  Result<Offset> find_end_without_changes(const raft::OtherHistory& history);
  std::optional<raft::SnapshotId> latest_snapshot_until(Offset end) const;
  Result<void> discard_tail(Offset end);

  // --- raft_positions.cc. The first two return whether the operation has succeeded.
  bool write_position(AcknowledgedFile& file, raft::LogPosition position);
  bool check_position_file(const Result<void>& done);
  std::optional<raft::LogPosition> position_at(Offset end) const;
  bool write_acknowledged(Offset synced);
  void acknowledge(int64_t sync_id, Offset end);
  void record_acknowledged();

  // --- raft_scrub.cc
  void scrub();
  void scrub_snapshot();
  void on_unreadable_batch(Offset offset, const Error& error);
  void replace_segment_of(int64_t offset);
  void replace_by_snapshot();
  // --- raft_space.cc
  void watch_space(size_t appended_bytes);
  void roll_for_space();
  void remove_deleted_files_now();
  void note_election();
  void note_own_high_watermark();
  void tell_standing();
  void tell_leader_endpoint();
  void fail_node(const std::string& reason);
  void maybe_finish_stop();
  void print(logging::Level level, const std::string& line) { print_(level, line); }

  Surroundings surroundings_;
  std::function<void(logging::Level, const std::string&)> print_;
  std::function<void(const std::string&)> fatal_;
  config::ServerConfigPtr config_;
  std::string directory_;
  std::string cluster_id_;
  raft::Config core_config_;
  std::vector<raft::Endpoint> own_addresses_;
  std::string folder_;
  std::unique_ptr<log::Log> log_;
  raft::Recovered recovered_;  // until start
  std::unique_ptr<raft::Core> core_;
  QuorumListener* listener_ = nullptr;

  uint64_t last_token_ = 0;
  struct Caller {
    int16_t api_key = 0;
    int16_t api_version = 0;
    MetadataNode::Reply reply;
  };
  std::map<uint64_t, Caller> callers_;
  std::map<uint64_t, std::function<void(Result<void>)>> upgrades_;  // by token
  PeerVersions peer_versions_;
  std::optional<raft::Endpoint> cannot_join_;  // the leader that this was told of
  std::map<int64_t, std::vector<raft::Action>> after_;  // what waits for a SaveElection or Sync
  std::set<int64_t> running_;                           // those that are not done
  std::deque<TailPiece> tail_;
  size_t tail_bytes_ = 0;
  std::optional<Offset> wanted_from_;  // by the metadata loop
  uint64_t reads_ = 0;
  Offset committed_{-1};
  CommitTimes commit_times_;
  Duration standby_patience_;
  bool committed_untold_ = false;  // to the metadata loop, until next_committed_news_
  MonotonicTime next_committed_news_;
  uint64_t generation_ = 0;
  std::optional<NodeId> told_leader_;  // to the metadata loop
  std::optional<raft::Endpoint> told_leader_endpoint_;
  std::optional<Download> download_;
  MonotonicTime next_clean_;
  MonotonicTime next_scrub_;
  MonotonicTime next_position_warning_;
  AcknowledgedFile acknowledged_file_;
  AcknowledgedFile committed_file_;
  std::optional<raft::LogPosition> acknowledged_;
  // Where the appends end that hold more than NoOpRecords: the last one that is synced, and all later ones. Never empty.
  std::deque<Offset> ends_to_acknowledge_;
  bool is_checking_tail_ = false;
  std::atomic<bool> has_outdated_address_ = false;
  MonotonicTime same_history_until_{INT64_MIN};  // until then the leader's responses need no comparison
  bool cleaning_ = false;
  struct Scrub {
    bool running = false;
    int64_t segment = -1;  // its base offset
    uint64_t position = 0;
    MonotonicTime next_snapshot_check;
    uint64_t truncations = 0;  // what was read across a truncation proves nothing
  };
  Scrub scrub_;
  std::optional<int64_t> damaged_offset_;  // in a segment that has to be rolled before it can be deleted
  std::optional<Offset> replaced_end_;     // the files before it are deleted when a snapshot covers them
  uint64_t bytes_until_space_check_ = 0;
  bool is_short_of_space_ = false;  // the next append begins a segment, and a snapshot replaces the earlier ones
  struct PendingDowngrade {
    Offset end;
    bool waits_for_cleaning = false;  // for lack of space or descriptors
    bool is_posted = false;
    Offset snapshot_requested_at{-1};
  };
  std::optional<PendingDowngrade> downgrade_;
  std::map<NodeId, MonotonicTime> last_fetches_;
  MonotonicTime leads_since_;
  VoterStanding standing_ = VoterStanding::unknown;  // as last told
  struct Written {
    Offset end;
    MonotonicTime at;
  };
  std::deque<Written> uncommitted_;  // while leading
  RecentRate appended_;  // records, as leader
  RecentRate fetched_;   // records, of a leader
  RecentLatency commit_latency_;
  std::optional<MonotonicTime> stands_since_;
  RecentLatency election_latency_;
  bool failed_ = false;
  std::function<void()> stopped_;
  bool shut_down_ = false;
  MonotonicTime stop_by_ = MonotonicTime::never();
};

}  // namespace castellan::quorum
