// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// One request as an easy handle of libcurl, which the owner performs. Redirects are not followed.
//
// One thread. An error is NETWORK_EXCEPTION if another attempt may help, and otherwise INVALID_CONFIG. Its message does
// not have the URL.

#pragma once

#include <array>

#include "auth/http/curl.h"
#include "auth/http/message.h"

namespace castellan::http {

class Transfer {
 public:
  // `curl` and `peer` outlive it.
  Transfer(const Curl& curl, CurlPeer& peer, Request request);
  Transfer(const Transfer&) = delete;
  ~Transfer();

  // It returns the handle, which stays this object's own. An empty `proxy` means a direct connection.
  Result<CURL*> prepare(const std::string& proxy);
  Result<Response> finish(CURLcode code);

 private:
  static size_t on_header(const char* bytes, size_t, size_t size, void* self);
  static size_t on_body(const char* bytes, size_t, size_t size, void* self);

  const Curl& curl_;
  CurlPeer& peer_;
  Request request_;
  Response response_;
  uint64_t header_bytes_ = 0;
  bool is_too_large_ = false;
  CURL* handle_ = nullptr;
  curl_slist* headers_ = nullptr;
  std::array<char, CURL_ERROR_SIZE> detail_{};
};

}  // namespace castellan::http
