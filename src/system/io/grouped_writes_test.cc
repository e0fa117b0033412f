// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/io/grouped_writes.h"

#include <gtest/gtest.h>

#include "system/io/test_write_behind.h"

namespace castellan::io {
namespace grouped_writes_test {

class GroupedWritesTest : public testing::Test, public TestWriteBehind {
 protected:
  // Both segments have the byte "0", and their directories have a spare file.
  GroupedWritesTest() : TestWriteBehind({"/a", "/b", "/quota"}, {.group_bytes = 64 << 10}) {
    files.start({.on_shortage = [](const auto&...) {}, .on_behind = [this](const auto& path) { behind_ += path; }});
    a_ = make_segment("/a");
    b_ = make_segment("/b");
    files.finish_groups();
    waits = 0;
  }

  std::shared_ptr<File> make_segment(const std::string& directory) {
    EXPECT_TRUE(disk->make_directories(directory));
    std::shared_ptr<File> file = files.open(join(directory, "0.log"), OpenMode::create).value();
    EXPECT_TRUE(append(*file, "0").value());
    return file;
  }
  // Returns the write's number if it was grouped.
  static Result<std::optional<uint64_t>> append(File& file, std::string_view text) {
    GroupedWrites writes;  // NOLINT(misc-const-correctness): The write changes it.
    TRY_VOID(file.write_at(file.size().value(), as_bytes(text)));
    return writes.last();
  }
  static uint64_t append_grouped(File& file, std::string_view text) { return append(file, text).value().value(); }
  std::string on_disk(const File& file) { return std::string(as_text(disk->read_file(file.path()).value())); }

