// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A broker whose process ends, as the active controller sees it: the end of a connection, and addresses that refuse.

#include <gtest/gtest.h>

#include <set>

#include "metadata/image/image.h"
#include "metadata/quorum/testing.h"
#include "protocol/wire/codec.h"
#include "protocol/wire/messages/broker_heartbeat_request.h"
#include "protocol/wire/messages/broker_heartbeat_response.h"
#include "protocol/wire/messages/broker_registration_request.h"
#include "protocol/wire/messages/broker_registration_response.h"

namespace castellan::quorum {
namespace broker_watching_test {

class Ports : public io::Connector {
 public:
  explicit Ports(World& world) : world_(world) {}
  void try_to_connect(const io::Endpoint& to, Duration, std::function<void(Result<io::Endpoint>)> done) override {
    world_.after(std::chrono::milliseconds(1), [this, to, done = std::move(done)] {
      if (open.contains(to.port)) return done(to);
      done(fail(ErrorCode::BROKER_NOT_AVAILABLE, "{}:{} refuses", to.host, to.port));
    });
  }
  std::set<uint16_t> open;

 private:
  World& world_;
};

class BrokerWatching : public testing::Test {
 protected:
  void SetUp() override {
    node.format();
    ASSERT_TRUE(node.start());
    ASSERT_TRUE(node.run_until_active());
    wire::BrokerRegistrationRequest request;
    request.broker_id = 2;
    request.cluster_id = node.cluster_id;
    request.incarnation_id = Uuid{7, 7};
    request.listeners.push_back({.name = "PLAINTEXT", .host = "10.0.0.2", .port = 9092});
    request.log_dirs = {Uuid{8, 8}};
    request.rack.reset();
    for (const auto& [name, range] : image::supported_features(false)) {
      request.features.push_back(
          {.name = name, .min_supported_version = range.min, .max_supported_version = range.max});
    }
    epoch = ask<wire::BrokerRegistrationResponse>(request, 4).broker_epoch;
    ASSERT_GE(epoch, 0);
    ports.open = {9092};
    ASSERT_TRUE(world.run_until([&] {
      heartbeat();
      return !fenced();
    }));
    world.run_for(std::chrono::seconds(1));
  }
  template <class Response, class Request>
  Response ask(const Request& request, int16_t version) {
    const auto response = node.call(Request::info().key, version, *wire::encode_to_bytes(request, version));
    EXPECT_TRUE(response) << response.error().message;
    return response ? *wire::decode_exactly<Response>(version, *response, wire::DecodeMode::LENIENT) : Response{};
  }
  void heartbeat() {
    wire::BrokerHeartbeatRequest request;
    request.broker_id = 2;
    request.broker_epoch = epoch;
    request.current_metadata_offset = node.node().image()->last_offset.value;
    EXPECT_EQ(ask<wire::BrokerHeartbeatResponse>(request, 1).error_code, 0);
  }
  bool fenced() { return node.node().image()->cluster.broker(NodeId{2})->fenced; }

  io::MemoryFileSystem files;
  World world{21};
  Ports ports{world};
  TestNode node{world, files, {.connector = &ports}};
  int64_t epoch = -1;
};

TEST_F(BrokerWatching, who_is_gone_is_fenced_at_once) {
  ports.open.clear();
  world.run_for(std::chrono::seconds(1));
  EXPECT_FALSE(fenced()) << "its connection is there";
  node.node().heartbeats_ended(NodeId{2}, BrokerEpoch{epoch});
  EXPECT_TRUE(world.run_until([&] { return fenced(); }, std::chrono::milliseconds(80)));
  heartbeat();
  EXPECT_TRUE(world.run_until([&] { return !fenced(); }, std::chrono::milliseconds(80)))
      << "who lives after all is back with its next heartbeat";
}

TEST_F(BrokerWatching, who_only_lost_its_connection_stays) {
  node.node().heartbeats_ended(NodeId{2}, BrokerEpoch{epoch});
  world.run_for(std::chrono::seconds(5));
  EXPECT_FALSE(fenced());
  heartbeat();
  ports.open.clear();
  world.run_for(std::chrono::seconds(5));
  EXPECT_FALSE(fenced());
  EXPECT_TRUE(world.run_until([&] { return fenced(); }, std::chrono::seconds(5))) << "its session has run out";
}

}  // namespace broker_watching_test
}  // namespace castellan::quorum
