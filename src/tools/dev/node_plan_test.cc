// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/dev/node_plan.h"
#include "tools/arguments/parse.h"

#include <gtest/gtest.h>

#include "common/base/words.h"
#include "system/io/memory/memory_file_system.h"
#include "tools/dev/certificates.h"
#include "tools/dev/node_settings.h"
#include "tools/tools.h"

namespace castellan::cli::dev {
namespace node_plan_test {

Result<Options> options_of(std::string_view line) {
  const auto parts = words::split(line, ' ');
  const io::MemoryFileSystem files;
  const ToolSpec spec = dev_spec();
  const Call call = parse(spec, std::vector<std::string>(parts.begin(), parts.end()),
                          std::make_shared<Reporter>("dev", false), files);
  if (call.ending) return fail(ErrorCode::INVALID_REQUEST, "{}", call.ending->message);
  return read_options(call.parsed);
}

template <class T>
void expect_error(const Result<T>& result, std::string_view words) {
  ASSERT_FALSE(result) << words;
  EXPECT_TRUE(result.error().message.contains(words)) << result.error().message;
}

TEST(DevOptions, bad_values_are_named) {
  expect_error(options_of("--nodes 2"), "invalid choice: '2'");
  expect_error(options_of("--port 65531"), "--port is '65531'");
  expect_error(options_of("--http-port on"), "--http-port is 'on'");
  expect_error(options_of("--data="), "--data is empty");
  for (const char* topic : {"t:0", "t:-1", "t:", ":3", "t:1:1"})
    expect_error(options_of(std::string("--topic ") + topic), "Give NAME or NAME:PARTITIONS");
  expect_error(options_of("--topic t --topic t:2"), "names t twice");
  expect_error(options_of("--override acks"), "Give KEY=VALUE");
  expect_error(options_of("--override log.dirs=/x"), "Use --data");
  expect_error(options_of("--override advertised.listeners=PLAINTEXT://a:1"), "use --container-host");
  expect_error(options_of("--timeout 0"), "at least 1s");
  for (const char* topic : {"t,compact", "t:1,", "t,=1", "t,a=1,,b=2"})
    expect_error(options_of(std::string("--topic ") + topic), "Give each setting as KEY=VALUE");
  for (const char* user : {"a", "a:", ":p"}) expect_error(options_of(std::string("--user ") + user), "NAME:PASSWORD");
  for (const char* user : {"a;User:b", "a:p\n"}) expect_error(options_of(std::string("--user ") + user), "cannot have");
  expect_error(options_of("--user ANONYMOUS:p"), "the nodes' own principal");
  expect_error(options_of("--user a:p --user a:q"), "names a twice");
  expect_error(options_of("--acls --tls"), "--acls needs users");
  for (const char* host : {"", "0.0.0.0", "a,b", "h:", "h:65531", "::1"})
    expect_error(options_of(std::string("--container-host=") + host), "at which containers reach this machine");
  expect_error(options_of("--logs="), "--logs is empty");
  expect_error(options_of("--logs=- --json"), "both write to standard output");
}

TEST(DevOptions, a_topic_setting_may_be_a_list) {
  const TopicRequest topic = options_of("--topic t:2,cleanup.policy=compact,delete,x=0:1,y=")->topics.at(0);
  EXPECT_EQ(std::tie(topic.name, topic.partitions), std::tuple("t", 2));
  EXPECT_EQ(topic.settings, (config::ConfigMap{{"cleanup.policy", "compact,delete"}, {"x", "0:1"}, {"y", ""}}));
}

TEST(Certificates, an_authority_with_another_key_signs_nothing) {
  const std::vector<std::string> hosts{"localhost"};
  const Credential one = *create_authority(), other = *create_authority();
  EXPECT_TRUE(issue_certificate(one, hosts));
  expect_error(issue_certificate({other.key, one.certificate}, hosts), "no matching key and certificate");
  expect_error(issue_certificate({one.key, "damaged"}, hosts), "no matching key and certificate");
}

TEST(NodeSettings, new_ports_replace_whole_numbers_once) {
  const std::string text = "listeners=PLAINTEXT://localhost:1909,CONTROLLER://localhost:1910\nx=localhost:19090\n";
  EXPECT_EQ(with_ports(text, *addresses_in(text), 1910, 1911),
            "listeners=PLAINTEXT://localhost:1910,CONTROLLER://localhost:1911\nx=localhost:19090\n");
  EXPECT_FALSE(addresses_in("listeners=SSL://localhost:1,PLAINTEXT://localhost:2"));
}

TEST(NodeSettings, tiered_storage_is_added_once) {
  const std::string once = with_tiered_storage("", "/b");
  EXPECT_TRUE(once.contains("rsm.config.storage.root=/b\n"));
  EXPECT_EQ(with_tiered_storage(once, "/other"), once);
}

TEST(PortReservations, a_port_has_one_holder_until_that_ends) {
  PortReservations second;
  uint16_t port = 0;
  {
    PortReservations first;
    port = *first.reserve(0);
    EXPECT_EQ(second.reserve(port).error().cause, Cause::busy);
    EXPECT_GT(*second.reserve_from(port), port);
  }
  EXPECT_TRUE(second.reserve(port));
}

class NodePlan : public testing::Test {
 protected:
  // Each call stands for another run.
  Result<std::vector<LocalNode>> plan(std::string_view line) {
    PortReservations ports;
    return plan_nodes(*options_of(line), "/d", ports, files);
  }
  void store(const LocalNode& node) {
    ASSERT_TRUE(files.make_directories(node.folder));
    ASSERT_TRUE(files.replace_file(node.settings_file(), as_bytes(node.settings)));
  }

