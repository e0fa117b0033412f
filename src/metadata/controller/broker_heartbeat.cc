// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// BrokerHeartbeat: the states of heartbeats.h, failed and cordoned directories, and reports of logs and load. A
// heartbeat begins at most one change (broker_changes.h). The broker repeats what it wants until the response says so.

#include <algorithm>
#include <set>

#include "metadata/controller/balancer/balancer.h"
#include "metadata/controller/broker_changes.h"
#include "metadata/controller/brokers.h"
#include "metadata/controller/features.h"
#include "metadata/controller/handovers.h"
#include "metadata/controller/lost_epochs.h"
#include "metadata/controller/replicas.h"
#include "metadata/controller/unclean_recovery.h"
#include "protocol/wire/file_settings.h"
#include "protocol/wire/messages/broker_heartbeat_request.h"
#include "protocol/wire/messages/broker_heartbeat_response.h"

namespace castellan::controller {

namespace {

// Lists each partition once. Two records for one partition would both be decided against the same state.
std::vector<PartitionKey> reported_partitions(std::span<const wire::LogReport> reports) {
  std::set<PartitionKey> keys;
  for (const wire::LogReport& report : reports) keys.insert({report.partition.topic, report.partition.index});
  return {keys.begin(), keys.end()};
}

class HeartbeatHandler {
 public:
  using enum BrokerControlState;

  HeartbeatHandler(const Context& context, Heartbeats& heartbeats, const wire::BrokerHeartbeatRequest& request,
                   const image::BrokerRegistration& broker)
      : context_(context),
        heartbeats_(heartbeats),
        request_(request),
        broker_(broker),
        registered_(*context.image.cluster.registration_offsets.find(broker.id)) {
    response_.is_caught_up = request.current_metadata_offset >= registered_.value;
    response_.is_fenced = broker.fenced;
  }

  ControllerResult handle(const std::optional<std::vector<wire::LogReport>>& reports) {
    const auto reported = context_.unclean_recovery->on_heartbeat(context_.image, broker_, reports);
    response_.unknown_tagged_fields =
        context_.balancer->on_heartbeat(context_.image, broker_, request_.unknown_tagged_fields);
    heartbeats_.touch_session(broker_.id, broker_.epoch, context_.now.monotonic);
    heartbeats_.has_read(broker_, Offset(request_.current_metadata_offset));
    context_.handovers->on_heartbeat(context_.now.monotonic, broker_.id, request_.unknown_tagged_fields);
    heartbeats_.note_file_settings(broker_, wire::decode_file_settings(request_.unknown_tagged_fields));
    if (context_.changes->has_downgrade() || context_.changes->has_change_of(broker_.id))
      return {.reply = Reply::of(response_)};
    // The epochs come first, because an unfenced broker can be elected without a comparison.
    ControllerResult result = raise_leader_epochs(context_, reported);
    if (result.records.empty()) result = begin_due_change();
    // Those records may have changed these partitions or the broker. The next heartbeat repeats the reports.
    if (result.records.empty() && !result.rest)
      append_leader_and_isr_changes(context_, reported_partitions(reported), {}, result.records);
    append_cordoned_directories(result.records);
    adopt_min_isr_of(context_, broker_, result);
    if (result.rest && response_.is_fenced != broker_.fenced) reply_after(*result.rest);
    else result.reply = Reply::of(response_);
    return result;
  }

 private:
  ControllerResult begin_due_change() {
    const BrokerControlState current = heartbeats_.state(broker_);
    const bool begins_shutdown = current == UNFENCED && request_.want_shut_down;
    const BrokerControlState next =
        heartbeats_.next_state(context_.image.cluster, broker_,
                               {.want_fence = request_.want_fence,
                                .want_shut_down = request_.want_shut_down,
                                .metadata_offset = Offset(request_.current_metadata_offset),
                                .registration_offset = registered_,
                                .leads_something = begins_shutdown && may_lead_something(context_, broker_.id)});
    // A registration never loses its last directory, so that failure is new in each heartbeat and must not come first.
    const std::vector<DirectoryId> failed = failed_directories();
    if (!failed.empty() && (next == current || failed.size() < broker_.log_dirs.size()))
      return begin_directory_failure(context_, broker_, failed);
    if (next != current) return enter(next);
    const bool resumes_elections = current == UNFENCED && heartbeats_.take_elections_due(broker_);
    return resumes_elections ? begin_elections(context_, broker_) : ControllerResult{};
  }

