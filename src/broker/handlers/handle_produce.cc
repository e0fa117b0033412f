// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Produce: each partition's batch is checked where it lies in the request's frame, patched and written to
// the log; the answer waits for the in-sync replicas when acks=all asks for it.

#include "common/base/planted_fault.h"
#include "broker/broker.h"
#include "broker/charge.h"
#include "broker/handlers/handlers.h"
#include "broker/lease.h"
#include "broker/lifecycle.h"
#include "broker/metadata_view.h"
#include "broker/metrics.h"
#include "broker/produce_claim.h"
#include "broker/produce_shape.h"
#include "replica/manager/cold_reads.h"
#include "replica/manager/partitions.h"
#include "protocol/wire/messages/produce_request.h"
#include "protocol/wire/messages/produce_response.h"

namespace castellan::broker {

namespace {

using ProducedPartition = wire::ProduceResponse::PartitionProduceResponse;

// What became of one partition's records.
struct Outcome {
  size_t topic = 0;            // position in the answer
  ProducedPartition response;
  Partition* partition = nullptr;  // good only while the request is handled: a partition may go while it waits
  TopicIdPartition id;
  int32_t leader_epoch = -1;       // under which the records were appended
  int64_t required_offset = -1;    // the end of the appended records, until they may be acknowledged
  bool awaits_commit = false;      // acks=all: the high watermark must pass it
  bool awaits_flush = false;       // acks=1: a flush must
};

void refuse(ProducedPartition& response, ErrorCode error, std::optional<std::string> message = std::nullopt) {
  response.error_code = static_cast<int16_t>(error);
  response.base_offset = -1;
  response.error_message = std::move(message);
}

// Kafka tells the log start with errors that the log's checks found, but not with these.
bool hides_log_start(ErrorCode error) {
  switch (error) {
    case ErrorCode::UNKNOWN_TOPIC_OR_PARTITION:
    case ErrorCode::NOT_LEADER_OR_FOLLOWER:
    case ErrorCode::MESSAGE_TOO_LARGE:
    case ErrorCode::RECORD_LIST_TOO_LARGE:
    case ErrorCode::CORRUPT_MESSAGE:
    case ErrorCode::KAFKA_STORAGE_ERROR:
      return true;
    default:
      return false;
  }
}

// Sends what is known, with the addresses of leaders that it names.
void answer(Broker& broker, Request& request, wire::ProduceResponse& response, std::vector<Outcome>& outcomes) {
  std::vector<NodeId> leaders;
  for (auto& outcome : outcomes) {
    leaders.push_back(NodeId{outcome.response.current_leader.leader_id});
    response.responses[outcome.topic].partition_responses.push_back(std::move(outcome.response));
  }
  if (request.version() >= 10) name_leaders(MetadataView{broker.image(), request.listener()}, leaders, no_node, response.node_endpoints);
  reply(request, response);
}

constexpr std::string_view no_lease_message = "The leader has no lease from the controller, and a replica that may have been elected does not fetch from it.";

class WaitingProduce : public store::Waiting {
 public:
  WaitingProduce(Broker& broker, RequestPtr request, wire::ProduceResponse response, std::vector<Outcome> outcomes)
      : Waiting(broker.context().loop), broker_(broker), request_(std::move(request)), response_(std::move(response)), outcomes_(std::move(outcomes)),
        begun_(broker.now().monotonic) {}

  bool try_complete() override {
    const Now now = broker_.now();
    bool all = true;
    for (auto& outcome : outcomes_) {
      if (outcome.required_offset < 0) continue;
      const auto error = check(outcome, now);
      if (!error) {
        all = false;
        continue;
      }
      if (*error != ErrorCode::NONE) refuse(outcome.response, *error);
      outcome.required_offset = -1;
    }
    if (all) finish();
    else if (!broker_.lease().is_held(now) && !std::exchange(watches_lease_, true)) watch(broker_.lease().waiting);
    return all;
  }

  void expire() override {
    for (auto& outcome : outcomes_) {
      if (outcome.required_offset < 0) continue;
      const bool awaits_only_lease = !outcome.awaits_commit && !outcome.awaits_flush;
      const auto error = awaits_only_lease ? check(outcome, broker_.now()).value_or(ErrorCode::NOT_LEADER_OR_FOLLOWER) : ErrorCode::REQUEST_TIMED_OUT;
      if (error != ErrorCode::NONE) refuse(outcome.response, error);
    }
    finish();
  }

