// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The command line, and the commands that read a model from a file. test/e2e/tools/balance_test.py has real clusters.

#include <gtest/gtest.h>

#include "system/io/memory/memory_file_system.h"
#include "tools/balance/mover.h"
#include "tools/tool_testing.h"

namespace castellan::cli {
namespace balance_test {

constexpr std::string_view three_brokers = R"({"brokers": [{"id": 1}, {"id": 2}, {"id": 3, "capacity": 10000}],
  "partitions": [{"topic": "a", "partition": 0, "replicas": [1, 2], "isr": [1, 2], "bytes": 2048, "min_isr": 2},
                 {"topic": "b", "partition": 0, "replicas": [2], "isr": [2], "bytes": 9000}]})";

Output run_on(std::string_view model, std::vector<std::string> arguments) {
  io::MemoryFileSystem files;
  EXPECT_TRUE(files.replace_file("/model.json", to_bytes(as_bytes(model))));
  arguments.insert(arguments.end(), {"--from", "/model.json"});
  return output_of("balance", files, arguments);
}

TEST(Balance, prints_a_plan_as_text_or_as_a_reassignment_file) {
  EXPECT_EQ(run_on(three_brokers, {"drain", "--brokers", "1"}).out,
            "a-0: 1,2 -> 3,2 (evacuate, 2.0 KiB)\nPartitions to change: 1. Bytes to copy: 2.0 KiB.\n");
  EXPECT_EQ(run_on(three_brokers, {"drain", "--brokers", "1", "--json"}).out,
            "{\"version\":1,\"partitions\":[\n{\"topic\":\"a\",\"partition\":0,\"replicas\":[3,2]}]}\n");
}

TEST(Balance, refuses_with_exit_code_2_and_prints_no_plan) {
  const Output output = run_on(three_brokers, {"drain", "--brokers", "1,2", "--json"});
  EXPECT_EQ(output.code, 2);
  EXPECT_TRUE(output.out.starts_with(R"({"ok":false,"reason":"a-0: )")) << output.out;
  EXPECT_TRUE(output.err.starts_with("a-0: Too few running brokers")) << output.err;
  EXPECT_TRUE(output.err.contains("\nb-0: No disk has room below its limit of 85 %")) << output.err;
  EXPECT_EQ(run_on(three_brokers, {"can-stop", "--brokers", "1"}).code, 2);
  EXPECT_EQ(run_on(three_brokers, {"can-stop", "--brokers", "3"}).code, 0);
}

TEST(Balance, uses_a_fuller_disk_if_the_limit_is_raised) {
  constexpr std::string_view model = R"({"brokers": [{"id": 2, "capacity": 100}],
    "partitions": [{"topic": "a", "partition": 0, "replicas": [1], "bytes": 90}]})";
  EXPECT_EQ(run_on(model, {"drain", "--brokers", "1"}).code, 2);
  EXPECT_EQ(run_on(model, {"drain", "--brokers", "1", "--disk-limit", "90"}).code, 0);
}

TEST(Balance, does_not_call_a_cluster_balanced_whose_partitions_it_skips) {
  const Output output = run_on(R"({"brokers": [{"id": 1}, {"id": 2}], "partitions": [
      {"topic": "a", "partition": 0, "replicas": [1, 2], "isr": []},
      {"topic": "a", "partition": 1, "replicas": [2, 1], "isr": [2]}]})",
                               {"status"});
  EXPECT_EQ(output.code, 2);
  EXPECT_TRUE(output.err.starts_with("a-0: The partition has no leader.\na-1: The partition is under-replicated"));
}

TEST(Balance, reads_the_status_that_it_prints) {
  const Output first = run_on(three_brokers, {"status", "--json"});
  EXPECT_EQ(run_on(first.out, {"status", "--json"}).out, first.out);
  EXPECT_TRUE(
      run_on(first.out, {"status"})
          .out.contains("\n2        -              running             2    10.8 KiB     -        1         0 B/s\n"));
}