  std::shared_ptr<File> a_, b_;
  std::string behind_;
};

TEST_F(GroupedWritesTest, a_loop_waits_once_for_each_directory) {
  for (const auto* text : {"1", "2", "3"}) {
    for (const auto& file : {a_, b_}) append_grouped(*file, text);
  }
  EXPECT_EQ(on_disk(*a_), "0");
  files.finish_groups();
  EXPECT_EQ(on_disk(*a_) + on_disk(*b_), "01230123");
  EXPECT_EQ(waits, 2);
  EXPECT_EQ(behind_, "");
}

TEST_F(GroupedWritesTest, a_loop_reads_its_grouped_writes) {
  append_grouped(*a_, "12");
  append_grouped(*a_, "345");
  for (size_t position = 0; position < 6; ++position) {
    Bytes buffer(2);
    buffer.resize(a_->read_at(position, buffer).value());
    EXPECT_EQ(as_text(buffer), std::string("012345").substr(position, 2));
  }
  EXPECT_EQ(waits, 0);
}

TEST_F(GroupedWritesTest, syncs_sendfile_and_other_threads_wait_for_the_group) {
  append_grouped(*a_, "1");
  EXPECT_TRUE(a_->sync());
  EXPECT_EQ(on_disk(*a_), "01");
  append_grouped(*a_, "2");
  a_->descriptor();
  EXPECT_EQ(on_disk(*a_), "012");
  append_grouped(*a_, "3");
  WriteBehindFiles::set_event_loop(false);
  EXPECT_TRUE(files.sync_directory("/a"));
  EXPECT_EQ(on_disk(*a_), "0123");
}

TEST_F(GroupedWritesTest, a_late_group_is_deferred_in_its_own_directory_only) {
  late_directory = "/a";
  const uint64_t late = append_grouped(*a_, "1"), other = append_grouped(*b_, "1");
  files.finish_groups();
  EXPECT_FALSE(files.finish_group("/a", late));
  EXPECT_TRUE(files.finish_group("/b", other));
  EXPECT_EQ(behind_, "/a");
  EXPECT_FALSE(append(*a_, "2").value());
  EXPECT_EQ(waits, 2);
  EXPECT_TRUE(a_->sync());
  EXPECT_EQ(on_disk(*a_), "012");
}

TEST_F(GroupedWritesTest, a_late_open_does_not_report_the_size_before_the_group) {
  late_directory = "/a";
  append_grouped(*a_, "1");
  EXPECT_NE(files.open(a_->path(), OpenMode::read_only).value()->size(), 1U);
}

TEST_F(GroupedWritesTest, after_a_failed_write_nothing_later_reaches_the_disk) {
  const uint64_t failed = append_grouped(*a_, "1"), later = append_grouped(*a_, "2");
  fail_writes(EIO);
  EXPECT_FALSE(files.finish_group("/a", failed));
  disk->fail_when(nullptr);
  EXPECT_FALSE(files.finish_group("/a", later));
  EXPECT_FALSE(append(*a_, "3"));
  EXPECT_FALSE(a_->sync());
  EXPECT_EQ(on_disk(*a_), "0");
}

TEST_F(GroupedWritesTest, a_group_on_a_full_disk_gets_the_spare_space_and_later_writes_get_the_error) {
  const uint64_t number = append_grouped(*a_, "1");
  disk->set_capacity(2 * ((64 << 10) + 1));
  EXPECT_TRUE(files.finish_group("/a", number));
  EXPECT_FALSE(disk->exists(join("/a", spare_file_name)));
  disk->set_capacity(1 << 30);
  fail_writes(EDQUOT);
  for (int attempt = 0; attempt < 2; ++attempt, now = now + std::chrono::minutes(1)) {
    const auto refused = append(*a_, "2");
    EXPECT_TRUE(!refused && is_no_space(refused.error()));
    EXPECT_FALSE(disk->exists(join("/a", spare_file_name)));
  }
  disk->fail_when(nullptr);
  EXPECT_TRUE(append(*a_, "2").value());
  EXPECT_EQ(behind_, "");
}

TEST_F(GroupedWritesTest, a_write_that_the_spare_space_does_not_help_is_deferred_and_repeated) {
  const uint64_t number = append_grouped(*a_, "1");
  fail_writes(ENOSPC);
  EXPECT_FALSE(files.finish_group("/a", number));
  disk->fail_when(nullptr);
  EXPECT_TRUE(a_->sync());
  EXPECT_EQ(on_disk(*a_), "01");
}

TEST_F(GroupedWritesTest, large_writes_other_files_and_nearly_full_volumes_are_not_grouped) {
  EXPECT_FALSE(append(*a_, std::string(64 << 10, 'x')).value());
  EXPECT_FALSE(append(*files.open("/a/0.index", OpenMode::create).value(), "1").value());
  disk->set_capacity(10 << 20);
  now = now + std::chrono::milliseconds(10);
  EXPECT_FALSE(append(*a_, "1").value());
}

TEST_F(GroupedWritesTest, a_write_waits_for_space_for_longer_than_other_changes) {
  append_grouped(*a_, "1");
  const MonotonicTime quota_raised = now + 10 * ChangeQueue::Limits{}.shortage_timeout;
  disk->fail_when([&](const auto&...) { return now < quota_raised ? std::optional(EDQUOT) : std::nullopt; });
  EXPECT_TRUE(a_->sync());
  disk->fail_when(nullptr);
  EXPECT_EQ(on_disk(*a_), "01");
}

TEST_F(GroupedWritesTest, a_shutdown_does_not_wait_for_space) {
  append_grouped(*a_, "1");
  fail_writes(EDQUOT);
  files.stop();
  EXPECT_FALSE(a_->sync());
}

TEST_F(GroupedWritesTest, a_slow_disk_gets_groups_that_fit_the_usual_wait_and_is_not_late) {
  delay_writes(std::chrono::milliseconds(1));
  for (int group = 0; group < 10; ++group) {
    int size = 0;
    while (size < 12 && append(*a_, "1").value()) ++size;
    files.finish_groups();
    if (group > 2) {
      EXPECT_EQ(size, 5) << group;
    }
  }
  EXPECT_EQ(behind_, "");
  delay_writes({});
  for (int write = 0; write < 30; ++write, files.finish_groups()) ASSERT_TRUE(append(*a_, "1"));
  for (int write = 0; write < 12; ++write) EXPECT_TRUE(append(*a_, "1").value());
}

TEST_F(GroupedWritesTest, a_group_is_late_if_its_single_writes_are) {
  uint64_t last = 0;
  for (int write = 0; write < 12; ++write) last = append_grouped(*a_, "1");
  delay_writes(std::chrono::milliseconds(50));
  EXPECT_FALSE(files.finish_group("/a", last));
}

TEST(GroupedWrites, the_wait_is_limited_if_the_disk_becomes_slow_under_a_large_group) {
  TestWriteBehind test({"/a", "/b"});
  test.files.start({.on_shortage = [](const auto&...) {}, .on_behind = [](const auto&...) {}});
  ASSERT_TRUE(test.disk->make_directories("/a"));
  const auto file = test.files.open("/a/0.log", OpenMode::create).value();
  GroupedWrites writes;  // NOLINT(misc-const-correctness): The writes change it.
  for (uint64_t position = 0; position < 200; ++position) ASSERT_TRUE(file->write_at(position, as_bytes("1")));
  test.delay_writes(std::chrono::milliseconds(4));
  const MonotonicTime begun = test.now;
  EXPECT_FALSE(test.files.finish_group("/a", writes.last().value()));
  EXPECT_LE(test.now - begun, std::chrono::milliseconds(210));
}

TEST_F(GroupedWritesTest, under_a_quota_a_write_gets_its_own_error_and_deletions_continue) {
  ASSERT_TRUE(disk->make_directories("/quota"));
  const auto file = files.open("/quota/0.log", OpenMode::create).value();
  EXPECT_FALSE(append(*file, "0").value());
  fail_writes(EDQUOT);
  const auto refused = append(*file, "1");
  EXPECT_TRUE(!refused && is_no_space(refused.error()));
  EXPECT_TRUE(files.remove(file->path()));
  EXPECT_TRUE(disk->list("/quota").value().empty());
}

}  // namespace grouped_writes_test
}  // namespace castellan::io
