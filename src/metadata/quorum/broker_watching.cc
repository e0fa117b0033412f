// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The sockets' side of metadata/controller/broker_watch.h: connections are tried when it wants them, and who is gone is
// fenced.

#include "metadata/quorum/metadata_loop.h"

#include "common/logging/logger.h"
#include "protocol/wire/messages/broker_registration_request.h"
#include "protocol/wire/messages/broker_registration_response.h"

namespace castellan::quorum {
namespace {

// Silence says nothing, so it is not waited for long.
constexpr Duration connect_timeout = std::chrono::seconds(1);

}  // namespace

void MetadataLoop::post_heartbeats_ended(NodeId broker, BrokerEpoch epoch) {
  surroundings_.metadata.post([this, broker, epoch] {
    take_contacts();  // those that came over that connection came before its end
    broker_watch_.lost_touch(broker, epoch, now().monotonic);
    watch_brokers();
  });
}

void MetadataLoop::note_registration(const controller::Request& request, const controller::Reply& reply) {
  if (request.api != wire::ApiKey::BROKER_REGISTRATION || !reply.info) return;
  if (reply.as<wire::BrokerRegistrationResponse>().error_code !=
      static_cast<int16_t>(ErrorCode::DUPLICATE_BROKER_REGISTRATION))
    return;
  broker_watch_.on_duplicate_registration(NodeId{request.as<wire::BrokerRegistrationRequest>().broker_id},
                                          now().monotonic);
  watch_brokers();
}

void MetadataLoop::watch_brokers() {
  if (!controller_ || !surroundings_.connector || failed_ || stopping_) return;
  broker_watch_.follow(committed_replay_->stable().cluster, now().monotonic);
  for (const auto& attempt : broker_watch_.take_attempts(now().monotonic)) {
    surroundings_.connector->try_to_connect(
        {attempt.host, attempt.port}, connect_timeout,
        [this, number = attempt.number](const Result<io::Endpoint>& where) {
          using enum controller::BrokerWatch::Outcome;
          const auto outcome = where                                                   ? ACCEPTED
                               : where.error().code == ErrorCode::BROKER_NOT_AVAILABLE ? REFUSED
                                                                                       : SILENT;
          surroundings_.metadata.post([this, number, outcome, host = where ? where->host : std::string()] {
            take_contacts();
            broker_watch_.tried(number, outcome, now().monotonic, host);
            watch_brokers();
            fence_the_gone();
          });
        });
  }
}

void MetadataLoop::fence_the_gone() {
  for (const auto& [broker, epoch] : broker_watch_.take_gone()) {
    if (!active()) return;
    auto result = controller_->fence_gone(context_at(tip()), broker, epoch);
    for (const std::string& note : result.notes) print_controller_(logging::Level::info, note);
    append(std::move(result), nullptr);
    schedule_slice();
  }
}

}  // namespace castellan::quorum