TEST(Balance, names_a_bad_argument_and_its_value) {
  const std::pair<std::vector<std::string>, const char*> cases[] = {
      {{"drain", "--brokers", "1,x"}, "--brokers has 'x'"},
      {{"drain", "--brokers", ""}, "--brokers names no broker"},
      {{"drain", "--brokers", "9"}, "the cluster has no broker 9"},
      {{"drain", "--brokers", "1", "--log-dir", "/a"}, "--log-dir needs --bootstrap-server"},
      {{"rebalance", "--throttle", "0"}, "--throttle is 0"},
      {{"rebalance", "--max-moves", "0"}, "--max-moves is 0"},
      {{"rebalance", "--disk-limit", "101"}, "--disk-limit is 101"},
      {{"rebalance", "--timeout", "0"}, "--timeout is 0"},
      {{"rebalance", "--exclude-topics", "("}, "--exclude-topics: "},
      {{"replication-factor", "--topics", "a", "--to", "0"}, "--to is 0"},
      {{"replication-factor", "--topics", "c", "--to", "1"}, "--topics c matches no topic"}};
  for (const auto& [arguments, text] : cases) {
    const Output output = run_on(three_brokers, arguments);
    EXPECT_TRUE(output.code == 1 && output.err.contains(text)) << output.err;
  }
  EXPECT_TRUE(run_on("{", {"status"}).err.contains("/model.json is no model of a cluster"));
}

TEST(Balance, estimates_the_time_left_from_the_average_rate) {
  balancer::Estimate estimate;
  const std::chrono::steady_clock::time_point start;
  EXPECT_EQ(estimate.text(4096, start), "4.0 KiB left");
  EXPECT_EQ(estimate.text(3072, start + std::chrono::seconds(10)), "3.0 KiB left, about 30 s");
  EXPECT_EQ(estimate.text(2048, start + std::chrono::minutes(10)), "2.0 KiB left, about 10 min");
  EXPECT_EQ(estimate.text(1024, start + std::chrono::hours(9)), "1.0 KiB left, about 3.0 h");
}

TEST(Balance, can_stop_names_the_excluded_partitions_and_accepts_their_outage) {
  EXPECT_TRUE(run_on(three_brokers, {"can-stop", "--brokers", "2", "--exclude-topics", "a"}).err.starts_with("b-0: "));
  const Output output = run_on(three_brokers, {"can-stop", "--brokers", "2", "--exclude-topics", "a|b"});
  EXPECT_TRUE(output.code == 0 && output.out.starts_with("a-0, b-0: The excluded")) << output.out;
}

TEST(Balance, takes_replicas_from_an_internal_topic_only_if_it_is_named) {
  constexpr std::string_view model = R"({"brokers": [{"id": 1}, {"id": 2}],
    "partitions": [{"topic": "__consumer_offsets", "partition": 0, "replicas": [1, 2]}]})";
  const Output output = run_on(model, {"replication-factor", "--topics", ".*", "--to", "1"});
  EXPECT_TRUE(output.code == 2 && output.err.starts_with("__consumer_offsets: An internal topic")) << output.err;
  EXPECT_EQ(run_on(model, {"replication-factor", "--topics", "__consumer_offsets", "--to", "1"}).code, 0);
}

TEST(Balance, warns_when_a_whole_rack_is_drained) {
  constexpr std::string_view model = R"({"partitions": [{"topic": "a", "partition": 0, "replicas": [1, 2]}],
    "brokers": [{"id": 1, "rack": "x"}, {"id": 2, "rack": "y"}, {"id": 3, "rack": "y"}]})";
  EXPECT_TRUE(run_on(model, {"drain", "--brokers", "1"}).out.starts_with("Warning: a-0: "));
}

TEST(Balance, status_counts_the_leaders_that_lead_now) {
  const Output output = run_on(R"({"brokers": [{"id": 1}, {"id": 2}], "partitions": [
      {"topic": "a", "partition": 0, "replicas": [1, 2]}, {"topic": "a", "partition": 1, "replicas": [1, 2]},
      {"topic": "a", "partition": 2, "replicas": [2, 1], "leader": 1},
      {"topic": "a", "partition": 3, "replicas": [2, 1], "leader": 1}]})",
                               {"status"});
  EXPECT_TRUE(output.code == 2 && output.err.starts_with("Broker 2 leads 2 partitions fewer")) << output.err;
}

}  // namespace balance_test
}  // namespace castellan::cli
