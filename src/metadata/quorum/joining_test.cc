// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A controller that is to join the voters by itself, beside a leader that does not know how to let it.

#include <gtest/gtest.h>

#include "metadata/quorum/testing.h"
#include "metadata/raft/rpc.h"
#include "protocol/wire/codec.h"
#include "protocol/wire/messages/api_versions_response.h"

namespace castellan::quorum {
namespace joining_test {

// A leader as of Apache Kafka 4.0: it ends the connection of who asks in a version that it does not know.
class OldLeader : public io::Channel {
 public:
  explicit OldLeader(World& world) : world_(world) {}

  void send(const io::Endpoint&, int16_t key, int16_t version, Bytes body, Duration, Callback done) override {
    world_.after(std::chrono::milliseconds(1), [response = response_to(key, version, body),
                                                done = std::move(done)]() mutable { done(std::move(response)); });
  }

  static constexpr int16_t api_versions = 18, fetch = 1, add_voter = 80;
  int asked_to_add = 0;

 private:
  Result<Bytes> response_to(int16_t key, int16_t version, const Bytes& body) {
    if (key == api_versions) {
      wire::ApiVersionsResponse response;
      for (const auto& [api, last] :
           std::map<int16_t, int16_t>{{fetch, 17}, {add_voter, 0}, {52, 2}, {53, 1}, {54, 1}, {82, 0}}) {
        response.api_keys.push_back({.api_key = api, .min_version = 0, .max_version = last});
      }
      return wire::encode_to_bytes(response, version);
    }
    if (key == add_voter) ++asked_to_add;
    if (key != fetch || version > 17) return fail(ErrorCode::NETWORK_EXCEPTION, "the connection has ended");
    TRY(const auto request, raft::decode_request(key, version, body));
    raft::FetchResponse response{.head = {.epoch = Epoch{1}, .leader = NodeId{1}, .leader_endpoint = {}}};
    response.head.leader_endpoint = {NodeId{1}, raft::Endpoint{TestNode::host_of(1), 9093}};
    response.high_watermark = 0;
    return raft::encode_response(key, version, response);
  }

  World& world_;
};

TEST(Joining, a_leader_that_is_too_old_is_named_once) {
  io::MemoryFileSystem files;
  World world{13};
  OldLeader leader(world);
  TestNode node{
      world,
      files,
      {.extra_properties = "controller.quorum.auto.join.enable=true\n", .id = 2, .voters = {1}, .channel = &leader}};
  node.format();
  ASSERT_TRUE(node.start());
  world.run_for(std::chrono::seconds(60));
  const auto lines = std::ranges::count_if(node.lines, [](const std::string& line) {
    return line.find("cannot join the voters by itself") != std::string::npos;
  });
  EXPECT_EQ(lines, 1);
  EXPECT_EQ(leader.asked_to_add, 0) << "it would not understand";
  EXPECT_TRUE(node.fatal.empty());
}

}  // namespace joining_test
}  // namespace castellan::quorum
