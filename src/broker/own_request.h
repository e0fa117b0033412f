// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A request of this broker to itself: it takes the way of any other broker's, without a connection. One loop.

#pragma once

#include "broker/request.h"
#include "system/io/channel.h"

namespace castellan::broker {

// `done` gets the body of the response, or NETWORK_EXCEPTION where a connection would have been closed.
RequestPtr own_request(std::string listener, int16_t api_key, int16_t version, Bytes body, io::Channel::Callback done);

}  // namespace castellan::broker