  io::MemoryFileSystem files;
};

TEST_F(NodePlan, a_path_is_escaped_in_the_settings) {
  PortReservations ports;
  const auto nodes = plan_nodes(*options_of("--port 0"), "/a b\\c/@ID@", ports, files);
  EXPECT_EQ(nodes->front().config.log_dirs, std::vector<std::string>{"/a b\\c/@ID@/log"});
}

TEST_F(NodePlan, edits_and_the_files_own_web_page_are_kept) {
  LocalNode node = plan("--port 0")->front();
  node.settings += "castellan.http.address=127.0.0.1:0\n";
  store(node);
  const LocalNode again = plan("--nodes 1")->front();
  EXPECT_EQ(again.settings, node.settings);
  EXPECT_TRUE(again.overrides.empty());
  EXPECT_NE(plan("--http-port 0")->front().web_page, "");
}

TEST_F(NodePlan, a_port_option_does_not_apply_to_edited_listeners) {
  store({.folder = "/d", .settings = "listeners=SSL://example:1\n"});
  expect_error(plan("--port 0"), "the listeners in /d/server.properties were edited");
}

TEST_F(NodePlan, an_empty_file_is_not_replaced) {
  store({.folder = "/d"});
  expect_error(plan("--port 0"), "/d/server.properties is empty");
}

TEST_F(NodePlan, a_cluster_keeps_its_ports_and_completes_missing_nodes) {
  const std::vector<LocalNode> first = *plan("--nodes 3 --port 0");
  store(first[0]);
  const std::vector<LocalNode> again = *plan("--nodes 3 --port 0");
  EXPECT_EQ(again[0].settings, first[0].settings);
  EXPECT_EQ(again[2].controller_address(), first[2].controller_address());
  expect_error(plan("--nodes 3 --port 1"), "For port 1, delete that folder or use another one");

  LocalNode edited = first[0];
  edited.settings += "controller.quorum.bootstrap.servers=localhost:1\n";
  store(edited);
  expect_error(plan("--nodes 3"), "must list the controllers of nodes 1, 2 and 3");
}

TEST_F(NodePlan, a_port_in_use_is_named_with_its_remedy) {
  PortReservations other;
  const uint16_t port = *other.reserve(0);
  expect_error(plan(fmt::format("--port {}", port)), "is in use. Choose another port with --port");
  expect_error(plan(fmt::format("--port 0 --http-port {}", port)), "with --http-port");
  store({.folder = "/d", .settings = single_node_settings({"localhost", port, 1}, "/d")});
  expect_error(plan("--nodes 1"), "is in use, and /d/server.properties names it");
}

TEST_F(NodePlan, a_page_that_the_node_does_not_serve_has_no_address) {
  EXPECT_EQ(plan("--port 0 --override castellan.http.page.enable=false")->front().web_page, "");
  const std::string secured = "--port 0 --override authorizer.class.name=kafka.security.authorizer.AclAuthorizer";
  EXPECT_EQ(plan(secured)->front().web_page, "");
  EXPECT_NE(plan(secured + " --override castellan.http.page.enable=true")->front().web_page, "");
}

TEST_F(NodePlan, security_keeps_the_clients_port_and_other_super_users) {
  const LocalNode open = plan("--port 0")->front();
  store(open);
  const LocalNode node = plan("--user a:p --user b:q --acls --tls --override super.users=User:c")->front();
  EXPECT_EQ(node.settings, open.settings);
  EXPECT_EQ(node.client_address(), open.client_address());
  EXPECT_EQ(node.config.broker_listeners.front().protocol, config::SecurityProtocol::SASL_SSL);
  EXPECT_EQ(node.overrides.at("super.users"), "User:ANONYMOUS;User:a;User:c");
}

TEST_F(NodePlan, security_does_not_apply_to_edited_listeners) {
  LocalNode node = plan("--port 0")->front();
  node.settings += "listeners=PLAINTEXT://:1,CONTROLLER://localhost:0\n";
  store(node);
  expect_error(plan("--tls"), "need the listener PLAINTEXT on localhost");
}

TEST_F(NodePlan, a_bad_override_is_named) {
  expect_error(plan("--port 0 --override num.partitions=many"), "num.partitions");
}

}  // namespace node_plan_test
}  // namespace castellan::cli::dev
