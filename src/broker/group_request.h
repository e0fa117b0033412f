// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Hands a client's request to the group coordinator, once it is known that no other broker still has its groups
// (coordinator/service/former_coordinators.h). `reply` is called once, now or later, unless the request
// is refused here. The broker's loop.

#pragma once

#include "broker/broker.h"
#include "coordinator/service/groups.h"

namespace castellan::broker {

// Refuses a request that would create a group beyond the limit on stored state. Returns true if it has responded.
bool refuse_new_group(Broker& broker, Request& request, const group::ApiRequest& input);

// Returns true if the coordinator has the request now.
inline bool pass_to_groups(Broker& broker, const RequestPtr& request, group::ApiRequest input,
                           coordinator::Groups::Reply reply) {
  if (refuse_new_group(broker, *request, input)) return false;
  const auto questions = coordinator::FormerCoordinators::questions_for(broker.groups().coordinator(), input);
  if (questions.empty()) {
    broker.groups().handle(std::move(input), std::move(reply));
    return true;
  }
  broker.groups().former_coordinators().ask(
      questions, [&broker, request, input = std::move(input), reply = std::move(reply)](auto held) mutable {
        input.held_elsewhere = std::move(held);
        input.rights = broker.rights(*request);  // they are valid for one turn only
        broker.groups().handle(std::move(input), std::move(reply));
      });
  return false;
}

}  // namespace castellan::broker
