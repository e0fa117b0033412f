// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/node/start_up_code.h"

#include <gtest/gtest.h>

#include <fstream>
#include <regex>

namespace castellan::node {
namespace start_up_code_test {

// Of files that are mapped readable and not writable, in KiB.
int64_t resident_code() {
  std::ifstream maps("/proc/self/smaps");
  const std::regex head("[0-9a-f]+-[0-9a-f]+ r-.p .* /.*");  // qemu maps its guest's code as r--p
  const std::regex other("[0-9a-f]+-[0-9a-f]+ .*");
  int64_t sum = 0;
  bool code = false;
  for (std::string line; std::getline(maps, line);) {
    if (std::regex_match(line, other)) code = std::regex_match(line, head);
    else if (code && line.starts_with("Rss:")) sum += std::stoll(line.substr(4));
  }
  return sum;
}

TEST(StartUpCode, is_not_resident_once_it_was_given_back_and_runs_all_the_same) {
  const int64_t before = resident_code();
  EXPECT_GT(give_back_start_up_code(), 0u);
  const int64_t after = resident_code();  // which runs code that was given back
  EXPECT_GT(after, 0);
  EXPECT_LT(after, before);
  EXPECT_THROW(throw std::runtime_error("unwound through tables that were given back"), std::runtime_error);
}

}  // namespace start_up_code_test
}  // namespace castellan::node
