// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The waiters, and the offsets that they wait for.

#include "broker/tier/metadata_reader.h"

#include "coordinator/service/peers.h"
#include "protocol/wire/messages/list_offsets_request.h"
#include "protocol/wire/messages/list_offsets_response.h"
#include "remote/catalog/events.h"
#include "replica/manager/context.h"

namespace castellan::tier {

void MetadataReader::on_new_topic() {
  std::vector<Waiter> waiters = std::exchange(without_topic_, {});
  for (Cursor& earlier : cursors_) std::ranges::move(earlier.waiters, std::back_inserter(waiters));
  cursors_.assign(static_cast<size_t>(leaders_.count()), Cursor{.waiters = {Waiter{.number = ++last_waiter_}}});
  for (auto& [broker, source] : sources_) {
    source.fetching.clear();
    ++source.last_fetch;
  }
  listener_.on_lost(std::nullopt);
  for (Waiter& waiter : waiters)
    if (waiter.done) await(waiter.partition, std::nullopt, std::move(waiter.done));
}

void MetadataReader::await(const TopicIdPartition& partition, std::optional<int64_t> end, std::function<void()> done) {
  std::vector<Waiter>& waiters = cursors_.empty() ? without_topic_ : cursor(leaders_.index_of(partition)).waiters;
  waiters.push_back({partition, ++last_waiter_, end, std::move(done)});
  schedule();
}

void MetadataReader::rewind(int32_t index) {
  Cursor& read = cursor(index);
  if (read.position > read.replay_end) {
    read.replay_end = read.position;
    read.replay_epoch = read.last_epoch;
  }
  read.position = 0;
  read.last_epoch = -1;
  for (auto& [broker, source] : sources_) {
    if (!source.fetching.contains(index)) continue;
    source.fetching.clear();
    ++source.last_fetch;
  }
  schedule();
}

void MetadataReader::schedule() {
  if (std::exchange(is_scheduled_, true)) return;
  context_.loop.post([this] {
    is_scheduled_ = false;
    if (leaders_.is_running()) advance();
  });
}

void MetadataReader::advance() {
  complete_waiters();
  std::map<NodeId, Epochs> by_leader;
  for (int32_t index = 0; index < leaders_.count() && leaders_.is_running(); ++index)
    if (const MetadataLeader& leader = leaders_.of(index); leader.id != no_node)
      by_leader[leader.id][index] = leader.epoch;
  for (auto& [broker, led] : by_leader) {
    Source& source = sources_[broker];
    request_offsets(broker, source, led);
    fetch(broker, source, std::move(led));
  }
}

void MetadataReader::complete_waiters() {
  std::vector<std::function<void()>> due;
  for (int32_t index = 0; index < leaders_.count(); ++index) {
    Cursor& read = cursor(index);
    const auto is_reached = [&](const Waiter& waiter) { return waiter.end && *waiter.end <= read.position; };
    if (std::ranges::none_of(read.waiters, is_reached)) continue;
    listener_.on_loaded(index);
    for (Waiter& waiter : read.waiters)
      if (is_reached(waiter) && waiter.done) due.push_back(std::move(waiter.done));
    std::erase_if(read.waiters, is_reached);
  }
  listener_.after_records();
  for (const auto& done : due)
    if (leaders_.is_running()) done();
}

bool MetadataReader::is_current(NodeId broker, const Epochs& asked, int32_t index) const {
  const auto found = asked.find(index);
  return found != asked.end() && leaders_.of(index) == MetadataLeader{broker, found->second};
}

void MetadataReader::read_again(int32_t index) {
  Cursor& read = cursor(index);
  leaders_.complain(fmt::format("{}-{} has lost committed records, so it is read again. Remote segments may be missing",
                                catalog::metadata_topic, index));
  read = {.waiters = std::move(read.waiters)};
  for (Waiter& waiter : read.waiters) waiter.end.reset();
  read.waiters.push_back({.number = ++last_waiter_});
  listener_.on_lost(index);
}

void MetadataReader::request_offsets(NodeId broker, Source& source, const Epochs& led) {
  constexpr int64_t latest = -1, earliest = -2;
  if (source.offset_requests.in_flight > 0) return;
  OffsetQuery query{.generation = leaders_.generation(), .last_waiter = last_waiter_};
  wire::ListOffsetsRequest request{.replica_id = -1, .topics = {{.name = std::string(catalog::metadata_topic)}}};
  for (const auto& [index, epoch] : led) {
    const Cursor& read = cursor(index);
    if (!read.is_out_of_range &&
        std::ranges::all_of(read.waiters, [](const Waiter& one) { return one.end.has_value(); }))
      continue;
    (read.is_out_of_range ? query.starts : query.ends)[index] = epoch;
    request.topics[0].partitions.push_back({.partition_index = index,
                                            .current_leader_epoch = epoch,
                                            .timestamp = read.is_out_of_range ? earliest : latest});
  }
  if (request.topics[0].partitions.empty()) return;
  ++source.offset_requests.in_flight;
  auto on_response = [this, broker, &source, query](const Result<wire::ListOffsetsResponse>& response) {
    if (!leaders_.is_running()) return;
    const Result<void> result = response ? on_offsets(broker, query, *response) : unexpected(response.error());
    schedule();
    leaders_.finish(source.offset_requests, "list the offsets of", broker, result, [this] { schedule(); });
  };
  peers_.ask<wire::ListOffsetsResponse>(broker, std::move(request), std::move(on_response));
}

Result<void> MetadataReader::on_offsets(NodeId broker, const OffsetQuery& query,
                                        const wire::ListOffsetsResponse& response) {
  if (query.generation != leaders_.generation()) return {};
  Error error{ErrorCode::OFFSET_NOT_AVAILABLE, "the response lacks an offset"};
  size_t missing = query.ends.size() + query.starts.size();
  for (const auto& topic : response.topics) {
    for (const auto& listed : topic.partitions) {
      const int32_t index = listed.partition_index;
      if (listed.error_code != 0) error = metadata_error(listed.error_code);
      if (listed.error_code != 0 || listed.offset < 0) continue;
      if (is_current(broker, query.starts, index)) {
        on_start_offset(index, listed.offset);
        --missing;
      } else if (is_current(broker, query.ends, index)) {
        for (Waiter& waiter : cursor(index).waiters)
          if (!waiter.end && waiter.number <= query.last_waiter) waiter.end = listed.offset;
        --missing;
      }
    }
  }
  if (missing > 0) return unexpected(std::move(error));
  return {};
}

void MetadataReader::on_start_offset(int32_t index, int64_t start) {
  Cursor& read = cursor(index);
  if (!std::exchange(read.is_out_of_range, false)) return;
  if (start <= read.position) return read_again(index);
  leaders_.complain(fmt::format(
      "the offsets {} to {} of {}-{} were deleted, so the remote segments that they described cannot be read. Set that "
      "topic's retention.ms and retention.bytes to -1",
      read.position, start - 1, catalog::metadata_topic, index));
  read.position = start;
  read.last_epoch = -1;
}

}  // namespace castellan::tier
