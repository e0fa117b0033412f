// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "client/admin/nodes.h"

#include <thread>

#include "common/base/ids.h"
#include "protocol/wire/messages/describe_quorum_request.h"
#include "protocol/wire/messages/describe_quorum_response.h"
#include "protocol/wire/messages/unregister_broker_request.h"
#include "protocol/wire/messages/unregister_broker_response.h"

namespace castellan::client::admin {

namespace {

constexpr int64_t max_voter_lag_ms = 5000;
// A voter fetches twice a second.
constexpr std::chrono::seconds voter_wait{2};

}  // namespace

Result<Voters> describe_voters(Admin& admin) {
  wire::DescribeQuorumRequest request;
  request.topics.emplace_back().topic_name = metadata_topic_name;
  request.topics.front().partitions.emplace_back();
  const auto code_of = [](const wire::DescribeQuorumResponse& response) {
    return response.topics.empty() ? response.error_code : first_code(response.topics.front().partitions);
  };
  TRY(const auto response,
      admin.ask<wire::DescribeQuorumResponse>("describeMetadataQuorum", Route::controller(), request, code_of));
  TRY_VOID(outcome(code_of(response)));
  if (response.topics.empty()) return fail(ErrorCode::UNKNOWN_SERVER_ERROR, "DescribeQuorum returned no partition");
  const auto& described = response.topics.front().partitions.front().current_voters;
  int64_t now = 0;
  for (const auto& one : described) now = std::max(now, one.last_fetch_timestamp);
  Voters voters;
  for (const auto& one : described) {
    Voter& voter = voters.emplace_back(one.replica_id, one.replica_directory_id);
    if (one.last_caught_up_timestamp >= now - max_voter_lag_ms) voter.caught_up_at = one.last_caught_up_timestamp;
    for (const auto& node : response.nodes) {
      if (node.node_id == voter.id && !node.listeners.empty())
        voter.address = {node.listeners.front().host, node.listeners.front().port};
    }
  }
  return voters;
}

Result<RemainingVoters> count_remaining_voters(Admin& admin, const Voters& before, const Ids& leaving) {
  const auto remains = [&](const Voter& voter) {
    const auto earlier = std::ranges::find(before, voter.id, &Voter::id);
    return !std::ranges::contains(leaving, voter.id) && voter.caught_up_at >= 0 &&
           (earlier == before.end() || earlier->caught_up_at != voter.caught_up_at);
  };
  for (const auto deadline = Deadline::in(voter_wait);;) {
    TRY(const Voters voters, describe_voters(admin));
    const RemainingVoters count{voters.size(), static_cast<size_t>(std::ranges::count_if(voters, remains))};
    if (count.are_enough() || deadline.over()) return count;
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
  }
}

Result<void> unregister_broker(Admin& admin, int32_t id) {
  const wire::UnregisterBrokerRequest request{.broker_id = id};
  TRY(const auto response,
      admin.ask<wire::UnregisterBrokerResponse>("unregisterBroker", Route::controller(), request, top_code));
  if (response.error_code == static_cast<int16_t>(ErrorCode::BROKER_ID_NOT_REGISTERED)) return {};
  return outcome(response.error_code, response.error_message);
}

}  // namespace castellan::client::admin
