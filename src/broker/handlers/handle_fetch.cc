// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Fetch: answers with what is there, or waits until there is enough, something is wrong, or the
// client's time is over.

#include "broker/charge.h"
#include "broker/fetch/fetch.h"
#include "broker/fetch/fetch_memory.h"
#include "broker/handlers/handlers.h"
#include "broker/fetch/idle_partitions.h"
#include "broker/metadata_view.h"
#include "broker/observability/metrics.h"
#include "broker/processor.h"
#include "broker/fetch/shared_fetch_sessions.h"
#include "common/base/planted_fault.h"
#include "replica/fetcher/replication.h"
#include "replica/manager/partitions/cold_reads.h"
#include "replica/manager/replica_manager.h"
#include "protocol/wire/messages/fetch_request.h"

namespace castellan::broker {

namespace {

// After the first, a fetch responds with the records that are in memory. After the second, even a fetch that has no other
// partition or no wait may respond with none.
constexpr std::chrono::milliseconds cold_patience{50};
constexpr std::chrono::seconds cold_timeout{2};

std::vector<NodeId> leaders_in(const wire::FetchResponse& response) {
  std::vector<NodeId> leaders;
  for (const auto& topic : response.responses)
    for (const auto& partition : topic.partitions)
      if (const int32_t leader = partition.current_leader.leader_id; leader >= 0) leaders.push_back(NodeId{leader});
  return leaders;
}

class WaitingFetch : public store::Waiting {
 public:
  WaitingFetch(Processor& processor, RequestPtr request, partition::FetchContext&& context, IdlePartitions* idle, std::vector<FetchTarget>&& targets, const FetchLimits& limits, int64_t min_bytes)
      : Waiting(processor.context().loop, limits.replica_id >= 0 ? store::Sees::log_end : store::Sees::committed, Checked::behind_input),
        processor_(processor), request_(std::move(request)), context_(std::move(context)), idle_(idle), targets_(std::move(targets)), limits_(limits), min_bytes_(min_bytes) {
    limits_.memory = &memory_;
  }

  bool try_complete() override {
    const bool is_complete = look_for_records();
    if (!is_complete) memory_.wait(used_bytes());
    return is_complete;
  }

  bool look_for_records() {
    if (answered_) return true;
    if (!just_located_) processor_.refresh();
    add_changed();
    if (warming_ || (limits_.has_waited && still_too_little(take_changed_targets()))) return false;
    auto result = read();
    if (!result) return false;
    if (disk_timer_ && result->bytes == 0 && !result->at_once && (limits_.compares || partition_count() == 1)) return false;
    if (!expired_ && result->bytes < min_bytes_ && !result->at_once && partition_count() > 0) {
      remember_sizes(*result);
      if (result->bytes == 0 && !result->throttled) nothing_new_ = std::move(result);
      return false;
    }
    finish(std::move(*result));
    return true;
  }
  // An answer that is just being read from disk comes when it is there.
  void expire() override {
    expired_ = true;
    processor_.refresh();
    if (!nothing_new_ || lacks_rights()) return void(try_complete());
    if (idle_) locate(processor_, targets_);
    finish(std::move(*nothing_new_));
  }

  // Right after the first look.
  void wait_for_all() {
    limits_.has_waited = true;
    processor_.partitions().between_locks();
    for (size_t i = 0; i < targets_.size(); ++i) {
      if (targets_[i].partition) watch(targets_[i].partition.waiting(), i, targets_[i].changes_seen);
    }
    if (!idle_) return;
    watch(idle_->waiting, idle_tag);
    if (idle_->has_changed() && !planted(Fault::waiter_registered_late)) look_later();
  }

 private:
  static constexpr size_t idle_tag = SIZE_MAX;

  // The frame also stands for the strings that were decoded from it.
  size_t used_bytes() const {
    constexpr size_t watch_bytes = 64;
    constexpr size_t partition_bytes = sizeof(FetchTarget) + sizeof(partition::FetchPartition) + sizeof(wire::FetchResponse::PartitionData) + watch_bytes;
    return 2 * request_->body().size() + targets_.size() * partition_bytes;
  }

