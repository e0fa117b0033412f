// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The manifest tells a loss from the work of the cleaner, and a log without one is taken as it is.

#include "log/damage_testing.h"
#include "log/replica_testing.h"

namespace castellan::log {
namespace manifest_test {

// Offsets 0 to 6, two in each segment. Compaction empties the first segment and shortens the second.
struct Sealed : Replica {
  explicit Sealed(bool is_compacted = false) : Replica(is_compacted) {
    set_segment_bytes(150);
    for (const auto* key : {"a", "a", "b", "a", "a", "c", "d"}) data(key, "1");
  }
  static std::string manifest_name(int64_t offset) {
    return "09223372036854775807." + segment_file_name(offset, manifest_suffix);
  }
  std::string manifest() const { return path(manifest_name(0)); }
  ManifestContent stored() { return decode_manifest(files.read_file(manifest()).value()).value(); }
  void remove(const std::string& name) { ASSERT_TRUE(files.remove(path(name))); }
  void touch(const std::string& name) { ASSERT_TRUE(files.open(path(name), io::OpenMode::create)); }
  void kill() {
    log.reset();
    options = {.now = now};
  }
  std::string alarms() {
    std::string text;
    for (const Notice& notice : log->folder().take_notices())
      text += notice.level >= Notice::Level::warning ? notice.text : "";
    return text;
  }
};

TEST(ManifestFormat, reads_back_and_notices_every_flipped_bit_and_every_missing_byte) {
  const ManifestContent content{.synced_end = 30,
                                .segments = {{0, {0, 10, 1000, 7, 99, 5}}, {20, {20, 30, 0, std::nullopt, -1, 0}}},
                                .epochs = {{0, 0}, {4, 25}},
                                .damaged = {20, 30}};
  Bytes bytes = encode_manifest(content);
  EXPECT_EQ(decode_manifest(bytes).value(), content);
  for (size_t bit = 0; bit < 8 * bytes.size(); ++bit) {
    bytes[bit / 8] ^= 1 << bit % 8;
    EXPECT_FALSE(decode_manifest(bytes)) << bit;
    bytes[bit / 8] ^= 1 << bit % 8;
  }
  for (size_t size = 1; size < bytes.size(); ++size) EXPECT_FALSE(decode_manifest(BytesView(bytes).first(size)));
  EXPECT_FALSE(decode_manifest(encode_manifest({.synced_end = 5, .segments = {{0, {0, 10}}}})));
}

TEST(Manifest, has_a_segment_only_after_the_flush_that_syncs_it) {
  Sealed replica;
  EXPECT_TRUE(replica.stored().segments.empty());
  FlushTask task = replica.log->begin_flush();
  replica.data("e", "1");
  replica.data("f", "1");
  EXPECT_TRUE(replica.stored().segments.empty());
  replica.log->finish_flush(task, task.run());
  EXPECT_EQ(replica.stored().synced_end, 6);
  EXPECT_EQ(replica.stored().segments.size(), 3U);
  EXPECT_TRUE(replica.log->integrity().manifest().is_unwritten());
}

TEST(Manifest, does_not_get_what_a_truncation_has_removed_during_the_flush) {
  Sealed replica;
  FlushTask task = replica.log->begin_flush();
  ASSERT_TRUE(replica.log->truncate_to(3));
  replica.log->finish_flush(task, task.run());
  EXPECT_EQ(replica.stored().synced_end, 0);
  ASSERT_TRUE(replica.log->flush());
  EXPECT_EQ(replica.stored().synced_end, 2);
}

TEST(Manifest, a_full_disk_stops_neither_a_flush_nor_a_truncation) {
  Sealed replica;
  ASSERT_TRUE(replica.log->flush());
  replica.files.set_capacity(1);
  ASSERT_TRUE(replica.log->truncate_to(3));
  EXPECT_FALSE(replica.files.exists(replica.manifest()));
  EXPECT_TRUE(replica.log->flush());
  replica.files.set_capacity(1 << 20);
  ASSERT_TRUE(replica.log->flush());
  EXPECT_EQ(replica.stored().synced_end, 2);
}

TEST(Manifest, the_gaps_of_a_compaction_are_no_loss_after_a_kill_or_a_change_of_policy) {
  for (const bool is_flushed : {false, true}) {
    for (const bool stays_compacted : {false, true}) {
      Sealed replica(true);
      replica.compact(1);
      replica.log->folder().remove_deleted_files(WallTime{INT64_MAX});
      ASSERT_TRUE(!is_flushed || replica.log->flush());
      const auto batches = replica.read_all(*replica.log);
      ASSERT_EQ(batches.size(), 4U);
      replica.kill();
      replica.config.cleanup_compact = stays_compacted;
      replica.start();
      EXPECT_EQ(replica.alarms(), "");
      EXPECT_EQ(replica.read_all(*replica.log), batches);
    }
  }
}

TEST(Manifest, the_cleaner_waits_until_it_has_the_segments) {
  Sealed replica(true);
  EXPECT_EQ(replica.log->cleaner().candidate({}, replica.now)->cleanable_bytes, 0U);
  ASSERT_TRUE(replica.log->flush());
  EXPECT_EQ(replica.log->cleaner().candidate({}, replica.now)->first_uncleanable_offset, 6);
}

TEST(Manifest, a_log_without_one_is_taken_as_it_is_and_gets_one) {
  for (const bool is_clean : {false, true}) {
    Sealed replica;
    replica.stop();
    const ManifestContent before = replica.stored();
    ASSERT_TRUE(replica.files.remove(replica.manifest()));
    ASSERT_TRUE(replica.segment_file(0)->truncate(before.segments.at(0).size / 2));
    if (!is_clean) replica.kill();
    replica.options.compacted_end = is_clean ? 0 : 2;
    replica.start();
    EXPECT_EQ(replica.alarms(), "");
    EXPECT_EQ(replica.read_all(*replica.log).size(), 6U);
    replica.stop();
    EXPECT_EQ(replica.stored().segments.at(2), before.segments.at(2));
  }
}

TEST(Manifest, without_one_a_log_ends_at_an_unsynced_gap) {
  for (const bool is_compacted : {false, true}) {
    Sealed replica(is_compacted);
    replica.kill();
    ASSERT_TRUE(replica.files.remove(replica.manifest()) && replica.segment_file(2)->truncate(0));
    replica.start();
    EXPECT_EQ(replica.log->log_end_offset(), 2);
  }
}

// Operators remove *.deleted to free a disk.
TEST(Manifest, may_be_removed_while_the_log_is_open) {
  for (const bool is_compacted : {false, true}) {
    Sealed replica(is_compacted);
    ASSERT_TRUE(replica.log->flush() && replica.files.remove(replica.manifest()));
    if (is_compacted) replica.compact(1);
    else ASSERT_TRUE(replica.log->advance_log_start(2) && replica.log->delete_old_segments(replica.now));
    ASSERT_TRUE(replica.log->flush());
    EXPECT_EQ(replica.stored().synced_end, 6);
  }
}

TEST(Manifest, a_damaged_one_or_a_second_one_is_reported_and_ignored) {
  for (const bool is_doubled : {false, true}) {
    Sealed replica(true);
    replica.compact(1);
    replica.stop();
    if (is_doubled) replica.touch(Sealed::manifest_name(4));
    else flip_bits(replica.files, replica.manifest(), 20, 1);
    replica.kill();
    replica.options.compacted_end = 6;
    replica.start();
    EXPECT_TRUE(replica.alarms().contains("manifest.deleted is ignored"));
    EXPECT_EQ(replica.read_all(*replica.log).size(), 4U);
    EXPECT_EQ(replica.stored().synced_end, 6);
  }
}

TEST(Manifest, a_changed_leader_epoch_is_found_by_the_digest_and_repaired) {
  Sealed follower, leader;
  follower.stop();
  flip_bits(follower.files, follower.path(segment_file_name(2, log_suffix)), 15, 4);
  follower.start();
  ASSERT_EQ(follower.log->integrity().damaged_ranges().size(), 1U);
  EXPECT_EQ(follower.log->integrity().damaged_ranges()[0].kind, DamagedRange::Kind::headers);
  EXPECT_EQ(follower.read_all(*follower.log).size(), 7U);
  flip_bits(leader.files, leader.path(segment_file_name(2, log_suffix)), 15, 2);
  EXPECT_FALSE(follower.copy_from(leader)->improved());
  flip_bits(leader.files, leader.path(segment_file_name(2, log_suffix)), 15, 2);
  follower.repair_from(leader);
  EXPECT_TRUE(follower.log->integrity().damaged_ranges().empty());
  EXPECT_EQ(follower.read_all(*follower.log), leader.read_all(*leader.log));
}

TEST(Manifest, a_lost_transaction_index_is_rebuilt) {
  Sealed replica;
  replica.data("t", "aborted", 7);
  replica.marker(7, 0, false);
  replica.roll();
  replica.stop();
  replica.remove(segment_file_name(8, transaction_index_suffix));
  replica.start();
  EXPECT_TRUE(replica.alarms().contains(".txnindex is missing or damaged"));
  EXPECT_EQ(replica.log->aborted_transactions(7, *replica.log->read(7, 1000, 9, true))->size(), 1U);
}

TEST(Manifest, another_replicas_segment_may_take_the_place_of_several) {
  Sealed replica;
  replica.stop();
  const Bytes second = replica.files.read_file(replica.path(segment_file_name(2, log_suffix))).value();
  ASSERT_TRUE(replica.segment_file(0)->write_at(second.size(), second));
  for (const auto suffix : {log_suffix, index_suffix, time_index_suffix}) replica.remove(segment_file_name(2, suffix));
  replica.start();
  EXPECT_TRUE(replica.log->integrity().damaged_ranges().empty());
  EXPECT_EQ(replica.read_all(*replica.log).size(), 7U);
}

TEST(Manifest, takes_over_the_marks_of_storage_format_3) {
  for (const std::string_view gap_mark : {".gap", ".unconfirmed"}) {
    Sealed replica(true);
    replica.damage({4});
    replica.stop();
    ASSERT_TRUE(replica.files.remove(replica.manifest()) && replica.segment_file(2)->truncate(0));
    const std::vector<std::string> marks{segment_file_name(4, gap_mark), segment_file_name(4, ".damaged"),
                                         segment_file_name(2, ".unconfirmed"), "castellan.stale-epochs"};
    for (const std::string& mark : marks) replica.touch(mark);
    for (int start = 0; start < 2; ++start) {
      replica.log = replica.open();
      ASSERT_EQ(replica.log->integrity().damaged_ranges().size(), 2U);
      EXPECT_TRUE(replica.log->integrity().damaged_ranges()[0].is_gap());
      EXPECT_EQ(replica.log->integrity().damaged_ranges()[1].first_offset, 4);
      for (const std::string& mark : marks) EXPECT_FALSE(replica.files.exists(replica.path(mark))) << mark;
      replica.stop();
    }
  }
}

}  // namespace manifest_test
}  // namespace castellan::log
