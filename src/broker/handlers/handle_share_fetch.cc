// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// ShareFetch and ShareAcknowledge: first the session, then the acknowledgements until they are stored, then the fetch,
// which so finds the room that they have made (broker/share_fetch).

#include "broker/broker.h"
#include "broker/charge.h"
#include "broker/handlers/handlers.h"
#include "broker/metadata_view.h"
#include "broker/observability/metrics.h"
#include "broker/processor.h"
#include "broker/share_fetch/fetch.h"
#include "coordinator/runtime/partitioner.h"
#include "protocol/wire/messages/share_acknowledge_request.h"
#include "protocol/wire/messages/share_acknowledge_response.h"
#include "protocol/wire/messages/share_fetch_request.h"
#include "protocol/wire/messages/share_fetch_response.h"
#include "replica/manager/replica_manager.h"

namespace castellan::broker {

namespace {

using AcknowledgeResults = std::map<TopicIdPartition, Result<void>>;

template <class Message>
Message with_share_error(const Error& error, Message message = {}) {
  message.error_code = static_cast<int16_t>(error.code);
  message.error_message = error.message;
  return message;
}

template <class Body>
Result<void> check_share_member(Broker& broker, const Body& body) {
  constexpr size_t member_id_longest = 36;
  if (broker.queues().surroundings().share_version() < 1)
    return fail(ErrorCode::UNSUPPORTED_VERSION, "Share groups are off; upgrade the feature share.version.");
  if (!body.group_id) return fail(ErrorCode::INVALID_REQUEST, "The group id is missing.");
  if (!body.member_id || body.member_id->empty() || runtime::java_string_length(*body.member_id) > member_id_longest)
    return fail(ErrorCode::INVALID_REQUEST, "The member id must have 1 to {} characters.", member_id_longest);
  return {};
}

template <class Body>
bool has_acknowledgements(const Body& body) {
  return std::ranges::any_of(body.topics, [](const auto& topic) {
    return std::ranges::any_of(topic.partitions, [](const auto& one) { return !one.acknowledgement_batches.empty(); });
  });
}

// An id that names no topic gets an error that says so.
Result<void> check_readable(Broker& broker, const Request& request, TopicId id) {
  const auto* topic = broker.authorizer() ? broker.image().topics.topic(id) : nullptr;
  return topic ? broker.rights(request).require(AclOperation::READ, Resource::topic(topic->name)) : Result<void>{};
}

// Ends the session behind them if the request says so.
template <class Body>
void acknowledge_all(Broker& broker, const Request& request, const share::SessionPtr& session, const Body& body,
                     std::function<void(const AcknowledgeResults&)> done) {
  std::map<TopicIdPartition, Result<std::vector<share::Acknowledgement>>> asked;
  share_fetch::SharePartitionManager& queues = broker.queues();
  for (const auto& topic : body.topics) {
    const auto readable = check_readable(broker, request, TopicId{topic.topic_id});
    for (const auto& partition : topic.partitions) {
      auto& all = asked[{TopicId{topic.topic_id}, partition.partition_index}];
      if (!readable) all = unexpected(readable.error());
      for (const auto& batch : partition.acknowledgement_batches) {
        if (!all) break;
        const auto added = share::add_acknowledgements(batch.first_offset, batch.last_offset, batch.acknowledge_types,
                                                       body.is_renew_ack, *all);
        if (!added) all = unexpected(added.error());
      }
    }
  }
  const auto results = std::make_shared<AcknowledgeResults>();
  const auto finish_if_all = [&queues, session, results, count = asked.size(), epoch = body.share_session_epoch,
                              done = std::move(done)] {
    if (results->size() < count) return;
    if (epoch == share::closing_epoch) queues.end_session(session);
    done(*results);
  };
  finish_if_all();
  for (auto& [place, all] : asked) {
    const auto note = [&metrics = queues.surroundings().metrics, place, results,
                       finish_if_all](const Result<void>& result) {
      metrics.acknowledgements.add();
      if (!result) metrics.failed_acknowledgements.add();
      results->emplace(place, result);
      finish_if_all();
    };
    if (all) {
      queues.acknowledge(*session, place, std::move(*all), note);
    } else {
      note(unexpected(all.error()));
    }
  }
}

template <class Response>
void reply_to_share_member(Broker& broker, Request& request, const share::Session& session,
                           std::map<TopicIdPartition, typename Response::PartitionData> partitions) {
  Response response;
  const auto settings = broker.queues().surroundings().settings_of(session.group);
  response.acquisition_lock_timeout_ms = static_cast<int32_t>(settings.lock_duration.count());
  std::vector<NodeId> leaders;
  for (auto& [place, data] : partitions) {
    data.partition_index = place.index;
    if (data.error_code == static_cast<int16_t>(ErrorCode::NOT_LEADER_OR_FOLLOWER)) {
      const auto* topic = broker.image().topics.topic(place.topic);
      const auto* partition = topic ? topic->partition(place.index) : nullptr;
      leaders.push_back(partition ? partition->leader() : no_node);
      data.current_leader.leader_id = leaders.back().value;
      data.current_leader.leader_epoch = partition ? partition->leader_epoch().value : -1;
    }
    if (response.responses.empty() || response.responses.back().topic_id != place.topic.value)
      response.responses.emplace_back().topic_id = place.topic.value;
    response.responses.back().partitions.push_back(std::move(data));
  }
  name_leaders(MetadataView{broker.image(), request.listener()}, leaders, no_node, response.node_endpoints);
  // Records that are acquired go out beyond a quota too: held back, each would have lost a delivery attempt.
  response.throttle_time_ms = throttle(request);
  // A response that is dropped would count as a delivery of its records.
  if (MemoryClaim* claim = request.memory()) claim->insist();
  reply(request, response);
}

void reply_to_share_fetch(Broker& broker, Request& request, const share::Session& session,
                          const AcknowledgeResults& results, std::vector<share_fetch::Fetched> fetched) {
  std::map<TopicIdPartition, wire::ShareFetchResponse::PartitionData> partitions;
  for (const auto& [place, result] : results) {
    auto& data = partitions[place];
    data.records = wire::Records::empty();
    if (result) continue;
    data.acknowledge_error_code = static_cast<int16_t>(result.error().code);
    data.acknowledge_error_message = result.error().message;
  }
  for (auto& [place, error, acquired, records] : fetched) {
    auto& data = partitions[place];
    if (error) data = with_share_error(*error, std::move(data));
    broker.metrics().count_bytes_out(broker.processor(0).partitions().hosted(place).topic_metrics(), records.size());
    if (request.charge) request.charge->add_bytes(records.size());
    data.records = std::move(records);
    for (const auto& [first, last, count] : acquired)
      data.acquired_records.push_back({.first_offset = first, .last_offset = last, .delivery_count = count});
  }
  reply_to_share_member<wire::ShareFetchResponse>(broker, request, session, std::move(partitions));
}

Result<share::SessionPtr> share_session_of(Broker& broker, const Request& request,
                                           const wire::ShareFetchRequest& body) {
  constexpr auto invalid = ErrorCode::INVALID_REQUEST;
  TRY_VOID(check_share_member(broker, body));
  if (body.is_renew_ack &&
      (body.max_bytes != 0 || body.min_bytes != 0 || body.max_records != 0 || body.max_wait_ms != 0))
    return fail(invalid, "With IsRenewAck, MaxBytes, MinBytes, MaxRecords and MaxWaitMs must be 0.");
  if (body.share_acquire_mode < 0 || body.share_acquire_mode > 1)
    return fail(invalid, "The acquire mode is {}; there are 0 and 1.", body.share_acquire_mode);
  const bool opens = body.share_session_epoch == share::opening_epoch;
  if (opens && has_acknowledgements(body)) return fail(invalid, "The request that opens a session cannot acknowledge.");
  auto& sessions = broker.queues().sessions();
  TRY(auto session, opens ? sessions.open(*body.group_id, *body.member_id, request.connection())
                          : sessions.resume(*body.group_id, *body.member_id, body.share_session_epoch));
  for (const auto& topic : body.topics) {
    for (const auto& partition : topic.partitions)
      session->partitions.try_emplace({TopicId{topic.topic_id}, partition.partition_index}, true);
  }
  for (const auto& topic : body.forgotten_topics_data) {
    for (const int32_t index : topic.partitions)
      if (!opens) session->partitions.erase({TopicId{topic.topic_id}, index});
  }
  if (opens) session->principal = request.principal();
  if (const auto counted = sessions.recount(*session); !counted) {
    request.report_limit("session_memory", counted.error().message);
    broker.queues().end_session(session);
    return unexpected(counted.error());
  }
  return session;
}

Result<share::SessionPtr> share_session_of(Broker& broker, const wire::ShareAcknowledgeRequest& body) {
  TRY_VOID(check_share_member(broker, body));
  return broker.queues().sessions().resume(*body.group_id, *body.member_id, body.share_session_epoch);
}

}  // namespace

void handle_share_fetch(Broker& broker, RequestPtr request, wire::ShareFetchRequest& body) {
  share_fetch::FetchLimits limits;
  limits.deadline = broker.now().monotonic + std::chrono::milliseconds(body.max_wait_ms);
  const auto found = share_session_of(broker, *request, body);
  if (!found) {
    const auto refuse = [request, error = found.error()] {
      reply(*request, with_share_error<wire::ShareFetchResponse>(error));
    };
    if (found.error().code != ErrorCode::SHARE_SESSION_LIMIT_REACHED) return refuse();
    broker.deadlines().add(limits.deadline, refuse);  // clients ask again without a pause of their own
    return;
  }
  const share::SessionPtr& session = *found;
  limits.demand = {session->member, body.max_records, body.batch_size, body.share_acquire_mode == 1};
  limits.bytes_max = std::min<int64_t>(body.max_bytes, broker.server().values.integer("fetch.max.bytes"));
  if (request->charge) limits.bytes_max = std::min(limits.bytes_max, request->charge->bytes_at_once());
  if (broker.authorizer())
    limits.check_readable = [&broker, request](TopicId id) { return check_readable(broker, *request, id); };
  limits.bytes_min = std::min<int64_t>(body.min_bytes, limits.bytes_max);
  if (!has_acknowledgements(body)) body.topics.clear();
  acknowledge_all(
      broker, *request, session, body, [&broker, request, session, limits](const AcknowledgeResults& results) {
        const auto respond = [&broker, request, session, results](std::vector<share_fetch::Fetched> fetched) {
          reply_to_share_fetch(broker, *request, *session, results, std::move(fetched));
        };
        if (session->ended) return respond({});
        share_fetch::fetch(broker.queues(), session, limits, respond);
      });
}

void handle_share_acknowledge(Broker& broker, RequestPtr request, wire::ShareAcknowledgeRequest& body) {
  using Response = wire::ShareAcknowledgeResponse;
  const auto found = share_session_of(broker, body);
  if (!found) return reply(*request, with_share_error<Response>(found.error()));
  const auto respond = [&broker, request, session = *found,
                        names_all = has_acknowledgements(body)](const AcknowledgeResults& results) {
    std::map<TopicIdPartition, Response::PartitionData> partitions;
    for (const auto& [place, result] : results) {
      if (!result) partitions[place] = with_share_error<Response::PartitionData>(result.error());
      if (names_all) partitions.try_emplace(place);
    }
    reply_to_share_member<Response>(broker, *request, *session, std::move(partitions));
  };
  acknowledge_all(broker, *request, *found, body, respond);
}

}  // namespace castellan::broker
