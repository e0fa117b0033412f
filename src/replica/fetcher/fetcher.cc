// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Requests to the leader. What becomes of their answers is in fetched.cc.

#include "replica/fetcher/fetcher.h"

#include <spdlog/spdlog.h>

#include <bit>

#include "common/base/planted_fault.h"
#include "metadata/image/image.h"
#include "replica/fetcher/metrics.h"
#include "replica/manager/context.h"
#include "replica/manager/partitions.h"

namespace castellan::replication {

namespace {

constexpr int max_apart = 4;
constexpr std::chrono::milliseconds retry_first{10};
constexpr std::chrono::milliseconds disk_poll_interval{20};
constexpr int64_t fenced_wait_ms = 25;

}  // namespace

Fetcher::Followed* Fetcher::followed(const TopicIdPartition& id) {
  const auto found = followed_.find(id);
  return found == followed_.end() ? nullptr : &found->second;
}

void Fetcher::add(const TopicIdPartition& id) {
  followed_[id] = {};
  apart_.erase(id);
  session_.remove(id);
  fetch_again(*partitions_.hosted(id));
}

bool Fetcher::waits_for_disk(const Partition& partition) {
  return partition.awaits_flush() || !partition.checkpoints_pending.expired();
}

void Fetcher::fetch_again(Partition& partition) {
  Followed* entry = followed(partition.id());
  if (!entry) return;
  if (waits_for_disk(partition)) return pause_for(partition.id(), *entry, disk_poll_interval);
  fresh_.insert(partition.id());
  send_soon();
}

void Fetcher::on_flushed(Partition& partition) {
  if (partition.awaits_flush() && !partition.flush.failed) return;  // another flush has begun
  // It has resigned for a flush that failed. Only a response ends that, and a session has none without news.
  if (partition.health.cannot_write && !partition.flush.failed) session_.restart();
  if (flushing_.erase(partition.id()) == 0) return;
  if (waits_for_disk(partition)) fetch_again(partition);
  send_soon();
}

void Fetcher::remove(const TopicIdPartition& id) {
  followed_.erase(id);
  if (flushing_.erase(id) > 0) send_soon();
  fresh_.erase(id);
  apart_.erase(id);
  session_.remove(id);
}

void Fetcher::on_image() {
  if (!std::exchange(waits_, false)) return;
  send_soon();
}

partition::FetchPosition Fetcher::position_of(Partition& partition) const {
  const auto& log = *partition.log();
  const auto latest = log.leader_epochs().latest();
  const auto* directory = partitions_.directories().by_path(partition.directory());
  return {.offset = log.log_end_offset(),
          .leader_epoch = partition.leader_epoch(),
          .last_fetched_epoch = latest && !planted(Fault::replica_epoch_not_told) ? latest->epoch : -1,
          .log_start_offset = partition.stored_log_start(),
          .max_bytes = static_cast<int32_t>(context_.server().values.integer("replica.fetch.max.bytes")),
          .directory = directory ? directory->id.value : Uuid{}};
}

// Many partitions get a new leader together: they are asked for together.
void Fetcher::send_soon() {
  if (stopped_ || std::exchange(send_posted_, true)) return;
  context_.loop.post([weak = weak_from_this()] {
    const auto self = weak.lock();
    if (!self) return;
    self->send_posted_ = false;
    self->send();
  });
}

void Fetcher::send() {
  if (stopped_ || waits_ || !flushing_.empty()) return;
  if (!in_flight_) send_whole();
  else if (!fresh_.empty() && apart_in_flight_ < max_apart) send_apart();
}

void Fetcher::send_whole() {
  for (const auto& id : std::exchange(fresh_, {})) {
    auto* partition = partitions_.hosted(id);
    if (partition && !partition->offline()) session_.set(id, position_of(*partition));
  }
  if (session_.empty()) return;
  wire::FetchRequest request;
  session_.fill(request);
  in_flight_ = true;
  ask(std::move(request), [this](const Result<Response>& response) {
    in_flight_ = false;
    on_session_response(response);
  });
}

void Fetcher::send_apart() {
  partition::LeaderSession once;
  for (const auto& id : std::exchange(fresh_, {})) {
    auto* partition = partitions_.hosted(id);
    if (!partition || partition->offline()) continue;
    apart_.insert(id);
    once.set(id, position_of(*partition));
  }
  if (once.empty()) return;
  wire::FetchRequest request;
  once.fill(request);
  request.session_epoch = -1;  // no session: it is asked once
  ++apart_in_flight_;
  ask(std::move(request), [this, asked = once.positions()](const Result<Response>& response) {
    --apart_in_flight_;
    for (const auto& [id, position] : asked) {
      if (apart_.erase(id) > 0) fresh_.insert(id);  // else the whole request has taken it over
    }
    if (!response) return on_no_response(response.error());
    take(*response, [&asked](const TopicIdPartition& key) {
      const auto found = asked.find(key);
      return found == asked.end() ? nullptr : &found->second;
    });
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

void Fetcher::ask(wire::FetchRequest request, std::function<void(Result<Response>)> done) {
  request.max_wait_ms = next_wait_ms();
  request.min_bytes = static_cast<int32_t>(context_.server().values.integer("replica.fetch.min.bytes"));
  leaders_.fetch(leader_, std::move(request),
                 [weak = weak_from_this(), done = std::move(done)](Result<Response> response) {
                   if (const auto self = weak.lock(); self && !self->stopped_) done(std::move(response));
                 });
}

void Fetcher::on_no_response(const Error& error) {
  if (waits_) return;
  waits_ = true;
  const auto longest = context_.server().milliseconds("replica.fetch.backoff.ms");
  const auto delay = std::min<Duration>(retry_first * (1 << std::min(failures_, 10)), longest);
  // The first time, and then ever more rarely.
  if (++failures_; std::has_single_bit(static_cast<unsigned>(failures_))) {
    context_.lines.warn(
        fmt::format("partitions cannot be copied from broker {} at present: {}", leader_, error.message));
  }
  context_.deadlines.add(context_.now().monotonic + delay, [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (!self || !std::exchange(self->waits_, false)) return;
    self->send();
  });
}

void Fetcher::on_session_response(const Result<Response>& response) {
  if (!response) {
    session_.on_no_response();
    return on_no_response(response.error());
  }
  const auto error = static_cast<ErrorCode>(response->error_code);
  if (!session_.on_answer(error, response->session_id)) {
    const bool session_only = error == ErrorCode::FETCH_SESSION_ID_NOT_FOUND ||
                              error == ErrorCode::INVALID_FETCH_SESSION_EPOCH ||
                              error == ErrorCode::FETCH_SESSION_TOPIC_ID_ERROR;
    return session_only ? send() : on_no_response({error, std::string(error_name(error))});
  }
  failures_ = 0;
  take(*response, [this](const TopicIdPartition& key) { return session_.asked(key); });
  // Those that were asked for apart go on here.
  fresh_.merge(apart_);
  apart_.clear();
  send();
}

int64_t Fetcher::lag_max() const {
  int64_t most = 0;
  for (const auto& [id, entry] : followed_) most = std::max(most, entry.lag);
  return most;
}

size_t Fetcher::failed_partitions() const {
  return static_cast<size_t>(std::ranges::count_if(
      followed_, [](const auto& entry) { return entry.second.paused && entry.second.attempts > 5; }));
}

}  // namespace castellan::replication
