// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/forwarding/controller_versions.h"

#include "protocol/wire/messages/api_versions_response.h"
#include "system/io/node_client.h"

namespace castellan::node {
namespace {

constexpr std::chrono::seconds versions_timeout{5}, pause{1};

}  // namespace

void ControllerVersions::on_leader(Epoch epoch, std::optional<io::Endpoint> leader) {
  if (epoch == epoch_ && leader == leader_) return;
  epoch_ = epoch;
  leader_ = std::move(leader);
  ++generation_;
  served_ = {};
  ask_again_ = MonotonicTime::never();
  if (leader_) ask();
}

void ControllerVersions::ask() {
  io::request_api_versions(channel_, *leader_, versions_timeout,
                           [this, generation = generation_](const auto& response) {
                             if (generation != generation_) return;
                             if (response && response->error_code == 0) served_ = wire::NodeApiVersions(*response);
                             else ask_again_ = clock_.monotonic() + pause;
                           });
}

void ControllerVersions::tick(MonotonicTime now) {
  if (now < ask_again_) return;
  ask_again_ = MonotonicTime::never();
  ask();
}

wire::VersionRange ControllerVersions::both(int16_t api_key, wire::VersionRange own) const {
  return served_.empty() ? own : served_.intersect(api_key, own);
}

}  // namespace castellan::node
