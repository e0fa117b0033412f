// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "common/metrics/table.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <sstream>

namespace castellan::metrics {
namespace table_test {

TEST(Table, the_reference_page_is_generated_from_it) {
  const std::string path = CASTELLAN_SOURCE_DIR "/doc/reference/metrics.md";
  const std::string marker = "Do not edit the rest of this page.\n";
  std::stringstream page;
  page << std::ifstream(path).rdbuf();
  const size_t at = page.str().find(marker);
  ASSERT_NE(at, std::string::npos);
  const std::string expected = page.str().substr(0, at) + marker + reference_tables();
  if (std::getenv("RECORD")) std::ofstream(path) << expected;
  else EXPECT_TRUE(page.str() == expected) << path << " is outdated. Run: RECORD=1 build/dev/metrics_test";
}

TEST(Table, names_follow_the_conventions) {
  for (const Section& section : sections()) {
    for (const Definition* one : section.definitions) {
      const bool from_kafka = one->name.starts_with("kafka_") && !one->name.starts_with("kafka_consumergroup_");
      EXPECT_EQ(from_kafka, !one->jmx_name.empty()) << one->name;
      EXPECT_TRUE(one->type == "counter" || !one->name.ends_with("_total")) << one->name;
      EXPECT_TRUE(one->help.ends_with(".")) << one->name;
    }
  }
}

}  // namespace table_test
}  // namespace castellan::metrics
