// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Requests to the leader. What becomes of their responses is in fetched.cc.

#include "replica/fetcher/fetcher.h"

#include <spdlog/spdlog.h>

#include <bit>

#include "common/base/backoff.h"
#include "common/base/planted_fault.h"
#include "metadata/image/image.h"
#include "replica/fetcher/metrics.h"
#include "replica/manager/context.h"
#include "replica/manager/lifecycle/resignations.h"
#include "replica/manager/replica_manager.h"

namespace castellan::fetcher {

namespace {

constexpr int max_apart = 4;
constexpr int32_t last_apart_wait_ms = 10;  // so that a partition whose flush has ended can soon say so
// Leaving the session and joining it again costs more than a fast flush.
constexpr std::chrono::milliseconds max_wait_for_flushes{20};
// The other partitions of its directory would wait for the same journal, so leaving helps only if that hangs.
constexpr std::chrono::milliseconds max_wait_for_journal{200};
constexpr std::chrono::milliseconds retry_first{10};
constexpr std::chrono::milliseconds disk_poll_interval{20};
constexpr int64_t fenced_wait_ms = 25;

}  // namespace

Fetcher::Fetcher(store::Context& context, store::ReplicaManager& partitions, LeaderClient& leaders, Metrics& metrics,
                 Throttle& throttle, const FetchReactors& reactors, NodeId leader)
    : context_(context),
      partitions_(partitions),
      leaders_(leaders),
      metrics_(metrics),
      throttle_(throttle),
      reactors_(reactors),
      leader_(leader),
      completions_(context.loop, context.workers) {}

Fetcher::Followed* Fetcher::followed(const TopicIdPartition& id) {
  const auto found = followed_.find(id);
  return found == followed_.end() ? nullptr : &found->second;
}

void Fetcher::add(const TopicIdPartition& id) {
  followed_[id] = {};
  stop_asking(id);
  Partition& partition = *partitions_.hosted(id);
  force_response_if_unhealthy(partition);  // the leader's session may still have it from an earlier epoch
  // After a restart or a change of the leader, the first fetch of a new replica may already end its reassignment.
  if (partition.is_being_added(context_.node_id) && partition.flushed_end() < partition.log()->log_end_offset())
    partitions_.flusher().require_flush(partition);
  fetch_again(partition);
}

// Only a response shows the replica that it has caught up, and a session has none for a partition without news.
void Fetcher::force_response_if_unhealthy(const Partition& partition) {
  if (!partition.replica().is_healthy()) session_.restart();
}

bool Fetcher::waits_for_disk(const Partition& partition) {
  return partition.awaits_disk() || partition.replica().awaits_checkpoints();
}

Duration Fetcher::divergence_backoff(const Partition& partition) const {
  const auto last = divergences_.find(partition.id());
  if (last == divergences_.end() || last->second.leader_epoch != partition.leader_epoch()) return {};
  return std::max<Duration>(last->second.backoff_end - context_.now().monotonic, {});
}

void Fetcher::fetch_again(Partition& partition) {
  Followed* entry = followed(partition.id());
  if (!entry) return;
  if (waits_for_disk(partition)) return pause_for(partition.id(), *entry, disk_poll_interval);
  if (const Duration backoff = divergence_backoff(partition); backoff > Duration{})
    return pause_for(partition.id(), *entry, backoff);
  fresh_.insert(partition.id());
  send_soon();
}

void Fetcher::on_flushed(Partition& partition) {
  if (partition.awaits_disk() && !partition.has_flush_failed()) return;  // another flush has begun
  if (!partition.has_flush_failed()) force_response_if_unhealthy(partition);
  if (Followed* entry = followed(partition.id()); entry && std::exchange(entry->is_left_out, false))
    return resume(partition.id());
  if (flushing_.erase(partition.id()) == 0) return;
  if (waits_for_disk(partition)) fetch_again(partition);
  send_soon();
}

void Fetcher::remove(const TopicIdPartition& id) {
  followed_.erase(id);
  if (flushing_.erase(id) > 0) send_soon();
  stop_asking(id);
}

void Fetcher::stop_asking(const TopicIdPartition& id) {
  fresh_.erase(id);
  apart_.erase(id);
  session_.remove(id);
  if (auto* partition = partitions_.hosted(id); partition && partition->fetch_permit().fetcher == this)
    partition->set_fetch_permit({});
}

// A partition that the request does not name keeps its position in the session, and so its permit.
void Fetcher::permit_early_appends(const wire::FetchRequest& request) {
  for (const auto& topic : request.topics) {
    for (const auto& asked : topic.partitions) {
      auto* partition = partitions_.hosted({TopicId{topic.topic_id}, asked.partition});
      if (!partition) continue;
      partition->set_fetch_permit({.fetcher = this,
                                   .log_number = partition->log_id().number,
                                   .offset = asked.fetch_offset,
                                   .leader_epoch = asked.current_leader_epoch,
                                   .last_fetched_epoch = asked.last_fetched_epoch});
    }
  }
}

void Fetcher::on_image() {
  std::erase_if(divergences_, [this](const auto& entry) {
    const auto* partition = partitions_.hosted(entry.first);
    return !partition || partition->leader_epoch() != entry.second.leader_epoch;
  });
  if (!std::exchange(waits_, false)) return;
  send_soon();
}

int32_t Fetcher::last_fetched_epoch(const Partition& partition) {
  const auto latest = partition.log()->leader_epochs().latest();
  return latest && !planted(Fault::replica_epoch_not_told) ? latest->epoch : -1;
}

partition::FetchPosition Fetcher::position_of(Partition& partition) const {
  const auto& log = *partition.log();
  const auto* directory = partitions_.directories().by_path(partition.directory());
  return {.offset = log.log_end_offset(),
          .leader_epoch = partition.leader_epoch(),
          .last_fetched_epoch = last_fetched_epoch(partition),
          .log_start_offset = partition.stored_log_start(),
          .max_bytes = static_cast<int32_t>(context_.server().values.integer("replica.fetch.max.bytes")),
          .directory = directory ? directory->id.value : Uuid{}};
}

// Many partitions get a new leader together: they are asked for together.
void Fetcher::send_soon() {
  if (std::exchange(send_posted_, true)) return;
  completions_.post([this] {
    send_posted_ = false;
    send();
  });
}

void Fetcher::send() {
  if (completions_.is_stopped() || waits_) return;
  if (!flushing_.empty()) return limit_wait_for_flushes();
  if (const auto timer = std::exchange(flush_timer_, std::nullopt)) context_.deadlines.cancel(*timer);
  waits_for_disk_since_.reset();
  if (!in_flight_) send_whole();
  else if (!fresh_.empty() && apart_in_flight_ < max_apart) send_apart();
}

void Fetcher::limit_wait_for_flushes() {
  if (flush_timer_ || followed_.size() == flushing_.size()) return;
  if (!waits_for_disk_since_) waits_for_disk_since_ = context_.now().monotonic;
  const auto leave_out = [this] {
    flush_timer_.reset();
    const bool has_journal_hung = context_.now().monotonic >= *waits_for_disk_since_ + max_wait_for_journal;
    for (const TopicIdPartition& id : std::set(flushing_)) {
      if (!has_journal_hung && partitions_.hosted(id)->awaits_only_journal()) continue;
      flushing_.erase(id);
      Followed& entry = *followed(id);
      entry.is_left_out = true;
      pause_for(id, entry, disk_poll_interval);
    }
    send();
  };
  flush_timer_ = context_.deadlines.add(context_.now().monotonic + max_wait_for_flushes, completions_.bind(leave_out));
}

void Fetcher::send_whole() {
  for (const auto& id : std::exchange(fresh_, {})) {
    auto* partition = partitions_.hosted(id);
    if (!partition || partition->offline()) continue;
    if (partition->awaits_disk()) fetch_again(*partition);
    else session_.set(id, position_of(*partition));
  }
  if (session_.empty()) return;
  wire::FetchRequest request;
  session_.fill(request);
  in_flight_ = true;
  if (reactors_.balancer) {
    permit_early_appends(request);
    reactors_.balancer->place(placement_, context_.clock.monotonic());
  }
  ask(std::move(request), placement_.reactor, [this](const Result<Response>& response, const EarlyAppends& early) {
    in_flight_ = false;
    on_session_response(response, early);
  });
}

void Fetcher::send_apart() {
  partition::LeaderSession once;
  for (const auto& id : std::exchange(fresh_, {})) {
    auto* partition = partitions_.hosted(id);
    if (!partition || partition->offline()) continue;
    if (partition->awaits_disk()) {  // Another reactor has appended to it.
      fetch_again(*partition);
      continue;
    }
    apart_.insert(id);
    once.set(id, position_of(*partition));
  }
  if (once.empty()) return;
  wire::FetchRequest request;
  once.fill(request);
  request.session_epoch = -1;  // no session: it is asked once
  ++apart_in_flight_;
  ask(std::move(request), 0,
      [this, once = std::move(once)](const Result<Response>& response, const EarlyAppends& none) {
        --apart_in_flight_;
        for (const auto& id : once.keys()) {
          if (apart_.erase(id) > 0) fresh_.insert(id);  // else the whole request has taken it over
        }
        if (!response) return on_no_response(response.error());
        take(*response, [&once](const TopicIdPartition& key) { return once.position(key); }, none);
        send();
      });
}

// A leader lets a follower into the ISR when a fetch arrives, and no fenced one: a long wait would keep this broker out
// of idle partitions for that long. The wait grows by steps, since the leader may learn of the unfencing later.
int32_t Fetcher::next_wait_ms() {
  const auto* own = context_.image().cluster.broker(context_.node_id);
  const int64_t wanted = !own || own->fenced ? fenced_wait_ms : std::max(2 * last_wait_ms_, fenced_wait_ms);
  last_wait_ms_ = std::min(wanted, context_.server().values.integer("replica.fetch.wait.max.ms"));
  return static_cast<int32_t>(last_wait_ms_);
}

void Fetcher::ask(wire::FetchRequest request, size_t reactor, OnResponse done) {
  request.max_wait_ms = next_wait_ms();
  if (request.session_epoch == -1 && apart_in_flight_ == max_apart)
    request.max_wait_ms = std::min(request.max_wait_ms, last_apart_wait_ms);
  request.min_bytes = static_cast<int32_t>(context_.server().values.integer("replica.fetch.min.bytes"));
  struct Arrival {
    EarlyAppends early;
    Duration work{};
  };
  const auto arrival = std::make_shared<Arrival>();
  auto on_response =
      completions_.bind([this, arrival, reactor, done = std::move(done)](const Result<Response>& response) {
        const MonotonicTime begun = context_.clock.monotonic();
        metrics_.bytes_in.add(static_cast<uint64_t>(arrival->early.bytes));
        done(response, arrival->early);
        // Twice: receiving a response takes about as long as appending it.
        placement_.work += 2 * (reactor == 0 ? context_.clock.monotonic() - begun : arrival->work);
      });
  if (reactor == 0) return leaders_.fetch(leader_, std::move(request), std::move(on_response));
  const FetchReactor& other = reactors_.all[reactor];
  auto on_arrival = [&access = *other.partitions, &partitions = partitions_, fetcher = static_cast<const void*>(this),
                     arrival](const Response& response) {
    const MonotonicTime begun = access.context().clock.monotonic();
    arrival->early = append_early(access, partitions, fetcher, response);
    arrival->work = access.context().clock.monotonic() - begun;
  };
  leaders_.fetch_by(*other.brokers, leader_, std::move(request), std::move(on_arrival), std::move(on_response));
}

void Fetcher::on_no_response(const Error& error) {
  if (waits_) return;
  waits_ = true;
  const auto longest = context_.server().milliseconds("replica.fetch.backoff.ms");
  const auto delay = exponential_backoff(std::min(failures_, 10), retry_first, longest);
  // The first time, and then ever more rarely.
  if (++failures_; std::has_single_bit(static_cast<unsigned>(failures_))) {
    context_.lines.warn(
        fmt::format("partitions cannot be copied from broker {} at present: {}", leader_, error.message));
  }
  const auto retry = [this] {
    if (std::exchange(waits_, false)) send();
  };
  context_.deadlines.add(context_.now().monotonic + delay, completions_.bind(retry));
}

void Fetcher::on_session_response(const Result<Response>& response, const EarlyAppends& early) {
  if (!response) {
    session_.on_no_response();
    return on_no_response(response.error());
  }
  const auto error = static_cast<ErrorCode>(response->error_code);
  if (!session_.on_response(error, response->session_id)) {
    const bool session_only = error == ErrorCode::FETCH_SESSION_ID_NOT_FOUND ||
                              error == ErrorCode::INVALID_FETCH_SESSION_EPOCH ||
                              error == ErrorCode::FETCH_SESSION_TOPIC_ID_ERROR;
    return session_only ? send() : on_no_response({error, std::string(error_name(error))});
  }
  failures_ = 0;
  partitions_.resignations().on_leader_response(leader_);
  take(*response, [this](const TopicIdPartition& key) { return session_.asked(key); }, early);
  // Those that were asked for apart go on here.
  fresh_.merge(apart_);
  apart_.clear();
  send();
}

int64_t Fetcher::lag_max() const {
  int64_t largest = 0;
  for (const auto& [id, entry] : followed_) largest = std::max(largest, entry.lag);
  return largest;
}

size_t Fetcher::failed_partitions() const {
  return static_cast<size_t>(std::ranges::count_if(
      followed_, [](const auto& entry) { return entry.second.paused && entry.second.attempts > 5; }));
}

}  // namespace castellan::fetcher
