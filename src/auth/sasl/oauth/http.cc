// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "auth/sasl/oauth/http.h"

#include <openssl/err.h>

#include <array>

#include "auth/java_compat/proxy.h"
#include "auth/tls/curl.h"

namespace castellan::sasl {
namespace {

constexpr size_t response_bytes_max = 4 << 20;

struct Transfer {
  tls::CurlPeer peer;  // Its refusal says why one of the callbacks has ended the transfer.
  HttpResponse response;
};

size_t append_to_body(const char* bytes, size_t, size_t size, void* data) {
  auto& transfer = *static_cast<Transfer*>(data);
  if (transfer.response.body.size() + size > response_bytes_max) {
    transfer.peer.refusal = fmt::format("the response has more than {} bytes", response_bytes_max);
    return 0;
  }
  transfer.response.body.append(bytes, size);
  return size;
}

}  // namespace

Result<HttpResponse> send_http(const HttpRequest& request) {
  TRY(const tls::Curl curl, tls::loaded_curl());
  Transfer transfer{{request.tls, request.host}};
  const std::unique_ptr<CURL, decltype(curl.cleanup)> handle(curl.init(), curl.cleanup);
  const std::unique_ptr<curl_slist, decltype(curl.free_list)> headers(curl.append(nullptr, "Accept: application/json"),
                                                                      curl.free_list);
  if (!handle || !headers) return fail(ErrorCode::NETWORK_EXCEPTION, "libcurl cannot begin a request");
  if (!request.form.empty()) curl.append(headers.get(), "Cache-Control: no-cache");
  if (!request.authorization.empty()) curl.append(headers.get(), ("Authorization: " + request.authorization).c_str());
  if (!request.content_type.empty()) curl.append(headers.get(), ("Content-Type: " + request.content_type).c_str());

  std::array<char, CURL_ERROR_SIZE> detail{};
  CURLcode code = CURLE_OK;
  const auto set = [&](CURLoption option, auto value) {
    if (code == CURLE_OK) code = curl.set(handle.get(), option, value);
  };
  set(CURLOPT_ERRORBUFFER, detail.data());
  set(CURLOPT_URL, request.url.c_str());
  set(CURLOPT_PROTOCOLS_STR, "http,https");
  set(CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_1_1});
  set(CURLOPT_USERAGENT, "castellan");
  set(CURLOPT_HTTPHEADER, headers.get());
  if (!request.form.empty()) set(CURLOPT_COPYPOSTFIELDS, request.form.c_str());
  if (!request.method.empty()) set(CURLOPT_CUSTOMREQUEST, request.method.c_str());
  set(CURLOPT_NOSIGNAL, 1L);
  set(CURLOPT_CONNECTTIMEOUT_MS, long{request.connect_timeout.count()});
  set(CURLOPT_TIMEOUT_MS, long{(request.connect_timeout + request.read_timeout).count()});
  set(CURLOPT_WRITEFUNCTION, append_to_body);
  set(CURLOPT_WRITEDATA, &transfer);
  // Both are always set, so that libcurl ignores http_proxy and no_proxy, as Java does.
  set(CURLOPT_PROXY, java_compat::proxy_for(request.tls ? "https" : "http", request.host).c_str());
  set(CURLOPT_NOPROXY, "");
  if (code == CURLE_OK) code = tls::check_peer(curl, handle.get(), transfer.peer);
  if (code != CURLE_OK) return fail(ErrorCode::INVALID_CONFIG, "libcurl refuses an option: {}", curl.error_text(code));

  code = curl.perform(handle.get());
  ERR_clear_error();
  if (!transfer.peer.refusal.empty()) return fail(ErrorCode::INVALID_CONFIG, "{}", transfer.peer.refusal);
  if (code != CURLE_OK) {
    return fail(code == CURLE_URL_MALFORMAT ? ErrorCode::INVALID_CONFIG : ErrorCode::NETWORK_EXCEPTION, "{}",
                detail.front() != '\0' ? detail.data() : curl.error_text(code));
  }
  curl.get(handle.get(), CURLINFO_RESPONSE_CODE, &transfer.response.status);
  return std::move(transfer.response);
}

}  // namespace castellan::sasl
