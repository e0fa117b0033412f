// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What the S3 client needs from outside: one thread, its timers, and HTTP. http/curl_transport.h is the real one, and
// tests script another.
//
// post() and stop() may be called on any thread. Everything else, and every callback, runs on the transport's thread.
// No callback runs inside the call.

#pragma once

#include "auth/http/message.h"
#include "remote/stores/http/url.h"
#include "system/io/object_store.h"

namespace castellan::stores {

using http::Headers;
using HttpResponse = http::Response;

// A signature needs the parts of the URL, and header names in lower case.
struct HttpRequest {
  std::string method = "GET";
  Url url;
  Headers headers;
  std::shared_ptr<const Bytes> body;
  uint64_t max_response_bytes = 16 << 20;
  Duration timeout{};                                 // Zero means that only a stall ends the request.
  Duration stall_timeout = std::chrono::seconds(30);  // It bounds the time with less than 1 KiB per second.
  bool checks_certificate = true;
  bool may_use_proxy = true;
};

class Transport {
 public:
  virtual ~Transport() = default;

  virtual void post(std::function<void()> task) = 0;
  virtual void after(Duration pause, std::function<void()> task) = 0;
  // An error means that no whole response has arrived. Redirects are not followed.
  virtual void send(HttpRequest request, io::Done<HttpResponse> done) = 0;
  virtual Now now() const = 0;
  // It drops all tasks, timers and requests. No callback runs after it has returned. A callback must not call it.
  virtual void stop() = 0;
};

}  // namespace castellan::stores
