// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/fetcher/leader_client.h"

#include "metadata/image/image.h"
#include "protocol/wire/codec.h"
#include "protocol/wire/messages/list_offsets_request.h"
#include "protocol/wire/messages/list_offsets_response.h"
#include "protocol/wire/messages/offset_for_leader_epoch_request.h"
#include "protocol/wire/messages/offset_for_leader_epoch_response.h"
#include "replica/manager/context.h"
#include "replica/state/leader_session.h"

namespace castellan::fetcher {

namespace {

constexpr int16_t first_fetch_with_replica_state = 15;

Result<void> check_error_code(int16_t code) {
  const auto error = static_cast<ErrorCode>(code);
  return error == ErrorCode::NONE ? Result<void>{} : fail(error, "the leader responds with {}", error_name(error));
}

Result<LeaderClient::PartitionData> only_partition(Result<wire::FetchResponse>& response) {
  if (!response) return unexpected(response.error());
  TRY_VOID(check_error_code(response->error_code));
  if (response->responses.size() != 1 || response->responses[0].partitions.size() != 1)
    return fail(ErrorCode::UNKNOWN_SERVER_ERROR, "the leader's response names no partition");
  auto& data = response->responses[0].partitions[0];
  if (data.error_code != std::to_underlying(ErrorCode::OFFSET_MOVED_TO_TIERED_STORAGE))
    TRY_VOID(check_error_code(data.error_code));
  if (data.diverging_epoch.epoch >= 0 || data.diverging_epoch.end_offset >= 0)
    return fail(ErrorCode::OFFSET_OUT_OF_RANGE, "the log diverges from the leader's before that offset");
  return std::move(data);
}

Result<int64_t> only_offset(const Result<wire::ListOffsetsResponse>& response) {
  if (!response) return unexpected(response.error());
  if (response->topics.size() == 1 && response->topics[0].partitions.size() == 1) {
    const auto& found = response->topics[0].partitions[0];
    TRY_VOID(check_error_code(found.error_code));
    if (found.offset >= 0) return found.offset;
  }
  return fail(ErrorCode::UNKNOWN_SERVER_ERROR, "the leader's response names no offset");
}

template <class Response>
Result<Response> decode_response(int16_t version, const Result<Bytes>& body) {
  auto decoded =
      body ? wire::decode_exactly<Response>(version, *body, wire::DecodeMode::LENIENT) : unexpected(body.error());
  // A damaged response says nothing about the leader's log.
  if (!decoded && decoded.error().code == ErrorCode::CORRUPT_MESSAGE)
    decoded.error().code = ErrorCode::NETWORK_EXCEPTION;
  return decoded;
}

Result<log::EpochEndOffset> only_epoch_end(const Result<wire::OffsetForLeaderEpochResponse>& response) {
  if (!response) return unexpected(response.error());
  if (response->topics.empty() || response->topics[0].partitions.empty())
    return fail(ErrorCode::UNKNOWN_SERVER_ERROR, "the response to OffsetForLeaderEpoch lacks the partition");
  const auto& end = response->topics[0].partitions[0];
  if (const auto error = static_cast<ErrorCode>(end.error_code); error != ErrorCode::NONE)
    return fail(error, "{}", error_name(error));
  return log::EpochEndOffset{end.leader_epoch, end.end_offset};
}

}  // namespace

template <class Request>
void LeaderClient::send_by(io::Channel& channel, NodeId leader, const Request& request, int16_t version, Duration wait,
                           io::Channel::Callback done) {
  const auto* broker = context_.image().cluster.broker(leader);
  const auto* endpoint = broker ? broker->endpoint(context_.static_server().inter_broker_listener_name) : nullptr;
  if (!endpoint) {
    return context_.loop.post(
        [done = std::move(done)] { done(fail(ErrorCode::BROKER_NOT_AVAILABLE, "the metadata has no address of it")); });
  }
  auto body = wire::encode_to_bytes(request, version);
  CHECK(body.has_value(), "{}", body.error().message);
  channel.send({endpoint->host, endpoint->port}, Request::info().key, version, std::move(*body),
               wait + context_.server().milliseconds("replica.socket.timeout.ms"), std::move(done));
}

template <class Response, class Request>
void LeaderClient::send(NodeId leader, const Request& request, int16_t version, Duration wait,
                        std::function<void(Result<Response>)> done) {
  send_by(channel_, leader, request, version, wait, [version, done = std::move(done)](const Result<Bytes>& body) {
    done(decode_response<Response>(version, body));
  });
}

// Returns the version.
int16_t LeaderClient::complete(wire::FetchRequest& request) const {
  const int16_t version = context_.image().features.version_or_minimum().fetch_request_version();
  if (version >= first_fetch_with_replica_state) {
    request.replica_state.replica_id = context_.node_id.value;
    request.replica_state.replica_epoch = context_.broker_epoch;
  } else {
    request.replica_id = context_.node_id.value;
  }
  request.max_bytes = static_cast<int32_t>(context_.server().values.integer("replica.fetch.response.max.bytes"));
  return version;
}

void LeaderClient::fetch(NodeId leader, wire::FetchRequest request,
                         std::function<void(Result<wire::FetchResponse>)> done) {
  const int16_t version = complete(request);
  send(leader, request, version, std::chrono::milliseconds(request.max_wait_ms), std::move(done));
}

void LeaderClient::fetch_by(io::Channel& channel, NodeId leader, wire::FetchRequest request,
                            std::function<void(const wire::FetchResponse&)> on_arrival,
                            std::function<void(Result<wire::FetchResponse>)> done) {
  const int16_t version = complete(request);
  auto arrived = [&loop = context_.loop, version, on_arrival = std::move(on_arrival),
                  done = std::move(done)](Result<Bytes>&& received) mutable {
    // The records of the response are views of it.
    auto body = std::make_shared<const Result<Bytes>>(std::move(received));
    auto response = std::make_shared<Result<wire::FetchResponse>>(decode_response<wire::FetchResponse>(version, *body));
    if (*response) on_arrival(**response);
    loop.post([body = std::move(body), response = std::move(response), done = std::move(done)] {
      done(std::move(*response));
    });
  };
  send_by(channel, leader, request, version, std::chrono::milliseconds(request.max_wait_ms), std::move(arrived));
}

void LeaderClient::fetch_at(const store::Partition& partition, int64_t offset, int32_t last_fetched_epoch,
                            std::function<void(const Result<PartitionData>&)> done) {
  partition::LeaderSession once;
  once.set(partition.id(),
           {.offset = offset,
            .leader_epoch = partition.leader_epoch(),
            .last_fetched_epoch = last_fetched_epoch,
            .log_start_offset = partition.stored_log_start(),
            .max_bytes = static_cast<int32_t>(context_.server().values.integer("replica.fetch.max.bytes"))});
  wire::FetchRequest request;
  once.fill(request);
  request.session_epoch = -1;
  fetch(partition.leader(), std::move(request),
        [done = std::move(done)](Result<wire::FetchResponse>&& response) { done(only_partition(response)); });
}

void LeaderClient::list_offset(const store::Partition& partition, Position position,
                               std::function<void(Result<int64_t>)> done) {
  wire::ListOffsetsRequest request;
  request.replica_id = context_.node_id.value;
  auto& topic = request.topics.emplace_back();
  topic.name = partition.topic();
  topic.partitions.push_back({.partition_index = partition.index(),
                              .current_leader_epoch = partition.leader_epoch(),
                              .timestamp = std::to_underlying(position)});
  send<wire::ListOffsetsResponse>(
      partition.leader(), request, context_.image().features.version_or_minimum().list_offsets_request_version(), {},
      [done = std::move(done)](const Result<wire::ListOffsetsResponse>& response) { done(only_offset(response)); });
}

void LeaderClient::end_of_epoch(const store::Partition& partition, int32_t epoch,
                                std::function<void(Result<log::EpochEndOffset>)> done) {
  constexpr int16_t version = 4;  // Every release with KRaft supports it.
  wire::OffsetForLeaderEpochRequest request;
  request.replica_id = context_.node_id.value;
  auto& topic = request.topics.emplace_back();
  topic.topic = partition.topic();
  topic.partitions.push_back(
      {.partition = partition.index(), .current_leader_epoch = partition.leader_epoch(), .leader_epoch = epoch});
  const NodeId leader = partition.leader();
  const auto on_response = [this, leader, weak = std::weak_ptr(epoch_requests_),
                            done = std::move(done)](const auto& response) {
    if (const auto requests = weak.lock()) {
      --requests->at(leader).in_flight;
      send_epoch_requests(leader);
    }
    done(only_epoch_end(response));
  };
  (*epoch_requests_)[leader].waiting.emplace_back(
      [=, this] { send<wire::OffsetForLeaderEpochResponse>(leader, request, version, {}, on_response); });
  send_epoch_requests(leader);
}

void LeaderClient::send_epoch_requests(NodeId leader) {
  constexpr int max_in_flight = 4;
  EpochRequests& requests = epoch_requests_->at(leader);
  while (requests.in_flight < max_in_flight && !requests.waiting.empty()) {
    const auto start = std::move(requests.waiting.front());
    requests.waiting.pop_front();
    ++requests.in_flight;
    start();
  }
}

}  // namespace castellan::fetcher
