// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// An operator copies one state of a folder over another one, and removes no file.

#include "log/replica_testing.h"

namespace castellan::log {
namespace mixed_copies_test {

struct Copied : Replica {
  using Replica::Replica;
  using Files = std::map<std::string, Bytes>;

  // A segment has four batches.
  void append_up_to(int64_t end, int32_t epoch = 0) {
    for (int64_t offset = log->log_end_offset(); offset < end; ++offset) {
      if (offset % 4 == 0) roll();
      record::BatchBuilder builder({.base_offset = offset, .leader_epoch = epoch});
      builder.append(now.milliseconds, as_bytes(std::to_string(offset % 10)), as_bytes("value"));
      ASSERT_TRUE(log->append_as_follower(builder.finish(), now));
    }
    log->set_high_watermark(end);
  }
  Files back_up(std::string_view suffix = "") {
    stop();
    Files copy;
    for (const auto names = files.list(directory).value(); const auto& entry : names) {
      if (entry.name.ends_with(suffix)) copy[entry.name] = *files.read_file(path(entry.name));
    }
    start();
    return copy;
  }
  void restore(const Files& copy, bool has_manifest) {
    stop();
    for (const auto& [name, bytes] : copy) ASSERT_TRUE(files.replace_file(path(name), bytes));
    for (const auto names = files.list(directory).value(); const auto& entry : names)
      ASSERT_TRUE(has_manifest || !entry.name.ends_with(manifest_suffix) || files.remove(path(entry.name)));
  }
  bool has_logged(Notice::Level level) const {
    return std::ranges::any_of(log->folder().take_notices(), [&](const Notice& one) { return one.level == level; });
  }
};

TEST(MixedCopies, a_segment_that_an_old_backup_has_shortened_is_repaired) {
  struct Case {
    bool is_clean, has_manifest;
    int64_t recovery_point;
  };
  for (const Case one : {Case{true, true, 6}, {true, false, 6}, {true, true, 15}, {false, true, 15}}) {
    Copied follower(false), leader(false);
    follower.append_up_to(6);
    const auto backup = follower.back_up();
    for (Copied* replica : {&follower, &leader}) replica->append_up_to(15);
    follower.restore(backup, one.has_manifest);
    follower.options.clean_shutdown = one.is_clean;
    follower.options.recovery_point = one.recovery_point;
    follower.start();
    ASSERT_EQ(follower.log->integrity().damaged_ranges().size(), 1U);
    follower.repair_from(leader);
    EXPECT_EQ(follower.read_all(*follower.log), leader.read_all(*leader.log));
  }
}

TEST(MixedCopies, an_only_replica_reports_that_gap_and_keeps_the_later_segments) {
  Copied replica(false);
  replica.options.only_replica = true;
  replica.append_up_to(6);
  const auto backup = replica.back_up();
  replica.append_up_to(15);
  replica.restore(backup, true);
  replica.options.recovery_point = 6;
  replica.start();
  EXPECT_TRUE(replica.has_logged(Notice::Level::error));
  EXPECT_EQ(replica.read_all(*replica.log).size(), 13U);
}

TEST(MixedCopies, an_old_leader_epoch_checkpoint_is_rebuilt) {
  for (const auto& [is_clean, has_manifest] : {std::pair{true, true}, {true, false}, {false, true}}) {
    for (const int64_t end : {4, 5, 15}) {
      Copied replica(false);
      replica.append_up_to(2);
      const auto backup = replica.back_up(leader_epochs_name);
      replica.append_up_to(3, 2);
      replica.append_up_to(end, 5);
      const auto epochs = replica.log->leader_epochs().entries();
      replica.restore(backup, has_manifest);
      replica.options.clean_shutdown = is_clean;
      replica.start();
      EXPECT_EQ(replica.log->leader_epochs().entries(), epochs) << end;
    }
  }
}

TEST(MixedCopies, an_unreadable_leader_epoch_checkpoint_is_a_warning_only_after_a_clean_shutdown) {
  for (const bool is_clean : {false, true}) {
    Copied replica(false);
    replica.append_up_to(2, 3);
    replica.restore({{std::string(leader_epochs_name), Bytes(8)}}, true);
    replica.options.clean_shutdown = is_clean;
    replica.start();
    EXPECT_EQ(replica.has_logged(Notice::Level::warning), is_clean);
    EXPECT_EQ(replica.log->leader_epochs().epoch_for_offset(0), 3);
  }
}

TEST(MixedCopies, segments_that_a_compaction_has_merged_between_two_passes_are_set_aside) {
  for (const bool has_manifest : {true, false}) {
    Copied replica;
    replica.append_up_to(10);
    const auto first_pass = replica.back_up();
    replica.append_up_to(17);
    replica.compact(1);
    replica.options.compacted_end = *replica.checkpoint;
    const auto batches = replica.read_all(*replica.log);
    auto both_passes = replica.back_up();
    both_passes.insert(first_pass.begin(), first_pass.end());
    replica.restore(both_passes, has_manifest);
    replica.start();
    EXPECT_TRUE(replica.has_logged(Notice::Level::warning));
    EXPECT_TRUE(replica.log->integrity().damaged_ranges().empty());
    EXPECT_EQ(replica.read_all(*replica.log), batches);
  }
}

TEST(MixedCopies, a_segment_that_is_restored_after_its_loss_was_accepted_stays) {
  for (const bool is_compacted : {false, true}) {
    Copied replica(is_compacted);
    replica.options.only_replica = true;
    replica.append_up_to(15);
    const auto backup = replica.back_up(segment_file_name(4, log_suffix));
    replica.stop();
    ASSERT_TRUE(replica.files.remove(replica.path(backup.begin()->first)));
    replica.start();
    replica.restore(backup, true);
    replica.start();
    EXPECT_EQ(replica.read_all(*replica.log).size(), 15U);
  }
}

TEST(MixedCopies, a_restored_segment_stays_although_an_earlier_release_has_extended_an_entry_over_it) {
  for (const int64_t compacted_end : {0, 12}) {
    for (const bool is_predecessor_damaged : {false, true}) {
      Copied replica;
      replica.append_up_to(15);
      auto manifest = replica.back_up(manifest_suffix);
      auto content = decode_manifest(manifest.begin()->second).value();
      content.segments.erase(4);
      content.segments.at(0).end_offset = 8;
      manifest.begin()->second = encode_manifest(content);
      auto predecessor = replica.back_up(segment_file_name(0, log_suffix));
      Bytes& bytes = predecessor.begin()->second;
      constexpr size_t magic_position = 16;
      if (is_predecessor_damaged) bytes[bytes.size() / 4 * 3 + magic_position] = 0x7f;  // in its last batch
      manifest.merge(predecessor);
      replica.restore(manifest, true);
      replica.options.compacted_end = compacted_end;
      replica.start();
      EXPECT_TRUE(replica.log->segments().contains(4)) << compacted_end << " " << is_predecessor_damaged;
      if (!is_predecessor_damaged) {
        EXPECT_EQ(replica.read_all(*replica.log).size(), 15U);
      }
    }
  }
}

TEST(MixedCopies, the_copy_of_a_repair_stays_beside_the_manifest_from_before_it) {
  Copied follower, leader;
  for (Copied* replica : {&follower, &leader}) {
    for (const auto* key : {"a", "b", "c", "c", "d", "e", "f"}) replica->data(key, "1");
    replica->roll();
    replica->data("z", "1");
    replica->set_segment_bytes(150);
    replica->compact(1);
  }
  // The cleaner's second segment begins at offset 3, behind the gap. That of the copy begins at 2.
  follower.damage({6});
  follower.back_up();
  const auto manifest = follower.back_up(manifest_suffix);
  const auto task = follower.copy_from(leader, RepairTask::Purpose::repair_whole_log);
  follower.stop();
  ASSERT_TRUE(task->install());
  for (const auto& [name, bytes] : manifest) ASSERT_TRUE(follower.files.replace_file(follower.path(name), bytes));
  follower.start();
  EXPECT_TRUE(follower.log->segments().contains(2));
  EXPECT_EQ(follower.read_all(*follower.log), leader.read_all(*leader.log));
}

TEST(MixedCopies, a_gap_that_is_larger_than_a_segment_is_repaired_into_several) {
  Copied follower(false), leader(false);
  follower.append_up_to(6);
  const auto backup = follower.back_up();
  for (Copied* replica : {&follower, &leader}) replica->append_up_to(19);
  follower.set_segment_bytes(300);
  follower.restore(backup, true);
  for (const int64_t base : {8, 12})
    ASSERT_TRUE(follower.files.remove(follower.path(segment_file_name(base, log_suffix))));
  follower.start();
  follower.repair_from(leader);
  EXPECT_EQ(follower.read_all(*follower.log), leader.read_all(*leader.log));
  EXPECT_EQ(follower.log->segments().count(), 5U);
  EXPECT_TRUE(follower.log->integrity().damaged_ranges().empty());
}

}  // namespace mixed_copies_test
}  // namespace castellan::log