  ControllerResult enter(BrokerControlState state) {
    const auto with_note = [](ControllerResult result, std::string note) {
      result.notes.push_back(std::move(note));
      return result;
    };
    switch (state) {
      case FENCED:
        response_.is_fenced = true;
        return with_note(begin_fencing(context_, broker_), fmt::format("Broker {} is fenced as it asked", broker_.id));
      case UNFENCED:
        response_.is_fenced = false;
        heartbeats_.take_elections_due(broker_);
        context_.balancer->on_unfenced(broker_.id);
        return with_note(begin_elections(context_, broker_),
                         fmt::format("Broker {} is unfenced: it has caught up with its registration at {}", broker_.id,
                                     registered_));
      case CONTROLLED_SHUTDOWN:
        return with_note(begin_controlled_shutdown(context_, heartbeats_, broker_),
                         fmt::format("Broker {} begins a controlled shutdown", broker_.id));
      case SHUTDOWN_NOW: break;
    }
    ControllerResult result;
    if (broker_.fenced) append_fence_record(broker_, result.records);
    else result = begin_shutdown(context_, broker_);
    // The first heartbeat after the last slice finds the broker fenced, and lets it go.
    if (result.rest) return result;
    // The next incarnation need not wait for the session to run out.
    heartbeats_.end_session(broker_.id, broker_.epoch);
    response_.is_fenced = response_.should_shut_down = true;
    return with_note(std::move(result), fmt::format("Broker {} may shut down, as it requested", broker_.id));
  }

  // A broker that hears that it is fenced leads nothing. One that hears that it is unfenced has its partitions back.
  void reply_after(SlicedChange& change) const {
    change.next_slice = [next_slice = std::move(change.next_slice), response = response_, id = broker_.id,
                         epoch = broker_.epoch](const Context& now, ControllerResult& result) mutable {
      if (!next_slice(now, result)) return false;
      const auto broker = broker_at_epoch(now.image, id.value, epoch.value);
      response.is_fenced = response.is_fenced || !broker || (*broker)->fenced || now.changes->is_departing(id);
      result.reply = Reply::of(response);
      return true;
    };
  }

  std::vector<DirectoryId> failed_directories() const {
    std::vector<DirectoryId> failed;
    if (!context_.metadata_version().directory_assignment_supported()) return failed;
    std::ranges::copy_if(broker_.log_dirs, std::back_inserter(failed),
                         [this](DirectoryId id) { return std::ranges::contains(request_.offline_log_dirs, id.value); });
    return failed;
  }

  void append_cordoned_directories(MetadataRecords& records) const {
    if (!context_.metadata_version().cordoned_log_dirs_supported() || !request_.cordoned_log_dirs) return;
    if (broker_.cordoned_log_dirs) {
      std::set<Uuid> registered;
      for (const DirectoryId id : *broker_.cordoned_log_dirs) registered.insert(id.value);
      if (registered == std::set<Uuid>(request_.cordoned_log_dirs->begin(), request_.cordoned_log_dirs->end())) return;
    }
    wire::BrokerRegistrationChangeRecord record;
    record.broker_id = broker_.id.value;
    record.broker_epoch = broker_.epoch.value;
    record.cordoned_log_dirs = request_.cordoned_log_dirs;
    add(records, std::move(record), 3);
  }

  const Context& context_;
  Heartbeats& heartbeats_;
  const wire::BrokerHeartbeatRequest& request_;
  const image::BrokerRegistration& broker_;
  const Offset registered_;
  wire::BrokerHeartbeatResponse response_;
};

Reply heartbeat_error(ErrorCode code) {
  wire::BrokerHeartbeatResponse response;
  response.error_code = number(code);
  return Reply::of(std::move(response));
}

}  // namespace

ControllerResult broker_heartbeat(const Context& context, Heartbeats& heartbeats,
                                  const wire::BrokerHeartbeatRequest& request) {
  const NodeId id(request.broker_id);
  // An unregistered broker must distinguish that from a new incarnation of itself, or it would register again.
  if (context.image.cluster.broker(id) == nullptr)
    return {.reply = heartbeat_error(ErrorCode::BROKER_ID_NOT_REGISTERED)};
  const auto broker = broker_at_epoch(context.image, request.broker_id, request.broker_epoch);
  if (!broker) return {.reply = heartbeat_error(broker.error().code)};
  const auto reports = wire::decode_log_reports(request.unknown_tagged_fields);
  if (!reports) {
    return {.reply = heartbeat_error(reports.error().code),
            .notes = {fmt::format("A heartbeat of broker {} is refused: {}", id, reports.error().message)}};
  }
  // The broker is not fenced yet, but that response would give it a lease while its partitions get other leaders.
  if (context.changes->is_departing(id) && !request.want_shut_down) return {.is_postponed = true};
  return HeartbeatHandler(context, heartbeats, request, **broker).handle(*reports);
}

}  // namespace castellan::controller
