// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/own_request.h"

#include <gtest/gtest.h>

#include <cstdio>

#include "protocol/wire/api.h"
#include "protocol/wire/messages/fetch_response.h"

namespace castellan::broker {
namespace own_request_test {

// The file has "0123456789".
Result<Bytes> response_with_file_range(uint64_t position, uint32_t length) {
  const std::shared_ptr<std::FILE> file(std::tmpfile(), &std::fclose);
  EXPECT_TRUE(std::fputs("0123456789", file.get()) >= 0 && std::fflush(file.get()) == 0);
  wire::FetchResponse response;
  response.responses.emplace_back().partitions.emplace_back().records =
      wire::Records::of_file({.fd = ::fileno(file.get()), .position = position, .length = length});
  Result<Bytes> body;
  reply(*own_request("PLAINTEXT", 1, 12, {}, [&](Result<Bytes> given) { body = std::move(given); }), response);
  return body;
}

TEST(OwnRequest, a_response_includes_the_records_that_are_in_a_file) {
  const Bytes body = response_with_file_range(2, 5).value();
  const auto response = wire::decode_exactly<wire::FetchResponse>(12, body).value();
  EXPECT_EQ(as_text(response.responses.at(0).partitions.at(0).records.view), "23456");
}

TEST(OwnRequest, a_file_that_was_truncated_meanwhile_fails_the_request) {
  EXPECT_EQ(response_with_file_range(8, 5).error().code, ErrorCode::NETWORK_EXCEPTION);
}

}  // namespace own_request_test
}  // namespace castellan::broker
