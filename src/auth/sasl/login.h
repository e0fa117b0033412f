// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// SASL towards a listener, as a transport around another one: its handshake is that one's and then the login. So those
// who send requests, nodes and tools alike, know nothing of it.

#pragma once

#include "common/config/security_settings.h"
#include "system/io/clock.h"
#include "system/io/transport.h"

namespace castellan::sasl {

// `inner` none: plaintext. The clock outlives the transports. INVALID_CONFIG names what is wrong.
Result<io::ClientTransportFactory> with_login(io::ClientTransportFactory inner, const std::string& mechanism,
                                              const config::SecuritySettings& settings, const io::Clock& clock);

}  // namespace castellan::sasl
