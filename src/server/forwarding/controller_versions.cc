// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/forwarding/controller_versions.h"

#include "protocol/wire/codec.h"
#include "protocol/wire/messages/api_versions_request.h"
#include "protocol/wire/messages/api_versions_response.h"

namespace castellan::node {
namespace {

constexpr std::chrono::seconds patience{5}, pause{1};

}  // namespace

void ControllerVersions::on_leader(Epoch epoch, std::optional<io::Endpoint> leader) {
  if (epoch == epoch_ && leader == leader_) return;
  epoch_ = epoch;
  leader_ = std::move(leader);
  ++generation_;
  served_.clear();
  ask_again_ = MonotonicTime::never();
  if (leader_) ask();
}

void ControllerVersions::ask() {
  // Version 0 has no fields, and every node answers it.
  channel_.send(*leader_, wire::ApiVersionsRequest::info().key, 0, {}, patience,
                [this, generation = generation_](const Result<Bytes>& body) {
                  if (generation != generation_) return;
                  const auto answer =
                      body ? wire::decode_exactly<wire::ApiVersionsResponse>(0, *body, wire::DecodeMode::LENIENT)
                           : unexpected(body.error());
                  if (!answer || answer->error_code != 0) {
                    ask_again_ = clock_.monotonic() + pause;
                    return;
                  }
                  for (const auto& api : answer->api_keys) served_[api.api_key] = {api.min_version, api.max_version};
                });
}

void ControllerVersions::tick(MonotonicTime now) {
  if (now < ask_again_) return;
  ask_again_ = MonotonicTime::never();
  ask();
}

wire::VersionRange ControllerVersions::both(int16_t api_key, wire::VersionRange own) const {
  if (served_.empty()) return own;
  const auto found = served_.find(api_key);
  if (found == served_.end()) return {0, -1};
  return {std::max(own.first, found->second.first), std::min(own.last, found->second.last)};
}

}  // namespace castellan::node
