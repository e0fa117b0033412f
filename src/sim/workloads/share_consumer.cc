// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/workloads/share_consumer.h"

#include "protocol/wire/messages/share_fetch_request.h"
#include "protocol/wire/messages/share_fetch_response.h"

namespace castellan::sim::cluster {

ShareConsumer::ShareConsumer(Clients& clients, std::string group, RecordLedger& ledger)
    : clients_(clients), group_(std::move(group)), ledger_(ledger), member_id_(clients.random.uuid().text()) {
  clients_.after(300, 600, [this] { fetch(); });
}

void ShareConsumer::fetch() {
  if (clients_.finishing) return;
  const int leader = clients_.leader_of(ledger_.topic, ledger_.index);
  if (std::exchange(broker_, leader) != leader) session_epoch_ = 0;
  if (session_epoch_ == 0) {
    acquired_.clear();
    accepted_in_session_.clear();
  }
  wire::ShareFetchRequest request{.group_id = group_,
                                  .member_id = member_id_,
                                  .share_session_epoch = session_epoch_,
                                  .max_wait_ms = 300,
                                  .min_bytes = 1,
                                  .max_records = 20,
                                  .batch_size = 20};
  request.topics.push_back(
      {.topic_id = clients_.id_of(ledger_.topic), .partitions = {{.partition_index = ledger_.index}}});
  for (const Acquired& range : acquired_) {
    request.topics[0].partitions[0].acknowledgement_batches.push_back(
        {range.first_offset, range.last_offset, {static_cast<int8_t>(range.accepted ? 1 : 2)}});
  }
  clients_.send<wire::ShareFetchResponse>(connection_, broker_, request, 1,
                                          [this, recovered = clients_.recovered](const auto* response) {
                                            on_response(response, recovered);
                                            clients_.after(10, 150, [this] { fetch(); });
                                          });
}

void ShareConsumer::on_response(const wire::ShareFetchResponse* response, bool by_current_leader) {
  if (error_of(response) != ErrorCode::NONE) {
    last_error_ = error_of(response);
    session_epoch_ = 0;
    return;
  }
  ++session_epoch_;
  const auto acknowledged = std::exchange(acquired_, {});
  if (response->responses.empty() || response->responses[0].partitions.empty()) return;
  const auto& data = response->responses[0].partitions[0];
  if (data.error_code != 0) last_error_ = error_of(&data);
  for (const Acquired& range : acknowledged) {
    if (data.acknowledge_error_code != 0 || !range.accepted) continue;
    ++acknowledgements_;
    clients_.count(Feature::share_acknowledgements);
    for (int64_t offset = range.first_offset; offset <= range.last_offset; ++offset) {
      accepted_.insert(offset);
      accepted_in_session_.insert(offset);
    }
  }
  // A deposed leader does not know what its successor has accepted.
  const std::set<int64_t>& accepted = by_current_leader ? accepted_ : accepted_in_session_;
  for (const auto& range : data.acquired_records) {
    if (const auto again = accepted.lower_bound(range.first_offset);
        again != accepted.end() && *again <= range.last_offset)
      clients_.environment.report.violate("accepted records", "broker {} delivers the accepted offset {} again",
                                          broker_, *again);
    acquired_.push_back({range.first_offset, range.last_offset, clients_.random.chance(0.85)});
  }
}

}  // namespace castellan::sim::cluster
