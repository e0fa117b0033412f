// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/authorizer/decision_log.h"

#include <gtest/gtest.h>

#include "metadata/authorizer/authorizer.h"

namespace castellan::security {
namespace decision_log_test {

using enum AclOperation;

struct Decisions : testing::Test, DecisionLog {
  bool is_enabled(Kind kind) const override { return kind == Kind::decision; }
  void write(Kind, const std::string& line) const override { lines.push_back(line); }

  // The line for one check of a topic.
  std::string line_of(std::string_view principal, AclOperation operation, std::string_view topic) {
    lines.clear();
    Rights(authorizer.get(), principal, "10.0.0.7").for_api("Fetch").allow(operation, Resource::topic(topic));
    return lines.size() == 1 ? lines[0] : "";
  }

  Decisions() {
    const auto server = config::ServerConfig::parse({{"process.roles", "broker"},
                                                     {"node.id", "1"},
                                                     {"controller.listener.names", "C"},
                                                     {"controller.quorum.bootstrap.servers", "h:1"},
                                                     {"authorizer.class.name", "x"},
                                                     {"super.users", "User:root"},
                                                     {"allow.everyone.if.no.acl.found", "true"}});
    Acls acls;
    acls.set({1, 1}, {2, "ord", 4, "User:a", "*", 3, 3});
    acls.set({1, 2}, {2, "orders-secret", 3, "User:*", "10.0.0.7", 2, 2});
    acls.set({1, 3}, {2, "orders", 3, "User:a", "10.0.0.8", 2, 2});
    authorizer = Authorizer::configured(server.value(), nullptr, this)->with(acls);
  }
  AuthorizerPtr authorizer;
  mutable std::vector<std::string> lines;
};

TEST_F(Decisions, a_line_names_the_rule_that_has_decided) {
  EXPECT_EQ(
      line_of("User:a", DESCRIBE, "orders"),
      "Principal = User:a is Allowed operation = DESCRIBE from host = 10.0.0.7 on resource = Topic:LITERAL:orders "
      "for request = Fetch with resourceRefCount = 1 based on rule MatchingAcl(acl=StandardAcl[resourceType=TOPIC, "
      "resourceName=ord, patternType=PREFIXED, principal=User:a, host=*, operation=READ, permissionType=ALLOW])");
  EXPECT_TRUE(
      line_of("User:a", READ, "orders-secret").ends_with("host=10.0.0.7, operation=ALL, permissionType=DENY])"));
  EXPECT_TRUE(line_of("User:a", ALTER_CONFIGS, "orders").contains("Denied operation = ALTER_CONFIGS"));
  EXPECT_TRUE(line_of("User:a", WRITE, "orders").ends_with("DefaultDeny"));
  EXPECT_TRUE(line_of("User:a", WRITE, "other").ends_with("DefaultAllow"));
  EXPECT_TRUE(line_of("User:root", WRITE, "orders").ends_with("SuperUser"));
}

TEST_F(Decisions, a_filter_logs_only_what_it_allows) {
  const Rights rights(authorizer.get(), "User:a", "10.0.0.7");
  EXPECT_FALSE(rights.has(WRITE, Resource::topic("orders")));
  EXPECT_TRUE(lines.empty());
  EXPECT_TRUE(rights.has(READ, Resource::topic("orders")));
  EXPECT_EQ(lines.size(), 1);
}

}  // namespace decision_log_test
}  // namespace castellan::security
