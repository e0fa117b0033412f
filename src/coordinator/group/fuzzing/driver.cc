// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/group/fuzzing/driver.h"

#include "coordinator/group/streams/topology.h"

namespace castellan::group {

FuzzDriver::FuzzDriver(BytesView input) : runtime::FuzzDriver(input) {
  using enum GroupType;
  Configuration configuration;
  configuration.offsets_partitions = 1;
  configuration.initial_rebalance_delay = std::chrono::milliseconds(pick({0, 0, 1'000}));
  configuration.streams_initial_delay_ms.value = configuration.initial_rebalance_delay.count();
  configuration.group_size_max = pick({100, 100, 3});
  configuration.offsets_retention = std::chrono::minutes(1);
  configuration.retention_check_interval = std::chrono::seconds(30);
  configuration.batch_size_max = pick<size_t>({1 << 20, 100});
  configuration.standby_replicas.value = static_cast<int64_t>(below(3));
  configuration.may_downgrade = !one_in(8);
  for (auto* protocol : {&configuration.consumer, &configuration.share, &configuration.streams})
    protocol->assignment_interval_ms.value = pick({0, 1'000});
  coordinator_.emplace(configuration, 1);
  for (const auto feature :
       {image::group_version_feature, image::share_version_feature, image::streams_version_feature})
    image_.features.levels[std::string(feature)] = 1;
  for (const char* name : {"t", "u", "log"}) set_topic(name, 3);
  types_ = pick<std::vector<GroupType>>(
      {{CLASSIC}, {CLASSIC}, {CLASSIC, CONSUMER}, {CONSUMER}, {SHARE}, {STREAMS}, {CLASSIC, CONSUMER, SHARE, STREAMS}});
  for (Client& client : clients_) restart(client);
}

void FuzzDriver::act() {
  Client& client = clients_[below(clients_.size())];
  if (!share_changes_.empty() && one_in(3)) return complete_share_change();
  if (one_in(60)) return set_topic(pick<std::string>({"t", "u", "log", "moved"}), static_cast<int32_t>(below(6)));
  if (one_in(12)) return administer(client);
  if (one_in(12)) return commit_offset(client);
  if (one_in(16)) return stabilize();
  if (one_in(12)) restart(client);
  act_as_member(client);
}

void FuzzDriver::stabilize() {
  const auto all = [this](void (FuzzDriver::*request)(Client&)) {
    for (Client& client : clients_)
      if (client.type == GroupType::CLASSIC) (this->*request)(client);
    commit_everything();
  };
  for (int round = 0; round < 3; ++round) all(&FuzzDriver::join);
  // The rebalance timeout removes the members of clients that have restarted.
  if (const auto group = coordinator_->committed_group("g");
      group && *group && state_of(**group) == "PreparingRebalance")
    pass(std::chrono::seconds(3));
  all(&FuzzDriver::sync);
  // Several restart before anything more is committed.
  for (Client& client : clients_) {
    if (client.type != GroupType::CLASSIC || one_in(2)) continue;
    restart(client);
    if (client.protocols.size() > 1 && one_in(3)) client.protocols.erase(client.protocols.begin());
    join(client);
  }
}

void FuzzDriver::act_as_member(Client& client) {
  switch (client.type) {
    case GroupType::CLASSIC: return act_as_classic(client);
    case GroupType::CONSUMER: return act_as_consumer(client);
    case GroupType::STREAMS: return act_as_streams(client);
    case GroupType::SHARE: {
      wire::ShareGroupHeartbeatRequest request{client.group, client.member, heartbeat_epoch(client)};
      if (client.must_join || one_in(5)) request.subscribed_topic_names = {topic(), mostly(topic())};
      return send(client, request);
    }
  }
}

// No partitions: deletes it. Fewer than before: creates it again.
void FuzzDriver::set_topic(const std::string& name, int32_t partitions) {
  image::Topic next{name, TopicId{Uuid{7, ++last_id_}}, {}};
  TopicsDeleted deleted;
  if (const auto* known = image_.topics.by_name(name)) {
    const TopicId id = known->id;
    if (std::cmp_less(partitions, known->partitions.size())) deleted.topics.push_back({name, id.value});
    else next.id = id;
    image_.topics.by_id.erase(id);
    image_.topics.ids.erase(name);
  }
  for (int32_t i = 0; i < partitions; ++i) next.partitions.set(i, {});
  if (partitions > 0) {
    image_.topics.ids.set(name, next.id);
    image_.topics.by_id.set(next.id, next);
  }
  coordinator_->set_image(std::make_shared<image::Image>(image_));
  if (!deleted.topics.empty()) step(std::move(deleted));
}

void FuzzDriver::complete_share_change() {
  ShareStateChange change = std::move(share_changes_.front());
  share_changes_.pop_front();
  for (auto& [topic, partitions] : change.topics) {
    for (auto& [index, partition] : partitions)
      if (one_in(10)) partition.failure = Error{ErrorCode::COORDINATOR_NOT_AVAILABLE, "injected"};
  }
  step(std::move(change));
}

void FuzzDriver::step(CoordinatorInput input) {
  coordinator_->step(now_, std::move(input));
  for (CoordinatorAction& action : coordinator_->take_actions()) {
    if (auto* append = std::get_if<runtime::AppendTo>(&action)) on_append(std::move(*append));
    else if (auto* change = std::get_if<ShareStateChange>(&action)) share_changes_.push_back(std::move(*change));
    else on_reply(std::get<ApiReply>(action));
  }
}

void FuzzDriver::on_reply(const ApiReply& reply) {
  on_response(reply.token);
  const Sent sent = sent_.extract(reply.token).mapped();
  Client& client = *sent.client;
  const auto learn = [&]<class Response>(const Response& response) {
    if constexpr (requires { Response::info(); }) {
      wire::Writer writer;
      const auto encoded = wire::encode_message(Response::info(), &response, sent.version, writer);
      CHECK(encoded.has_value(), "{}", encoded.error().message);
    }
    if constexpr (std::is_same_v<Response, wire::JoinGroupResponse>) {
      const auto error = static_cast<ErrorCode>(response.error_code);
      if (error == ErrorCode::NONE || error == ErrorCode::MEMBER_ID_REQUIRED) client.member = response.member_id;
      if (error == ErrorCode::UNKNOWN_MEMBER_ID || error == ErrorCode::FENCED_INSTANCE_ID) client.member.clear();
      client.must_join = error != ErrorCode::NONE;
      client.epoch = response.generation_id;
      client.led_members.clear();
      for (const auto& member : response.members) client.led_members.push_back(member.member_id);
      counts["static leaders replaced"] += response.skip_assignment;
    } else if constexpr (std::is_same_v<Response, wire::SyncGroupResponse> ||
                         std::is_same_v<Response, wire::HeartbeatResponse>) {
      client.must_join = response.error_code != 0;
    } else if constexpr (requires { response.member_epoch; }) {
      if (static_cast<ErrorCode>(response.error_code) == ErrorCode::COORDINATOR_NOT_AVAILABLE) return;
      client.epoch = response.member_epoch;
      client.must_join = response.error_code != 0 || response.member_epoch <= 0;
      if (client.must_join) client.owned.clear();
      if constexpr (requires { response.assignment; }) {
        if (response.assignment) client.owned = from_topics(response.assignment->topic_partitions);
      } else if (response.active_tasks) {
        client.owned = streams::from_tasks(*response.active_tasks, *response.standby_tasks, *response.warmup_tasks);
      }
      if (!client.owned.empty()) ++counts[fmt::format("{} assignments", type_name(client.type))];
    }
  };
  std::visit(learn, reply.response);
}

}  // namespace castellan::group
