// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/transactions/workload.h"

#include "common/base/parse_number.h"
#include "protocol/record/control.h"
#include "protocol/wire/messages/fetch_request.h"
#include "protocol/wire/messages/fetch_response.h"
#include "protocol/wire/messages/offset_fetch_request.h"
#include "protocol/wire/messages/offset_fetch_response.h"
#include "replica/manager/topic_names.h"

namespace castellan::sim {

TransactionWorkload::TransactionWorkload(Schedule& schedule, Network& network, Prng random,
                                         const MetadataSource& controller, Report& report, bool unique_keys)
    : side_{schedule, network, controller, random, Ledger(report), unique_keys},
      owners_(side_.random.chance(0.02) ? 20 : 3) {
  for (int owner = 0; owner < owners_; ++owner) add_producer(owner, side_.random.chance(0.6));
  add_reader();
}

void TransactionWorkload::add_producer(int owner, bool bumps) {
  producers_.emplace_back(side_, owner, bumps, [this, owner, bumps] { add_producer(owner, bumps); });
}

void TransactionWorkload::add_reader() {
  for (int32_t partition = 0; partition < side_.partitions(); ++partition)
    read(readings_.emplace_back(Reading{readers_, partition}));
  ++readers_;
}

int TransactionWorkload::acknowledged_by_the_slowest() const {
  int least = INT32_MAX;
  for (int owner = 0; owner < owners_; ++owner) least = std::min(least, side_.ledger.commits_of(owner));
  return least;
}

bool TransactionWorkload::finished() const {
  return side_.stragglers == 0 && std::ranges::all_of(producers_, &TransactionalProducer::ended);
}

bool TransactionWorkload::read_up_to(int32_t partition, int64_t offset) const {
  return std::ranges::all_of(readings_,
                             [&](const Reading& one) { return one.partition != partition || one.next >= offset; });
}

void TransactionWorkload::read(Reading& reading) {
  wire::FetchRequest request{.max_wait_ms = 500, .min_bytes = 1, .max_bytes = 1 << 20, .isolation_level = 1};
  const auto most = static_cast<int32_t>(side_.random.between(1, 1500));
  request.topics.push_back(
      {.topic = ClientSide::topic,
       .partitions = {{.partition = reading.partition, .fetch_offset = reading.next, .partition_max_bytes = most}}});
  side_.ask<wire::FetchResponse>(side_.leader_of(ClientSide::topic, reading.partition), request, 12,
                                 [this, &reading](const wire::FetchResponse* response) {
                                   side_.after(0, response && take(reading, *response) ? 20 : 200,
                                               [this, &reading] { read(reading); });
                                 });
}

// As clients do: a producer's records are skipped from where the response says until its next abort marker.
bool TransactionWorkload::take(Reading& reading, const wire::FetchResponse& response) {
  const auto& data = response.responses.at(0).partitions.at(0);
  if (data.error_code != 0) return false;
  auto aborted = data.aborted_transactions.value();
  std::set<int64_t> skipped;
  record::BatchScanner scanner(data.records.view);
  for (auto next = scanner.next(); !next || *next; next = scanner.next()) {
    if (!next || !(*next)->crc_valid()) return false;  // it is fetched again, until the replica is repaired
    const auto& batch = *next;
    std::erase_if(aborted, [&](const auto& transaction) {
      const bool has_begun = transaction.first_offset <= batch->last_offset();
      if (has_begun) skipped.insert(transaction.producer_id);
      return has_begun;
    });
    record::RecordReader reader(*batch);
    for (record::Record record; reader.next(record).value();) {
      if (batch->is_control()) {
        if (!record::parse_end_transaction_marker(record).value().commit) skipped.erase(batch->producer_id());
      } else if (!skipped.contains(batch->producer_id())) {
        const std::string_view key = as_text(*record.key);
        side_.ledger.seen(
            reading.reader, reading.partition,
            {*parse_number<size_t>(key.substr(0, key.find('.'))), *parse_number<size_t>(as_text(*record.value))});
      }
    }
    reading.next = batch->next_offset();
  }
  return true;
}

void TransactionWorkload::compare() {
  for (int reader = 0; reader < readers_; ++reader) side_.ledger.compare(reader);
  for (int owner = 0; owner < owners_; ++owner) compare_offset(owner);
}

void TransactionWorkload::compare_offset(int owner) {
  wire::OffsetFetchRequest request{.group_id = ClientSide::name_of(owner), .require_stable = true};
  request.topics.emplace().push_back({.name = ClientSide::topic, .partition_indexes = {0}});
  side_.ask<wire::OffsetFetchResponse>(
      side_.coordinator_of(store::offsets_topic, request.group_id), request, 7,
      [this, owner](const wire::OffsetFetchResponse* response) {
        const auto* found = response && response->error_code == 0 ? &response->topics.at(0).partitions.at(0) : nullptr;
        if (!found || found->error_code != 0) return side_.after(50, 100, [this, owner] { compare_offset(owner); });
        side_.ledger.compare_offset(owner, found->committed_offset);
        ++offsets_compared_;
      });
}

}  // namespace castellan::sim