  size_t partition_count() const { return targets_.size() + context_.idle_partitions; }

  // Idle partitions of the session that have changed become targets.
  void add_changed() {
    if (!idle_ || !limits_.has_waited || !idle_->has_changed()) return;
    processor_.broker().fetch_sessions()->add_changed(context_);
    const size_t first = targets_.size();
    add_targets(processor_, context_, targets_);
    for (size_t i = first; i < targets_.size(); ++i) {
      if (targets_[i].partition && !expired_) watch(targets_[i].partition.waiting(), i);
    }
  }

  std::vector<size_t> take_changed_targets() {
    std::vector<size_t> changed = take_changed();
    std::erase(changed, idle_tag);
    for (const size_t i : changed) targets_[i].is_at_end = false;
    return changed;
  }

  void remember_sizes(const FetchResult& result) {
    // With few partitions, reading all of them is cheaper than reading the changed ones twice.
    constexpr size_t few_partitions = 16;
    if (targets_.size() <= few_partitions || result.throttled) return;
    sizes_.reserve(targets_.size());
    for (const auto& data : result.partitions) sizes_.push_back(static_cast<int64_t>(data.records.size()));
    total_size_ = result.bytes;
  }

  // Reads only the partitions that have changed, so that the cost of a change does not grow with the size of the fetch.
  bool still_too_little(std::vector<size_t> changed) {
    if (sizes_.empty() || expired_) return false;
    for (; sizes_.size() < targets_.size(); sizes_.push_back(0)) changed.push_back(sizes_.size());
    if (nothing_new_) nothing_new_->partitions.resize(targets_.size());
    for (const size_t i : changed) {
      std::vector<FetchTarget> one{targets_[i]};
      locate(processor_, one);
      FetchResult result = read_targets(processor_, one, limits_);
      total_size_ += result.bytes - std::exchange(sizes_[i], result.bytes);
      if (result.at_once || result.throttled || !result.cold.empty() || total_size_ >= min_bytes_) return false;
      if (result.bytes > 0) nothing_new_.reset();
      if (nothing_new_) nothing_new_->partitions[i] = std::move(result.partitions.front());
    }
    return true;
  }

  bool lacks_rights() {
    if (!processor_.has_authorizer()) return false;
    check_rights(processor_.rights(*request_), limits_, targets_);
    return std::ranges::any_of(targets_, &FetchTarget::denied);
  }

  // Nothing when something is cold: a reader reads it, and then it is tried again.
  std::optional<FetchResult> read() {
    std::vector<wire::FetchResponse::PartitionData> earlier;
    if (nothing_new_) earlier = std::move(nothing_new_->partitions);
    nothing_new_.reset();
    sizes_.clear();
    if (!std::exchange(just_located_, false)) locate(processor_, targets_);
    if (processor_.has_authorizer()) check_rights(processor_.rights(*request_), limits_, targets_);
    auto result = read_targets(processor_, targets_, limits_, std::move(earlier));
    if (!result.cold.empty() && last_missed_.again(result.cold.front())) {
      FetchLimits waiting = limits_;
      waiting.may_block = true;
      result = read_targets(processor_, targets_, waiting);
    }
    if (result.cold.empty()) return result;
    warming_ = true;
    wait_for_disk(cold_patience);
    store::warm_then(processor_.context(), std::move(result.cold), [weak = weak_from_this()] {
      if (const auto self = std::static_pointer_cast<WaitingFetch>(weak.lock())) self->on_disk_read();
    });
    return std::nullopt;
  }

  // A slow disk must not hold up the other partitions of the fetch, nor the response for ever. This timer keeps the request alive.
  void wait_for_disk(Duration time) {
    disk_timer_ = processor_.context().deadlines.add(processor_.now().monotonic + time, [self = std::static_pointer_cast<WaitingFetch>(shared_from_this())] {
      self->disk_timer_.reset();
      if (self->answered_) return;
      // A replica that compares logs would take an empty response for a gap. It has a timeout of its own.
      if (self->limits_.compares && self->limits_.replica_id >= 0) return self->wait_for_disk(cold_timeout);
      if (!std::exchange(self->limits_.skips_cold, true)) self->wait_for_disk(cold_timeout);
      self->on_warm();
    });
  }

