// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// An HTTP request and its response. They are values.

#pragma once

#include <map>
#include <memory>
#include <string>

#include "common/base/bytes.h"
#include "common/base/time.h"

namespace castellan::http {

// The names in a response are in lower case.
using Headers = std::map<std::string, std::string, std::less<>>;

struct Request {
  std::string method = "GET";
  std::string url;
  std::string host;  // It is the URL's host, which the server's certificate must name.
  Headers headers;
  std::shared_ptr<const Bytes> body;  // Only PUT, POST and PATCH send it. Its default type is a URL-encoded form.
  uint64_t max_response_bytes = 4 << 20;
  Duration connect_timeout = std::chrono::seconds(10);
  Duration timeout{};        // It bounds the whole request. Zero means no limit.
  Duration stall_timeout{};  // It bounds the time with less than 1 KiB per second. Zero means no limit.
  bool checks_certificate = true;
  bool keeps_dot_segments = false;  // The path is sent with its "." and "..".
};

struct Response {
  int status = 0;
  Headers headers;
  Bytes body;

  // It is empty if the response has no such header.
  std::string_view header(std::string_view name) const {
    const auto found = headers.find(name);
    return found == headers.end() ? std::string_view() : std::string_view(found->second);
  }
};

}  // namespace castellan::http
