// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/web_ui/history_json.h"

#include <gtest/gtest.h>

namespace castellan::web_ui::history_json_test {

TEST(HistoryQuery, names_a_wrong_parameter) {
  const HistoryQuery query = HistoryQuery::parse("topic=orders&partition=3&kind=leader&before=12&proxy=x").value();
  EXPECT_EQ(query.filter.resource, "orders");
  EXPECT_EQ(query.filter.partition, 3);
  EXPECT_EQ(query.before, Offset{12});
  EXPECT_TRUE(HistoryQuery::parse("partition=1.5").error().message.contains("partition"));
  EXPECT_TRUE(HistoryQuery::parse("kind=colour").error().message.contains("Give one of: topic,"));
}

}  // namespace castellan::web_ui::history_json_test
