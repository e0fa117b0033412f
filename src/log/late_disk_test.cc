// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A segment on a disk that defers each open (system/io/write_behind_files.h).

#include <gtest/gtest.h>

#include "log/segment.h"
#include "system/io/cached_reads.h"
#include "system/io/test_write_behind.h"

namespace castellan::log::late_disk_test {

TEST(LateDisk, the_second_read_of_a_transaction_index_needs_no_second_open) {
  for (const bool may_wait : {true, false}) {
    io::TestWriteBehind test({"/a", "/b"});
    ASSERT_TRUE(test.disk->make_directories("/a"));
    const auto segment = Segment::open(test.files, "/a", 0, true, 0).value();
    const std::vector<AbortedTransaction> entries{{7, 0, 1, 2}};
    ASSERT_TRUE(TransactionIndex::write(*test.disk, segment->path_of(transaction_index_suffix), entries));
    test.files.start({.on_shortage = [](const auto&...) {}, .on_behind = [](const auto&...) {}});
    test.late_directory = "/a";
    std::optional<io::CachedReads> reads;
    if (!may_wait) reads.emplace();

    EXPECT_FALSE(segment->aborted());
    ASSERT_TRUE(test.files.sync_directory("/a"));  // The deferred open is done now.
    const auto read = segment->aborted();
    ASSERT_TRUE(read) << read.error().message;
    EXPECT_EQ(**read, entries);
  }
}

}  // namespace castellan::log::late_disk_test
