// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/replicas/controller_host.h"

#include "metadata/controller/activation.h"
#include "metadata/image/apply.h"
#include "protocol/wire/api.h"
#include "protocol/wire/codec.h"

namespace castellan::sim {

namespace {

constexpr std::chrono::milliseconds watch{50};
constexpr std::chrono::microseconds commit{300};

}  // namespace

ControllerHost::ControllerHost(Schedule& schedule, Network& network, Prng& random, config::ServerConfigPtr config)
    : schedule_(schedule),
      random_(random),
      controller_({.cluster_id = "cluster", .node_id = NodeId{id}, .server = std::move(config)}, random.next()) {
  network.add(id, this);
  controller_.claim(tip_, schedule_.now());
  const auto levels = image::default_feature_levels(
      *image::MetadataVersion::from_level(image::MetadataVersion::level_latest_production));
  const auto first =
      controller_.activate(controller_.context(tip_, now(), Offset{0}), false, controller::bootstrap_records(levels));
  CHECK(first.has_value(), "{}", first.error().message);
  take(*first);
  schedule_.after(watch, [this] { tick(); });
}

void ControllerHost::take(const controller::ControllerResult& result, bool is_timer) {
  CHECK(!result.rest, "this controller has too few partitions for slices");
  for (const auto& record : result.records) {
    const auto applied = image::apply(tip_, record, tip_.last_offset + 1);
    CHECK(applied.has_value(), "{}: {}", image::record_name(record), applied.error().message);
    tip_.last_offset = tip_.last_offset + 1;
  }
  if (image_ && image_->last_offset == tip_.last_offset) return;
  const ImagePtr before = std::exchange(image_, std::make_shared<image::Image>(tip_));
  if (on_change) on_change(*before, *image_, is_timer);
  respond_to_followers();
}

void ControllerHost::tick() {
  controller_.awake(schedule_.now());
  for (;;) {
    const auto result = controller_.tick(controller_.context(tip_, now(), tip_.last_offset + 1));
    if (!result) break;
    if (on_note) std::ranges::for_each(result->notes, on_note);
    take(*result, true);
  }
  if (const auto planning = controller_.balancer().take_planning()) {
    planning->run();
    schedule_.after(std::chrono::milliseconds(random_.between(0, 200)),
                    [this, planning] { controller_.balancer().on_planned(planning); });
  }
  schedule_.after(watch, [this] { tick(); });
}

controller::Reply ControllerHost::decide(const controller::Request& request, const std::string& principal) {
  auto context = controller_.context(tip_, now(), tip_.last_offset + 1);
  if (!principal.empty()) context.principal = principal;
  context.forwarded = true;
  const auto result = controller_.handle(request, context);
  take(result);
  return result.reply;
}

void ControllerHost::deliver(quorum::MetadataRequest request, quorum::MetadataNode::Reply reply) {
  if (request.api_key == metadata_key) {
    followers_.push_back({load_big_endian<int64_t>(request.body.data()), std::move(reply)});
    return respond_to_followers();
  }
  const auto* api = wire::find_api(request.api_key);
  if (holds_isr_changes_ && api->key == wire::ApiKey::ALTER_PARTITION) {
    held_.emplace_back(std::move(request), std::move(reply));
    return;
  }
  auto message = api->request->create();
  wire::Reader reader(request.body);
  const auto decoded = wire::decode_message(*api->request, message.get(), request.api_version, reader);
  CHECK(decoded.has_value(), "{}", decoded.error().message);
  const auto response =
      decide({.api = api->key, .version = request.api_version, .message = std::move(message)}, request.principal);
  wire::Writer writer;
  CHECK(wire::encode_message(*response.info, response.message.get(), request.api_version, writer).has_value());
  const Duration delay = api->key == wire::ApiKey::BROKER_HEARTBEAT ? heartbeat_delay_ : Duration::zero();
  schedule_.after(commit + delay, [reply = std::move(reply), body = writer.take_bytes()] { reply(body); });
}

void ControllerHost::fence_gone(NodeId broker, BrokerEpoch epoch) {
  take(controller_.fence_gone(controller_.context(tip_, now(), tip_.last_offset + 1), broker, epoch));
}

void ControllerHost::fail_over() {
  controller_.renounce();
  controller_.claim(tip_, schedule_.now());
}

void ControllerHost::release_isr_changes() {
  holds_isr_changes_ = false;
  for (auto& [request, reply] : std::exchange(held_, {})) deliver(std::move(request), std::move(reply));
}

void ControllerHost::respond_to_followers() {
  for (auto& follower : std::exchange(followers_, {})) {
    if (follower.has >= image_->last_offset.value) followers_.push_back(std::move(follower));
    else schedule_.after(commit, [reply = std::move(follower.reply)] { reply(Bytes{}); });
  }
}

}  // namespace castellan::sim
