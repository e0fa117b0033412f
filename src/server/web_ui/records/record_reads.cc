// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/web_ui/records/record_reads.h"

#include "protocol/wire/messages/fetch_request.h"
#include "protocol/wire/messages/fetch_response.h"
#include "protocol/wire/messages/list_offsets_request.h"
#include "protocol/wire/messages/list_offsets_response.h"

namespace castellan::web_ui {
namespace {

// Fetch version 12 is the last one that names its topics.
constexpr Contacts::Terms list_offsets_terms{7, std::chrono::seconds(2)}, fetch_terms{12, std::chrono::seconds(4)};
constexpr int32_t fetch_wait_ms = 500;

Result<void> check_code(int16_t error) {
  const auto code = static_cast<ErrorCode>(error);
  if (code == ErrorCode::NONE) return {};
  if (code == ErrorCode::TOPIC_AUTHORIZATION_FAILED) return fail(code, "this node's principal needs Read on the topic");
  return fail(code, "{}", error_name(code));
}

Result<int64_t> listed_offset(const Result<wire::ListOffsetsResponse*>& result, int32_t index) {
  TRY(const auto* response, result);
  for (const auto& topic : response->topics) {
    for (const auto& partition : topic.partitions) {
      if (partition.partition_index != index) continue;
      TRY_VOID(check_code(partition.error_code));
      return partition.offset;
    }
  }
  return fail(ErrorCode::OFFSET_NOT_AVAILABLE, "its leader did not list its offsets");
}

PartitionScan scan_for(const RecordQuery& query, int32_t index, const RecordPage::Partition& partition, size_t budget) {
  const auto within_log = [&](int64_t offset) { return std::min(std::max(offset, partition.start), partition.end); };
  int64_t position = query.from == RecordQuery::From::start ? partition.start : partition.end;
  if (query.from == RecordQuery::From::offset) position = query.at;
  if (partition.offset_at_time >= 0) position = partition.offset_at_time;
  if (query.cursor.contains(index)) position = query.cursor.at(index);
  const int64_t lowest = query.after.contains(index) ? query.after.at(index) : 0;
  return PartitionScan({.start = within_log(query.is_backward() ? lowest : std::max(lowest, position)),
                        .end = query.is_backward() ? within_log(position) : partition.end,
                        .last_stable_offset = partition.last_stable_offset,
                        .is_backward = query.is_backward(),
                        .search = query.search,
                        .limits = query.whole ? whole_limits : preview_limits,
                        .budget = budget});
}

Result<void> feed_scan(PartitionScan& scan, const Result<wire::FetchResponse*>& result) {
  TRY(const auto* response, result);
  TRY_VOID(check_code(response->error_code));
  if (response->responses.empty() || response->responses[0].partitions.empty())
    return fail(ErrorCode::THROTTLING_QUOTA_EXCEEDED, "a quota throttles this node's fetches");
  const auto& partition = response->responses[0].partitions[0];
  TRY_VOID(check_code(partition.error_code));
  PartitionScan::Aborted aborted;
  if (partition.aborted_transactions) {
    for (const auto& one : *partition.aborted_transactions) aborted.emplace(one.first_offset, one.producer_id);
  }
  return scan.take(partition.records.view, std::move(aborted));
}

}  // namespace

void RecordReads::read(RecordQuery query, const image::Image& image, Done done) {
  const image::Topic* topic = image.topics.by_name(query.topic);
  if (!topic) return done(fail(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, "The topic {} does not exist.", query.topic));
  if (query.partition && !topic->partition(*query.partition)) {
    return done(fail(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, "The topic has no partition {}. Its last one is {}.",
                     *query.partition, std::ssize(topic->partitions) - 1));
  }
  if (queue_.size() == max_queries)
    return done(fail(ErrorCode::THROTTLING_QUOTA_EXCEEDED, "Too many viewers are reading records. Try again."));
  RecordPage page{.query = std::move(query), .topic_id = topic->id};
  const auto& chosen = page.query.partition;
  for (size_t count = 0; count < (chosen ? 1 : RecordQuery::max_partitions); ++count) {
    const int32_t index = chosen.value_or(page.query.first_partition + static_cast<int32_t>(count));
    if (const image::Partition* partition = topic->partition(index))
      page.partitions[index].leader = partition->leader();
  }
  if (const size_t end = page.query.first_partition + RecordQuery::max_partitions;
      !chosen && topic->partitions.size() > end) {
    page.later_partition = static_cast<int32_t>(end);
    page.notes.insert(fmt::format("The partitions {} to {} of {} are read first. The records of the others follow.",
                                  page.query.first_partition, end - 1, topic->partitions.size()));
  }
  queue_.push_back({std::move(page), now_ + budget_time, std::move(done)});
  if (queue_.size() == 1) start();
}

void RecordReads::give_up(int32_t index, const Error& error) {
  if (!std::exchange(current().partitions.at(index).has_failed, true))
    current().notes.insert(fmt::format("Partition {} could not be read: {}.", index, error.message));
}

void RecordReads::start() {
  constexpr int64_t latest = -1, earliest = -2;
  const RecordQuery& query = current().query;
  for (const auto& [index, partition] : current().partitions) {
    if (partition.leader == no_node) give_up(index, {ErrorCode::LEADER_NOT_AVAILABLE, "it has no leader"});
  }
  listings_ = 1;
  // A leader responds in this order. Its offsets only grow, so start <= end, and no decided record counts as undecided.
  list_offsets(earliest, false, &RecordPage::Partition::start);
  if (query.from == RecordQuery::From::time) list_offsets(query.at, false, &RecordPage::Partition::offset_at_time);
  list_offsets(latest, false, &RecordPage::Partition::end);
  list_offsets(latest, true, &RecordPage::Partition::last_stable_offset);
  finish_listing();
}

void RecordReads::list_offsets(int64_t timestamp, bool read_committed, int64_t RecordPage::Partition::* field) {
  std::map<NodeId, wire::ListOffsetsRequest> requests;
  for (const auto& [index, partition] : current().partitions) {
    if (partition.has_failed) continue;
    auto& topics = requests[partition.leader].topics;
    if (topics.empty()) topics.push_back({.name = current().query.topic});
    topics[0].partitions.push_back({.partition_index = index, .timestamp = timestamp});
  }
  for (auto& [leader, request] : requests) {
    request.replica_id = no_node.value;
    request.isolation_level = read_committed ? 1 : 0;
    const auto take = [this, field, asked = request.topics[0].partitions](const auto& result) {
      for (const auto& one : asked) {
        const auto offset = listed_offset(result, one.partition_index);
        if (offset) current().partitions.at(one.partition_index).*field = *offset;
        else give_up(one.partition_index, offset.error());
      }
      finish_listing();
    };
    ++listings_;
    brokers_.ask<wire::ListOffsetsResponse>(leader, std::move(request), list_offsets_terms, take);
  }
}

void RecordReads::finish_listing() {
  if (--listings_ > 0) return;
  RecordPage& page = current();
  for (auto& [index, partition] : page.partitions) {
    if (std::min({partition.start, partition.end, partition.last_stable_offset}) < 0)
      give_up(index, {ErrorCode::OFFSET_NOT_AVAILABLE, "its leader does not know its offsets yet"});
    if (!partition.has_failed)
      partition.scan = scan_for(page.query, index, partition, budget_bytes / page.partitions.size());
  }
  fetch_next();
}

void RecordReads::fetch_next() {
  for (const auto& [index, partition] : current().partitions) {
    const auto next = partition.scan && !partition.has_failed ? partition.scan->next_fetch() : std::nullopt;
    if (!next) continue;
    if (now_ < queue_.front().deadline) return fetch(index, *next);
    current().notes.insert("The time for this request ended before all partitions were read.");
  }
  const Read read = std::move(queue_.front());
  queue_.pop_front();
  const bool has_more = !queue_.empty();
  read.done(&read.page);
  if (has_more) start();
}

void RecordReads::fetch(int32_t index, const PartitionScan::Fetch& fetch) {
  wire::FetchRequest request;
  request.max_wait_ms = fetch_wait_ms;
  request.min_bytes = 1;
  request.max_bytes = fetch.max_bytes;
  request.isolation_level = fetch.read_committed ? 1 : 0;
  request.topics.push_back({.topic = current().query.topic});
  request.topics[0].partitions.push_back(
      {.partition = index, .fetch_offset = fetch.offset, .partition_max_bytes = fetch.max_bytes});
  const auto take = [this, index](const auto& result) {
    if (const auto fed = feed_scan(*current().partitions.at(index).scan, result); !fed) give_up(index, fed.error());
    fetch_next();
  };
  brokers_.ask<wire::FetchResponse>(current().partitions.at(index).leader, std::move(request), fetch_terms, take);
}

}  // namespace castellan::web_ui
