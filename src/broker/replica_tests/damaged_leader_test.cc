// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A follower that catches up copies nothing wrong from a leader with a damaged header field that no checksum covers.

#include <gtest/gtest.h>

#include "broker/testing/test_cluster.h"
#include "log/damage_testing.h"
#include "log/segment.h"
#include "protocol/wire/messages/list_offsets_request.h"
#include "protocol/wire/messages/list_offsets_response.h"

namespace castellan::broker {
namespace damaged_leader_test {

using std::chrono::milliseconds;

enum class Lag : uint8_t { outside_isr, inside_isr, both_inside_isr, with_uncommitted_batch };

// Broker 1 leads, with two segments of eight batches. Broker 3 has the first five batches.
struct LaggingFollower : TestCluster {
  explicit LaggingFollower(size_t value_bytes, Lag lag = Lag::outside_isr) : TestCluster(3) {
    enable_directory_assignment();
    create_topic("t", {1, 2, 3}, {{"segment.ms", "1000"}});
    for (int64_t i = 0; i < 16; ++i) {
      if (i == 4 && lag == Lag::with_uncommitted_batch) {
        run_for(milliseconds(200));
        cut_off(2);
        run_for(milliseconds(600));
      }
      if (i == 5) {
        run_for(milliseconds(200));
        cut_off(3);
        if (lag == Lag::both_inside_isr) cut_off(2);
        if (lag == Lag::outside_isr) elect("t", 1, {1, 2});
        run_for(milliseconds(600));
      }
      sent.push_back(fmt::format("{:{}}", i, value_bytes));
      record::BatchBuilder builder({});
      builder.append(1'700'000'000'000 + i / 8 * 2000, std::nullopt, as_bytes(sent.back()));
      const Bytes batch = builder.finish();
      batch_bytes = batch.size();
      EXPECT_EQ(error_of(call<wire::ProduceResponse>(1, broker::produce("t", 0, batch, 1), 9)), ErrorCode::NONE);
    }
    partition(1, "t").recent_batches() = {};  // The followers read the files, as they do a second later.
  }
  void flip(int64_t offset, size_t byte_of_batch, uint8_t bit, int32_t broker = 1) {
    const std::string path = "/data/t-0/" + log::segment_file_name(offset / 8 * 8, log::log_suffix);
    log::flip_bits(disk(broker), path, offset % 8 * batch_bytes + byte_of_batch, bit);
  }
  void expect_all_whole_after_catching_up() {
    reconnect(3);
    run_for(milliseconds(60'000));
    EXPECT_EQ(isr("t").size(), 3U);
    for (const int32_t broker : {1, 2, 3}) {
      ASSERT_TRUE(partition(broker, "t").damage().empty()) << broker;
      EXPECT_EQ(partition(broker, "t").log()->log_end_offset(), 16) << broker;
      EXPECT_TRUE(values(broker, "t") == sent) << broker;
    }
  }

  std::vector<std::string> sent;
  size_t batch_bytes = 0;
};

TEST(DamagedLeader, a_flipped_bit_in_a_base_offset_or_a_length_is_repaired) {
  for (const int64_t offset : {5, 6, 7, 8, 15}) {
    for (const auto& [byte, bit] : {std::pair(0, 1), {3, 1}, {7, 1}, {7, 8}, {7, 64}, {8, 1}, {11, 1}}) {
      SCOPED_TRACE(fmt::format("offset {}, byte {}, bit {}", offset, byte, bit));
      LaggingFollower cluster(5000);
      cluster.flip(offset, byte, bit);
      cluster.expect_all_whole_after_catching_up();
    }
  }
}

TEST(DamagedLeader, a_raised_offset_that_is_alone_in_a_response_is_repaired) {
  LaggingFollower cluster(600'000);
  cluster.flip(12, 7, 1);
  cluster.expect_all_whole_after_catching_up();
}

TEST(DamagedLeader, a_follower_in_the_isr_does_not_copy_a_raised_offset_either) {
  LaggingFollower cluster(10, Lag::inside_isr);
  cluster.flip(7, 7, 8);
  cluster.expect_all_whole_after_catching_up();
}

TEST(DamagedLeader, an_offset_inside_a_response_is_found_before_the_scrub_comes) {
  LaggingFollower cluster(10);
  cluster.flip(11, 7, 64);
  cluster.reconnect(3);
  cluster.run_for(milliseconds(2000));
  EXPECT_EQ(cluster.at(1).context().metrics.damage_found.value(), 1U);
}

TEST(DamagedLeader, a_search_by_time_fails_at_damage_and_starts_the_repair) {
  constexpr int64_t max_timestamp = -3;
  for (const int64_t timestamp : {int64_t{1'700'000'002'000}, max_timestamp}) {
    SCOPED_TRACE(timestamp);
    LaggingFollower cluster(10);
    cluster.run_for(milliseconds(200));
    cluster.flip(8, record::header::magic, 8);
    wire::ListOffsetsRequest request{.replica_id = -1};
    request.topics.push_back({.name = "t", .partitions = {{.timestamp = timestamp}}});
    const auto found = cluster.call<wire::ListOffsetsResponse>(1, request, 7).topics.at(0).partitions.at(0);
    EXPECT_EQ(ErrorCode{found.error_code}, ErrorCode::CORRUPT_MESSAGE);
    EXPECT_EQ(cluster.at(1).context().metrics.damage_found.value(), 1U);
    cluster.expect_all_whole_after_catching_up();
  }
}

TEST(DamagedFollower, repeats_a_verification_that_lacks_descriptors_once_per_second) {
  LaggingFollower cluster(10, Lag::inside_isr);
  ASSERT_TRUE(cluster.partition(3, "t").log()->roll(WallTime{1}) && cluster.partition(3, "t").log()->flush());
  int attempts = 0;
  cluster.disk(3).fail_when([&](auto operation, const std::string& path) {
    const bool fails = operation == io::MemoryFileSystem::Operation::open && path.ends_with("00000.log");
    attempts += fails ? 1 : 0;
    return fails ? std::optional(EMFILE) : std::nullopt;
  });
  log::Integrity& integrity = cluster.partition(3, "t").log()->integrity();
  cluster.at(3).partitions().suspect_damage(cluster.partition(3, "t"));
  cluster.run_for(milliseconds(3000));
  cluster.disk(3).fail_when(nullptr);
  EXPECT_TRUE(attempts >= 2 && attempts <= 5) << attempts;
  EXPECT_TRUE(integrity.begin_verify(1));
  cluster.run_for(milliseconds(2000));
  EXPECT_FALSE(integrity.begin_verify(1));
}

TEST(DamagedFollower, fetches_a_last_batch_with_a_raised_offset_again_after_a_restart) {
  LaggingFollower cluster(10, Lag::inside_isr);
  cluster.elect("t", 1, {1, 2});  // not earlier, or the leader epochs would expose the offset
  cluster.restart(3, [&] { cluster.flip(4, 7, 8, 3); });
  cluster.expect_all_whole_after_catching_up();
}

TEST(DamagedFollower, does_so_too_when_the_leaders_high_watermark_is_below_the_raised_offset) {
  LaggingFollower cluster(300'000, Lag::both_inside_isr);  // no response reaches that offset
  cluster.elect("t", 1, {1, 2});
  cluster.restart(3, [&] { cluster.flip(4, 7, 8, 3); });
  ASSERT_EQ(cluster.partition(1, "t").high_watermark(), 5);
  cluster.reconnect(3);
  cluster.run_for(milliseconds(2000));
  EXPECT_TRUE(cluster.values(3, "t") == cluster.sent);
}

TEST(DamagedFollower, does_so_too_when_that_batch_is_not_committed) {
  LaggingFollower cluster(600'000, Lag::with_uncommitted_batch);  // one batch per response
  cluster.elect("t", 1, {1, 2});
  ASSERT_EQ(cluster.partition(3, "t").log()->log_end_offset(), 5);
  cluster.restart(3, [&] { cluster.flip(4, 7, 8, 3); });
  ASSERT_EQ(cluster.partition(1, "t").high_watermark(), 4);
  cluster.reconnect(3);
  cluster.run_for(milliseconds(2000));
  EXPECT_TRUE(cluster.values(3, "t") == cluster.sent);
}

// Broker 1 has led in three epochs, with three batches each. Broker 3 has the first four batches.
struct ThreeEpochs : TestCluster {
  explicit ThreeEpochs(const config::ConfigMap& settings = {}) : TestCluster(3, settings) {
    create_topic("t", {1, 2, 3});
    for (int i = 0; i < 9; ++i) {
      if (i == 3) change_epoch({1, 2, 3});
      if (i == 4) cut_off(3);
      if (i == 6) change_epoch({1, 2});
      sent.push_back(std::to_string(i));
      const Bytes batch = batch_of({sent.back()});
      EXPECT_EQ(error_of(call<wire::ProduceResponse>(1, broker::produce("t", 0, batch, 1), 9)), ErrorCode::NONE);
      run_for(milliseconds(600));
    }
  }
  void change_epoch(const std::vector<int32_t>& in_sync) {
    for (const int32_t leader : {2, 1}) {
      elect("t", leader, in_sync);
      run_for(milliseconds(600));
    }
  }
  Bytes segment(int32_t broker) { return disk(broker).read_file(path).value(); }

  const std::string path = "/data/t-0/" + log::segment_file_name(0, log::log_suffix);
  std::vector<std::string> sent;
};

TEST(DamagedFollower, keeps_the_start_of_an_epoch_over_a_crash_once_the_offsets_were_checkpointed) {
  ThreeEpochs cluster;
  const auto epochs = cluster.partition(2, "t").log()->leader_epochs().entries();
  cluster.run_for(std::chrono::minutes(1));
  const auto to_previous_epoch = static_cast<uint8_t>(epochs.at(2).epoch ^ epochs.at(1).epoch);
  const size_t position = 6 * cluster.segment(2).size() / 9 + 15;
  cluster.restart(2, [&] { log::flip_bits(cluster.disk(2), cluster.path, position, to_previous_epoch); });
  cluster.run_for(milliseconds(2000));
  EXPECT_EQ(cluster.partition(2, "t").log()->leader_epochs().entries(), epochs);
}

TEST(DamagedLeader, syncs_the_first_record_of_an_epoch_that_was_idle) {
  ThreeEpochs cluster(unsynced_broker);
  cluster.change_epoch({1, 2});
  cluster.run_for(std::chrono::minutes(1));
  ASSERT_EQ(cluster.partition(1, "t").log()->recovery_point(), 9);
  for (int i = 0; i < 2; ++i) {
    ASSERT_EQ(cluster.produce(1, "t", "more"), ErrorCode::NONE);
    cluster.run_for(std::chrono::minutes(1));
    EXPECT_EQ(cluster.partition(1, "t").log()->recovery_point(), 10);
  }
}

TEST(DamagedLeader, a_follower_gets_the_right_leader_epoch_of_a_damaged_batch) {
  for (size_t offset = 4; offset < 9; ++offset) {
    for (const auto& [byte, bits] : {std::pair(12, 128), {12, 1}, {15, 1}, {15, 2}, {15, 4}, {15, 6}}) {
      SCOPED_TRACE(fmt::format("offset {}, byte {}, bits {}", offset, byte, bits));
      ThreeEpochs cluster;
      const Bytes intact = cluster.segment(1);
      log::flip_bits(cluster.disk(1), cluster.path, offset * intact.size() / 9 + byte, bits);
      cluster.reconnect(3);
      cluster.run_for(milliseconds(3000));
      EXPECT_EQ(cluster.isr("t").size(), 3U);
      EXPECT_TRUE(cluster.segment(3) == intact);
      const auto& epochs = cluster.partition(3, "t").log()->leader_epochs();
      EXPECT_EQ(epochs.entries(), cluster.partition(1, "t").log()->leader_epochs().entries());
    }
  }
}

}  // namespace damaged_leader_test
}  // namespace castellan::broker
