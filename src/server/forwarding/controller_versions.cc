// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/forwarding/controller_versions.h"

#include "common/base/address_text.h"
#include "protocol/wire/messages/api_versions_response.h"
#include "server/forwarding/version_conversion.h"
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

void ControllerVersions::send(const io::Endpoint& to, int16_t api_key, int16_t version, Bytes body, Duration timeout,
                              io::Channel::Callback done) {
  const wire::ApiInfo& api = *wire::find_api(api_key);
  const auto transmit = [this, to, &api, version, done](VersionedBody request, Duration time) {
    channel_.send(to, static_cast<int16_t>(api.key), request.version, std::move(request.bytes), time,
                  [&api, sent = request.version, version, done](Result<Bytes> response) {
                    done(response ? convert_response(api, {sent, std::move(*response)}, version) : std::move(response));
                  });
  };
  if (to == leader_) {
    if (auto request = convert_request(api, {version, body}, served_)) return transmit(std::move(*request), timeout);
  }
  // A refusal, too, rests on versions that were requested for it, because the node may have been upgraded.
  auto on_versions = [this, to, &api, version, transmit, body = std::move(body), done = std::move(done),
                      generation = generation_,
                      deadline = clock_.monotonic() + timeout](const Result<wire::ApiVersionsResponse>& response) {
    if (!response) return done(unexpected(response.error()));
    const wire::NodeApiVersions served(*response);
    if (generation == generation_ && to == leader_ && response->error_code == 0) served_ = served;
    auto request = convert_request(api, {version, body}, served);
    if (request) return transmit(std::move(*request), std::max(deadline - clock_.monotonic(), Duration::zero()));
    done(fail(ErrorCode::UNSUPPORTED_VERSION, "the controller at {} cannot take {}: {}. Upgrade that controller",
              address_text(to.host, to.port), api.name, request.error().message));
  };
  io::request_api_versions(channel_, to, timeout, std::move(on_versions));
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
