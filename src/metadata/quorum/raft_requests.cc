// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The raft loop's dealings with other nodes: requests in a version that the peer knows, and answers to theirs.

#include "metadata/quorum/raft_loop.h"
#include "metadata/raft/rpc.h"
#include "metadata/raft/text.h"

namespace castellan::quorum {
namespace {

// An address can pass from one machine to another, and a connection to it would stay with the wrong one.
bool is_of_another_node(const raft::ResponseBody& response) {
  const auto says = [](const raft::ResponseHead& head) { return head.error_top == ErrorCode::INCONSISTENT_CLUSTER_ID || head.error == ErrorCode::INVALID_VOTER_KEY; };
  return std::visit([&](const auto& body) {
    if constexpr (requires { body.head.error_top; }) return says(body.head);
    else return false;
  }, response);
}

}  // namespace

void RaftLoop::send(raft::Send& action) {
  if (!surroundings_.channel) {
    return answer_later(action.request_id, ErrorCode::NETWORK_EXCEPTION);
  }
  // The newest versions, in the order of RequestBody.
  constexpr std::array<int16_t, 10> newest{2, 1, 1, 18, 1, 2, 1, 0, 0, 4};
  const int16_t key = raft::api_key_of(action.body);
  const raft::Endpoint peer = action.address;
  if (peer_versions_.must_ask(peer) && !action.fresh_connection) return ask_versions(std::move(action));
  const auto version = peer_versions_.version(peer, key, newest[action.body.index()]);
  // A version that cannot say it is as good as none (a pre-vote before version 2).
  auto body = version ? raft::encode_request(action.body, *version) : Result<Bytes>(fail(ErrorCode::UNSUPPORTED_VERSION, "API {} is not there", key));
  if (!body) {
    CHECK(version != newest[action.body.index()], "{}: {}", raft::to_text(action.body), body.error().message);
    if (std::holds_alternative<raft::AddVoterRequest>(action.body)) tell_cannot_join(peer);
    return answer_later(action.request_id, ErrorCode::UNSUPPORTED_VERSION);
  }
  const bool fetches = std::holds_alternative<raft::FetchRequest>(action.body) || std::holds_alternative<raft::FetchSnapshotRequest>(action.body);
  const auto* fetch = std::get_if<raft::FetchRequest>(&action.body);
  const raft::LogPosition at = fetch ? fetch->at : raft::LogPosition{};
  auto done = [this, id = action.request_id, key, at, version = *version, to = action.to, peer, fetches, sent = now().monotonic](Result<Bytes> answer) {
    if (answer) {
      auto response = raft::decode_response(key, version, *answer);
      if (response && is_of_another_node(*response)) surroundings_.channel->mistrust({peer.host, peer.port});
      if (auto* fetched = response ? std::get_if<raft::FetchResponse>(&*response) : nullptr) {
        return on_fetched({.request_id = id, .peer = peer, .version = version, .at = at, .sent = sent, .response = std::move(*fetched)});
      }
      if (response) return step(raft::Response{id, std::move(*response)});
      print(logging::Level::warn, fmt::format("an answer of node {} cannot be read: {}", to, response.error().message));
      return step(raft::Response{id, raft::NoResponse{}});
    }
    peer_versions_.note_failure(peer, answer.error().code);
    // Told first: what this replica does about a leader that is gone comes before the next fetch from somebody else.
    if (fetches && answer.error().code == ErrorCode::BROKER_NOT_AVAILABLE) step(raft::PeerLost{to});
    step(raft::Response{id, raft::NoResponse{answer.error().code}});
  };
  const io::Endpoint address{action.address.host, action.address.port};
  if (action.fresh_connection) {
    surroundings_.channel->probe(address, key, *version, std::move(*body), action.timeout, std::move(done));
  } else {
    surroundings_.channel->send(address, key, *version, std::move(*body), action.timeout, std::move(done));
  }
}

// Once for each leader that cannot: the question itself is repeated every few seconds.
void RaftLoop::tell_cannot_join(const raft::Endpoint& leader) {
  if (std::exchange(cannot_join_, leader) == leader) return;
  print(logging::Level::warn, fmt::format("this node cannot join the voters by itself (controller.quorum.auto.join.enable): the leader at {}:{} is of a release that does not know how, "
                       "such as Apache Kafka 4.0. Upgrade the leader, or add this node with kafka-metadata-quorum.sh add-controller",
                       leader.host, leader.port));
}

// Never from inside the core's own step.
void RaftLoop::answer_later(uint64_t request_id, ErrorCode error) {
  surroundings_.raft.post([this, request_id, error] { step(raft::Response{request_id, raft::NoResponse{error}}); });
}

// Which versions the peer knows, and then `action`. What goes wrong with the question goes wrong with the request.
void RaftLoop::ask_versions(raft::Send action) {
  auto body = raft::encode_request(raft::ApiVersionsRequest{}, api_versions_version);
  CHECK(body.has_value(), "{}", body ? "" : body.error().message);
  const io::Endpoint address{action.address.host, action.address.port};
  const int16_t key = raft::api_key_of(raft::ApiVersionsRequest{});
  surroundings_.channel->send(address, key, api_versions_version, std::move(*body), action.timeout, [this, action](Result<Bytes> answer) mutable {
    const auto learned = answer ? peer_versions_.learn(action.address, *answer) : Result<void>(unexpected(answer.error()));
    if (learned) return send(action);
    const ErrorCode error = answer ? ErrorCode::NETWORK_EXCEPTION : answer.error().code;
    const bool fetches = std::holds_alternative<raft::FetchRequest>(action.body) || std::holds_alternative<raft::FetchSnapshotRequest>(action.body);
    if (fetches && error == ErrorCode::BROKER_NOT_AVAILABLE) step(raft::PeerLost{action.to});
    step(raft::Response{action.request_id, raft::NoResponse{error}});
  });
}

void RaftLoop::reply(uint64_t token, const raft::ResponseBody& body) {
  auto caller = callers_.extract(token);
  if (caller.empty()) return;
  const Caller& to = caller.mapped();
  to.reply(raft::encode_response(to.api_key, to.api_version, body));
}

}  // namespace castellan::quorum
