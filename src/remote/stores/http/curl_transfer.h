// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// One request as an easy handle of libcurl. The transport's thread.

#pragma once

#include <array>

#include "auth/tls/curl.h"
#include "remote/stores/http/transport.h"

namespace castellan::stores {

class CurlTransfer {
 public:
  // `curl` and `peer` outlive it.
  CurlTransfer(const tls::Curl& curl, tls::CurlPeer& peer, HttpRequest request);
  CurlTransfer(const CurlTransfer&) = delete;
  ~CurlTransfer();

  // It returns the handle, which stays this object's own.
  Result<CURL*> prepare();
  Result<HttpResponse> finish(CURLcode code);

 private:
  static size_t on_header(const char* bytes, size_t, size_t size, void* self);
  static size_t on_body(const char* bytes, size_t, size_t size, void* self);

  const tls::Curl& curl_;
  tls::CurlPeer& peer_;
  HttpRequest request_;
  HttpResponse response_;
  bool is_too_large_ = false;
  CURL* handle_ = nullptr;
  curl_slist* headers_ = nullptr;
  std::array<char, CURL_ERROR_SIZE> detail_{};
};

}  // namespace castellan::stores