  void on_disk_read() {
    if (const auto timer = std::exchange(disk_timer_, std::nullopt)) processor_.context().deadlines.cancel(*timer);
    limits_.skips_cold = false;
    sizes_.clear();
    if (!answered_) on_warm();
  }

  void on_warm() {
    warming_ = false;
    if (expired_) try_complete();
    else look();
  }

  // Beyond a quota the answer has no partitions, and the session does not take them for told.
  bool held_back(const FetchResult& result) {
    constexpr size_t answer_bytes = 17, partition_bytes = 37;  // about, around the records
    size_t bytes = answer_bytes;
    for (const auto& data : result.partitions)
      if (data.records.size() > 0 || context_.kind != partition::FetchContext::Kind::INCREMENTAL) bytes += partition_bytes + data.records.size();
    const Duration wait = request_->charge->settle_fetch(bytes);
    if (wait == Duration::zero()) return false;
    const auto outcome = processor_.broker().fetch_sessions()->throttled(context_);
    reply(*request_, wire::FetchResponse{.throttle_time_ms = throttle(*request_, wait), .error_code = static_cast<int16_t>(outcome.error), .session_id = outcome.session_id});
    return true;
  }

  void finish(FetchResult&& result) {
    answered_ = true;
    memory_.begin_response();
    if (request_->charge && held_back(result)) return;
    Broker& broker = processor_.broker();
    broker.metrics().count_fetched(targets_, result, limits_.replica_id >= 0);
    if (limits_.replica_id >= 0) broker.replication().metrics().bytes_out.add(static_cast<uint64_t>(result.bytes));
    if (limits_.replica_id >= 0) count_for_follower(result);
    std::vector<partition::FetchResult> told;
    told.reserve(result.partitions.size());
    for (const auto& data : result.partitions) {
      told.push_back({.error = static_cast<ErrorCode>(data.error_code),
                      .high_watermark = data.high_watermark,
                      .log_start_offset = data.log_start_offset,
                      .has_records = data.records.size() > 0,
                      .has_preferred_replica = data.preferred_read_replica >= 0,
                      .has_diverging_epoch = data.diverging_epoch.epoch >= 0});
    }
    auto watches = idle_ ? idle_->watch(processor_, context_, targets_, limits_, told) : partition::IdleWatches{};
    const auto outcome = broker.fetch_sessions()->finish(processor_.context().clock.monotonic(), context_, told, std::move(watches));
    if (context_.kind == partition::FetchContext::Kind::NEW_SESSION && outcome.session_id == 0 && broker.fetch_sessions()->has_free_slot())
      request_->report_limit("session_memory", "The client reads without a fetch session. Raise castellan.fetch.session.cache.max.bytes.");
    wire::FetchResponse response;
    response.error_code = static_cast<int16_t>(outcome.error);
    response.session_id = outcome.session_id;
    for (size_t i = 0; outcome.error == ErrorCode::NONE && i < targets_.size(); ++i) {
      if (!outcome.include[i]) continue;
      const auto& key = context_.partitions[i].key;
      if (response.responses.empty() || response.responses.back().topic != key.topic || response.responses.back().topic_id != key.topic_id) {
        auto& topic = response.responses.emplace_back();
        topic.topic = key.topic;
        topic.topic_id = key.topic_id;
        topic.partitions.reserve(std::min(targets_.size() - i, partition::usual_changes));
      }
      response.responses.back().partitions.push_back(std::move(result.partitions[i]));
    }
    // The client has just talked to this node: it needs no address of it.
    if (limits_.version >= 16) name_leaders(MetadataView{processor_.image(), request_->listener()}, leaders_in(response), processor_.broker().node_id(), response.node_endpoints);
    reply(*request_, response);
  }

