// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/quorum/peer_versions.h"

#include "protocol/wire/codec.h"
#include "protocol/wire/messages/api_versions_response.h"

namespace castellan::quorum {

bool PeerVersions::must_ask(const raft::Endpoint& peer) const {
  const auto found = peers_.find(peer);
  return found != peers_.end() && found->second.must_ask;
}

std::optional<int16_t> PeerVersions::version(const raft::Endpoint& peer, int16_t api_key, int16_t newest) const {
  const auto found = peers_.find(peer);
  if (found == peers_.end() || !found->second.ranges) return newest;
  return found->second.ranges->latest_usable_version(api_key, {0, newest});
}

Result<void> PeerVersions::learn(const raft::Endpoint& peer, BytesView answer) {
  wire::Reader reader(answer, wire::DecodeMode::LENIENT);
  TRY(const auto response, wire::decode_as<wire::ApiVersionsResponse>(api_versions_version, reader));
  if (response.error_code != 0) return fail(static_cast<ErrorCode>(response.error_code), "ApiVersions was refused");
  peers_[peer] = {.must_ask = false, .ranges = wire::NodeApiVersions(response)};
  return {};
}

void PeerVersions::note_connection(const raft::Endpoint& peer) {
  const auto found = peers_.find(peer);
  if (found != peers_.end() && found->second.ranges) found->second.must_ask = true;
}

void PeerVersions::note_failure(const raft::Endpoint& peer, ErrorCode error) {
  const auto found = peers_.find(peer);
  const bool learned = found != peers_.end() && found->second.ranges;
  // A timeout tells nothing of versions: a peer that does not know one ends the connection.
  const bool doubtful = error == ErrorCode::NETWORK_EXCEPTION || (learned && error == ErrorCode::BROKER_NOT_AVAILABLE);
  if (doubtful) peers_[peer] = {.must_ask = true, .ranges = std::nullopt};
}

}  // namespace castellan::quorum
