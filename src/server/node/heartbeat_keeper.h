// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Keeps a broker's session alive while its event loop is busy or waits for a slow disk. It stands between the broker
// and the active controller and remembers the broker's last ordinary heartbeat. When the next one is late, it repeats
// that one from another thread. It stops after a minute, so that a broker whose loop hangs is still fenced.
//
// Owner: Server. Threads: call, versions and stop on the broker's loop; the repetitions on `reactor`.

#pragma once

#include <mutex>
#include <optional>

#include "system/io/clock.h"
#include "system/io/controller_channel.h"
#include "system/net/reactor.h"

namespace castellan::node {

class HeartbeatKeeper final : public io::ControllerChannel {
 public:
  static constexpr std::chrono::seconds longest_stall{60};
  // Sends a heartbeat to the active controller from the reactor's thread. The response is of no interest.
  using Send = std::function<void(const io::ControllerRequest& heartbeat)>;

  HeartbeatKeeper(io::ControllerChannel& controller, net::Reactor& reactor, const io::Clock& clock, Duration interval,
                  Send send)
      : controller_(controller), reactor_(reactor), clock_(clock), interval_(interval), send_(std::move(send)) {}

  void call(io::ControllerRequest request, Callback done) override;
  wire::VersionRange versions(int16_t api_key, wire::VersionRange own) const override {
    return controller_.versions(api_key, own);
  }
  // The broker is shutting down: nothing is repeated any more.
  void stop();

 private:
  void remember(const io::ControllerRequest& request);
  void check();

  io::ControllerChannel& controller_;
  net::Reactor& reactor_;
  const io::Clock& clock_;
  const Duration interval_;
  const Send send_;

  std::mutex mutex_;
  std::optional<io::ControllerRequest> last_;
  MonotonicTime last_sent_;
  bool checking_ = false;
  bool stopped_ = false;
};

}  // namespace castellan::node
