// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/share/dead_letters.h"

#include <gtest/gtest.h>

#include "protocol/record/builder.h"
#include "protocol/record/log_reader.h"

namespace castellan::share {
namespace dead_letters_test {

// Returns the headers of the letter for an original with these, each as "key=value".
std::vector<std::string> headers_of_letter(const std::vector<record::Header>& original, size_t max_bytes) {
  record::BatchBuilder builder(record::BatchOptions{});
  builder.append(0, std::nullopt, as_bytes("value"), original);
  const DeadLetters letters{0, 0, 1, true};
  const Bytes log = builder.finish();
  const Bytes batch = dead_letter_batch({"g", "t", 0}, {&letters, 1}, log, max_bytes, {}).bytes;
  record::LogReader reader(batch);
  record::Record letter;
  EXPECT_TRUE(reader.next_batch().value() && reader.next(letter).value());
  std::vector<std::string> headers;
  for (const auto& [key, value] : letter.headers())
    headers.push_back(fmt::format("{}={}", key, value ? as_text(*value) : "null"));
  return headers;
}

TEST(DeadLetters, HaveTheHeadersOfTheOriginalExceptThoseOfAnEarlierFailure) {
  const auto headers =
      headers_of_letter({{"trace", as_bytes("7")}, {"__dlq.errors.topic", as_bytes("earlier")}, {"flag"}}, 1000);
  ASSERT_EQ(headers.size(), 8U);
  EXPECT_EQ(headers[0], "trace=7");
  EXPECT_EQ(headers[1], "flag=null");
  EXPECT_EQ(headers[2], "__dlq.errors.topic=t");
}

TEST(DeadLetters, LackHeadersThatAreTooLargeForTheTopic) {
  const std::string large(1000, 'x');
  EXPECT_EQ(headers_of_letter({{"large", as_bytes(large)}}, 1000).size(), 6U);
}

}  // namespace dead_letters_test
}  // namespace castellan::share
