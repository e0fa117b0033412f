// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/tier/test_metadata_leaders.h"
#include "remote/catalog/test_segments.h"

namespace castellan::tier {
namespace metadata_topic_test {

using namespace std::chrono_literals;
using catalog::RemoteSegment;
using catalog::SegmentState;
constexpr int16_t produce = ScriptedLeaders::produce, fetch = ScriptedLeaders::fetch;
constexpr int16_t list_offsets = ScriptedLeaders::list_offsets;

class MetadataTopicTest : public MetadataTopicFixture {
 protected:
  // A partition whose records go to that metadata partition.
  static TopicIdPartition served_by(int32_t index, int32_t count = 3) {
    TopicIdPartition partition = catalog::test_partition;
    while (catalog::metadata_partition(partition, count) != index) ++partition.index;
    return partition;
  }
  static RemoteSegment segment(int32_t index, uint64_t id) {
    RemoteSegment made = catalog::test_segment(id, 0, 10);
    made.partition = served_by(index);
    return made;
  }
  void append(int32_t index, uint64_t first_id, uint64_t count = 1, const record::BatchOptions& options = {}) {
    record::BatchBuilder builder(options);
    for (uint64_t id = first_id; id < first_id + count; ++id)
      builder.append(0, as_bytes("ignored"), catalog::encode_event(segment(index, id)));
    leaders_.logs[index].append(builder.finish());
  }
  std::vector<uint64_t> known(int32_t index) const {
    return catalog::ids_of(topic_.catalog().of(served_by(index)).all());
  }
  void catch_up(int32_t index) {
    topic_.catch_up(served_by(index), [this, index] { caught_up_.push_back(known(index).size()); });
  }
  void publish(const RemoteSegment& published) {
    topic_.publish(published, [this, published](const Result<void>& result) {
      EXPECT_TRUE(!result || topic_.catalog().of(published.partition).find(published.id));
      outcomes_.push_back(result ? "" : result.error().message);
    });
  }
  void assign(int32_t index, int32_t broker) {
    other_topic_ = image::Topic{.name = "orders", .id = catalog::test_partition.topic};
    other_topic_->partitions.set(served_by(index).index,
                                 image::Partition(image::PartitionState{.replicas = {NodeId{broker}}}));
    publish_image();
  }

