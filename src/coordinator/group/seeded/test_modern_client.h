// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// For tests: a member of a consumer, share or streams group. As the Java client does, it sends all fields only when it
// joins and after a failure, and reports what it owns only when that has changed.

#pragma once

#include "coordinator/group/seeded/test_client.h"

namespace castellan::group::seeded {

class ModernClient final : public Client {
 public:
  ModernClient(GroupType type, std::string id) : type_(type) { member_id = std::move(id); }

  Sent next_request() override {
    const bool says_all = std::exchange(has_failed_, false) || epoch == joining_epoch;
    const bool reports = std::exchange(has_news_, false) || says_all;
    const int32_t sent_epoch = !is_leaving ? epoch : instance ? away_epoch : leaving_epoch;
    if (type_ == GroupType::STREAMS) return {streams_heartbeat(sent_epoch, says_all, reports), 1};
    std::optional<std::vector<std::string>> topics;
    if (says_all) topics = std::vector<std::string>{"t"};
    if (type_ == GroupType::SHARE) return {wire::ShareGroupHeartbeatRequest{"g", member_id, sent_epoch, {}, topics}, 1};
    wire::ConsumerGroupHeartbeatRequest request{"g",   member_id, sent_epoch, instance, {}, says_all ? 20'000 : -1,
                                                topics};
    if (reports) to_topics(owned_, request.topic_partitions.emplace());
    return {std::move(request), 1};
  }

  void on_response(const ResponseBody& response) override {
    if (type_ == GroupType::STREAMS) take(std::get<StreamsAnswer>(response));
    else if (type_ == GroupType::SHARE) take(std::get<wire::ShareGroupHeartbeatResponse>(response));
    else take(std::get<wire::ConsumerGroupHeartbeatResponse>(response));
  }

  void on_lost() override { has_failed_ = true; }

  void poll() override {
    if (owned_ != given_) has_news_ = true;
    owned_ = given_;
  }

  // A static member always leaves. After a crash its successor would be refused until the session ends.
  void stop(bool crashes) override {
    if (instance && epoch == joining_epoch) return;
    owned_ = given_ = {};
    is_leaving = true;
    has_stopped = !instance && (crashes || epoch == joining_epoch);
  }

  std::set<int32_t> partitions() const override {
    std::set<int32_t> numbers;
    for (const Unit& unit : owned_)
      if (unit.role == Role::ACTIVE) numbers.insert(unit.partition);
    return numbers;
  }

  // Returns whether it is a member whose last heartbeat has succeeded.
  bool is_up_to_date() const { return epoch != joining_epoch && !has_failed_ && !is_leaving; }
  const Assignment& assignment() const { return given_; }

 private:
  wire::StreamsGroupHeartbeatRequest streams_heartbeat(int32_t sent_epoch, bool says_all, bool reports) const {
    wire::StreamsGroupHeartbeatRequest request{.group_id = "g", .member_id = member_id, .member_epoch = sent_epoch};
    request.instance_id = instance;
    if (says_all) request.rebalance_timeout_ms = 20'000;
    if (sent_epoch == joining_epoch) {
      request.topology = counting_topology();
      request.process_id = instance.value_or(member_id);
    }
    if (!reports) return request;
    const std::array lists{&request.active_tasks.emplace(), &request.standby_tasks.emplace(),
                           &request.warmup_tasks.emplace()};
    for (const Unit& task : owned_) lists.at(static_cast<size_t>(task.role))->push_back({"0", {task.partition}});
    return request;
  }

  template <class Response>
  void take(const Response& response) {
    const auto error = static_cast<ErrorCode>(response.error_code);
    if (is_retriable(error)) return on_lost();
    if (is_leaving) {
      has_stopped = true;
    } else if (error == ErrorCode::UNKNOWN_MEMBER_ID || error == ErrorCode::FENCED_MEMBER_EPOCH) {
      epoch = joining_epoch;
      owned_ = given_ = {};
    } else if (error != ErrorCode::NONE) {
      fail_with(fmt::format("a {} heartbeat", type_name(type_)), error);
    } else {
      if (response.member_epoch < std::max(epoch, 1)) failure = "a member epoch is taken back";
      epoch = response.member_epoch;
      if constexpr (requires { response.assignment; }) {
        if (response.assignment) accept(from_topics(response.assignment->topic_partitions));
      } else if (response.active_tasks) {
        accept(streams::from_tasks(*response.active_tasks, *response.standby_tasks, *response.warmup_tasks));
      }
    }
  }

  // It begins to consume at once, and revokes in its next poll.
  void accept(Assignment assignment) {
    if (assignment == given_) return;
    given_ = std::move(assignment);
    owned_ = united(owned_, given_);
    has_news_ = owned_ == given_;
  }

  GroupType type_;
  Assignment owned_;
  Assignment given_;
  bool has_news_ = false;
  bool has_failed_ = false;
};

}  // namespace castellan::group::seeded
