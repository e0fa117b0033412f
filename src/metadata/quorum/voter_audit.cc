// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/quorum/voter_audit.h"

#include "common/logging/audit.h"
#include "protocol/wire/api.h"
#include "protocol/wire/codec.h"
#include "protocol/wire/messages/add_raft_voter_request.h"
#include "protocol/wire/messages/add_raft_voter_response.h"
#include "protocol/wire/messages/remove_raft_voter_request.h"
#include "protocol/wire/messages/remove_raft_voter_response.h"

namespace castellan::quorum {
namespace {

template <class Request, class Response>
MetadataNode::Reply audited_voter_change(std::string_view verb, const MetadataRequest& request,
                                         MetadataNode::Reply reply) {
  wire::Reader reader(request.body);
  const auto change = wire::decode_as<Request>(request.api_version, reader);
  if (!change) return reply;
  return [text = fmt::format("{} voter {}", verb, change->voter_id), principal = request.principal,
          host = request.client_host, api = wire::find_api(request.api_key)->name, version = request.api_version,
          reply = std::move(reply)](Result<Bytes> body) {
    wire::Reader body_reader(body ? BytesView(*body) : BytesView());
    const auto response = wire::decode_as<Response>(version, body_reader);
    const auto error = response ? static_cast<ErrorCode>(response->error_code) : ErrorCode::UNKNOWN_SERVER_ERROR;
    if (error == ErrorCode::NONE || error == ErrorCode::REQUEST_TIMED_OUT) {
      logging::record_audit_event(
          {.principal = principal,
           .address = host,
           .message = error == ErrorCode::NONE ? text : text + ". The request timed out, but may still take effect",
           .api = api});
    }
    reply(std::move(body));
  };
}

}  // namespace

MetadataNode::Reply with_voter_audit(const MetadataRequest& request, MetadataNode::Reply reply) {
  using namespace wire;
  switch (static_cast<ApiKey>(request.api_key)) {
    case ApiKey::ADD_RAFT_VOTER:
      return audited_voter_change<AddRaftVoterRequest, AddRaftVoterResponse>("adds", request, std::move(reply));
    case ApiKey::REMOVE_RAFT_VOTER:
      return audited_voter_change<RemoveRaftVoterRequest, RemoveRaftVoterResponse>("removes", request,
                                                                                   std::move(reply));
    default: return reply;
  }
}

}  // namespace castellan::quorum
