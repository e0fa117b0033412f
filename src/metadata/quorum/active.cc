// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The metadata loop while this node leads: requests become proposals, commits become answers.

#include <algorithm>

#include "common/base/planted_fault.h"
#include "common/config/log_word.h"
#include "common/logging/audit.h"
#include "metadata/controller/change_notes.h"
#include "metadata/image/metadata_record.h"
#include "metadata/quorum/authors.h"
#include "metadata/quorum/metadata_loop.h"
#include "protocol/record/builder.h"
#include "protocol/wire/api.h"
#include "protocol/wire/codec.h"
#include "protocol/wire/messages/broker_heartbeat_request.h"

namespace castellan::quorum {
namespace {

// From here on what is decided goes into another batch.
constexpr size_t burst_bytes_max = 256 << 10;
// Small enough that followers apply one batch while the next is on its way.
constexpr size_t transaction_batch_bytes_max = 1 << 20;
constexpr std::chrono::milliseconds postponed_retry_interval{50};
// The author is added to records that have been found to fit into a batch. The batch's overhead has room for it.
constexpr size_t author_bytes_max = 4 << 10;

}  // namespace

void MetadataLoop::maybe_activate() {
  if (!controller_ || !leading_ || active() || failed_ || stopping_) return;
  if (planted(Fault::claims_before_replay)) next_ = std::max(next_, leading_->epoch_end);
  if (next_ < leading_->epoch_end || !supports_migration_state()) return;
  steps_.clear();
  controller_->claim(committed_replay_->tip(), now().monotonic);
  broker_watch_.claim(now().monotonic);
  if (!write_first_records()) return;
  register_controller();
  change_view([&](QuorumView& view) { view.active = true; });
  print_controller_(logging::Level::info, fmt::format("controller {} is active in epoch {}", config_->node_id, leading_->epoch));
}

bool MetadataLoop::write_first_records() {
  if (tip().stable().empty() && !std::ranges::all_of(bootstrap_records_, [this](const auto& record) { return supports(record); })) return false;
  auto records = controller_->activate(controller_->context(tip().stable(), now(), tip_end()), tip().in_transaction(), bootstrap_records_);
  if (!records) {
    fail_node(records.error().message);
    return false;
  }
  if (tip().in_transaction()) print_controller_(logging::Level::warn, fmt::format("the metadata transaction that began at offset {} was not finished, and is aborted", tip().transaction_start()));
  writing_first_records_ = true;
  append(std::move(*records), nullptr);
  writing_first_records_ = false;
  return true;
}

void MetadataLoop::renounce() {
  leading_.reset();
  open_.reset();
  proposal_.reset();
  if (!active()) return;
  controller_->renounce();
  broker_watch_.renounce();
  serve_balancer();
  // Some of it may yet be committed, by this node or another: who asked must look.
  for (Step& step : std::exchange(steps_, {})) {
    for (const WorkPtr& work : step.works) planted(Fault::answer_on_lost_leadership) ? answer(work) : refuse(work);
  }
  refuse_sliced();
  for (const WorkPtr& work : std::exchange(postponed_, {})) refuse(work);
  for (const Parked& parked : std::exchange(parked_, {})) answer(parked.work);
  change_view([](QuorumView& view) { view.active = false; });
}

void MetadataLoop::post_request(MetadataRequest request, MetadataNode::Reply reply) {
  auto work = std::make_shared<Work>();
  work->request = std::move(request);
  work->reply = std::move(reply);
  work->received = surroundings_.clock.monotonic();
  note_contact(work->request);
  surroundings_.metadata.post([this, work] {
    take_contacts();
    const auto api = static_cast<wire::ApiKey>(work->request.api_key);
    const wire::ApiInfo* info = wire::find_api(api);
    if (!info || !info->valid.contains(work->request.api_version)) {
      return work->reply(fail(ErrorCode::UNSUPPORTED_VERSION, "API {} version {}", work->request.api_key, work->request.api_version));
    }
    if (!controller_) return refuse(work);
    auto message = info->request->create();
    wire::Reader reader(work->request.body);
    if (auto decoded = wire::decode_message(*info->request, message.get(), work->request.api_version, reader); !decoded) {
      return work->reply(unexpected(decoded.error()));
    }
    work->decoded = {.api = api, .version = work->request.api_version, .message = std::move(message)};
    if (!active() && !controller_->handles_on_standby(work->decoded)) return refuse(work);
    decide(work);
  });
}

void MetadataLoop::decide(WorkPtr work) {
  const MonotonicTime begun = now().monotonic;
  const image::Replay& base = planted(Fault::decides_on_committed_image) ? *committed_replay_ : tip();
  auto context = context_at(base);
  if (!work->request.principal.empty()) context.principal = work->request.principal;
  context.from_this_process = work->request.principal.empty();
  context.client_id = work->request.client_id;
  context.forwarded = work->request.forwarded;
  context.by_token = work->request.by_token;
  context.postponed_for = begun - work->received;
  const auto in_force = authorizer();
  const auto rights = security::Rights(in_force.get(), work->request.principal, work->request.client_host).for_api(wire::find_api(work->decoded.api)->name);
  const controller::Access access = [&](auto operation, auto type, auto name) { return rights.allow(operation, {type, name}); };
  const controller::Access quiet_access = [&](auto operation, auto type, auto name) { return rights.has(operation, {type, name}); };
  context.access = &access;
  context.quiet_access = &quiet_access;
  // kraft.version lives in the quorum's own records, so the quorum is asked once everything else is found right; then this is decided again.
  std::optional<std::pair<int16_t, bool>> wanted;
  const std::function<Result<void>(int16_t, bool)> change_kraft_version = [&](int16_t level, bool validate_only) -> Result<void> {
    if (work->kraft_upgrade) return *work->kraft_upgrade;
    wanted = {level, validate_only};
    return {};
  };
  context.change_kraft_version = &change_kraft_version;
  // The quorum also knows which controllers have left. A refusal for one of them is decided again when it has told.
  bool needs_fetchers = false;
  const std::function<bool(NodeId)> is_fetching = [&](NodeId node) {
    needs_fetchers = !work->fetchers;
    return needs_fetchers || work->fetchers->may_include(node);
  };
  context.is_fetching = &is_fetching;
  auto result = controller_->handle(work->decoded, context);
  if (needs_fetchers) return ask_quorum_for_fetchers(std::move(work));
  if (result.is_postponed) return postpone(std::move(work));
  // A heartbeat may bring the report or the confirmation that a postponed request waits for.
  if (work->decoded.api == wire::ApiKey::BROKER_HEARTBEAT && !postponed_.empty()) retry_postponed_ = begun;
  if (metrics_ && work->received != MonotonicTime{}) metrics_->decided(work->request.api_key, begun - work->received, now().monotonic - begun);
  if (wanted && (wanted->second || !result.records.empty())) return ask_quorum_to_upgrade(std::move(work), wanted->first, wanted->second);
  log_decision(*work, base.tip(), result);
  note_registration(work->decoded, result.reply);
  if (result.reply.info || !result.rest) set_answer(*work, result.reply);
  // This node's broker may need seconds to apply a large change, and the leases of the others must not wait for it.
  work->waits_for_readers = work->decoded.api != wire::ApiKey::BROKER_HEARTBEAT || !result.records.empty();
  if (!work->waits_for_readers && !result.rest && overtakes_slices(*work)) return answer(work);
  append(std::move(result), std::move(work));
  schedule_slice();
}

controller::Context MetadataLoop::context_at(const image::Replay& replay) {
  auto context = controller_->context(replay.tip(), now(), tip_end());
  context.voters = voters_;
  context.kraft_version = kraft_version_;
  return context;
}

void MetadataLoop::set_answer(Work& work, const controller::Reply& reply) {
  if (!reply.info) {
    work.answer = fail(ErrorCode::UNKNOWN_SERVER_ERROR, "API {} has no answer", work.request.api_key);
    return;
  }
  wire::Writer writer;
  auto encoded = wire::encode_message(*reply.info, reply.message.get(), work.request.api_version, writer);
  work.answer = encoded ? Result<Bytes>(writer.take_bytes()) : unexpected(encoded.error());
}

void MetadataLoop::postpone(WorkPtr work) {
  work->fetchers.reset();
  postponed_.push_back(std::move(work));
  retry_postponed_ = std::min(retry_postponed_, now().monotonic + postponed_retry_interval);
}

void MetadataLoop::decide_postponed() {
  retry_postponed_ = MonotonicTime::never();
  for (WorkPtr& work : std::exchange(postponed_, {})) decide(std::move(work));
}

// Before the records are committed: a change may then be logged and lost, but none is made without a line.
void MetadataLoop::log_decision(const Work& work, const image::Image& before, const controller::ControllerResult& result) {
  if (result.records.empty() && result.notes.empty()) return;
  const bool is_administrative = controller::is_administrative(work.decoded.api);
  // The requester comes first, where no text of the request can displace it.
  const std::string prefix = is_administrative ? config::requester_text(work.request.principal, work.request.client_host) + ": " : "";
  const auto log_change = [&](const controller::ChangeNote& note) {
    print_controller_(logging::Level::info, prefix + note.text);
    if (!is_administrative) return;
    logging::record_audit_event({.principal = work.request.principal, .address = work.request.client_host, .message = note.text,
                                 .api = wire::find_api(work.decoded.api)->name, .resource_type = note.resource_type, .resource = note.resource,
                                 .metadata_offset = tip_end().value + static_cast<int64_t>(note.record), .is_in_node_log = true});
  };
  for (const std::string& note : result.notes) {
    if (!result.records.empty() || result.rest) log_change({.text = note});
    else if (refusals_.is_news(now().monotonic, note)) print_controller_(logging::Level::info, prefix + note);
  }
  if (!is_administrative) return;
  // A line for each partition of each slice would flood the log.
  for (const auto& note : controller::change_notes(before, result.records, !result.rest)) log_change(note);
}

void MetadataLoop::ask_quorum_to_upgrade(WorkPtr work, int16_t level, bool validate_only) {
  raft_.post_upgrade_kraft_version(leading_->epoch, level, validate_only, [this, work](Result<void> answer) {
    surroundings_.metadata.post([this, work, answer = std::move(answer)] {
      if (!active()) return refuse(work);
      work->kraft_upgrade = answer;
      decide(work);
    });
  });
}

void MetadataLoop::ask_quorum_for_fetchers(WorkPtr work) {
  raft_.post_list_fetchers([this, work](Fetchers fetchers) {
    surroundings_.metadata.post([this, work, fetchers = std::move(fetchers)] {
      if (!active()) return refuse(work);
      work->fetchers = fetchers;
      decide(work);
    });
  });
}

void MetadataLoop::append(controller::ControllerResult result, WorkPtr work) {
  if (work) add_author(work->request, result);
  if (result.rest && work && !result.reply.info) {
    work->is_sliced = true;
    sliced_.emplace_back(result.rest.get(), std::exchange(work, nullptr));
  }
  if (result.rest) {
    close_step();  // a transaction begins with its batch, so that no published image ends inside a batch
    controller_->continue_later(std::move(result.rest));
  }
  if (!result.records.empty()) return append_records(std::move(result), std::move(work));
  if (!work) return;
  // It may rest on what is not committed yet.
  if (!steps_.empty() && !planted(Fault::reads_do_not_wait)) return steps_.back().works.push_back(std::move(work));
  if (!work->is_sliced) return answer(work);
  parked_.push_back({committed_replay_->stable().last_offset, std::move(work)});
  release_replies();
}

void MetadataLoop::append_records(controller::ControllerResult result, WorkPtr work) {
  if (metrics_) metrics_->count_empty_elections(result.empty_elections);
  if (result.encoded.count() != result.records.size()) result.encoded = image::EncodedRecords(result.records);
  const size_t count = result.records.size();
  const auto size = [&](size_t index) { return result.encoded.value(index).size() + controller::record_framing_max; };
  const size_t final_batch = count - result.final_batch_records;
  size_t begin = 0;
  while (begin < count) {
    const bool in_transaction = begin < final_batch && final_batch < count;
    const size_t limit = in_transaction ? final_batch : count;
    const size_t bytes_max = in_transaction ? transaction_batch_bytes_max : controller::batch_bytes_max + author_bytes_max;
    size_t end = begin, bytes = 0;
    while (end < limit && (end == begin || bytes + size(end) <= bytes_max)) bytes += size(end++);
    CHECK(!result.atomic || (begin == 0 && end == count), "{} records that belong together do not fit into a batch", count);
    const bool last = end == count;
    propose(result, begin, end, last ? work : nullptr, begin == 0 && last);
    // At once: one write of all batches could keep the raft loop from its followers for longer than they wait.
    if (in_transaction) send_proposals();
    begin = end;
  }
  controller_->give_back(std::move(result.records));
}

// What is decided while requests are waiting goes into one step: one batch, one image, one write. `whole`: these are all records
// of their work; others stand in batches of their own.
void MetadataLoop::propose(const controller::ControllerResult& result, size_t begin, size_t end, WorkPtr work, bool whole) {
  if (!whole || (open_ && open_->builder.size() > burst_bytes_max)) close_step();
  if (!open_) open_step(whole);
  Step& step = steps_.back();
  for (size_t i = begin; i < end; ++i) {
    // The controller has decided against this very image, so what does not fit it is a fault of this program.
    if (metrics_) metrics_->count_election(open_->replay->tip(), result.records[i]);
    step.level_change = std::max(step.level_change, level_change_of(*open_->replay, result.records[i]));
    const auto applied = open_->replay->apply(result.records[i], step.end);
    CHECK(applied.has_value(), "{}: {}", image::record_name(result.records[i]), applied ? "" : applied.error().message);
    open_->builder.append(open_->timestamp, std::nullopt, result.encoded.value(i));
    step.end = step.end + 1;
  }
  step.has_first_records = step.has_first_records || writing_first_records_;
  if (work) ++open_->requests;
  if (work && planted(Fault::answer_before_commit)) answer(work);
  if (work) step.works.push_back(std::move(work));
  if (!whole) close_step();
}

void MetadataLoop::open_step(bool whole) {
  const Offset base = tip_end();
  auto replay = std::make_shared<image::Replay>(tip());
  steps_.push_back({.end = base, .replay = replay, .epoch = leading_->epoch, .works = {}, .whole = whole});
  const WallTime timestamp = now().wall;
  replay->set_provenance(leading_->epoch, timestamp);
  open_.emplace(OpenStep{.base = base,
                         .replay = std::move(replay),
                         .builder = record::BatchBuilder({.base_offset = base.value, .leader_epoch = leading_->epoch.value}),
                         .timestamp = timestamp.milliseconds});
  // Behind the requests that are waiting already.
  if (!std::exchange(sending_proposals_, true)) surroundings_.metadata.post([this] { send_proposals(); });
}

void MetadataLoop::close_step() {
  if (!open_) return;
  Bytes batch = open_->builder.finish();
  Step& step = steps_.back();
  step.bytes = batch.size();
  if (proposal_) {
    proposal_->end = step.end;
    proposal_->batch.append_range(batch);
  } else {
    proposal_ = {.epoch = leading_->epoch, .base = open_->base, .end = step.end, .batch = std::move(batch), .requests = 0};
  }
  proposal_->requests += open_->requests;
  open_.reset();
}

void MetadataLoop::send_proposals() {
  sending_proposals_ = false;
  close_step();
  if (!proposal_) return;
  raft_.post_proposal(leading_->generation, std::move(*proposal_));
  proposal_.reset();
}

void MetadataLoop::commit_steps() {
  std::shared_ptr<const image::Replay> committed;
  std::vector<WorkPtr> ready;
  while (!steps_.empty() && steps_.front().end <= committed_) {
    Step step = std::move(steps_.front());
    steps_.pop_front();
    next_ = step.end;
    last_epoch_ = step.epoch;
    snapshot_pace_.read(step.bytes);
    note_level_change(step.level_change);
    const Offset image_offset = step.replay->stable().last_offset;
    for (WorkPtr& work : step.works) {
      if (work->waits_for_readers) parked_.push_back({image_offset, std::move(work)});
      else ready.push_back(std::move(work));
    }
    committed = std::move(step.replay);
  }
  if (!committed) return;
  committed_replay_ = std::make_shared<image::Replay>(*committed);
  publish(std::move(committed));
  for (const WorkPtr& work : ready) answer(work);
  release_replies();
  schedule_slice();
}

void MetadataLoop::release_replies() {
  while (!parked_.empty() && publisher_.all_at(parked_.front().image_offset)) {
    const WorkPtr work = std::move(parked_.front().work);
    parked_.pop_front();
    answer(work);
  }
}

void MetadataLoop::on_control_records(Offset base, Offset end, uint64_t generation, int16_t kraft_version, std::vector<NodeId> voters) {
  voters_ = std::move(voters);
  const bool is_raised = std::exchange(kraft_version_, kraft_version) < kraft_version;
  change_view([&](QuorumView& view) { view.kraft_version = kraft_version; });
  if (!leading_) return;
  leading_->generation = generation;
  if (!active()) {
    leading_->epoch_end = std::max(leading_->epoch_end, end);
    return;
  }
  // What was proposed for this place or behind it was dropped with the generation before, or has not left yet.
  open_.reset();
  proposal_.reset();
  std::vector<WorkPtr> again;
  bool first_again = false;
  const bool dropped = !steps_.empty() && steps_.back().end > base;
  while (!steps_.empty() && steps_.back().end > base) {
    Step step = std::move(steps_.back());
    steps_.pop_back();
    first_again = first_again || step.has_first_records;
    for (WorkPtr& work : step.works) {
      if (step.whole && !work->is_sliced) again.push_back(std::move(work));
      else refuse(work);
    }
  }
  CHECK(tip_end() == base, "the quorum's records stand at {}, the tip ends at {}", base, tip_end());
  auto replay = std::make_shared<image::Replay>(tip());
  steps_.push_back({.end = end, .replay = std::move(replay), .epoch = leading_->epoch, .works = {}});
  if (is_raised) steps_.back().level_change = LevelChange::raised;
  if (dropped || tip().in_transaction()) {
    controller_->rolled_back(tip().stable(), now().monotonic);
    refuse_sliced();
  }
  // A cluster whose very first records were dropped would be without a metadata.version for ever. A transaction whose end was dropped is aborted.
  if ((first_again || tip().in_transaction()) && !write_first_records()) return;
  std::ranges::reverse(again);
  for (WorkPtr& work : again) decide(std::move(work));
}

void MetadataLoop::note_contact(const MetadataRequest& request) {
  if (request.api_key != wire::BrokerHeartbeatRequest::info().key) return;
  wire::Reader reader(request.body);
  const auto heartbeat = wire::decode_as<wire::BrokerHeartbeatRequest>(request.api_version, reader);
  if (!heartbeat) return;  // its answer says so
  const std::lock_guard lock(contacts_mutex_);
  const MonotonicTime time = surroundings_.clock.monotonic();
  contacts_.push_back({NodeId{heartbeat->broker_id}, BrokerEpoch{heartbeat->broker_epoch}, time});
  heartbeat_times_[NodeId{heartbeat->broker_id}] = time;
}

std::map<NodeId, MonotonicTime> MetadataLoop::heartbeat_times() const {
  const std::lock_guard lock(contacts_mutex_);
  return heartbeat_times_;
}

void MetadataLoop::take_contacts() {
  std::vector<Contact> contacts;
  {
    const std::lock_guard lock(contacts_mutex_);
    contacts.swap(contacts_);
  }
  if (!active()) return;
  for (const Contact& contact : contacts) {
    broker_watch_.heard_from(contact.broker, contact.epoch);
    const auto last = controller_->heartbeats().last_contact(contact.broker, contact.epoch);
    // Only of sessions that there are: a stranger's heartbeat begins none.
    if (last && *last < contact.at) controller_->touch_session(contact.broker, contact.epoch, contact.at);
  }
}

// Twice through its queue: between two of its tasks it looks at its connections.
void MetadataLoop::hear_out() {
  hearing_out_ = true;
  surroundings_.raft.post([this] {
    surroundings_.raft.post([this] {
      surroundings_.metadata.post([this] {
        hearing_out_ = false;
        if (active() && !failed_) run_controller_timers();
      });
    });
  });
}

void MetadataLoop::run_controller_timers() {
  take_contacts();
  // Each is decided against what the one before has changed.
  for (;;) {
    auto result = controller_->tick(context_at(tip()));
    if (!result) break;
    for (const std::string& note : result->notes) print_controller_(logging::Level::info, note);
    append(std::move(*result), nullptr);
  }
  schedule_slice();
  serve_balancer();
}

void MetadataLoop::answer(const WorkPtr& work) {
  if (work && work->reply) std::exchange(work->reply, nullptr)(std::move(work->answer));
}

void MetadataLoop::refuse(const WorkPtr& work) {
  if (work && work->reply) std::exchange(work->reply, nullptr)(fail(ErrorCode::NOT_CONTROLLER, "this node is not the active controller"));
}

}  // namespace castellan::quorum
