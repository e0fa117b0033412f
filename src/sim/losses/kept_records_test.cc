// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/losses/kept_records.h"

#include <gtest/gtest.h>

#include "protocol/record/builder.h"
#include "system/io/memory/memory_file_system.h"

namespace castellan::sim::cluster {
namespace kept_records_test {

// Broker 1 serves the offsets 1 to 4 of /data/t-0.
struct Case {
  std::map<std::string, int64_t> files;  // Each has the acknowledged record at that offset.
  std::string line;
  int logging_broker = 1;
  bool must_be_served = false;
};

std::string violation_of(const Case& given) {
  io::MemoryFileSystem files;
  EXPECT_TRUE(files.make_directories("/data/t-0"));
  for (const auto& [path, offset] : given.files) {
    record::BatchBuilder builder({.base_offset = offset});
    builder.append(0, std::nullopt, as_bytes("value"));
    EXPECT_TRUE(files.make_directories(io::parent(path)) && files.replace_file(path, builder.finish()));
  }
  Environment environment{1, Plan{}, nullptr};
  environment.log_lines[given.logging_broker] = given.line;
  KeptRecords records(environment);
  records.add_served(files, "/data/t-0", 1, 5);
  records.add_kept(files, "/data", 1);
  records.check({{TopicPartition{"t", 0}, {{"value", 3}}}}, given.must_be_served);
  return environment.report.violation().value_or(Violation{}).what;
}

TEST(KeptRecords, a_record_is_served_once_between_the_log_start_and_the_high_watermark) {
  EXPECT_EQ(violation_of({.files = {{"/data/t-0/0.log", 1}}}), "");
  EXPECT_TRUE(violation_of({.files = {{"/data/t-0/0.log", 0}}}).contains("is in no stray"));
  EXPECT_TRUE(violation_of({.files = {{"/data/t-0/0.log", 5}}}).contains("is in no stray"));
  EXPECT_TRUE(violation_of({.files = {{"/data/t-0/0.log", 1}, {"/data/t-0/2.log", 2}}}).contains("twice"));
}

TEST(KeptRecords, a_stray_or_a_truncated_file_counts_only_if_its_broker_has_named_it) {
  for (const auto& [path, line] : {std::pair("/data/t-0.a-stray/0.log", "/data/t-0.a-stray is kept"),
                                   {"/data/t-0.a-stray/0.7.truncated", "/data/t-0.a-stray is kept"},
                                   {"/data/t-0/0.7.truncated", "are kept in 0.7.truncated"},
                                   {"/data/t-0/0.7.truncated", "in the .truncated files of /data/t-0."}}) {
    EXPECT_EQ(violation_of({.files = {{path, 0}}, .line = line}), "");
    EXPECT_TRUE(violation_of({.files = {{path, 0}}, .line = "/data/t-0.b-stray is kept"}).contains("no log line"));
    EXPECT_TRUE(violation_of({.files = {{path, 0}}, .line = line, .logging_broker = 2}).contains("no log line"));
    EXPECT_TRUE(violation_of({.files = {{path, 0}}, .line = line, .must_be_served = true}).ends_with("is not served"));
  }
}

TEST(KeptRecords, a_file_that_awaits_its_removal_does_not_count) {
  for (const std::string path : {"/data/t-0.a-delete/0.7.truncated", "/data/t-0.a-stray/0.log.deleted"})
    EXPECT_TRUE(violation_of({.files = {{path, 0}}, .line = path}).contains("is in no stray")) << path;
}

TEST(KeptRecords, only_a_record_that_was_in_an_expiring_file_may_be_gone) {
  const auto names_expiry = [](const std::string& end) {
    return violation_of({.line = "the truncated bytes of /data/" + end + "\n"}).empty();
  };
  EXPECT_TRUE(names_expiry("t-0/0.log are kept in 3.7.truncated for 72 hours"));
  EXPECT_TRUE(names_expiry("t-0/0.log are not kept: No space left on device"));
  EXPECT_FALSE(names_expiry("t-0/0.log are kept in 4.7.truncated for 72 hours"));
  EXPECT_FALSE(names_expiry("t-1/0.log are kept in 3.7.truncated for 72 hours"));
  EXPECT_FALSE(names_expiry("t-0/0.log are kept in 3.committed.7.truncated until an operator removes that file"));
}

}  // namespace kept_records_test
}  // namespace castellan::sim::cluster
