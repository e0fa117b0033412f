// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "auth/http/transfer.h"

#include <openssl/err.h>

#include "common/base/parse_number.h"
#include "common/base/trimmed.h"
#include "common/base/words.h"

namespace castellan::http {
namespace {

// libcurl's own buffers have 16 and 64 KiB, which costs a system call for so many bytes.
constexpr long transfer_buffer_bytes = 256 << 10;
// A Content-Length claims at most this much memory before the bytes have arrived.
constexpr uint64_t max_reserved_bytes = 64 << 20;
// libcurl limits the sum of the headers only from version 8.3 on, to 300 KiB.
constexpr uint64_t max_header_bytes = 256 << 10;

}  // namespace

Transfer::Transfer(const Curl& curl, CurlPeer& peer, Request request)
    : curl_(curl), peer_(peer), request_(std::move(request)) {}

Transfer::~Transfer() {
  if (handle_) curl_.cleanup(handle_);
  curl_.free_list(headers_);
}

size_t Transfer::on_header(const char* bytes, size_t, size_t size, void* self) {
  auto& transfer = *static_cast<Transfer*>(self);
  transfer.header_bytes_ += size;
  if (transfer.header_bytes_ > max_header_bytes) return 0;
  Headers& headers = transfer.response_.headers;
  const std::string_view line(bytes, size);
  // A "100 Continue" or the response of a proxy may come first.
  if (line.starts_with("HTTP/")) headers.clear();
  else if (const size_t colon = line.find(':'); colon != line.npos)
    headers[words::lower_case(line.substr(0, colon))] = trimmed(line.substr(colon + 1), " \t\r\n");
  return size;
}

size_t Transfer::on_body(const char* bytes, size_t, size_t size, void* self) {
  auto& transfer = *static_cast<Transfer*>(self);
  Bytes& body = transfer.response_.body;
  const uint64_t limit = transfer.request_.max_response_bytes;
  transfer.is_too_large_ = body.size() + size > limit;
  if (transfer.is_too_large_) return 0;
  if (body.empty()) {
    const auto announced = parse_number<uint64_t>(transfer.response_.header("content-length"));
    body.reserve(std::min({announced.value_or(0), limit, max_reserved_bytes}));
  }
  const BytesView arrived = as_bytes({bytes, size});
  body.insert(body.end(), arrived.data(), arrived.data() + size);
  return size;
}

Result<CURL*> Transfer::prepare(const std::string& proxy) {
  for (const auto& [name, value] : request_.headers) {
    if (value.find_first_of("\r\n") != value.npos)
      return fail(ErrorCode::INVALID_CONFIG, "the value of the header {} contains a line break", name);
    curl_slist* longer = curl_.append(headers_, fmt::format("{}: {}", name, value).c_str());
    if (!longer) return fail(ErrorCode::NETWORK_EXCEPTION, "libcurl cannot add a header");
    headers_ = longer;
  }
  handle_ = curl_.init();
  if (!handle_) return fail(ErrorCode::NETWORK_EXCEPTION, "libcurl cannot begin a request");
  CURLcode code = CURLE_OK;
  const auto set = [&](CURLoption option, auto value) {
    if (code == CURLE_OK) code = curl_.set(handle_, option, value);
  };
  set(CURLOPT_ERRORBUFFER, detail_.data());
  set(CURLOPT_URL, request_.url.c_str());
  set(CURLOPT_PATH_AS_IS, long{request_.keeps_dot_segments});
  set(CURLOPT_PROTOCOLS_STR, "http,https");
  set(CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_1_1});
  set(CURLOPT_USERAGENT, "castellan");
  set(CURLOPT_HTTPHEADER, headers_);
  if (request_.method == "PUT" || request_.method == "POST" || request_.method == "PATCH") {
    const BytesView body = request_.body ? BytesView(*request_.body) : BytesView();
    set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(body.size()));
    set(CURLOPT_POSTFIELDS,
        body.empty() ? "" : as_text(body).data());  // NOLINT(*-stringview-data-usage): it has a size.
    set(CURLOPT_UPLOAD_BUFFERSIZE, transfer_buffer_bytes);
  }
  if (request_.method == "GET") set(CURLOPT_BUFFERSIZE, transfer_buffer_bytes);
  if (request_.method == "HEAD") set(CURLOPT_NOBODY, 1L);
  else set(CURLOPT_CUSTOMREQUEST, request_.method.c_str());
  set(CURLOPT_HEADERFUNCTION, on_header);
  set(CURLOPT_HEADERDATA, this);
  set(CURLOPT_WRITEFUNCTION, on_body);
  set(CURLOPT_WRITEDATA, this);

  set(CURLOPT_NOSIGNAL, 1L);
  set(CURLOPT_CONNECTTIMEOUT_MS, long{std::chrono::ceil<std::chrono::milliseconds>(request_.connect_timeout).count()});
  set(CURLOPT_TIMEOUT_MS, long{std::chrono::ceil<std::chrono::milliseconds>(request_.timeout).count()});
  set(CURLOPT_LOW_SPEED_LIMIT, 1024L);
  set(CURLOPT_LOW_SPEED_TIME, long{std::chrono::ceil<std::chrono::seconds>(request_.stall_timeout).count()});
#if LIBCURL_VERSION_NUM >= 0x075700
  // Otherwise a request that ends waits for its name lookup, and all others wait with it. An older library refuses it.
  curl_.set(handle_, CURLOPT_QUICK_EXIT, 1L);
#endif
  // Both are always set, so that libcurl ignores the variables http_proxy and no_proxy.
  set(CURLOPT_PROXY, proxy.c_str());
  set(CURLOPT_NOPROXY, "");
  if (!request_.checks_certificate) {
    set(CURLOPT_SSL_VERIFYPEER, 0L);
    set(CURLOPT_SSL_VERIFYHOST, 0L);
  } else if (code == CURLE_OK) {
    code = check_peer(curl_, handle_, peer_);
  }
  if (code == CURLE_OK) return handle_;
  return fail(ErrorCode::INVALID_CONFIG, "libcurl refuses an option: {}", curl_.error_text(code));
}

Result<Response> Transfer::finish(CURLcode code) {
  ERR_clear_error();
  if (header_bytes_ > max_header_bytes)
    return fail(ErrorCode::INVALID_CONFIG, "the response's headers have more than {} bytes", max_header_bytes);
  if (is_too_large_)
    return fail(ErrorCode::INVALID_CONFIG, "the response has more than {} bytes", request_.max_response_bytes);
  if (code == CURLE_PEER_FAILED_VERIFICATION && !peer_.refusal.empty())
    return fail(ErrorCode::INVALID_CONFIG, "{}", peer_.refusal);
  if (code != CURLE_OK)
    return fail(code == CURLE_URL_MALFORMAT ? ErrorCode::INVALID_CONFIG : ErrorCode::NETWORK_EXCEPTION, "{}",
                detail_.front() != '\0' ? detail_.data() : curl_.error_text(code));
  long status = 0;
  curl_.get(handle_, CURLINFO_RESPONSE_CODE, &status);
  response_.status = static_cast<int>(status);
  return std::move(response_);
}

}  // namespace castellan::http
