// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The controller of a world of brokers: the one that the server runs, without a quorum under it. What it decides is
// committed a moment later, and brokers hear of it through the network.
//
//   ControllerHost controller(schedule, network, random, properties);
//   auto response = controller.call<wire::CreateTopicsResponse>(request);      // at once, by the test itself
//   controller.image();
//
// One thread.

#pragma once

#include "metadata/controller/controller.h"
#include "sim/network.h"
#include "sim/replicas/workload.h"

namespace castellan::sim {

using image::ImagePtr;

class ControllerHost final : public Host, public MetadataSource {
 public:
  static constexpr int id = 100;
  // A question of a broker for the metadata behind what it has; not an API of Kafka's, which the quorum's part of the
  // simulator has.
  static constexpr int16_t metadata_key = 1;

  ControllerHost(Schedule& schedule, Network& network, Prng& random, config::ServerConfigPtr config);

  bool running() const override { return true; }
  int life() const override { return 1; }
  void deliver(quorum::MetadataRequest request, quorum::MetadataNode::Reply reply) override;
  void tell(std::function<void()> work) override { schedule_.after(Duration(1), std::move(work)); }

  template <class Response, class Message>
  Response call(Message message, int16_t version = Message::info().valid.last) {
    const controller::Reply reply = decide(controller::Request::of(std::move(message), version), "User:admin");
    return reply.template as<Response>();
  }
  const ImagePtr& image() const override { return image_; }
  // AlterPartition requests stay on their way, for longer than their senders wait, and then arrive in their order.
  void hold_isr_changes() { holds_isr_changes_ = true; }
  void release_isr_changes();
  void delay_heartbeat_responses(Duration delay) { heartbeat_delay_ = delay; }
  // Before its session has ended.
  void fence_gone(NodeId broker, BrokerEpoch epoch);
  // Another controller takes over, and knows only the metadata.
  void fail_over();

  // It is called for each result with records. `is_timer` says that no request has caused it.
  std::function<void(const image::Image& before, const image::Image& after, bool is_timer)> on_change;
  // It is called for each line of the controller's timers.
  std::function<void(const std::string&)> on_note;

 private:
  struct Follower {
    int64_t has = -1;
    quorum::MetadataNode::Reply reply;
  };
  controller::Reply decide(const controller::Request& request, const std::string& principal);
  void take(const controller::ControllerResult& result, bool is_timer = false);
  void tick();
  void respond_to_followers();
  Now now() const { return {schedule_.now(), {1'700'000'000'000 + schedule_.now().nanoseconds / 1'000'000}}; }

  Schedule& schedule_;
  Prng& random_;
  controller::Controller controller_;
  image::Image tip_;
  ImagePtr image_;
  std::vector<Follower> followers_;
  bool holds_isr_changes_ = false;
  Duration heartbeat_delay_{};
  std::vector<std::pair<quorum::MetadataRequest, quorum::MetadataNode::Reply>> held_;
};

}  // namespace castellan::sim
