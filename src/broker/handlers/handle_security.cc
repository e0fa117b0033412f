// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What the metadata says of who may do what: ACLs (KIP-140) and SCRAM credentials (KIP-554).

#include "broker/broker.h"
#include "broker/handlers/handlers.h"
#include "metadata/image/image.h"
#include "metadata/authorizer/acl_filter.h"
#include "metadata/authorizer/authorizer.h"
#include "protocol/wire/messages/describe_acls_request.h"
#include "protocol/wire/messages/describe_acls_response.h"
#include "protocol/wire/messages/describe_user_scram_credentials_request.h"
#include "protocol/wire/messages/describe_user_scram_credentials_response.h"

namespace castellan::broker {

void handle_describe_acls(Broker& broker, RequestPtr request, wire::DescribeAclsRequest& body) {
  auto filter = security::AclFilter::of(body);
  if (const auto good = filter.check(); !good) return request->close("DescribeAcls: " + good.error().message);
  if (!broker.authorizer()) return reply_error(*request, security::no_authorizer());
  // There may be a hundred thousand.
  const int16_t version = request->version();
  broker.context().readers.run([&loop = broker.context().loop, request = std::move(request), version, filter = std::move(filter),
                                acls = broker.authorizer()->index().acls()]() mutable {
    auto answer = wire::encode_to_bytes(security::describe_acls(&acls, filter), version);
    // Moved, so that its last owner is on the loop.
    loop.post([request = std::move(request), answer = std::move(answer)] {
      if (!answer) return request->close(answer.error().message);
      reply_encoded(*request, *answer);
    });
  });
}

void handle_describe_user_scram_credentials(Broker& broker, RequestPtr request, wire::DescribeUserScramCredentialsRequest& body) {
  if (const auto allowed = broker.rights(*request).require(AclOperation::DESCRIBE); !allowed) {
    wire::DescribeUserScramCredentialsResponse refusal{.error_code = static_cast<int16_t>(allowed.error().code), .error_message = allowed.error().message};
    refusal.results.assign(body.users ? body.users->size() : 0, {.error_code = refusal.error_code, .error_message = refusal.error_message});
    return reply(*request, refusal);
  }
  const auto& credentials = broker.image().scram;
  std::map<std::string, int> asked;  // how often
  if (body.users && !body.users->empty()) {
    for (const auto& user : *body.users) ++asked[user.name];
  } else {
    for (const auto& [user, credential] : credentials) asked[user.name] = 1;
  }
  wire::DescribeUserScramCredentialsResponse response;
  response.error_message.reset();
  for (const auto& [name, times] : asked) {
    auto& result = response.results.emplace_back();
    result.user = name;
    result.error_message.reset();
    if (times > 1) {
      result.error_code = static_cast<int16_t>(ErrorCode::DUPLICATE_RESOURCE);
      result.error_message = fmt::format("The user {} is more than once in the request.", name);
      continue;
    }
    for (const int8_t mechanism : {int8_t{1}, int8_t{2}}) {
      if (const auto* credential = credentials.find(image::ScramUser{mechanism, name})) {
        auto& info = result.credential_infos.emplace_back();
        info.mechanism = mechanism;
        info.iterations = credential->iterations;
      }
    }
    if (result.credential_infos.empty()) {
      result.error_code = static_cast<int16_t>(ErrorCode::RESOURCE_NOT_FOUND);
      result.error_message = fmt::format("The user {} has no SCRAM credential.", name);
    }
  }
  reply(*request, response);
}

}  // namespace castellan::broker
