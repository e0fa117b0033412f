// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// For tests: a partition's log with small segments, and ways to damage its files.

#pragma once

#include <gtest/gtest.h>

#include "log/damage_testing.h"
#include "log/log_testing.h"
#include "log/segment.h"

namespace castellan::log {

class LostFiles : public LogTest {
 protected:
  LostFiles() {
    bench_.config.segment_bytes = 200;  // two batches
    bench_.config.is_partition = true;
  }
  // Offsets 0 to 5 in three segments, flushed and not closed.
  void fill() {
    const auto log = bench_.open();
    for (int i = 0; i < 6; ++i) bench_.append(*log, 1);
    ASSERT_EQ(log->segments().count(), 3U);
    ASSERT_TRUE(log->flush());
  }
  void remove(int64_t base, std::initializer_list<std::string_view> suffixes) {
    for (const auto suffix : suffixes) ASSERT_TRUE(bench_.files.remove(bench_.path(segment_file_name(base, suffix))));
  }
  void flip_last_byte_of(int64_t base) {
    const std::string path = bench_.path(segment_file_name(base, log_suffix));
    flip_bits(bench_.files, path, bench_.files.read_file(path)->size() - 1, 1);
  }
  static std::string errors_of(Log& log) {
    std::string text;
    for (const Notice& notice : log.folder().take_notices())
      text += notice.level == Notice::Level::error ? notice.text : "";
    return text;
  }
};

}  // namespace castellan::log