  std::vector<size_t> caught_up_;  // how many segments each callback saw
  std::vector<std::string> outcomes_;
};

using Ids = std::vector<uint64_t>;
using Counts = std::vector<size_t>;
using Outcomes = std::vector<std::string>;

TEST_F(MetadataTopicTest, it_is_created_when_enough_brokers_are_unfenced_and_until_it_exists) {
  auto logs = std::exchange(leaders_.logs, {});
  publish_image(2);
  topic_.start();
  catch_up(1);
  publish(segment(1, 1));
  pass(29s);
  EXPECT_TRUE(creations_.empty());
  EXPECT_TRUE(logged("needs 3 brokers and the cluster has 2"));
  EXPECT_FALSE(topic_.is_loaded(served_by(1)) || topic_.leads_metadata_of(served_by(0)));
  publish_image();
  pass(2s);
  ASSERT_EQ(creations_.size(), 2U);
  EXPECT_EQ(creations_[0].num_partitions, 3);
  EXPECT_TRUE(outcomes_.at(0).contains("the topic or its leader is missing"));
  leaders_.logs = logs;
  publish_image();
  pass(10s);
  EXPECT_EQ(creations_.size(), 2U);
  EXPECT_EQ(caught_up_, Counts{0});
  EXPECT_TRUE(topic_.leads_metadata_of(served_by(0)) && !topic_.leads_metadata_of(served_by(1)));
}

TEST_F(MetadataTopicTest, it_has_the_segments_of_a_partition_only_while_this_broker_needs_them) {
  assign(1, 2);
  append(1, 1, 2);
  start();
  EXPECT_EQ(known(1), Ids{});
  EXPECT_FALSE(topic_.is_loaded(served_by(1)));
  assign(1, 1);
  catch_up(1);
  append(1, 3);
  settle();
  EXPECT_EQ(caught_up_, Counts{3});
  EXPECT_TRUE(topic_.is_loaded(served_by(1)));
  assign(1, 2);
  for (const bool is_in_use : {true, false}) {
    topic_.unload([&](const TopicIdPartition& /*partition*/) { return is_in_use; });
    EXPECT_EQ(topic_.is_loaded(served_by(1)), is_in_use);
    EXPECT_EQ(known(1).size(), is_in_use ? 3U : 0U);
  }
}

TEST_F(MetadataTopicTest, a_partition_that_refuses_records_does_not_delay_the_others_of_its_leader) {
  start();
  leaders_.logs[1].errors[produce] = ErrorCode::NOT_ENOUGH_REPLICAS;
  publish(segment(1, 1));
  pass(10s);
  publish(segment(2, 2));
  settle();
  EXPECT_EQ(outcomes_, Outcomes{""});
}

TEST_F(MetadataTopicTest, an_idle_broker_keeps_one_fetch_waiting_at_each_leader) {
  append(0, 1, 2);
  append(2, 3);
  start();
  EXPECT_EQ(known(0), (Ids{1, 2}));
  EXPECT_EQ(known(2), Ids{3});
  EXPECT_EQ(changed_.size(), 2U);
  for (const int32_t index : {0, 1, 2}) EXPECT_TRUE(topic_.is_loaded(served_by(index)));
  const auto requests = leaders_.requests;
  publish_image();
  pass(60s);
  EXPECT_EQ(leaders_.requests, requests);
  EXPECT_EQ(leaders_.waiting(), 2U);
}

TEST_F(MetadataTopicTest, many_waiters_share_a_request_but_not_one_that_was_sent_before_them) {
  start();
  leaders_.requests.clear();
  for (int i = 0; i < 100; ++i) catch_up(1 + i % 2);
  run_posted();
  catch_up(1);
  ASSERT_TRUE(leaders_.respond());
  leaders_.logs[1].errors[fetch] = ErrorCode::REPLICA_NOT_AVAILABLE;
  append(1, 1);
  pass(1s);
  EXPECT_EQ(caught_up_, Counts(100, 0));
  EXPECT_EQ(leaders_.requests[list_offsets], 2);
  leaders_.logs[1].errors.clear();
  pass(1s);
  EXPECT_EQ(caught_up_.at(100), 1U);
}

TEST_F(MetadataTopicTest, an_outdated_high_watermark_does_not_end_the_load) {
  append(1, 1);
  append(1, 2);
  leaders_.logs[1].outdated_high_watermark = 1;
  start();
  catch_up(1);
  catch_up(2);
  pass(5s);
  EXPECT_EQ(known(1), Ids{1});
  EXPECT_FALSE(topic_.is_loaded(served_by(1)));
  EXPECT_EQ(caught_up_, Counts{0});
  EXPECT_LT(leaders_.requests[list_offsets], 15);
  leaders_.logs[1].outdated_high_watermark.reset();
  pass(1s);
  EXPECT_EQ(caught_up_, (Counts{0, 2}));
}

TEST_F(MetadataTopicTest, nothing_waits_for_a_silent_former_leader) {
  start();
  leaders_.silent = {2};
  append(1, 1);
  catch_up(1);
  publish(segment(2, 2));
  settle();
  elect(1, 1);
  elect(2, 3);
  settle();
  EXPECT_EQ(caught_up_, Counts{1});
  EXPECT_EQ(outcomes_, Outcomes{""});
  leaders_.silent.clear();
  pass(1s);
  EXPECT_EQ(outcomes_, Outcomes{""});
}

TEST_F(MetadataTopicTest, a_large_compressed_batch_is_applied_in_several_turns) {
  constexpr size_t limit = MetadataReader::max_records_per_turn;
  append(1, 1, 2 * limit + 1, {.compression = record::Compression::zstd});
  Counts sizes;
  topic_.on_changed = [&](const TopicIdPartition&) { sizes.push_back(known(1).size()); };
  start();
  EXPECT_EQ(sizes, (Counts{limit, 2 * limit, 2 * limit + 1}));
}

TEST_F(MetadataTopicTest, control_batches_tombstones_and_malformed_records_are_skipped) {
  append(1, 1, 1, {.control = true});
  record::BatchBuilder builder({});
  builder.append(0, as_bytes("key"), std::nullopt);
  builder.append(0, std::nullopt, as_bytes("no event"));
  builder.append(0, std::nullopt, catalog::encode_event(segment(1, 2)));
  leaders_.logs[1].append(builder.finish());
  append(1, 3);
  Bytes& malformed = leaders_.logs[1].batches.back();
  malformed[record::batch_header_size] = 1;  // the record's length
  record::set_crc(malformed);
  start();
  EXPECT_EQ(known(1), Ids{2});
  EXPECT_TRUE(topic_.is_loaded(served_by(1)));
  EXPECT_TRUE(logged("the record at offset 2 of __remote_log_metadata-1 is skipped"));
  EXPECT_TRUE(logged("the batch at offset 4 of __remote_log_metadata-1 is malformed"));
}

TEST_F(MetadataTopicTest, a_wrong_checksum_stops_only_its_partition_until_it_is_repaired) {
  for (const uint64_t id : {1U, 2U, 3U}) append(1, id);
  leaders_.logs[1].batches[1].back() ^= 1;
  start();
  append(2, 4);
  pass(5s);
  EXPECT_EQ(known(1), Ids{1});
  EXPECT_EQ(known(2), Ids{4});
  EXPECT_FALSE(topic_.is_loaded(served_by(1)));
  EXPECT_TRUE(logged("is damaged at offset 1 on broker 2"));
  EXPECT_LT(leaders_.requests[fetch], 25);
  leaders_.logs[1].batches[1].back() ^= 1;
  pass(1s);
  EXPECT_EQ(known(1), (Ids{1, 2, 3}));
}

TEST_F(MetadataTopicTest, deleted_records_are_reported_and_the_rest_is_read) {
  for (const uint64_t id : {1U, 2U, 3U}) append(1, id);
  leaders_.logs[1].start = 2;
  start();
  pass(1s);
  EXPECT_EQ(known(1), Ids{3});
  EXPECT_TRUE(topic_.is_loaded(served_by(1)));
  EXPECT_TRUE(logged("the offsets 0 to 1 of __remote_log_metadata-1 were deleted"));
}

TEST_F(MetadataTopicTest, records_that_an_unclean_election_has_lost_are_forgotten) {
  for (const int32_t index : {1, 2})
    for (const uint64_t id : {1U, 2U, 3U}) append(index, id);
  append(0, 9);
  start();
  for (const int32_t index : {1, 2}) {
    leaders_.logs[index].batches.resize(1);
    elect(index, 3);
  }
  append(1, 4, 3);  // Partition 1 grows beyond the reader's position, and partition 2 stays below it.
  pass(1s);
  EXPECT_EQ(known(0), Ids{9});
  EXPECT_EQ(known(1), (Ids{1, 4, 5, 6}));
  EXPECT_EQ(known(2), Ids{1});
  EXPECT_TRUE(topic_.is_loaded(served_by(1)) && topic_.is_loaded(served_by(2)));
  EXPECT_TRUE(logged("has lost committed records"));
}

TEST_F(MetadataTopicTest, an_end_that_was_lost_before_it_was_read_is_requested_again) {
  start();
  leaders_.logs[1].errors[fetch] = ErrorCode::REPLICA_NOT_AVAILABLE;
  append(1, 1);
  catch_up(1);
  pass(1s);
  leaders_.logs[1] = {.leader = 2};
  pass(1s);
  while (caught_up_.empty() && leaders_.respond(true)) run_posted();
  EXPECT_EQ(caught_up_, Counts{0});
}

TEST_F(MetadataTopicTest, a_topic_that_is_created_again_is_read_from_its_start_with_its_own_partition_count) {
  append(1, 1);
  start();
  catch_up(1);
  leaders_.logs.clear();
  changed_.clear();
  publish_image();
  settle();
  EXPECT_TRUE(known(1).empty() && !topic_.is_loaded(served_by(1)) && caught_up_.empty());
  EXPECT_EQ(changed_, std::vector{served_by(1)});
  EXPECT_EQ(creations_.size(), 1U);
  EXPECT_TRUE(logged("was deleted"));
  topic_id_ = TopicId{Uuid{6, 6}};
  leaders_.logs = {{.leader = 2}};
  publish_image();
  publish(segment(1, 2));
  pass(1s);
  EXPECT_EQ(known(1), Ids{2});
  EXPECT_EQ(caught_up_.size(), 1U);
  EXPECT_TRUE(logged("has 1 partitions"));
}

TEST_F(MetadataTopicTest, records_share_a_request_and_succeed_when_the_catalog_has_them) {
  start();
  for (uint64_t id = 1; id <= 30; ++id) publish(segment(static_cast<int32_t>(id % 3), id));
  publish(catalog::in_state(segment(1, 1), SegmentState::copy_finished));
  EXPECT_TRUE(outcomes_.empty());
  settle();
  EXPECT_EQ(outcomes_, Outcomes(31));
  EXPECT_EQ(leaders_.requests[produce], 2);
  EXPECT_EQ(topic_.catalog().of(served_by(1)).finished().size(), 1U);
}

TEST_F(MetadataTopicTest, a_write_is_retried_until_its_timeout) {
  start();
  leaders_.down = {2};
  leaders_.logs[0].errors[produce] = ErrorCode::NOT_ENOUGH_REPLICAS;
  publish(segment(0, 1));
  publish(segment(1, 2));
  pass(20s);
  leaders_.down.clear();
  pass(9s);
  EXPECT_EQ(outcomes_, Outcomes{""});
  pass(1s);
  EXPECT_TRUE(outcomes_.at(1).ends_with("takes more than 30 s: NOT_ENOUGH_REPLICAS")) << outcomes_.at(1);
  EXPECT_TRUE(logged("cannot write to __remote_log_metadata on broker 1: NOT_ENOUGH_REPLICAS"));
}

TEST_F(MetadataTopicTest, missing_rights_are_reported_with_their_remedy) {
  for (const int16_t key : {produce, fetch, list_offsets})
    leaders_.logs[1].errors[key] = ErrorCode::TOPIC_AUTHORIZATION_FAILED;
  start();
  publish(segment(1, 1));
  settle();
  EXPECT_TRUE(outcomes_.at(0).contains("Allow the brokers' principal"));
  EXPECT_TRUE(logged("cannot read __remote_log_metadata on broker 2: TOPIC_AUTHORIZATION_FAILED"));
  leaders_.logs[1].errors.clear();
  pass(1s);
  EXPECT_TRUE(topic_.is_loaded(served_by(1)));
}

TEST_F(MetadataTopicTest, no_callback_runs_after_a_stop_inside_a_callback) {
  start();
  topic_.on_changed = [&](const TopicIdPartition&) { topic_.stop(); };
  append(1, 1);
  catch_up(1);
  publish(segment(2, 2));
  pass(60s);
  EXPECT_TRUE(caught_up_.empty() && outcomes_.empty());
}

}  // namespace metadata_topic_test
}  // namespace castellan::tier
