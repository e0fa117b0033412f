// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "client/records/coordinator.h"
#include "protocol/wire/messages/find_coordinator_request.h"
#include "protocol/wire/messages/find_coordinator_response.h"

namespace castellan::client::records {

Link* Coordinator::link(Lane lane) {
  if (!network_.due(not_before_)) return nullptr;
  if (endpoint_) {
    const int64_t failures = network_.link(*endpoint_, Lane::coordinator).failures();
    if (std::exchange(failures_of_link_, failures).value_or(failures) == failures) {
      Link& link = network_.link(*endpoint_, lane);
      return link.ready() ? &link : nullptr;
    }
  }
  endpoint_.reset();
  look();
  return nullptr;
}

void Coordinator::look() {
  Link* link = looking_ ? nullptr : metadata_.any_link();
  if (link == nullptr) return;
  looking_ = true;
  const wire::FindCoordinatorRequest request{.key = key_, .key_type = static_cast<int8_t>(kind_)};
  link->ask(request, {.versions = {1, 3}}, [this](const Reply& reply) {
    looking_ = false;
    const ErrorCode error = reply.code<wire::FindCoordinatorResponse>();
    if (error == ErrorCode::NONE) {
      const auto& found = *reply.as<wire::FindCoordinatorResponse>();
      endpoint_ = {found.host, static_cast<uint16_t>(found.port)};
      failures_of_link_.reset();
      misses_ = 0;
    } else if (!retries(error)) {
      give_up(error);
    } else if (++misses_ >= 50 && error == ErrorCode::COORDINATOR_NOT_AVAILABLE) {
      network_.warn(
          fmt::format("Waiting for the coordinator of {}: are as many brokers up as {}.replication.factor asks for?",
                      key_, kind_ == Kind::group ? "offsets.topic" : "transaction.state.log"));
    }
  });
}

bool Coordinator::retries(ErrorCode error) {
  using enum ErrorCode;
  if (!error_retriable(error)) return false;
  if (error == NOT_COORDINATOR || error == COORDINATOR_NOT_AVAILABLE || error == REQUEST_TIMED_OUT) endpoint_.reset();
  // The markers of the transaction before take milliseconds.
  not_before_ = error == CONCURRENT_TRANSACTIONS ? network_.now() + Milliseconds(5) : network_.after_backoff();
  return true;
}

void Coordinator::give_up(ErrorCode error, const std::optional<std::string>& message) {
  network_.end({error, error == ErrorCode::GROUP_AUTHORIZATION_FAILED ? "Not authorized to access group: " + key_
                                                                      : message.value_or("")});
}

}  // namespace castellan::client::records
