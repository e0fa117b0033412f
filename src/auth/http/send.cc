// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "auth/http/send.h"

#include "auth/http/transfer.h"
#include "auth/java_compat/proxy.h"

namespace castellan::http {

Result<Response> send(Request request, const tls::ContextPtr& context) {
  TRY(const Curl curl, loaded_curl());
  CurlPeer peer{context, request.host};
  Transfer transfer(curl, peer, std::move(request));
  TRY(CURL* const handle, transfer.prepare(java_compat::proxy_for(context ? "https" : "http", peer.host)));
  auto response = transfer.finish(curl.perform(handle));
  // No other request shares this peer, so its refusal counts whatever libcurl reports.
  if (!peer.refusal.empty()) return fail(ErrorCode::INVALID_CONFIG, "{}", peer.refusal);
  return response;
}

}  // namespace castellan::http
