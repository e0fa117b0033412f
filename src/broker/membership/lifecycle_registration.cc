// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The part of Lifecycle that registers the broker.

#include "broker/broker.h"
#include "broker/membership/lifecycle.h"
#include "common/config/min_isr.h"
#include "common/logging/logger.h"
#include "metadata/image/image.h"
#include "protocol/wire/messages/broker_registration_request.h"
#include "protocol/wire/messages/broker_registration_response.h"
#include "replica/manager/replica_manager.h"

namespace castellan::broker {

namespace {

constexpr int16_t registration_version = 4;

}  // namespace

bool Lifecycle::directories_known() const {
  const auto* self = broker_.image().cluster.broker(broker_.node_id());
  return self && !self->log_dirs.empty();
}

Offset Lifecycle::registration_offset() const {
  const Offset* offset = broker_.image().cluster.registration_offsets.find(broker_.node_id());
  return offset ? *offset : Offset{-1};
}

bool Lifecycle::registration_lacks_directories() const {
  return broker_.image().features.version_or_minimum().directory_assignment_supported() &&
         broker_.image().cluster.broker(broker_.node_id()) && !directories_known() &&
         registration_offset() != replaced_registration_;
}

void Lifecycle::advertise(std::vector<config::Listener> listeners) {
  if (listeners == listeners_) return;
  listeners_ = std::move(listeners);
  hurry();
}

void Lifecycle::on_image_before_registration() {
  const auto* predecessor = broker_.image().cluster.broker(broker_.node_id());
  if (!waits_for_predecessor_ || state_ != State::registering || !predecessor || !predecessor->fenced) return;
  waits_for_predecessor_ = false;
  attempts_ = 0;
  if (!in_flight_) again_in({});
}

void Lifecycle::register_as(IncarnationId incarnation) {
  incarnation_ = incarnation;
  broker_.context().broker_epoch = -1;
  broker_.deadlines().cancel(next_);
  state_ = State::registering;
  register_by_ = broker_.now().monotonic + broker_.server().milliseconds("initial.broker.registration.timeout.ms");
  register_broker();
}

void Lifecycle::register_broker() {
  if (in_flight_) return;
  auto& directories = broker_.partitions().directories();
  wire::BrokerRegistrationRequest request;
  request.broker_id = broker_.node_id().value;
  request.cluster_id = broker_.options().cluster_id;
  request.incarnation_id = incarnation_.value;
  for (const auto& listener : listeners_) {
    auto& to = request.listeners.emplace_back();
    to.name = listener.name;
    to.host = listener.host;
    to.port = listener.port;
    to.security_protocol = static_cast<int16_t>(listener.protocol);
  }
  // The controllers watch the first address for a crash (metadata/controller/broker_watch.h).
  std::ranges::stable_partition(request.listeners, [this](const auto& listener) {
    return listener.name == broker_.static_server().inter_broker_listener_name;
  });
  const bool unstable = broker_.static_server().values.boolean("unstable.feature.versions.enable");
  for (const auto& feature : image::features()) {
    if (feature.name == image::metadata_version_feature) continue;
    auto& to = request.features.emplace_back();
    to.name = feature.name;
    to.min_supported_version = feature.level_min();
    to.max_supported_version = unstable ? feature.level_max() : feature.latest_production;
  }
  auto& version = request.features.emplace_back();
  version.name = image::metadata_version_feature;
  version.min_supported_version = image::MetadataVersion::level_min;
  version.max_supported_version = image::supported_features(unstable).at(version.name).max;
  request.features.push_back({std::string(image::castellan_broker_feature), 0, 1});
  if (config::min_isr_in(broker_.static_server().given) != 1)
    request.features.push_back({std::string(image::default_copies_feature), 0, 1});
  request.rack = broker_.static_server().rack;
  for (const auto& id : directories.online_ids()) request.log_dirs.push_back(id.value);
  request.previous_broker_epoch =
      incarnation_ == broker_.options().incarnation ? directories.previous_broker_epoch() : -1;
  request.unknown_tagged_fields.push_back(wire::encode_log_reports({}));
  const auto& run = broker_.partitions().logs().journals().previous_run();
  if (run && incarnation_ == broker_.options().incarnation)
    request.unknown_tagged_fields.push_back(wire::encode_synced_run(*run));
  in_flight_ = true;
  broker_.context().controller.ask<wire::BrokerRegistrationResponse>(
      request, registration_version, [this, replaced = registration_offset(), sent = listeners_](const auto& response) {
        if (response && response->error_code == 0) {
          replaced_registration_ = replaced;
          registered_listeners_ = sent;
        }
        on_registered(response);
      });
}

void Lifecycle::on_registered(const Result<wire::BrokerRegistrationResponse>& response) {
  in_flight_ = false;
  if (state_ == State::left) return;
  std::string refusal;
  if (!response) {
    refusal = response.error().message;
  } else if (response->error_code != 0) {
    refusal = error_name(static_cast<ErrorCode>(response->error_code));
  } else {
    broker_.context().broker_epoch = response->broker_epoch;
    // The power may fail again during the replay. A loss that this start would find, the next one finds too.
    broker_.partitions().synced_topics().begin_run(response->broker_epoch);
    attempts_ = 0;
    last_refusal_.clear();
    if (state_ == State::registering) state_ = State::catching_up;
    logging::server.info("broker {} registered with epoch {}", broker_.node_id(), broker_.context().broker_epoch);
    return heartbeat();
  }
  if (state_ != State::registering) return retry();  // with a heartbeat
  const bool is_duplicate = response && ErrorCode{response->error_code} == ErrorCode::DUPLICATE_BROKER_REGISTRATION;
  if (is_duplicate && last_refusal_ != refusal) {
    waits_for_predecessor_ = true;
    attempts_ = 0;
    if (const auto& notify = broker_.options().registration_is_duplicate) notify();
  }
  // At a start the controller of this very node is not elected yet.
  const bool too_early = !response && response.error().code == ErrorCode::NOT_CONTROLLER && attempts_ < 6;
  if (!too_early && std::exchange(last_refusal_, refusal) != refusal)
    logging::server.warn("broker {} is not registered yet: {}", broker_.node_id(), refusal);
  if (!was_ready_ && broker_.now().monotonic > register_by_) {
    return failed_(fmt::format("broker {} could not register within initial.broker.registration.timeout.ms: {}",
                               broker_.node_id(), refusal));
  }
  retry();
}

}  // namespace castellan::broker
