// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// For tests: a consumer of the classic protocol, eager or cooperative. It treats errors as the Java client does.
// As the leader it gives no member a partition that another one reports as owned (KIP-429).

#pragma once

#include "coordinator/group/modern/records.h"
#include "coordinator/group/seeded/test_client.h"
#include "protocol/wire/messages/consumer_protocol_assignment.h"
#include "protocol/wire/messages/consumer_protocol_subscription.h"

namespace castellan::group::seeded {

// The only partition that a faulty assignor gives to two members.
inline constexpr int32_t doubled_partition = 0;

class ClassicClient final : public Client {
 public:
  // `topic_size` and `prng` outlive it.
  ClassicClient(const int32_t& topic_size, Prng& prng)
      : topic_size_(topic_size), prng_(prng), known_size_(topic_size), is_eager_(prng.chance(0.3)) {
    if (prng.chance(0.4)) std::swap(protocols_[0], protocols_[1]);
  }

  Sent next_request() override {
    if (is_leaving) return {wire::LeaveGroupRequest{.group_id = "g", .members = {{member_id}}}, 5};
    if (phase_ == Phase::stable) {
      if (owned_ != given_) must_rejoin = true;
      owned_ = given_;
      if (std::exchange(must_rejoin, false)) phase_ = Phase::joining;
    }
    if (phase_ == Phase::joining) return {join_request(), 9};
    if (phase_ == Phase::syncing) return {sync_, 5};
    return {wire::HeartbeatRequest{"g", epoch, member_id, instance}, 4};
  }

  void on_response(const ResponseBody& response) override {
    if (const auto* joined = std::get_if<wire::JoinGroupResponse>(&response)) return on_joined(*joined);
    if (const auto* synced = std::get_if<wire::SyncGroupResponse>(&response)) return on_synced(*synced);
    if (const auto* beat = std::get_if<wire::HeartbeatResponse>(&response)) {
      if (!is_retriable(static_cast<ErrorCode>(beat->error_code))) accepts("Heartbeat", beat->error_code);
      return;
    }
    has_stopped = !is_retriable(static_cast<ErrorCode>(std::get<wire::LeaveGroupResponse>(response).error_code));
  }

  // Some clients repeat a SyncGroup, and others join again.
  void on_lost() override {
    if (phase_ == Phase::syncing && prng_.chance(0.5)) phase_ = Phase::joining;
  }

  void poll() override {
    if (std::exchange(known_size_, topic_size_) != topic_size_) must_rejoin = true;
  }

  void stop(bool crashes) override {
    owned_.clear();
    is_leaving = true;
    has_stopped = crashes || instance || member_id.empty();
  }

  std::set<int32_t> partitions() const override { return owned_; }

  bool must_rejoin = false;  // after it has got its assignment
  bool has_faulty_assignor = false;

 private:
  enum class Phase : uint8_t { joining, syncing, stable };
  using Subscription = wire::ConsumerProtocolSubscription;

  wire::JoinGroupRequest join_request() {
    if (is_eager_) owned_.clear();
    const Subscription subscription{
        .topics = {"t"}, .owned_partitions = {{"t", {owned_.begin(), owned_.end()}}}, .generation_id = assigned_in_};
    wire::JoinGroupRequest request{.group_id = "g",
                                   .session_timeout_ms = 30'000,
                                   .rebalance_timeout_ms = 20'000,
                                   .member_id = member_id,
                                   .group_instance_id = instance,
                                   .protocol_type = "consumer"};
    for (const std::string& name : protocols_)
      request.protocols.push_back({name, runtime::encode_behind(2, Subscription::info(), &subscription, 2)});
    return request;
  }

  void on_joined(const wire::JoinGroupResponse& response) {
    if (response.error_code == static_cast<int16_t>(ErrorCode::MEMBER_ID_REQUIRED)) {
      member_id = response.member_id;
      return;
    }
    if (!accepts("JoinGroup", response.error_code)) return;
    member_id = response.member_id;
    epoch = response.generation_id;
    sync_ = {"g", epoch, member_id, instance, "consumer", response.protocol_name};
    if (response.leader == member_id && !response.skip_assignment) assign(response);
    phase_ = Phase::syncing;
  }

  void assign(const wire::JoinGroupResponse& response) {
    const size_t count = response.members.size();
    std::map<int32_t, std::set<size_t>> owners;
    for (size_t i = 0; i < count; ++i) {
      const auto subscription = runtime::decode_value<Subscription>(response.members[i].metadata).value();
      for (const int32_t partition : subscription.owned_partitions.at(0).partitions) owners[partition].insert(i);
    }
    std::vector<std::set<int32_t>> given(count);
    // It moves partitions at random, but not while others lack an owner, so that a series of rebalances ends.
    const bool only_completes = std::cmp_less(owners.size(), known_size_);
    for (int32_t partition = 0; partition < known_size_; ++partition) {
      const std::set<size_t>& of_it = owners[partition];
      const size_t taker = only_completes && of_it.size() == 1 ? *of_it.begin() : prng_.below(count);
      if (of_it.empty() || of_it == std::set{taker}) given[taker].insert(partition);
    }
    if (has_faulty_assignor && prng_.chance(0.4)) given[prng_.below(count)].insert(doubled_partition);
    if (has_faulty_assignor && prng_.chance(0.2)) given[prng_.below(count)].clear();
    for (size_t i = 0; i < count; ++i) {
      const wire::ConsumerProtocolAssignment assignment{{{"t", {given[i].begin(), given[i].end()}}}};
      sync_.assignments.push_back({response.members[i].member_id, value_of(assignment)});
    }
  }

  // It begins to consume at once, and revokes before its next request.
  void on_synced(const wire::SyncGroupResponse& response) {
    if (!accepts("SyncGroup", response.error_code)) return;
    const auto assignment = runtime::decode_value<wire::ConsumerProtocolAssignment>(response.assignment);
    if (!assignment) {
      failure = "SyncGroup gets no assignment";
      return;
    }
    given_.clear();
    for (const auto& topic : assignment->assigned_partitions) given_.insert_range(topic.partitions);
    owned_.insert_range(given_);
    assigned_in_ = epoch;
    phase_ = Phase::stable;
  }

  // Returns false after an error, when it has to join again.
  bool accepts(std::string_view request, int16_t code) {
    const auto error = static_cast<ErrorCode>(code);
    if (error == ErrorCode::NONE) return true;
    phase_ = Phase::joining;
    if (error == ErrorCode::UNKNOWN_MEMBER_ID) member_id.clear();
    if (error == ErrorCode::UNKNOWN_MEMBER_ID || error == ErrorCode::ILLEGAL_GENERATION) owned_.clear();
    else if (error != ErrorCode::REBALANCE_IN_PROGRESS && !is_retriable(error)) fail_with(request, error);
    return false;
  }

  const int32_t& topic_size_;
  Prng& prng_;
  int32_t known_size_;
  bool is_eager_;
  std::array<std::string, 2> protocols_{"sticky", "range"};
  Phase phase_ = Phase::joining;
  wire::SyncGroupRequest sync_;
  std::set<int32_t> owned_;
  std::set<int32_t> given_;
  int32_t assigned_in_ = -1;
};

}  // namespace castellan::group::seeded
