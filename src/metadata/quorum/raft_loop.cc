// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/quorum/raft_loop.h"

#include <algorithm>

#include "common/base/planted_fault.h"
#include "metadata/quorum/authors.h"
#include "metadata/raft/rpc.h"
#include "metadata/raft/text.h"

namespace castellan::quorum {
namespace {

// A voter that stops waits to hear of another leader; the last of a cluster waits in vain. Its broker may have waited
// four seconds for a controller before, and container engines kill after ten.
constexpr Duration successor_patience = std::chrono::seconds(2);
constexpr Duration stop_patience = std::chrono::seconds(5);  // for the disk, after that

}  // namespace

RaftLoop::RaftLoop(Surroundings surroundings, const Options& options, raft::Config config, MetadataDirectory directory)
    : surroundings_(surroundings),
      print_(options.print),
      fatal_(options.fatal),
      config_(options.config),
      directory_(options.directory),
      cluster_id_(options.cluster_id),
      core_config_(std::move(config)),
      own_addresses_(options.own_addresses),
      folder_(std::move(directory.folder)),
      log_(std::move(directory.log)),
      recovered_(std::move(directory.recovered)),
      standby_patience_(options.standby_patience),
      acknowledged_file_(surroundings_.files, options.directory),
      committed_file_(surroundings_.files, folder_, committed_name),
      acknowledged_(recovered_.acknowledged),
      ends_to_acknowledge_{recovered_.log.end} {
  if (!surroundings_.channel) return;
  surroundings_.channel->on_connection([this](const io::Endpoint& peer) { peer_versions_.note_connection({peer.host, peer.port}); });
}

RaftLoop::~RaftLoop() = default;

void RaftLoop::post_start(QuorumListener* listener) {
  surroundings_.raft.post([this, listener] {
    listener_ = listener;
    next_clean_ = next_scrub_ = now().monotonic + clean_period;
    core_ = std::make_unique<raft::Core>(core_config_, std::move(recovered_), now());
    perform_actions();
    replace_by_snapshot();
    if (stopped_) step(raft::ShutDown{});
  });
}

void RaftLoop::post_request(MetadataRequest request, MetadataNode::Reply reply) {
  surroundings_.raft.post([this, request = std::move(request), reply = std::move(reply)]() mutable {
    if (!core_ || shut_down_ || failed_) return reply(fail(ErrorCode::NOT_LEADER_OR_FOLLOWER, "the quorum's replica is not running"));
    auto body = raft::decode_request(request.api_key, request.api_version, request.body);
    if (!body) return reply(unexpected(body.error()));
    std::visit([&](auto& change) {
      if constexpr (requires { change.author; }) change.author = author_of(request);
    }, *body);
    note_fetch(*body);
    const uint64_t token = ++last_token_;
    callers_.emplace(token, Caller{request.api_key, request.api_version, std::move(reply)});
    step(raft::Request{token, std::move(request.listener), std::move(*body)});
  });
}

void RaftLoop::post_proposal(uint64_t generation, raft::Proposal proposal) {
  surroundings_.raft.post([this, generation, proposal = std::move(proposal)]() mutable {
    if (generation == generation_) step(std::move(proposal));
  });
}

void RaftLoop::post_read_committed(Offset from) {
  surroundings_.raft.post([this, from] {
    wanted_from_ = from;
    ++reads_;
    feed_reader();
  });
}

void RaftLoop::post_upgrade_kraft_version(Epoch epoch, int16_t level, bool validate_only, std::function<void(Result<void>)> done) {
  surroundings_.raft.post([this, epoch, level, validate_only, done = std::move(done)]() mutable {
    if (!core_ || shut_down_ || failed_) return done(fail(ErrorCode::NOT_CONTROLLER, "the quorum's replica is not running"));
    const uint64_t token = ++last_token_;
    upgrades_.emplace(token, std::move(done));
    step(raft::UpgradeKRaftVersion{token, epoch, level, validate_only});
  });
}

void RaftLoop::post_snapshot_wanted(raft::SnapshotId id) {
  surroundings_.raft.post([this, id]() mutable {
    if (!core_) return;
    if (planted(Fault::snapshot_of_wrong_epoch)) id.epoch = core_->epoch();
    if (const auto allowed = core_->may_snapshot(id); !allowed) {
      tell([id, reason = allowed.error().message](QuorumListener& listener) { listener.on_snapshot_refused(id, reason); });
    } else {
      tell([id, control = core_->snapshot_control_records(id.offset)](QuorumListener& listener) { listener.on_snapshot_allowed(id, control); });
    }
  });
}

void RaftLoop::post_snapshot_written(raft::SnapshotId id) {
  surroundings_.raft.post([this, id] {
    step(raft::SnapshotWritten{id});
    clean();
  });
}

void RaftLoop::post_stop(std::function<void()> done) {
  surroundings_.raft.post([this, done = std::move(done)]() mutable {
    if (failed_ || shut_down_) return done();
    // An unsupported level and the operator may both stop the node.
    if (stopped_) {
      stopped_ = [first = std::move(stopped_), second = std::move(done)] {
        first();
        second();
      };
      return;
    }
    stopped_ = std::move(done);
    stop_by_ = now().monotonic + successor_patience;
    if (core_) step(raft::ShutDown{});
    maybe_finish_stop();
  });
}

void RaftLoop::tell(std::function<void(QuorumListener&)> news) {
  surroundings_.metadata.post([listener = listener_, news = std::move(news)] { news(*listener); });
}

MonotonicTime RaftLoop::next_deadline() const {
  if (!core_ || failed_ || shut_down_) return MonotonicTime::never();
  MonotonicTime next = std::min({core_->next_deadline(), next_clean_, next_scrub_});
  // When the time to resign is over only the disk is waited for, and that tells by itself.
  if (stopped_) next = std::min(next, surroundings_.clock.monotonic() < stop_by_ ? stop_by_ : stop_by_ + stop_patience);
  if (committed_untold_) next = std::min(next, next_committed_news_);
  return next;
}

void RaftLoop::wake() {
  if (!core_ || failed_) return;
  const MonotonicTime time = now().monotonic;
  if (time >= next_clean_) {
    // What failed for lack of space, the snapshot too, is tried again.
    if (downgrade_) downgrade_ = PendingDowngrade{.end = downgrade_->end};
    continue_downgrade();
    clean();
  }
  if (time >= next_scrub_) scrub();
  if (time >= next_committed_news_) tell_committed();
  if (time >= core_->next_deadline()) step(raft::Tick{});
  maybe_finish_stop();
}

void RaftLoop::step(raft::Input input) {
  if (!core_ || failed_ || shut_down_) return;
  core_->step(now(), std::move(input));
  perform_actions();
}

void RaftLoop::perform_actions() {
  record_acknowledged();
  has_outdated_address_ = core_->has_outdated_address();
  // Performing an action may step the core again (an answer that comes at once), so lists are taken until there is none.
  for (auto actions = core_->take_actions(); !actions.empty(); actions = core_->take_actions()) {
    for (raft::Action& action : actions) {
      if (failed_) return;
      perform(action);
    }
  }
  tell_leader_endpoint();
  tell_standing();
  note_election();
  note_own_high_watermark();
  continue_downgrade();
  maybe_finish_stop();
}

// After a restart quorum-state names the leader, but a log without a voter set does not say where it is. The core learns that later, and
// the leader is the same then.
void RaftLoop::tell_leader_endpoint() {
  const auto* follower = std::get_if<raft::Follower>(&core_->role());
  if (failed_ || !follower || told_leader_ != follower->leader.id) return;
  const auto address = core_->leader_address();
  if (address && address != told_leader_endpoint_) leader_changed({.epoch = core_->epoch(), .leader = told_leader_});
}

void RaftLoop::note_election() {
  const auto& role = core_->role();
  if (std::holds_alternative<raft::Prospective>(role) || std::holds_alternative<raft::Candidate>(role)) {
    if (!stands_since_) stands_since_ = now().monotonic;
  } else if (stands_since_ && (core_->is_leader() || std::holds_alternative<raft::Follower>(role))) {
    election_latency_.record(now().monotonic, now().monotonic - *std::exchange(stands_since_, std::nullopt));
  }
}

// A leader's high watermark is the quorum's for as long as a majority fetches from it.
void RaftLoop::note_own_high_watermark() {
  const MonotonicTime time = now().monotonic;
  const auto* leader = std::get_if<raft::Leader>(&core_->role());
  if (!leader || !core_->high_watermark()) return commit_times_.end(time);
  const MonotonicTime deadline = leader->progress.check_quorum_deadline();
  const Duration check_quorum_timeout = core_config_.fetch_timeout * 3 / 2;
  commit_times_.add(*core_->high_watermark(), deadline == MonotonicTime::never() ? deadline : deadline + -check_quorum_timeout, time);
}

void RaftLoop::tell_standing() {
  if (failed_) return;
  const VoterStanding standing = standing_in(core_->voters(), core_->self());
  if (standing == standing_) return;
  const VoterStanding before = std::exchange(standing_, standing);
  if (core_config_.can_become_voter) {
    const bool follows = std::holds_alternative<raft::Follower>(core_->role());
    const std::string text = standing_text(before, standing, core_->voters(), core_->self(), follows);
    if (!text.empty()) print(logging::Level::warn, text);
  } else if (standing == VoterStanding::voter) {
    print(logging::Level::warn, fmt::format("node {0} is a voter, but process.roles lacks the controller role, so it takes part in no election. Restore the role, or run "
                                            "kafka-metadata-quorum.sh remove-controller --controller-id {0} --controller-directory-id {1}",
                                            core_config_.id, core_config_.directory));
  }
}

// True when the action is kept until its SaveElection or Sync is done.
bool RaftLoop::wait_for(int64_t after, raft::Action& action) {
  if (after == 0 || !running_.contains(after)) return false;
  after_[after].push_back(std::move(action));
  return true;
}

void RaftLoop::perform(raft::Action& action) {
  struct Visitor {
    RaftLoop& loop;
    raft::Action& action;
    void operator()(raft::SaveElection& in) { loop.save_election(in); }
    void operator()(raft::Append& in) { loop.append(in); }
    void operator()(raft::Sync& in) { loop.sync(in); }
    void operator()(raft::Truncate& in) {
      loop.scrub_.position = 0;
      ++loop.scrub_.truncations;
      if (auto cut = loop.log_->truncate_to(in.end.value); !cut) return loop.fail_node(cut.error().message);
      // Otherwise a power failure could bring old batches back between the pages of the next write.
      if (auto synced = loop.log_->flush(); !synced) return loop.fail_node(synced.error().message);
      bool hole = false;
      while (!loop.tail_.empty() && loop.tail_.back().end > in.end && !planted(Fault::truncated_tail_served)) {
        hole |= loop.tail_.back().base < in.end;
        loop.tail_bytes_ -= loop.tail_.back().batches->size();
        loop.tail_.pop_back();
      }
      // A piece that was cut in its midst is gone whole: what comes next would not join what was before it.
      if (hole) loop.forget_tail();
      loop.print(logging::Level::info, fmt::format("metadata log cut to offset {}: the leader's log goes another way from there", in.end));
    }
    void operator()(raft::RestartLog& in) {
      loop.scrub_.position = 0;
      ++loop.scrub_.truncations;
      if (auto done = loop.log_->truncate_fully_and_start_at(in.snapshot.offset.value); !done) return loop.fail_node(done.error().message);
      loop.forget_tail();
      loop.delete_snapshots_before(in.snapshot.offset);
      loop.print(logging::Level::info, fmt::format("metadata log goes on from the leader's snapshot {}", in.snapshot));
    }
    void operator()(raft::Send& in) {
      if (!loop.wait_for(in.after, action)) loop.send(in);
    }
    void operator()(raft::Reply& in) {
      if (!loop.wait_for(in.after, action)) loop.reply(in.token, in.body);
    }
    void operator()(raft::ReplyWithRecords& in) {
      if (!loop.wait_for(in.after, action)) loop.reply_with_records(in);
    }
    void operator()(raft::ReplyWithSnapshot& in) {
      if (!loop.wait_for(in.after, action)) loop.reply_with_snapshot(in);
    }
    void operator()(raft::StoreSnapshotChunk& in) { loop.store_snapshot_chunk(in); }
    void operator()(raft::DropSnapshotDownload&) { loop.download_.reset(); }
    void operator()(raft::Committed& in) {
      loop.committed(in.end);
    }
    void operator()(raft::LeaderChanged& in) { loop.leader_changed(in); }
    void operator()(raft::OwnRecords& in) {
      ++loop.generation_;
      loop.tell([in, generation = loop.generation_](QuorumListener& listener) {
        listener.on_control_records(in.base, in.end, generation, in.kraft_version, in.voters);
      });
    }
    void operator()(raft::ProposalRejected& in) {
      // The metadata loop hears of what happened by other news: a lost leadership, or control records in the way.
      loop.print(logging::Level::debug, raft::to_text(raft::Action(in)));
    }
    void operator()(raft::KRaftVersionAnswer& in) {
      auto asked = loop.upgrades_.extract(in.token);
      if (asked.empty()) return;
      asked.mapped()(in.error == ErrorCode::NONE ? Result<void>() : Result<void>(unexpected(Error{in.error, in.message})));
    }
    void operator()(raft::OtherHistory& in) { loop.on_other_history(std::move(in)); }
    void operator()(raft::Stop& in) { loop.fail_node(in.reason); }
    void operator()(raft::Warn& in) { loop.print(logging::Level::warn, in.text); }
    void operator()(raft::ShutDownDone&) { loop.stop_by_ = loop.now().monotonic; }
  };
  std::visit(Visitor{*this, action}, action);
}

void RaftLoop::committed(Offset end) {
  committed_ = end;
  for (; !uncommitted_.empty() && uncommitted_.front().end <= end; uncommitted_.pop_front()) {
    if (core_->is_leader()) commit_latency_.record(now().monotonic, now().monotonic - uncommitted_.front().at);
  }
  log_->set_high_watermark(end.value);
  write_position(committed_file_, core_->committed_position());
  committed_untold_ = true;
  if (core_->is_leader() || standby_patience_ == Duration::zero() || now().monotonic >= next_committed_news_) tell_committed();
}

void RaftLoop::tell_committed() {
  if (!std::exchange(committed_untold_, false)) return;
  if (standby_patience_ != Duration::zero()) next_committed_news_ = now().monotonic + standby_patience_;
  tell([end = committed_](QuorumListener& listener) { listener.on_committed(end); });
  feed_reader();
}

void RaftLoop::leader_changed(const raft::LeaderChanged& action) {
  if (action.is_self) leads_since_ = now().monotonic;
  else uncommitted_.clear();
  tell_committed();
  QuorumListener::LeaderNews news{.epoch = action.epoch,
                                  .leader = action.leader,
                                  .leader_endpoint = action.leader ? core_->leader_address() : std::nullopt,
                                  .is_self = action.is_self,
                                  .epoch_end = action.epoch_end,
                                  .generation = generation_,
                                  .kraft_version = core_->kraft_version(),
                                  .voters = {}};
  for (const auto& [id, voter] : core_->voters()) news.voters.push_back(id);
  if (action.leader && !news.leader_endpoint) news.leader_endpoint = core_->voters().endpoint(*action.leader, core_config_.default_listener);
  told_leader_ = news.leader;
  told_leader_endpoint_ = news.leader_endpoint;
  if (action.is_self) {
    print(logging::Level::info, fmt::format("node {} leads the quorum in epoch {}", core_config_.id, action.epoch));
  } else if (action.leader) {
    print(logging::Level::info, fmt::format("node {} leads the quorum in epoch {}", *action.leader, action.epoch));
  } else {
    print(logging::Level::debug, fmt::format("epoch {} has no leader yet", action.epoch));
  }
  tell([news](QuorumListener& listener) { listener.on_leader(news); });
}

void RaftLoop::maybe_finish_stop() {
  if (!stopped_ || shut_down_ || failed_) return;
  const MonotonicTime time = now().monotonic;
  const bool patience_over = time >= stop_by_ + stop_patience;
  // What was written is synced first, unless the disk hangs.
  if (time < stop_by_ || (!running_.empty() && !patience_over)) return;
  shut_down_ = true;
  if (auto closed = log_->close(); !closed) print(logging::Level::error, closed.error().message);
  if (auto synced = committed_file_.sync(); !synced) print(logging::Level::warn, synced.error().message);
  for (auto& [token, caller] : std::exchange(callers_, {})) caller.reply(fail(ErrorCode::NOT_LEADER_OR_FOLLOWER, "the node is stopping"));
  std::exchange(stopped_, nullptr)();
}

void RaftLoop::fail_node(const std::string& reason) {
  if (std::exchange(failed_, true)) return;
  print(logging::Level::error, reason);
  fatal_(reason);
  if (stopped_) std::exchange(stopped_, nullptr)();
}

}  // namespace castellan::quorum
