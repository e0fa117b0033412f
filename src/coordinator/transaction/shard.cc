// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/transaction/shard.h"

#include "common/base/planted_fault.h"

namespace castellan::transaction {

namespace {

// A coordinator that has been replaced, and has not heard of it, lacks all that the producer has done since. Returns
// whether that can make `outcome` wrong in a way that ends the producer or loses its transaction.
bool needs_current_state(const Transaction& known, const Command& command, const Outcome& outcome) {
  std::optional<Producer> sender;
  if (const auto* init = std::get_if<Init>(&command)) sender = init->expected;
  if (const auto* add = std::get_if<Add>(&command)) sender = add->producer;
  if (const auto* end = std::get_if<End>(&command)) sender = end->producer;
  if (!sender || outcome.error == ErrorCode::CONCURRENT_TRANSACTIONS) return false;
  if (sender->id == known.producer.id && sender->epoch < known.producer.epoch) return false;
  return outcome.error != ErrorCode::NONE || std::holds_alternative<End>(command);
}

}  // namespace

Result<void> Shard::load(const runtime::LoadedRecord& record, WallTime) {
  TRY(auto entry, entry_of(record));
  if (entry) put(std::move(*entry));
  return {};
}

void Shard::finish_loading(Now now) {
  now_ = now;
  for (const auto& [id, transaction] : transactions_)
    if (transaction.is_prepared() && !planted(Fault::prepared_not_resumed)) send_markers(id);
  if (!planted(Fault::timeouts_not_resumed)) schedule_check(Timer::TIMEOUTS, configuration_.timeout_check_interval);
  schedule_check(Timer::EXPIRY, configuration_.expiry_check_interval);
  step(now, runtime::Tick{});
}

void Shard::step(Now now, Input input) {
  now_ = now;
  std::visit([this](auto& which) { on(which); }, input);
  while (const auto due = timers_.take_due(now.monotonic)) {
    switch (due->first) {
      case Timer::TIMEOUTS: abort_overdue(); break;
      case Timer::EXPIRY: forget_expired(); break;
      case Timer::WAITING: serve_waiting(due->second); break;
      case Timer::COMPLETION: complete(due->second); break;
    }
  }
  settle();
  if (auto append = writes_.hand_out()) actions_.emplace_back(std::move(*append));
}

void Shard::resign() {
  writes_.resign();
  settle();
  for (const auto& [id, requests] : waiting_)
    for (const Request& request : requests) actions_.emplace_back(Reply{request.token, {ErrorCode::NOT_COORDINATOR}});
}

Transaction* Shard::find(const std::string& id) {
  const auto found = transactions_.find(id);
  return found == transactions_.end() ? nullptr : &found->second;
}

const Transaction* Shard::committed(const std::string& id) const {
  uncommitted_.update(writes_, [](const Entry& entry) { return &entry.id; });
  if (const Entry* before = uncommitted_.oldest(id)) return before->transaction ? &*before->transaction : nullptr;
  const auto found = transactions_.find(id);
  return found == transactions_.end() ? nullptr : &found->second;
}

void Shard::serve(Request& request, bool may_wait) {
  const Transaction* known = find(request.id);
  Decision decision = decide(known, request.command, {now_.wall, configuration_.level, request.unused_producer_id});
  if (decision.needs_producer_id) {
    actions_.emplace_back(NeedsProducerId{std::move(request)});
    return;
  }
  if (decision.next) {
    const bool prepared = decision.next->is_prepared();
    if (decision.next->state == State::ONGOING) schedule_check(Timer::TIMEOUTS, configuration_.timeout_check_interval);
    if (std::holds_alternative<TimeOut>(request.command)) actions_.emplace_back(TimedOut{request.id});
    write({request.id, std::move(decision.next)});
    if (prepared && planted(Fault::markers_before_commit)) send_markers(request.id);
    else if (prepared) writes_.add({}, Prepared{request.id});
  } else if (may_wait && decision.outcome.error == ErrorCode::CONCURRENT_TRANSACTIONS &&
             !std::holds_alternative<Verify>(request.command)) {
    auto& waiting = waiting_[request.id];
    if (waiting.empty()) timers_.schedule({Timer::WAITING, request.id}, now_.monotonic + retry_interval);
    return waiting.push_back(std::move(request));
  } else if (known && needs_current_state(*known, request.command, decision.outcome)) {
    // Only the current coordinator can commit a record. This one changes nothing, so it has no journal.
    writes_.add({.records = {record_of({request.id, *known}, configuration_.level)}}, std::nullopt);
  }
  if (request.token == no_token) return;
  Reply reply{request.token, std::move(decision.outcome)};
  if ((planted(Fault::end_answered_early) && std::holds_alternative<End>(request.command)) ||
      (planted(Fault::add_answered_early) && std::holds_alternative<Add>(request.command))) {
    actions_.emplace_back(std::move(reply));
    return;
  }
  writes_.add({}, std::move(reply), now_.monotonic + configuration_.commit_timeout);
}

void Shard::serve_waiting(const std::string& id) {
  auto waiting = waiting_.extract(id);
  if (waiting.empty()) return;
  timers_.cancel({Timer::WAITING, id});
  for (Request& request : waiting.mapped()) serve(request, false);
}

Entry Shard::put(Entry entry) {
  const auto [place, is_new] = transactions_.try_emplace(entry.id);
  Entry before{std::move(entry.id)};
  if (!is_new) before.transaction = std::move(place->second);
  if (entry.transaction) place->second = std::move(*entry.transaction);
  else transactions_.erase(place);
  return before;
}

void Shard::write(Entry entry) {
  decltype(writes_)::Operation operation;
  operation.records.push_back(record_of(entry, configuration_.level));
  operation.journal.push_back(put(std::move(entry)));
  writes_.add(std::move(operation), std::nullopt);
}

void Shard::on(const runtime::Appended& appended) {
  auto journal = writes_.on_appended(appended);
  if (journal.empty() || planted(Fault::failed_write_kept)) return;
  for (; !journal.empty(); journal.pop_back()) {
    Entry& before = journal.back();
    // No client asks again for a completion.
    if (before.transaction && before.transaction->is_prepared() && !planted(Fault::completion_not_repeated))
      timers_.schedule({Timer::COMPLETION, before.id}, now_.monotonic + retry_interval);
    put(std::move(before));
  }
  schedule_check(Timer::TIMEOUTS, configuration_.timeout_check_interval);
}

void Shard::settle() {
  while (auto settled = writes_.take_settled(now_.monotonic)) {
    if (auto* reply = std::get_if<Reply>(&settled->outcome)) {
      if (settled->error != ErrorCode::NONE) reply->outcome = {settled->error};
      actions_.emplace_back(std::move(*reply));
    } else if (settled->error == ErrorCode::NONE) {
      send_markers(std::get<Prepared>(settled->outcome).id);
    }
  }
}

void Shard::send_markers(const std::string& id) {
  const Transaction& prepared = transactions_.at(id);
  if (prepared.partitions.empty()) return complete(id);
  actions_.emplace_back(SendMarkers{
      id, prepared.producer, {prepared.commits(), coordinator_epoch_, prepared.version}, prepared.partitions});
}

void Shard::on(const MarkersWritten& written) {
  Transaction* prepared = find(written.id);
  if (!prepared || !prepared->is_prepared()) return;
  for (const auto& partition : written.partitions) prepared->partitions.erase(partition);
  if (prepared->partitions.empty() || planted(Fault::complete_after_first_marker)) complete(written.id);
}

void Shard::complete(const std::string& id) {
  write({id, completed(transactions_.at(id), now_.wall)});
  serve_waiting(id);
}

// At multiples of the interval, so that all shards wake their loop once.
void Shard::schedule_check(Timer check, std::chrono::milliseconds interval) {
  if (timers_.contains({check, {}})) return;
  const Duration every = interval;
  timers_.schedule({check, {}}, now_.monotonic + (every - Duration(now_.monotonic.nanoseconds) % every));
}

void Shard::abort_overdue() {
  for (const auto& [id, transaction] : transactions_) {
    if (transaction.state != State::ONGOING) continue;
    schedule_check(Timer::TIMEOUTS, configuration_.timeout_check_interval);
    if (!is_overdue(transaction, now_.wall)) continue;
    Request request{.id = id, .command = TimeOut{}};
    serve(request, false);
  }
}

void Shard::forget_expired() {
  for (auto at = transactions_.begin(); at != transactions_.end();) {
    const auto& [id, transaction] = *at++;
    const int64_t age = saturating_subtract(now_.wall.milliseconds, transaction.update_timestamp);
    if (transaction.is_idle() && age >= configuration_.id_expiration.count()) write({id, std::nullopt});
  }
  schedule_check(Timer::EXPIRY, configuration_.expiry_check_interval);
}

}  // namespace castellan::transaction