  // Only what leaves counts against the quota of throttled replicas, not each look at it.
  void count_for_follower(const FetchResult& result) {
    for (size_t i = 0; i < targets_.size(); ++i) {
      if (result.partitions[i].records.size() == 0 || !targets_[i].is_throttled) continue;
      processor_.broker().replication().count_for_follower(*processor_.partitions().lock(targets_[i].partition), static_cast<int64_t>(result.partitions[i].records.size()));
    }
  }

  Processor& processor_;
  RequestPtr request_;
  FetchMemory memory_{request_->memory()};
  partition::FetchContext context_;
  IdlePartitions* idle_;  // the context owns it; null without a session
  std::vector<FetchTarget> targets_;
  FetchLimits limits_;
  int64_t min_bytes_;
  bool just_located_ = true;
  // What the last look found, when that was no records. Whatever moves brings a new look, so this is the answer when the
  // time is over: an idle follower's partitions are read once for each fetch, not twice.
  std::optional<FetchResult> nothing_new_;
  std::vector<int64_t> sizes_;  // bytes that each target had when it was last read; empty: all must be read
  int64_t total_size_ = 0;
  bool warming_ = false;
  std::optional<Deadlines::Id> disk_timer_;
  bool answered_ = false;
  store::LastMissed last_missed_;
  bool expired_ = false;
};

}  // namespace

void handle_fetch(Processor& processor, RequestPtr request, wire::FetchRequest& body) {
  Broker& broker = processor.broker();
  const int16_t version = request->version();
  const auto refuse = [&](ErrorCode error) {
    wire::FetchResponse response;
    response.error_code = static_cast<int16_t>(error);
    reply(*request, response);
  };
  if (body.isolation_level < 0 || body.isolation_level > 1) return refuse(ErrorCode::INVALID_REQUEST);
  const MonotonicTime now = processor.context().clock.monotonic();
  auto context = broker.fetch_sessions()->open(now, version, body);
  // Who only says so gets nothing of a follower's: no place among the sessions, no say in the high watermark, no exemption.
  context.is_follower = context.is_follower && processor.rights(*request).has(AclOperation::CLUSTER_ACTION);
  if (context.is_follower) exempt_from_quotas(*request);
  if (context.error != ErrorCode::NONE) return refuse(context.error);
  FetchLimits limits;
  limits.version = version;
  limits.replica_id = version >= 15 ? body.replica_state.replica_id : body.replica_id;
  limits.max_wait = std::chrono::milliseconds(body.max_wait_ms);
  limits.compares = body.max_wait_ms == 0 && body.session_epoch == -1;
  limits.replica_epoch = version >= 15 ? body.replica_state.replica_epoch : -1;
  if (limits.replica_id < 0 && processor.context().static_server().selects_replicas_by_rack()) {
    limits.rack = body.rack_id;
    limits.listener = request->listener();
  }
  limits.continues_session = context.kind == partition::FetchContext::Kind::INCREMENTAL;
  limits.read_committed = body.isolation_level == 1;
  limits.max_bytes = std::clamp<int64_t>(body.max_bytes, 0, processor.fetch_max_bytes());
  if (request->charge) limits.max_bytes = std::min(limits.max_bytes, request->charge->bytes_at_once());
  IdlePartitions* idle = IdlePartitions::begin_request(processor, *request, context, limits);
  std::vector<FetchTarget> targets;
  add_targets(processor, context, targets);
  broker.metrics().count_fetch(targets);
  if (context.is_follower) note_follower(processor, targets, limits);
  // Who asks for more than an answer may hold is not kept waiting for it.
  const int64_t min_bytes = std::min<int64_t>(body.min_bytes, limits.max_bytes);
  auto waiting = std::make_shared<WaitingFetch>(processor, std::move(request), std::move(context), idle, std::move(targets), limits, min_bytes);
  waiting->look();
  if (waiting->done()) return;
  if (body.max_wait_ms <= 0) return waiting->expire();
  waiting->wait_for_all();
  waiting->start(processor.context().deadlines, now + limits.max_wait);
}

}  // namespace castellan::broker
