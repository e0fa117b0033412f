// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/balance/model_file.h"

#include <gtest/gtest.h>

namespace castellan::balance {
namespace model_file_test {

std::string error_of(std::string_view json) {
  const auto model = parse_model(json);
  return model ? "" : model.error().message;
}

std::string error_of_partitions(std::string_view entries) {
  return error_of(fmt::format(R"({{"brokers": [], "partitions": [{}]}})", entries));
}

TEST(ModelFile, reads_all_members_and_skips_unknown_ones) {
  const auto model = parse_model(R"({"later": [{"id": "x"}], "partitions": [
      {"topic": "t", "partition": 3, "replicas": [7, 2], "isr": [2], "bytes": 9, "bytes_per_second": 4.5, "min_isr": 2,
       "later": {"bytes": [null, {"topic": 1}]}},
      {"topic": "t", "partition": 4, "replicas": [2], "leader": -1, "moving": true}],
    "brokers": [{"id": 2, "rack": "a", "cordoned": true, "capacity": 50}, {"id": 1, "rack": null, "fenced": true}]})");
  ASSERT_TRUE(model) << model.error().message;
  ASSERT_EQ(model->brokers.size(), 3U);
  EXPECT_TRUE(model->brokers[0].fenced && model->brokers[1].cordoned && model->brokers[2].dead);
  EXPECT_EQ(model->brokers[0].capacity, Broker::unknown_capacity);
  EXPECT_EQ(std::tie(model->brokers[1].rack, model->brokers[1].capacity), std::tuple("a", 50));
  const Partition& first = model->partitions.at(0);
  EXPECT_EQ(model->name_of(first), "t-3");
  EXPECT_EQ(std::tie(first.replicas, first.leader, first.bytes, first.bytes_per_second),
            std::tuple(BrokerIds{7, 2}, 2, 9, 4));
  EXPECT_EQ(model->topics.at(0).min_isr, 2);
  EXPECT_TRUE(model->partitions.at(1).moving && model->partitions[1].leader == -1);
  EXPECT_EQ(model->partitions[1].isr, BrokerIds{2});
}

TEST(ModelFile, reads_a_byte_order_mark_and_escapes) {
  const auto model = parse_model(
      "\xef\xbb\xbf"
      R"({"brokers": [{"id": 1, "r\u0061ck": "a\/b"}, {"id": 2, "rack": "c"}],)"
      "\r\n\"partitions\": []}\r\n");
  ASSERT_TRUE(model) << model.error().message;
  EXPECT_EQ(model->brokers.at(0).rack + model->brokers.at(1).rack, "a/bc");
}

TEST(ModelFile, names_what_is_wrong_with_the_document) {
  EXPECT_EQ(error_of(""), "the text is no valid JSON at byte 1");
  EXPECT_EQ(error_of("{} x"), "the text is no valid JSON at byte 4");
  EXPECT_EQ(error_of(std::string(1'000'000, '[')), "the text is nested more than 1000 levels deep");
  EXPECT_EQ(error_of(R"({"brokers": [)"), "the text is no valid JSON at byte 14");
  for (const char* json : {"[]", "7", R"({"brokers": []})", R"({"brokers": 1, "partitions": {}})"})
    EXPECT_EQ(error_of(json), R"(it needs the lists "brokers" and "partitions")") << json;
  EXPECT_EQ(error_of(R"({"brokers": [{}]})"), R"(entry 1 of "brokers": it needs an "id")");
  EXPECT_EQ(error_of(R"({"brokers": [{"id": 1}, {"id": 1}]})"), R"(entry 2 of "brokers": broker 1 is listed twice)");
  EXPECT_EQ(error_of(R"({"brokers": [7]})"), R"(entry 1 of "brokers": it is no object)");
}

TEST(ModelFile, names_what_is_wrong_with_a_partition) {
  const std::string start = R"({"topic": "t", "partition": 0, )";
  const std::pair<const char*, const char*> cases[] = {
      {R"("isr": [1])", R"(it needs "topic", "partition" and "replicas")"},
      {R"("replicas": [1, 1])", R"("replicas" names a broker twice)"},
      {R"("replicas": 1)", R"("replicas" has the wrong type)"},
      {R"("replicas": [[1]])", R"("replicas" has the wrong type)"},
      {R"("replicas": [4294967296])", R"(4294967296 is out of range for "replicas")"},
      {R"("bytes": "1")", R"("bytes" has the wrong type)"},
      {R"("bytes": {})", R"("bytes" has the wrong type)"},
      {R"("bytes": null)", R"("bytes" has the wrong type)"},
      {R"("bytes": -1)", R"(-1 is out of range for "bytes")"},
      {R"("replicas": [1], "bytes": 18446744073709551615)", "the sizes or rates add up to too much"}};
  for (const auto& [rest, why] : cases)
    EXPECT_EQ(error_of_partitions(start + rest + "}"), fmt::format(R"(entry 1 of "partitions": {})", why));
  const std::string valid = start + R"("replicas": [1]})";
  EXPECT_EQ(error_of_partitions(valid + "," + valid), "t-0 is listed twice");
}

}  // namespace model_file_test
}  // namespace castellan::balance
