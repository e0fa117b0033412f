// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Tiered partitions whose local files are damaged.

#include "broker/testing/test_tiered_cluster.h"
#include "log/damage_testing.h"
#include "log/segment.h"

namespace castellan::broker {
namespace tiered_damage_test {

using namespace std::chrono_literals;

class TieredDamage : public TieredTest {};

TEST_F(TieredDamage, a_damaged_segment_is_not_uploaded_but_expires) {
  begin({1}, {{"remote.log.copy.disable", "true"}});
  write_segments({"a", "b"});
  log::flip_bits(cluster_->disk(1), segment_path(1), 66, 1);
  cluster_->set_config("t", "remote.log.copy.disable", "false");
  ASSERT_TRUE(eventually([&] { return !cluster_->partition(1, "t").damage().empty(); }));
  cluster_->run_for(5s);
  EXPECT_EQ(keys(".rsm-manifest").size(), 1U);
  EXPECT_EQ(log(1).local().start_offset(), 1);
  EXPECT_EQ(log(1).log_start_offset(), 0);
  write_segments({"c"});
  cluster_->set_config("t", "retention.bytes", std::to_string(3 * log(1).segments().active().size()));
  ASSERT_TRUE(eventually([&] { return is_offloaded(1); }));
  EXPECT_EQ(consume(1), (Values{"-", "c", "-"}));
}

TEST_F(TieredDamage, remote_reads_pass_the_offsets_that_an_only_replica_has_lost_at_its_end) {
  begin();
  for (const char* value : {"a", "lost", "lost"}) append(value);
  ASSERT_TRUE(log(1).epoch_file().assign(1, 3));  // The start of this epoch shows how far the log went.
  ASSERT_TRUE(log(1).epoch_file().write_if_possible());
  cluster_->elect("t", 1, {1});
  cluster_->restart(1, [&] {
    const auto file = cluster_->disk(1).open(segment_path(0), io::OpenMode::read_write).value();
    ASSERT_TRUE(file->truncate(batch_of({"a"}).size()));
  });
  ASSERT_TRUE(eventually([&] { return error_of(fetch_at(1, 3)) == ErrorCode::NONE; }));
  roll(1);
  write_segments({"d"});
  ASSERT_TRUE(eventually([&] { return is_offloaded(1); }));
  EXPECT_EQ(values_of(fetch_at(1, 0)), Values{"a"});
  for (const int64_t offset : {1, 2}) {
    const auto response = fetch_at(1, offset);
    const Bytes batch = to_bytes(response.responses.at(0).partitions.at(0).records.view);
    ASSERT_EQ(batch.size(), record::batch_header_size);
    EXPECT_EQ(record::BatchView(batch).next_offset(), 3);
  }
  EXPECT_EQ(values_of(fetch_at(1, 3)), Values{"d"});
  EXPECT_EQ(list_offset(1, first_timestamp + 1), 3);
}

TEST_F(TieredDamage, an_upload_begins_behind_damage_that_lies_below_the_log_start) {
  begin({1}, {{"remote.log.copy.disable", "true"}});
  for (const char* value : {"a", "b", "c"}) append(value);
  write_segments({"d", "e"});
  log::flip_bits(cluster_->disk(1), segment_path(0), 66, 1);
  ASSERT_TRUE(log(1).advance_log_start(2));
  cluster_->set_config("t", "remote.log.copy.disable", "false");
  ASSERT_TRUE(eventually([&] { return is_offloaded(1); }));
  EXPECT_TRUE(keys(".log").front().contains("/00000000000000000001-"));
  EXPECT_EQ(consume(1), (Values{"c", "d", "e", "-"}));
}

TEST_F(TieredDamage, damage_behind_the_end_of_an_earlier_segment_does_not_move_the_upload) {
  begin({1}, {{"remote.log.copy.disable", "true"}},
        {{"log.retention.check.interval.ms", "3600000"}, {"log.initial.task.delay.ms", "3600000"}});
  append("a");
  const uint64_t batch = log(1).segments().active().size();
  roll(1);
  append("z");
  for (const char* value : {"b", "c"}) append(value);
  write_segments({"d"});
  // Recovery reports this range for zeros behind the last batch of segment 0.
  log(1).integrity().add_known({1, 1, segment_path(0), batch, batch, "zeros"});
  ASSERT_TRUE(log(1).advance_log_start(1));
  cluster_->set_config("t", "remote.log.copy.disable", "false");
  ASSERT_TRUE(eventually([&] { return log(1).local().start_offset() == 5; }));
  EXPECT_EQ(consume(1), (Values{"z", "b", "c", "d", "-"}));
}

TEST_F(TieredDamage, a_damaged_segment_gives_way_to_its_remote_copy) {
  begin({1}, {{"local.retention.bytes", "-1"}});
  write_segments({"a", "b"});
  ASSERT_TRUE(eventually([&] { return list_offset(1, -5) == 1; }));
  cluster_->set_config("t", "remote.log.copy.disable", "true");  // That must not stop it.
  log::flip_bits(cluster_->disk(1), segment_path(0), 66, 1);
  cluster_->at(1).partitions().suspect_damage(cluster_->partition(1, "t"));
  ASSERT_TRUE(eventually([&] { return log(1).local().start_offset() == 1; }));
  EXPECT_TRUE(cluster_->partition(1, "t").damage().empty());
  EXPECT_EQ(consume(1), (Values{"a", "b", "-"}));
}

TEST_F(TieredDamage, a_follower_gets_the_remote_copy_of_a_batch_that_is_damaged_on_its_unclean_leader) {
  begin({1, 2}, {{"local.retention.bytes", "-1"}});
  append("a");
  // The upload gets a wrong leader epoch, because the digest was computed after the change.
  log::flip_bits(cluster_->disk(1), segment_path(0), record::header::magic - 1, 64);
  const Bytes changed = cluster_->disk(1).read_file(segment_path(0), 1000).value();
  log(1).segments().active().set_digest(log::extend_digest(0, record::BatchView(changed)));
  append("b");
  leave_out(2);
  write_segments({"c"});
  cluster_->set_config("t", "local.retention.bytes", "1");
  ASSERT_TRUE(eventually([&] { return is_offloaded(1); }));
  log::flip_bits(cluster_->disk(2), segment_path(0), record::batch_header_size, 1);
  log(2).integrity().forget_verified();
  leave_out(1);
  cluster_->reconnect(2);
  append("d");
  rejoin(1);
  cluster_->elect("t", 1, {1, 2});
  EXPECT_TRUE(eventually([&] { return cluster_->partition(2, "t").damage().empty(); }));
  EXPECT_TRUE(eventually([&] { return consume(2) == Values{"a", "b", "d"}; }));
  EXPECT_EQ(log(1).leader_epochs().epoch_for_offset(0), 0);
}

TEST_F(TieredDamage, a_follower_gets_the_remote_copy_of_a_segment_that_its_leader_has_lost) {
  begin({1, 2}, {{"local.retention.bytes", "-1"}});
  leave_out(2);
  write_segments({"a", "b", "c"});
  ASSERT_TRUE(eventually([&] { return list_offset(1, -5) == 2; }));
  fail_store(StoreFault::error);
  cluster_->restart(1, [&] { ASSERT_TRUE(cluster_->disk(1).remove(segment_path(1))); });
  cluster_->elect("t", 1, {1});
  cluster_->reconnect(2);
  cluster_->run_for(5s);
  EXPECT_EQ(log(2).log_end_offset(), 1);
  fail_store(StoreFault::error, StoreOperation::head);  // Local retention cannot delete the gap.
  rejoin(2);
  EXPECT_EQ(cluster_->values(2, "t"), (Values{"a", "b", "c", "-"}));
}

TEST_F(TieredDamage, a_consumer_waits_at_a_lost_segment_that_only_another_replica_has) {
  begin({1, 2}, {{"local.retention.bytes", "-1"}, {"remote.log.copy.disable", "true"}});
  write_segments({"a", "b", "c"});
  cluster_->run_for(5s);
  leave_out(2);
  cluster_->restart(1, [&] { ASSERT_TRUE(cluster_->disk(1).remove(segment_path(1))); });
  cluster_->elect("t", 1, {1});
  cluster_->run_for(5s);
  EXPECT_EQ(values_of(fetch_at(1, 0)), Values{"a"});
  EXPECT_EQ(fetch_at(1, 1).responses.at(0).partitions.at(0).error_code,
            std::to_underlying(ErrorCode::KAFKA_STORAGE_ERROR));
  cluster_->reconnect(2);
  ASSERT_TRUE(eventually(
      [&] { return !cluster_->partition(1, "t").offline() && cluster_->partition(1, "t").damage().empty(); }));
  EXPECT_EQ(consume(leader()), (Values{"a", "b", "c", "-"}));
}

TEST_F(TieredDamage, a_follower_does_not_wait_for_a_segment_that_both_tiers_have_lost) {
  begin({1, 2}, {{"local.retention.bytes", "-1"}});
  leave_out(2);
  write_segments({"a", "b", "c"});
  ASSERT_TRUE(eventually([&] { return list_offset(1, -5) == 2; }));
  cluster_->bucket.objects.erase(keys(".log").at(1));
  cluster_->restart(1, [&] { ASSERT_TRUE(cluster_->disk(1).remove(segment_path(1))); });
  cluster_->elect("t", 1, {1});
  rejoin(2);
  EXPECT_EQ(cluster_->values(2, "t"), (Values{"a", "c", "-"}));
}

TEST_F(TieredDamage, a_segment_is_repaired_and_uploaded_after_a_leader_epoch_before_the_log_start_has_changed) {
  begin({1, 2}, {{"remote.log.copy.disable", "true"}});
  append("a");
  append("b");
  write_segments({"c"});
  ASSERT_TRUE(log(1).advance_log_start(1));
  ASSERT_TRUE(eventually([&] { return log(2).log_start_offset() == 1; }));
  for (const int32_t broker : {1, 2}) {
    log::flip_bits(cluster_->disk(broker), segment_path(0), record::header::magic - 1, 1);
    cluster_->at(broker).partitions().suspect_damage(cluster_->partition(broker, "t"));
  }
  ASSERT_TRUE(eventually([&] { return !cluster_->partition(1, "t").damage().empty(); }));
  cluster_->run_for(5s);
  ASSERT_TRUE(cluster_->partition(2, "t").damage().empty());
  cluster_->elect("t", 2, {2});
  cluster_->set_config("t", "remote.log.copy.disable", "false");
  ASSERT_TRUE(eventually([&] { return is_offloaded(1) && is_offloaded(2); }));
  EXPECT_EQ(consume(2), (Values{"b", "c", "-"}));
}

}  // namespace tiered_damage_test
}  // namespace castellan::broker
