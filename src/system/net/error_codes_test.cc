// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/net/error_codes.h"

#include <gtest/gtest.h>

#include "protocol/wire/messages/fetch_response.h"
#include "system/net/listener_metrics.h"

namespace castellan::net {
namespace error_codes_test {

wire::FetchResponse response_with_errors() {
  wire::FetchResponse response{.error_code = 70};
  response.responses.push_back({.partitions = {{.error_code = 1}, {.error_code = 0}}});
  response.responses.push_back({.partitions = {{.error_code = 6}}});
  return response;
}

TEST(ErrorCodeFields, nested_codes_are_found_in_the_versions_that_have_them) {
  const auto response = response_with_errors();
  const auto codes_in = [&](int16_t version) {
    std::vector<int16_t> codes;
    ErrorCodeFields(*wire::FetchResponse::info().root).visit(&response, version, [&](int16_t code) {
      codes.push_back(code);
    });
    return codes;
  };
  EXPECT_EQ(codes_in(12), (std::vector<int16_t>{70, 1, 0, 6}));
  EXPECT_EQ(codes_in(4), (std::vector<int16_t>{1, 0, 6}));
}

TEST(ErrorCodeFields, unknown_codes_count_as_unknown_and_a_broken_body_counts_nothing) {
  metrics::Registry registry;
  ListenerMetrics counted(registry, "PLAINTEXT");
  const wire::ApiInfo& api = *wire::find_api(wire::ApiKey::FETCH);
  counted.count_errors(api, 12, BytesView());
  EXPECT_FALSE(registry.text().contains("errors_total"));
  for (const int16_t code : std::initializer_list<int16_t>{-32768, -2, -1, 254, 255, 32767}) {
    const wire::FetchResponse response{.error_code = code};
    counted.count_errors(api, 12, &response);
  }
  EXPECT_TRUE(registry.text().contains("errors_total{request=\"Fetch\",error=\"UNKNOWN_SERVER_ERROR\"} 6\n"));
}

}  // namespace error_codes_test
}  // namespace castellan::net
