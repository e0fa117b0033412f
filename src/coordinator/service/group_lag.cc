// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/service/group_lag.h"

#include "coordinator/group/coordinator.h"
#include "coordinator/service/peers.h"
#include "protocol/wire/messages/list_offsets_request.h"
#include "protocol/wire/messages/list_offsets_response.h"
#include "protocol/wire/messages/offset_for_leader_epoch_request.h"
#include "protocol/wire/messages/offset_for_leader_epoch_response.h"
#include "replica/manager/context.h"
#include "replica/manager/replica_manager.h"

namespace castellan::coordinator {
namespace {

constexpr size_t offsets_per_slice = 250;
constexpr size_t ends_per_request = 1000;

using WantedEnd = std::pair<const image::Topic*, int32_t>;

struct ReceivedEnd {
  std::string_view topic;
  int32_t index;
  int16_t error;
  int64_t offset;
};

void add_wanted(wire::ListOffsetsRequest& request, const WantedEnd& wanted) {
  const auto [topic, index] = wanted;
  constexpr int64_t latest_timestamp = -1;
  auto& topics = request.topics;
  if (topics.empty() || topics.back().name != topic->name) topics.push_back({.name = topic->name});
  topics.back().partitions.push_back({.partition_index = index, .timestamp = latest_timestamp});
}

void add_wanted(wire::OffsetForLeaderEpochRequest& request, const WantedEnd& wanted) {
  const auto [topic, index] = wanted;
  const int32_t epoch = topic->partition(index)->leader_epoch().value;
  auto& topics = request.topics;
  if (topics.empty() || topics.back().topic != topic->name) topics.push_back({.topic = topic->name});
  topics.back().partitions.push_back({.partition = index, .current_leader_epoch = epoch, .leader_epoch = epoch});
}

std::vector<ReceivedEnd> ends_in(const wire::ListOffsetsResponse& response) {
  std::vector<ReceivedEnd> ends;
  for (const auto& topic : response.topics) {
    for (const auto& one : topic.partitions)
      ends.push_back({topic.name, one.partition_index, one.error_code, one.offset});
  }
  return ends;
}

std::vector<ReceivedEnd> ends_in(const wire::OffsetForLeaderEpochResponse& response) {
  std::vector<ReceivedEnd> ends;
  for (const auto& topic : response.topics) {
    for (const auto& one : topic.partitions)
      ends.push_back({topic.topic, one.partition, one.error_code, one.end_offset});
  }
  return ends;
}

}  // namespace

struct GroupLag::Round {
  const group::Coordinator& coordinator;
  Done done;  // empty: the round has finished
  GroupOffsets result;
  // Where the next slice starts.
  int32_t shard = 0;
  group::OffsetKey next;
  std::map<NodeId, std::deque<WantedEnd>> wanted;  // by leader
};

void GroupLag::collect(const group::Coordinator& coordinator, Done done) {
  read_offsets(std::make_shared<Round>(Round{coordinator, std::move(done), {.image = context_.metadata}}));
}

void GroupLag::read_offsets(const RoundPtr& round) {
  if (!read_slice(*round)) return context_.loop.post([this, round] { read_offsets(round); });
  for (const NodeId leader : in_flight_) round->wanted.erase(leader);
  if (round->wanted.empty()) return finish(*round);
  context_.deadlines.add(context_.now().monotonic + timeout, [round] { finish(*round); });
  for (const auto& [leader, ends] : round->wanted) ask_next(round, leader);
}

bool GroupLag::read_slice(Round& round) {
  size_t budget = offsets_per_slice;
  const auto& shards = round.coordinator.active_shards();
  for (auto shard = shards.lower_bound(round.shard); shard != shards.end(); ++shard) {
    const group::OffsetKey from = shard->first == round.shard ? round.next : group::OffsetKey{};
    const auto& groups = shard->second->state().offsets().all();
    for (auto group = groups.lower_bound(from.group); group != groups.end(); ++group) {
      const auto& [id, topics] = *group;
      for (auto topic = topics.lower_bound(id == from.group ? from.topic : ""); topic != topics.end(); ++topic) {
        const auto& [name, offsets] = *topic;
        const image::Topic* known = round.result.image->topics.by_name(name);
        const int32_t first = id == from.group && name == from.topic ? from.partition : 0;
        for (auto offset = offsets.lower_bound(first); offset != offsets.end(); ++offset) {
          if (budget-- == 0) {
            round.shard = shard->first;
            round.next = {id, name, offset->first};
            return false;
          }
          if (known) add(round, id, *known, offset->first, offset->second);
        }
      }
    }
  }
  return true;
}

void GroupLag::add(Round& round, const std::string& group, const image::Topic& topic, int32_t index,
                   const group::OffsetAndMetadata& committed) {
  const image::Partition* metadata = topic.partition(index);
  const bool of_deleted_topic = !committed.topic_id.is_zero() && committed.topic_id != topic.id.value;
  if (!metadata || of_deleted_topic || committed.offset < 0) return;
  GroupOffsets& result = round.result;
  if (result.groups.empty() || result.groups.back() != group) result.groups.push_back(group);
  result.positions.push_back({result.groups.size() - 1, &topic, index, committed.offset});
  const auto [end, is_new] = result.ends.try_emplace({topic.id, index}, -1);
  if (metadata->leader() == context_.node_id) {
    const store::Partition* partition = partitions_.hosted(end->first);
    if (partition && !partition->offline()) end->second = partition->high_watermark();
  } else if (is_new && metadata->leader() != no_node) {
    round.wanted[metadata->leader()].emplace_back(&topic, index);
  }
}

void GroupLag::ask_next(const RoundPtr& round, NodeId leader) {
  if (uses_log_end_) ask<wire::OffsetForLeaderEpochResponse, wire::OffsetForLeaderEpochRequest>(round, leader);
  else ask<wire::ListOffsetsResponse, wire::ListOffsetsRequest>(round, leader);
}

template <class Response, class Request>
void GroupLag::ask(const RoundPtr& round, NodeId leader) {
  const auto& all = round->wanted.at(leader);
  const size_t count = std::min(all.size(), ends_per_request);
  Request request;
  request.replica_id = no_node.value;
  for (size_t i = 0; i < count; ++i) add_wanted(request, all[i]);
  in_flight_.insert(leader);
  peers_.ask<Response>(leader, std::move(request), [this, round, leader, count](const Result<Response>& response) {
    in_flight_.erase(leader);
    if (!round->done) return;
    auto& wanted = round->wanted.at(leader);
    if (!response) {
      wanted.clear();
    } else {
      for (const ReceivedEnd& end : ends_in(*response)) {
        const bool denied = end.error == static_cast<int16_t>(ErrorCode::TOPIC_AUTHORIZATION_FAILED);
        if (denied && std::is_same_v<Request, wire::ListOffsetsRequest>) {
          uses_log_end_ = true;
          return ask_next(round, leader);
        }
        const image::Topic* topic = round->result.image->topics.by_name(end.topic);
        if (topic && end.error == 0) round->result.ends[{topic->id, end.index}] = end.offset;
      }
      wanted.erase(wanted.begin(), wanted.begin() + static_cast<ptrdiff_t>(count));
    }
    if (!wanted.empty()) return ask_next(round, leader);
    round->wanted.erase(leader);
    if (round->wanted.empty()) finish(*round);
  });
}

void GroupLag::finish(Round& round) {
  if (const Done done = std::exchange(round.done, nullptr)) done(std::move(round.result));
}

}  // namespace castellan::coordinator
