// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/controller/brokers.h"

#include <algorithm>
#include <set>

#include "common/base/planted_fault.h"
#include "common/config/server_config.h"
#include "metadata/controller/broker_changes.h"
#include "metadata/controller/departure_order.h"
#include "metadata/image/endpoints.h"
#include "protocol/wire/log_reports.h"
#include "protocol/wire/messages/broker_registration_request.h"
#include "protocol/wire/messages/broker_registration_response.h"
#include "protocol/wire/messages/controller_registration_request.h"
#include "protocol/wire/messages/controller_registration_response.h"
#include "protocol/wire/messages/unregister_broker_request.h"
#include "protocol/wire/messages/unregister_broker_response.h"
#include "protocol/wire/messages/unregister_controller_request.h"
#include "protocol/wire/messages/unregister_controller_response.h"
#include "protocol/wire/synced_run.h"

namespace castellan::controller {

namespace {

using image::BrokerRegistration;

// A registration that waits for a silent broker is refused after this time, so that the log names the cause.
constexpr std::chrono::seconds max_registration_delay{1};
// The fencing of a restarted broker that waits for a silent one is tried again after this time.
constexpr std::chrono::milliseconds fencing_retry_interval{50};

Result<void> check_directories(const Context& context, const wire::BrokerRegistrationRequest& request) {
  if (request.log_dirs.empty()) return fail(ErrorCode::INVALID_REGISTRATION, "No directories specified in request");
  std::set<Uuid> seen;
  for (const Uuid& id : request.log_dirs) {
    if (id.is_reserved()) return fail(ErrorCode::INVALID_REGISTRATION, "Reserved directory ID in request");
    if (!seen.insert(id).second) return fail(ErrorCode::INVALID_REGISTRATION, "Duplicate directory ID in request");
    const NodeId* owner = context.image.cluster.directory_owners.find(DirectoryId(id));
    if (owner != nullptr && owner->value != request.broker_id) {
      return fail(ErrorCode::INVALID_REGISTRATION, "Broker {} is already registered with directory {}", *owner, id);
    }
  }
  return {};
}

// Every finalized level must be within what the broker supports; what it does not name, it supports at level 0 only.
Result<void> check_features(const Context& context, const wire::BrokerRegistrationRequest& request) {
  image::FeatureLevels finalized = context.image.features.levels;
  if (context.image.features.metadata_version) finalized.insert_or_assign(std::string(image::metadata_version_feature), context.metadata_version().level());
  finalized.insert_or_assign(std::string(image::kraft_version_feature), context.kraft_version);
  const auto check = [&](std::string_view name, int16_t min, int16_t max) -> Result<void> {
    const auto found = finalized.find(name);
    const int16_t level = found == finalized.end() ? int16_t{0} : found->second;
    if (level >= min && level <= max) return {};
    return fail(ErrorCode::UNSUPPORTED_VERSION, "Unable to register because the broker does not support finalized version {} of {}. The broker wants a version between {} and {}, inclusive.",
                level, name, min, max);
  };
  std::set<std::string_view> named;
  for (const auto& feature : request.features) {
    TRY_VOID(check(feature.name, feature.min_supported_version, feature.max_supported_version));
    named.insert(feature.name);
  }
  if (!named.contains(image::metadata_version_feature)) {
    return fail(ErrorCode::INVALID_REGISTRATION, "The registration has no supported range of the feature {}", image::metadata_version_feature);
  }
  for (const auto& [name, level] : finalized) {
    if (level != 0 && !named.contains(name)) TRY_VOID(check(name, 0, 0));
  }
  return {};
}

template <class Listener>
Result<void> check_listeners(const std::vector<Listener>& listeners) {
  for (const Listener& listener : listeners) {
    if (listener.security_protocol < 0 || listener.security_protocol > static_cast<int16_t>(config::SecurityProtocol::SASL_SSL)) {
      return fail(ErrorCode::INVALID_REGISTRATION, "Listener {} has the unknown security protocol {}", listener.name, listener.security_protocol);
    }
    // Nobody could connect to it.
    if (listener.port == 0 || std::ranges::all_of(listener.host, [](char c) { return c == ' '; })) {
      return fail(ErrorCode::INVALID_REGISTRATION, "Listener {} has the address '{}:{}'", listener.name, listener.host, listener.port);
    }
  }
  return {};
}

Result<void> check_registration(const Context& context, const Heartbeats& heartbeats, const wire::BrokerRegistrationRequest& request) {
  if (request.cluster_id != context.settings.cluster_id) {
    return fail(ErrorCode::INCONSISTENT_CLUSTER_ID, "This cluster has the id {}, but the broker has {}. Correct its controllers' addresses, or format it with this cluster's id", context.settings.cluster_id, request.cluster_id);
  }
  const NodeId id(request.broker_id);
  const BrokerRegistration* existing = context.image.cluster.broker(id);
  // Whoever was registered under this process's own id is dead: the directories are locked by us.
  const bool own_predecessor = context.from_this_process && id == context.settings.node_id;
  if (existing != nullptr && existing->incarnation_id.value != request.incarnation_id && !own_predecessor &&
      heartbeats.has_session(id, existing->epoch, context.now.monotonic)) {
    return fail(ErrorCode::DUPLICATE_BROKER_REGISTRATION,
                "Another broker is registered with that broker id. If the broker was recently restarted this should self-resolve once the heartbeat "
                "manager expires the broker's session.");
  }
  if (existing == nullptr && heartbeats.was_unregistered(id, IncarnationId(request.incarnation_id))) {
    return fail(ErrorCode::BROKER_ID_NOT_REGISTERED, "it was unregistered while it ran; restart it to register it again");
  }
  if (request.is_migrating_zk_broker) return fail(ErrorCode::BROKER_ID_NOT_REGISTERED, "A broker in ZooKeeper mode cannot register. Finish the migration to KRaft with Apache Kafka 3.9");
  if (context.metadata_version().directory_assignment_supported()) TRY_VOID(check_directories(context, request));
  TRY_VOID(check_listeners(request.listeners));
  return check_features(context, request);
}

// A name that comes twice stands for the last one: whoever reads the record looks addresses up by name.
template <class To, class From>
std::vector<To> listeners_as(const std::vector<From>& listeners) {
  std::vector<To> endpoints;
  for (To& endpoint : image::endpoints_as<To>(listeners)) {
    const auto same = std::ranges::find(endpoints, endpoint.name, &To::name);
    if (same == endpoints.end()) endpoints.push_back(std::move(endpoint));
    else *same = std::move(endpoint);
  }
  return endpoints;
}

template <class To, class From>
std::vector<To> features_as(const std::vector<From>& from) {
  std::vector<To> to;
  for (const From& each : from) {
    To& out = to.emplace_back();
    out.name = each.name;
    out.min_supported_version = each.min_supported_version;
    out.max_supported_version = each.max_supported_version;
  }
  return to;
}

template <class Response>
ControllerResult refused_with_message(const Error& error) {
  Response response;
  response.error_code = number(error.code);
  response.error_message = error.message;
  return {.reply = Reply::of(std::move(response))};
}

void refuse_registration(int32_t broker, const Error& error, ControllerResult& result) {
  wire::BrokerRegistrationResponse response;
  response.error_code = number(error.code);
  result.notes.push_back(fmt::format("Registration of broker {} is refused: {}", broker, error.message));
  result.reply = Reply::of(std::move(response));
}

void append_registration(const Context& context, Heartbeats& heartbeats, const wire::BrokerRegistrationRequest& request, ControllerResult& result) {
  const NodeId id(request.broker_id);
  const image::MetadataVersion metadata_version = context.metadata_version();
  const BrokerRegistration* existing = context.image.cluster.broker(id);
  const bool same_incarnation = existing != nullptr && existing->incarnation_id.value == request.incarnation_id;

  wire::RegisterBrokerRecord record;
  record.broker_id = request.broker_id;
  record.incarnation_id = request.incarnation_id;
  record.end_points = listeners_as<wire::RegisterBrokerRecord::BrokerEndpoint>(request.listeners);
  record.features = features_as<wire::RegisterBrokerRecord::BrokerFeature>(request.features);
  record.rack = request.rack;
  if (metadata_version.directory_assignment_supported()) record.log_dirs = request.log_dirs;
  if (same_incarnation) {
    record.broker_epoch = existing->epoch.value;
    record.fenced = existing->fenced;
    record.in_controlled_shutdown = existing->in_controlled_shutdown;
  } else {
    record.broker_epoch = planted(Fault::broker_epoch_reused) && existing != nullptr ? existing->epoch.value : context.next_offset.value;
    if (existing != nullptr) heartbeats.end_session(id, existing->epoch);
    heartbeats.expect(id, context.now.monotonic);
  }
  wire::BrokerRegistrationResponse response;
  response.broker_epoch = record.broker_epoch;
  result.notes.push_back(fmt::format("Broker {} registers {}, epoch {}", id, same_incarnation ? "again" : existing != nullptr ? "a new incarnation" : "for the first time",
                                     record.broker_epoch));
  add(result.records, std::move(record), metadata_version.register_broker_record_version());
  result.reply = Reply::of(std::move(response));
}

// Nothing if the broker is fenced, has another epoch, is about to be fenced anyway, or must wait for a silent broker.
std::optional<ControllerResult> fence_without_request(const Context& context, Heartbeats& heartbeats, NodeId id, BrokerEpoch epoch, std::string_view reason) {
  const BrokerRegistration* broker = context.image.cluster.broker(id);
  if (broker == nullptr || broker->epoch != epoch || broker->fenced || context.changes->is_departing(id)) return std::nullopt;
  if (find_earlier_departure(context, *broker) != no_node) {
    heartbeats.expire_session(id, epoch, context.now.monotonic + fencing_retry_interval);
    return std::nullopt;
  }
  heartbeats.end_session(id, epoch);
  ControllerResult result = begin_fencing(context, *broker);
  result.notes.push_back(fmt::format("Broker {} at epoch {} is fenced: {}", id, epoch, reason));
  return result;
}

}  // namespace

Result<const BrokerRegistration*> broker_at_epoch(const Image& image, int32_t id, int64_t epoch) {
  const BrokerRegistration* broker = image.cluster.broker(NodeId(id));
  if (broker == nullptr) return fail(ErrorCode::STALE_BROKER_EPOCH, "Broker {} is not registered", id);
  if (broker->epoch.value != epoch) {
    return fail(ErrorCode::STALE_BROKER_EPOCH, "Expected broker epoch {}, but got broker epoch {}", broker->epoch, epoch);
  }
  return broker;
}

ControllerResult register_broker(const Context& context, Heartbeats& heartbeats, const wire::BrokerRegistrationRequest& request, int16_t version) {
  const NodeId id(request.broker_id);
  if (context.changes->has_change_of(id)) return {.is_postponed = true};
  const BrokerRegistration* existing = context.image.cluster.broker(id);
  const bool is_restart = existing != nullptr && existing->incarnation_id.value != request.incarnation_id;
  if (is_restart && request.cluster_id == context.settings.cluster_id) heartbeats.note_restart(*existing);
  ControllerResult result;
  if (const auto checked = check_registration(context, heartbeats, request); !checked) {
    refuse_registration(request.broker_id, checked.error(), result);
    return result;
  }
  if (existing != nullptr && !is_restart) {
    append_registration(context, heartbeats, request, result);
    return result;
  }
  if (const NodeId silent = is_restart ? find_earlier_departure(context, *existing) : no_node; silent != no_node) {
    if (context.postponed_for < max_registration_delay) return {.is_postponed = true};
    const auto reason = fmt::format("It waits until broker {} has contacted this controller or is fenced, so that no partition depends on that broker alone", silent);
    refuse_registration(request.broker_id, {ErrorCode::DUPLICATE_BROKER_REGISTRATION, reason}, result);
    return result;
  }
  // Stored "none" is -2 where the request's is -1, so that none never counts as a clean shutdown.
  const int64_t previous = existing != nullptr ? existing->epoch.value : -2;
  const bool clean = (version >= 3 && previous == request.previous_broker_epoch) || planted(Fault::lost_power_in_sync);
  const auto reports = wire::decode_log_reports(request.unknown_tagged_fields);
  Restart restart{.is_clean = clean, .can_report = reports && reports->has_value()};
  // After a controlled shutdown, a disk that shows a crash of that run is most likely a restored snapshot.
  const bool may_have_crashed = existing != nullptr && !existing->in_controlled_shutdown;
  if (auto run = wire::decode_synced_run(request.unknown_tagged_fields); run && may_have_crashed && run->broker_epoch == previous)
    restart.unsynced_topics = std::move(run->unsynced_topics);
  return begin_restart(context, id, restart, [&heartbeats, request](const Context& now, ControllerResult& last) {
    // Of all that was checked, only the owner of a directory can change between two slices.
    const auto checked = now.metadata_version().directory_assignment_supported() ? check_directories(now, request) : Result<void>();
    if (checked) return append_registration(now, heartbeats, request, last);
    refuse_registration(request.broker_id, checked.error(), last);
    const BrokerRegistration* old = now.image.cluster.broker(NodeId(request.broker_id));
    if (old != nullptr && !old->fenced) append_fence_record(*old, last.records);
  });
}

std::optional<ControllerResult> fence_one_stale_broker(const Context& context, Heartbeats& heartbeats) {
  while (const auto expired = heartbeats.expired(context.now.monotonic)) {
    const auto& [id, epoch] = *expired;
    heartbeats.end_session(id, epoch);
    if (auto result = fence_without_request(context, heartbeats, id, epoch, "its session has run out")) return result;
  }
  return std::nullopt;
}

ControllerResult fence_gone_broker(const Context& context, Heartbeats& heartbeats, NodeId id, BrokerEpoch epoch) {
  if (context.changes->has_downgrade()) {
    heartbeats.expire_session(id, epoch, context.now.monotonic);
    return {};
  }
  return fence_without_request(context, heartbeats, id, epoch, "it is gone, its addresses refuse connections").value_or(ControllerResult{});
}

ControllerResult unregister_broker(const Context& context, Heartbeats& heartbeats, const wire::UnregisterBrokerRequest& request) {
  const NodeId id(request.broker_id);
  if (context.changes->has_change_of(id)) return {.is_postponed = true};
  if (context.image.cluster.broker(id) == nullptr) {
    return refused_with_message<wire::UnregisterBrokerResponse>(
        {ErrorCode::BROKER_ID_NOT_REGISTERED, fmt::format("Broker ID {} is not currently registered", request.broker_id)});
  }
  return begin_unregistration(context, id, [&heartbeats, id](const Context& now, ControllerResult& result) {
    const BrokerRegistration& broker = *now.image.cluster.broker(id);
    wire::UnregisterBrokerRecord record;
    record.broker_id = id.value;
    record.broker_epoch = broker.epoch.value;
    add(result.records, std::move(record));
    heartbeats.unregister(broker);
    wire::UnregisterBrokerResponse response;
    response.error_message.reset();
    result.reply = Reply::of(std::move(response));
  });
}

ControllerResult register_controller(const Context& context, const wire::ControllerRegistrationRequest& request) {
  using Response = wire::ControllerRegistrationResponse;
  if (!context.metadata_version().controller_registration_supported()) {
    return refused_with_message<Response>({ErrorCode::UNSUPPORTED_VERSION, "The current MetadataVersion is too old to support controller registrations."});
  }
  if (const auto checked = check_listeners(request.listeners); !checked) return refused_with_message<Response>(checked.error());
  wire::RegisterControllerRecord record;
  record.controller_id = request.controller_id;
  record.incarnation_id = request.incarnation_id;
  record.end_points = listeners_as<wire::RegisterControllerRecord::ControllerEndpoint>(request.listeners);
  record.features = features_as<wire::RegisterControllerRecord::ControllerFeature>(request.features);
  ControllerResult result{.atomic = true};
  add(result.records, std::move(record));
  Response response;
  response.error_message.reset();
  result.reply = Reply::of(std::move(response));
  return result;
}

ControllerResult unregister_controller(const Context& context, const wire::UnregisterControllerRequest& request) {
  using Response = wire::UnregisterControllerResponse;
  const NodeId id(request.controller_id);
  const bool is_self = id == context.settings.node_id;
  if (is_self || (std::ranges::find(context.voters, id) != context.voters.end() && context.may_be_fetching(id))) {
    // A voter that has just stopped counts as fetching for one more fetch timeout.
    if (!is_self && context.postponed_for < context.settings.server->milliseconds("controller.quorum.fetch.timeout.ms") * 5 / 4) return {.is_postponed = true};
    return refused_with_message<Response>({ErrorCode::INVALID_REQUEST, fmt::format("Controller {} is a voter of the quorum, and is running. Stop it, or remove it from the voters first.", id)});
  }
  if (!context.metadata_version().controller_unregistration_supported()) {
    return refused_with_message<Response>({ErrorCode::UNSUPPORTED_VERSION, "The current MetadataVersion is too old to support controller unregistration."});
  }
  if (context.image.cluster.controller(id) == nullptr) {
    return refused_with_message<Response>({ErrorCode::CONTROLLER_ID_NOT_REGISTERED, fmt::format("Controller ID {} is not currently registered.", id)});
  }
  wire::UnregisterControllerRecord record;
  record.controller_id = request.controller_id;
  ControllerResult result{.atomic = true};
  add(result.records, std::move(record));
  Response response;
  response.error_message.reset();
  result.reply = Reply::of(std::move(response));
  return result;
}

}  // namespace castellan::controller
