// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Which versions of each API the active controller serves, where that is another node. What a broker only sends on for
// its clients, it offers in versions that both know; so a cluster may be upgraded brokers first. The broker's own
// requests are converted to a version that the controller serves.
//
// Thread: the broker's reactor.

#pragma once

#include <optional>

#include "common/base/ids.h"
#include "protocol/wire/node_api_versions.h"
#include "system/io/channel.h"
#include "system/io/clock.h"

namespace castellan::node {

class ControllerVersions {
 public:
  ControllerVersions(io::Channel& channel, const io::Clock& clock) : channel_(channel), clock_(clock) {}

  // Sets the leader and its epoch. A repeated call has no effect. In another epoch the same node may run another
  // program. None: this node leads, or nobody.
  void on_leader(Epoch epoch, std::optional<io::Endpoint> leader);
  // Those of `own` that it serves too: it may be none. All while it is not known.
  wire::VersionRange both(int16_t api_key, wire::VersionRange own) const;
  // Sends a request in `version`, or in the latest earlier one that the node serves. The response has `version` in both
  // cases. Unknown versions are requested first. Errors: those of the channel, and UNSUPPORTED_VERSION.
  void send(const io::Endpoint& to, int16_t api_key, int16_t version, Bytes body, Duration timeout,
            io::Channel::Callback done);

  void tick(MonotonicTime now);
  MonotonicTime next_deadline() const { return ask_again_; }

 private:
  void ask();

  io::Channel& channel_;
  const io::Clock& clock_;
  Epoch epoch_{-1};
  std::optional<io::Endpoint> leader_;
  uint64_t generation_ = 0;  // counts leaders; responses of earlier ones are ignored
  MonotonicTime ask_again_ = MonotonicTime::never();
  wire::NodeApiVersions served_;
};

}  // namespace castellan::node