  void watch_all() {
    for (auto& outcome : outcomes_) {
      if (outcome.required_offset >= 0) watch(outcome.partition->waiting);
    }
  }

 private:
  // None while the records have to wait.
  std::optional<ErrorCode> check(const Outcome& outcome, Now now) {
    store::Partitions& partitions = broker_.partitions();
    const auto error = outcome.awaits_commit ? partitions.check_replicated(outcome.id, outcome.leader_epoch, outcome.required_offset)
                                             : partitions.check_flushed(outcome.id, outcome.leader_epoch, outcome.awaits_flush ? outcome.required_offset : 0);
    const Partition* partition = partitions.hosted(outcome.id);
    if (!partition || (error && *error != ErrorCode::NONE)) return error;
    if (error && broker_.lease().covers(*partition, outcome.required_offset, begun_, now)) return error;
    // Not at once: the records are in the log, so a retry may duplicate them.
    const bool gives_up = now.monotonic >= begun_ + Lease::min_wait && broker_.lease().is_isolated(*partition, now);
    return gives_up ? std::optional(ErrorCode::NOT_LEADER_OR_FOLLOWER) : std::nullopt;
  }

  void finish() { answer(broker_, *request_, response_, outcomes_); }

  Broker& broker_;
  RequestPtr request_;
  wire::ProduceResponse response_;
  std::vector<Outcome> outcomes_;
  MonotonicTime begun_;
  bool watches_lease_ = false;
};

void append(Broker& broker, Request& request, int16_t acks, wire::Records& records, const coordinator::Verdicts* verdicts, Outcome& outcome) {
  Partition& partition = *outcome.partition;
  ProducedPartition& response = outcome.response;
  if (partition.is_internal() && request.start().client_id != "__admin_client") {
    return refuse(response, ErrorCode::INVALID_TOPIC_EXCEPTION, fmt::format("Cannot append to internal topic {}", partition.topic()));
  }
  auto error = partition.check_leader(-1);
  // Others have been elected, though the metadata that says so has not come here yet.
  if (error == ErrorCode::NONE && broker.lifecycle().fenced() && partition.metadata().replicas().size() > 1) error = ErrorCode::NOT_LEADER_OR_FOLLOWER;
  if (error != ErrorCode::NONE) {
    if (error == ErrorCode::NOT_LEADER_OR_FOLLOWER && partition.leader() != broker.node_id() && request.version() >= 10) {
      response.current_leader.leader_id = partition.leader().value;
      response.current_leader.leader_epoch = partition.leader_epoch();
    }
    return refuse(response, error);
  }
  const Now now = broker.now();
  if (broker.lease().is_isolated(partition, now)) return refuse(response, ErrorCode::NOT_LEADER_OR_FOLLOWER, std::string(no_lease_message));
  if (verdicts && verdicts->contains(outcome.id)) {
    Error refusal = refusal_of(verdicts->at(outcome.id), request.version());
    return refuse(response, refusal.code, std::move(refusal.message));
  }
  if (acks == -1 && partition.under_min_isr()) {
    response.log_start_offset = partition.log()->log_start_offset();
    return refuse(response, ErrorCode::NOT_ENOUGH_REPLICAS,
                  fmt::format("The size of the current ISR of {} is below min.insync.replicas", partition.name()));
  }
  // The frame is this request's own memory: the batch is patched where it lies.
  const std::span<uint8_t> bytes(const_cast<uint8_t*>(records.view.data()), records.view.size());
  auto checked = record::validate_produce(bytes, partition.rules(), now.wall);
  if (!checked) {
    const auto& failure = checked.error();
    for (const auto& bad : failure.record_errors) {
      auto& error = response.record_errors.emplace_back();
      error.batch_index = bad.batch_index;
      error.batch_index_error_message = bad.message;
    }
    if (!hides_log_start(failure.error.code)) response.log_start_offset = partition.log()->log_start_offset();
    return refuse(response, failure.error.code, failure.error.message);
  }
  const auto appended = broker.partitions().append(partition, checked->batch, now.wall, log::AppendOrigin::client);
  if (!appended) {
    const auto error = appended.error();
    if (!hides_log_start(error.code)) response.log_start_offset = partition.log()->log_start_offset();
    refuse(response, error.code, error.message);
    return;
  }
  response.base_offset = appended->first_offset;
  response.log_append_time_ms = appended->duplicate ? appended->max_timestamp : checked->log_append_time;
  response.log_start_offset = partition.log()->log_start_offset();
  if (appended->duplicate) {
    broker.partitions().flusher().flush_if_due(partition);
  } else {
    broker.metrics().count_appended(partition, appended->last_offset - appended->first_offset + 1, appended->bytes);
    broker.partitions().after_append(partition);
  }
  if (acks == 0) return;
  outcome.leader_epoch = partition.leader_epoch();
  outcome.required_offset = appended->last_offset + 1;
  outcome.awaits_commit = acks == -1 && !planted(Fault::acks_all_before_isr);
  outcome.awaits_flush = acks == 1 && partition.awaits_flush(outcome.required_offset) && appended->last_offset < partition.flush.required;
}

// Right after the append. The clock is read again, because the process may have been paused in it.
bool may_acknowledge(Broker& broker, const Outcome& outcome) {
  const Partition& partition = *outcome.partition;
  const bool committed = partition.log() && partition.high_watermark() >= outcome.required_offset;
  if (!committed && (outcome.awaits_commit || outcome.awaits_flush)) return false;
  if (partition.metadata().replicas().size() == 1) return true;
  const Now now = broker.now();
  return broker.lease().covers(partition, outcome.required_offset, now.monotonic, now);
}

bool knows_end(const Outcome& outcome) { return !outcome.partition || outcome.partition->offline() || outcome.partition->log()->end_known(); }

// Takes the partitions from the back of `ids`, a few in each turn of the loop.
void read_ends(Broker& broker, const std::shared_ptr<std::vector<TopicIdPartition>>& ids, std::function<void()> done) {
  constexpr size_t ends_per_turn = 128;
  const size_t rest = ids->size() - std::min(ids->size(), ends_per_turn);
  store::look_up_without_waiting(
      broker.context(),
      [&broker, ids, rest] {
        for (const TopicIdPartition& id : std::span(*ids).subspan(rest))
          if (auto* partition = broker.partitions().hosted(id); partition && !partition->offline()) partition->log()->read_end();
      },
      [&broker, ids, rest, done = std::move(done)] {
        if (rest == 0) return done();
        ids->resize(rest);
        broker.context().loop.post([&broker, ids, done] { read_ends(broker, ids, done); });
      });
}

// The first records after a start: what their logs' ends look like is still on disk.
void handle_when_ends_are_known(Broker& broker, RequestPtr request, wire::ProduceRequest& body, const std::vector<Outcome>& outcomes) {
  auto ids = std::make_shared<std::vector<TopicIdPartition>>();
  for (const auto& outcome : outcomes)
    if (!knows_end(outcome)) ids->push_back(outcome.id);
  auto kept = std::make_shared<wire::ProduceRequest>(std::move(body));
  read_ends(broker, ids, [&broker, request = std::move(request), kept] { handle_produce(broker, request, *kept); });
}

using TopicPlaces = std::map<std::pair<std::string_view, Uuid>, size_t>;

// The place of a topic in the answer: in the order in which they were first named.
size_t place_of(wire::ProduceResponse& response, const wire::ProduceRequest::TopicProduceData& topic, TopicPlaces* places) {
  const size_t next = response.responses.size();
  if (const size_t place = places ? places->try_emplace({topic.name, topic.topic_id}, next).first->second : next; place != next) return place;
  auto& added = response.responses.emplace_back();
  added.name = topic.name;
  added.topic_id = topic.topic_id;
  return next;
}

// What the request asks for, partition by partition: where it goes, or why it goes nowhere.
struct Resolved {
  wire::ProduceResponse response;
  std::vector<Outcome> outcomes;
  std::vector<wire::Records*> records;  // one for each outcome
};

// An id that names no topic is answered as that.
bool may_write(Broker& broker, const Rights& rights, int16_t version, const wire::ProduceRequest::TopicProduceData& topic, const Partition* partition) {
  if (partition || version < 13) return rights.allow(AclOperation::WRITE, Resource::topic(partition ? partition->topic() : topic.name));
  const auto* known = broker.image().topics.topic(TopicId{topic.topic_id});
  return !known || rights.allow(AclOperation::WRITE, Resource::topic(known->name));
}

void resolve(Broker& broker, const Rights& rights, int16_t version, const wire::ProduceRequest& body, const wire::ProduceRequest::TopicProduceData& topic,
             wire::Records& records, bool lacks_id, Outcome& outcome) {
  if (lacks_id) return refuse(outcome.response, ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED, "Transactional records need a transactional id, and the right to write to it.");
  const auto found = version >= 13 ? broker.partitions().find(TopicId{topic.topic_id}, outcome.response.index)
                                   : broker.partitions().find(topic.name, outcome.response.index);
  if (!may_write(broker, rights, version, topic, found.partition)) return refuse(outcome.response, ErrorCode::TOPIC_AUTHORIZATION_FAILED);
  if (!found.partition) return refuse(outcome.response, found.error);
  std::string message;
  if (const auto error = check_shape(records, version, message); error != ErrorCode::NONE) return refuse(outcome.response, error, std::move(message));
  if (body.acks < -1 || body.acks > 1) return refuse(outcome.response, ErrorCode::INVALID_REQUIRED_ACKS);
  outcome.partition = found.partition;
  outcome.id = found.partition->id();
}

Resolved resolve(Broker& broker, const Rights& rights, int16_t version, wire::ProduceRequest& body) {
  bool transactional = false;
  for (const auto& topic : body.topic_data) {
    for (const auto& data : topic.partition_data) transactional |= is_transactional(data.records.view);
  }
  const bool lacks_id = transactional && !(body.transactional_id && rights.allow(AclOperation::WRITE, Resource::transactional_id(*body.transactional_id)));
  Resolved resolved;
  std::map<TopicIdPartition, size_t> positions;  // a partition that comes twice: the later records count
  TopicPlaces places;
  for (auto& topic : body.topic_data) {
    if (topic.partition_data.empty()) continue;
    const size_t place = place_of(resolved.response, topic, body.topic_data.size() > 1 ? &places : nullptr);
    for (auto& data : topic.partition_data) {
      Outcome outcome;
      outcome.topic = place;
      outcome.response.index = data.index;
      outcome.response.log_append_time_ms = -1;
      resolve(broker, rights, version, body, topic, data.records, lacks_id, outcome);
      if (outcome.partition) {
        const auto [position, fresh] = positions.emplace(outcome.id, resolved.outcomes.size());
        if (!fresh) {
          resolved.records[position->second] = &data.records;
          continue;
        }
      }
      resolved.records.push_back(&data.records);
      resolved.outcomes.push_back(std::move(outcome));
    }
  }
  return resolved;
}

// Without acknowledgement the client learns of a failure by the end of its connection.
void end_unacknowledged(Request& request, const wire::ProduceResponse& response, const std::vector<Outcome>& outcomes) {
  for (const auto& outcome : outcomes) {
    if (outcome.response.error_code == 0) continue;
    return request.close(fmt::format("a produce without acknowledgement failed: {} on {}-{}", error_name(static_cast<ErrorCode>(outcome.response.error_code)),
                                     response.responses[outcome.topic].name, outcome.response.index));
  }
  throttle(request);
  request.send_nothing();
}

// The partition may have gone since an earlier turn of the loop.
void find_again(Broker& broker, Outcome& outcome) {
  if (!outcome.partition) return;
  outcome.partition = broker.partitions().hosted(outcome.id);
  if (outcome.partition) return;
  refuse(outcome.response, ErrorCode::NOT_LEADER_OR_FOLLOWER);
  outcome.required_offset = -1;
}

// For the topic's metrics: also the partition of records that were refused before the append.
const Partition* partition_named_by(Broker& broker, const wire::ProduceResponse& response, const Outcome& outcome) {
  if (outcome.partition) return outcome.partition;
  const auto& topic = response.responses[outcome.topic];
  const int32_t index = outcome.response.index;
  return (topic.name.empty() ? broker.partitions().find(TopicId{topic.topic_id}, index) : broker.partitions().find(topic.name, index)).partition;
}

// A request for many partitions takes several turns of the loop; `first` is where this one continues. Not so in a
// transaction: no marker may come between its verification and the append.
void append_from(size_t first, Broker& broker, RequestPtr request, wire::ProduceRequest& body, Resolved resolved, const coordinator::Verdicts* verdicts) {
  constexpr std::chrono::milliseconds slice{5};
  auto& [response, outcomes, records] = resolved;
  const bool may_yield = outcomes.size() > 1 && !body.transactional_id;
  const MonotonicTime yield_at = may_yield ? broker.context().clock.monotonic() + slice : MonotonicTime::never();
  for (size_t i = first; i < outcomes.size(); ++i) {
    if (may_yield && i > first && broker.context().clock.monotonic() > yield_at) {
      // Moved, the body keeps its records where they are.
      return broker.context().loop.post(
          [i, &broker, request = std::move(request), kept = std::make_shared<wire::ProduceRequest>(std::move(body)), rest = std::move(resolved)]() mutable {
            append_from(i, broker, std::move(request), *kept, std::move(rest), nullptr);
          });
    }
    auto& outcome = outcomes[i];
    if (first > 0) find_again(broker, outcome);
    if (outcome.partition) append(broker, *request, body.acks, *records[i], verdicts, outcome);
    broker.metrics().count_produce(partition_named_by(broker, response, outcome), outcome.response.error_code, records[i]->view.size());
    if (outcome.partition && outcome.required_offset >= 0 && may_acknowledge(broker, outcome)) outcome.required_offset = -1;
  }
  for (size_t i = 0; i < first; ++i)
    if (outcomes[i].required_offset >= 0) find_again(broker, outcomes[i]);
  const bool waits = std::ranges::any_of(outcomes, [](const Outcome& outcome) { return outcome.required_offset >= 0; });

  if (body.acks == 0) return end_unacknowledged(*request, response, outcomes);
  if (!waits) return answer(broker, *request, response, outcomes);
  Duration timeout = std::chrono::milliseconds(std::max(body.timeout_ms, 0));
  // Apache Kafka ignores the timeout with acks=1, so a client may send any.
  if (body.acks == 1 && !broker.lease().is_held(broker.now())) timeout = std::max<Duration>(timeout, Lease::min_wait);
  if (planted(Fault::silence_taken_for_pause) && !broker.lease().is_held(broker.now())) timeout = std::chrono::minutes(50);
  auto waiting = std::make_shared<WaitingProduce>(broker, request, std::move(response), std::move(outcomes));
  waiting->watch_all();
  waiting->start(broker.deadlines(), broker.now().monotonic + timeout);
  waiting->look();
}

void produce_resolved(Broker& broker, RequestPtr request, wire::ProduceRequest& body, Resolved resolved, const coordinator::Verdicts* verdicts) {
  // Nothing has been appended yet.
  if (!std::ranges::all_of(resolved.outcomes, knows_end)) return handle_when_ends_are_known(broker, std::move(request), body, resolved.outcomes);
  if (request->charge) {
    constexpr size_t header_bytes = 10;  // beside the client id
    request->charge->add_bytes(header_bytes + request->start().client_id.size() + request->body().size());
    if (body.acks == 0) request->charge->exempt_time();
  }
  append_from(0, broker, std::move(request), body, std::move(resolved), verdicts);
}

}  // namespace

void handle_produce(Broker& broker, RequestPtr request, wire::ProduceRequest& body) {
  Resolved resolved = resolve(broker, broker.rights(*request), request->version(), body);
  if (!body.transactional_id) return produce_resolved(broker, std::move(request), body, std::move(resolved), nullptr);
  ProduceClaim claim(*body.transactional_id, request->version());
  for (size_t i = 0; i < resolved.outcomes.size(); ++i) {
    if (!resolved.outcomes[i].partition || claim.add(*resolved.outcomes[i].partition, resolved.records[i]->view)) continue;
    for (auto& outcome : resolved.outcomes) {
      outcome.partition = nullptr;
      refuse(outcome.response, ErrorCode::INVALID_PRODUCER_ID_MAPPING, "The transactional records of a request must be one producer's.");
    }
    return produce_resolved(broker, std::move(request), body, std::move(resolved), nullptr);
  }
  if (!claim.needs_verification()) return produce_resolved(broker, std::move(request), body, std::move(resolved), nullptr);
  // Moved, the body keeps its records where they are. Its partitions may go meanwhile.
  auto kept = std::make_shared<wire::ProduceRequest>(std::move(body));
  broker.transaction_verifier().verify(claim.take(), [&broker, request, kept, resolved = std::move(resolved)](const coordinator::Verdicts& verdicts) mutable {
    for (auto& outcome : resolved.outcomes) find_again(broker, outcome);
    produce_resolved(broker, request, *kept, std::move(resolved), &verdicts);
  });
}

}  // namespace castellan::broker
