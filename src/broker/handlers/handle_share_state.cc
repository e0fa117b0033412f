// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What brokers ask of the share coordinator. Each partition of a request is a call of its own
// (coordinator/service/share_states.h); the response leaves with the last.

#include "broker/broker.h"
#include "broker/handlers/handlers.h"
#include "coordinator/service/share_states.h"
#include "protocol/wire/messages/delete_share_group_state_request.h"
#include "protocol/wire/messages/delete_share_group_state_response.h"
#include "protocol/wire/messages/initialize_share_group_state_request.h"
#include "protocol/wire/messages/initialize_share_group_state_response.h"
#include "protocol/wire/messages/read_share_group_state_request.h"
#include "protocol/wire/messages/read_share_group_state_response.h"
#include "protocol/wire/messages/read_share_group_state_summary_request.h"
#include "protocol/wire/messages/read_share_group_state_summary_response.h"
#include "protocol/wire/messages/write_share_group_state_request.h"
#include "protocol/wire/messages/write_share_group_state_response.h"

namespace castellan::broker {

namespace {

// Each call copies and hashes the group's id, and goes through all the state of its partition.
constexpr size_t max_share_key_bytes = 64 << 20;
constexpr size_t max_calls_of_partition = 16;

// Apache Kafka's leaders put many writes of one partition into a request. Their order does not matter, so those under
// the same epochs become one.
void add_share_call(share::Operation operation, share::State state, std::vector<share::State>& calls) {
  const auto epochs = [](const share::State& one) { return std::pair(one.state_epoch, one.leader_epoch); };
  const auto progress = [](share::State& one) { return std::tie(one.start_offset, one.delivery_complete_count); };
  const auto same = std::ranges::find_if(calls, [&](const share::State& call) {
    return operation == share::Operation::write ? epochs(call) == epochs(state) : call == state;
  });
  if (same == calls.end()) {
    if (calls.size() <= max_calls_of_partition) calls.push_back(std::move(state));
    return;
  }
  if (progress(*same) < progress(state)) progress(*same) = progress(state);
  same->state_batches.insert(same->state_batches.end(), state.state_batches.begin(), state.state_batches.end());
}

template <class Response, class Body>
void ask_share_states(Broker& broker, RequestPtr request, const Body& body, share::Operation operation) {
  const auto allowed = broker.rights(*request).require(AclOperation::CLUSTER_ACTION);
  const bool has_empty_topic =
      std::ranges::any_of(body.topics, [](const auto& topic) { return topic.partitions.empty(); });
  if (allowed && (body.group_id.empty() || (has_empty_topic && operation != share::Operation::initialize)))
    return reply(*request, Response{});

  std::map<Uuid, std::map<int32_t, std::vector<share::State>>> asked;
  for (const auto& topic : body.topics) {
    for (const auto& partition : topic.partitions) {
      share::State state;
      share::copy_state(partition, state);
      add_share_call(operation, std::move(state), asked[topic.topic_id][partition.partition]);
    }
  }
  struct Pending {
    RequestPtr request;
    Response response;
    size_t missing = 1;

    void count_down() {
      if (--missing == 0) reply(*request, response);
    }
  };
  const auto pending = std::make_shared<Pending>(std::move(request));
  pending->response.results.reserve(asked.size());  // replies point into it
  size_t key_bytes = 0;
  for (auto& [topic, partitions] : asked) {
    auto& results = pending->response.results.emplace_back();
    results.topic_id = topic;
    results.partitions.reserve(partitions.size());
    for (auto& [index, states] : partitions) {
      auto* result = &results.partitions.emplace_back();
      result->partition = index;
      if (!allowed) {
        result->error_code = static_cast<int16_t>(allowed.error().code);
        result->error_message = allowed.error().message;
        continue;
      }
      key_bytes += states.size() * (body.group_id.size() + sizeof(share::Call));
      if (key_bytes > max_share_key_bytes || states.size() > max_calls_of_partition) {
        result->error_code = static_cast<int16_t>(ErrorCode::INVALID_REQUEST);
        result->error_message = "Too much for one request. Name fewer partitions, and each once.";
        continue;
      }
      const auto note = [pending, result](const Result<share::State>& state) {
        if (state) {
          share::copy_state(*state, *result);
        } else {
          result->error_code = static_cast<int16_t>(state.error().code);
          result->error_message = state.error().message;
        }
        pending->count_down();
      };
      pending->missing += states.size();
      for (share::State& state : states)
        broker.share_states().handle({operation, {body.group_id, TopicId{topic}, index}, std::move(state)}, note);
    }
  }
  pending->count_down();
}

}  // namespace

void handle_initialize_share_group_state(Broker& broker, RequestPtr request,
                                         wire::InitializeShareGroupStateRequest& body) {
  ask_share_states<wire::InitializeShareGroupStateResponse>(broker, std::move(request), body,
                                                            share::Operation::initialize);
}

void handle_read_share_group_state(Broker& broker, RequestPtr request, wire::ReadShareGroupStateRequest& body) {
  ask_share_states<wire::ReadShareGroupStateResponse>(broker, std::move(request), body, share::Operation::read);
}

void handle_write_share_group_state(Broker& broker, RequestPtr request, wire::WriteShareGroupStateRequest& body) {
  ask_share_states<wire::WriteShareGroupStateResponse>(broker, std::move(request), body, share::Operation::write);
}

void handle_delete_share_group_state(Broker& broker, RequestPtr request, wire::DeleteShareGroupStateRequest& body) {
  ask_share_states<wire::DeleteShareGroupStateResponse>(broker, std::move(request), body, share::Operation::remove);
}

void handle_read_share_group_state_summary(Broker& broker, RequestPtr request,
                                           wire::ReadShareGroupStateSummaryRequest& body) {
  ask_share_states<wire::ReadShareGroupStateSummaryResponse>(broker, std::move(request), body,
                                                             share::Operation::read_summary);
}

}  // namespace castellan::broker
