// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/tiered/tier_reader.h"

#include "protocol/record/control.h"
#include "protocol/wire/messages/fetch_request.h"
#include "protocol/wire/messages/fetch_response.h"
#include "protocol/wire/messages/list_offsets_request.h"
#include "protocol/wire/messages/list_offsets_response.h"
#include "replica/manager/replica_manager.h"
#include "sim/tiered/tiered_plan.h"

namespace castellan::sim::cluster {

void TierReader::start(std::vector<TopicPartition> partitions) {
  partitions_ = std::move(partitions);
  sample();
}

void TierReader::sample() {
  if (environment_.calm) return;
  Prng& random = workloads_.clients.random;
  const TopicPartition& name = partitions_[random.below(partitions_.size())];
  const auto replicas = cluster_.metadata(name).replicas();
  const int broker = replicas[random.below(replicas.size())].value;
  if (const log::Log* log = cluster_.log_of(broker, name);
      log && log->log_start_offset() < log->segments().start_offset()) {
    const int64_t offset = random.between(log->log_start_offset(), log->segments().start_offset() - 1);
    begin({.name = name, .broker = broker, .position = offset, .end = log->high_watermark(), .fetches_left = 4});
  }
  environment_.at_top_level(std::chrono::milliseconds(random.between(20, 400)), [this] { sample(); });
}

void TierReader::read_everything() {
  for (const TopicPartition& name : partitions_) {
    for (const NodeId id : cluster_.metadata(name).state().replicas) {
      if (const log::Log* log = cluster_.log_of(id.value, name))
        begin({.name = name, .broker = id.value, .end = log->high_watermark()});
    }
  }
}

std::string TierReader::unfinished() const {
  for (const Scan& scan : scans_) {
    if (scan.fetches_left == 0 || scan.position >= scan.end) continue;
    return fmt::format("broker {} does not serve offset {} of {} (last error: {})", scan.broker, scan.position,
                       scan.name.text(), error_name(scan.last_error));
  }
  return {};
}

void TierReader::begin(Scan scan) {
  scan.connection.client = fmt::format("tier-reader{}", scans_.size());
  fetch(scans_.emplace_back(std::move(scan)));
}

std::pair<TierReader::Version, const log::Log*> TierReader::replica_of(const Scan& scan) {
  BrokerMachine& machine = cluster_.broker(scan.broker);
  const log::Log* log = cluster_.log_of(scan.broker, scan.name);
  if (!log) return {};
  const store::Partition& partition =
      *machine.replica(TopicId{workloads_.clients.id_of(scan.name.topic)}, scan.name.index);
  return {{machine.life(), partition.log_id().number, log->segments().truncations()}, log};
}

void TierReader::fetch(Scan& scan) {
  const auto [version, log] = replica_of(scan);
  if (log) scan.position = std::max(scan.position, log->log_start_offset());
  while (lost_in_both_tiers.contains({scan.name, scan.position})) ++scan.position;
  if (scan.fetches_left == 0 || scan.position >= scan.end) return;
  --scan.fetches_left;
  Clients& clients = workloads_.clients;
  wire::FetchRequest request{.max_wait_ms = 300, .min_bytes = 1, .max_bytes = 1 << 20};
  // A hole may have had a marker, so the broker rightly refuses read_committed before it.
  const auto hole = lost_in_both_tiers.lower_bound({scan.name, scan.position});
  scan.reads_committed =
      scan.name.topic == ClientSide::topic && (hole == lost_in_both_tiers.end() || hole->first != scan.name);
  request.isolation_level = scan.reads_committed ? 1 : 0;
  const int32_t max_bytes = !environment_.calm && clients.random.chance(0.3) ? 200 : 1 << 20;
  request.topics.push_back(
      {.topic = scan.name.topic,
       .partitions = {
           {.partition = scan.name.index, .fetch_offset = scan.position, .partition_max_bytes = max_bytes}}});
  const bool was_in_range = log != nullptr && scan.position < log->high_watermark();
  const auto on_response = [this, &scan, asked = version, was_in_range](const wire::FetchResponse* response) {
    const auto* data = response && !response->responses.empty() ? &response->responses[0].partitions.at(0) : nullptr;
    scan.last_error = error_of(data);
    Fetched fetched{data ? to_bytes(data->records.view) : Bytes()};
    if (data && data->aborted_transactions) {
      for (const auto& one : *data->aborted_transactions) fetched.aborted.emplace(one.first_offset, one.producer_id);
    }
    const std::chrono::milliseconds backoff(fetched.batches.empty() ? 100 : 0);
    environment_.at_top_level(backoff, [this, &scan, asked, was_in_range, fetched] {
      if (const auto [now, same] = replica_of(scan); was_in_range && same && now == asked) check(scan, *same, fetched);
      fetch(scan);
    });
  };
  clients.send<wire::FetchResponse>(scan.connection, scan.broker, request, 12, on_response);
}

void TierReader::check(Scan& scan, const log::Log& log, const Fetched& fetched) {
  const auto violate = [&](std::string_view checker, const std::string& what) {
    environment_.report.violate(checker, "broker {} responds to offset {} of {} with {}", scan.broker, scan.position,
                                scan.name.text(), what);
  };
  if (scan.last_error == ErrorCode::OFFSET_OUT_OF_RANGE && scan.position >= log.log_start_offset())
    return violate("no skipped offset", "OFFSET_OUT_OF_RANGE");
  record::BatchScanner scanner(fetched.batches);
  for (auto next = scanner.next(); !next || *next; next = scanner.next()) {
    if (!next || !(*next)->crc_valid() || environment_.flipped_headers.find((*next)->bytes())) {
      // A broker does not check again a local batch that it has written or checked since its start.
      if (!environment_.plan.has(Disturbance::bit_rot)) violate("no damage served", "a damaged batch");
      return;
    }
    const record::BatchView& batch = **next;
    // An only replica closes the gap of its lost, unsynced records with an empty batch.
    if (batch.base_offset() > scan.position) {
      if (batch.records_count() > 0 || environment_.plan.replication_factor > 1)
        return violate("no skipped offset", fmt::format("offset {}", batch.base_offset()));
      if (scan.name.topic == events_topic)
        workloads_.ledger(events_topic, scan.name.index).passed_gap(scan.position, batch.next_offset());
    }
    const int32_t epoch = environment_.flipped_headers.original_epoch(batch);
    if (const auto own = log.leader_epochs().epoch_for_offset(batch.last_offset()); own.value_or(epoch) != epoch)
      return violate("one history", fmt::format("a batch of epoch {}, and its log has epoch {} there", epoch, *own));
    record::RecordReader reader(batch);
    for (record::Record record; scan.name.topic == events_topic && reader.next(record).value();)
      workloads_.ledger(events_topic, scan.name.index).committed(record.offset, StoredRecord::of(record));
    if (workloads_.clients.random.chance(0.05)) check_time_search(scan, batch);
    scan.position = std::max(scan.position, batch.next_offset());
  }
  if (scan.reads_committed) check_outcomes(scan, fetched);
}

// All responses must agree on whether a batch is aborted, wherever they begin and whichever tier serves them.
void TierReader::check_outcomes(const Scan& scan, Fetched fetched) {
  std::set<int64_t> aborting;
  record::BatchScanner scanner(fetched.batches);
  while (const auto batch = scanner.next().value()) {
    for (auto& left = fetched.aborted; !left.empty() && left.begin()->first <= batch->last_offset();)
      aborting.insert(left.extract(left.begin()).mapped());
    if (batch->is_control()) {
      markers_.emplace(scan.name.index, batch->producer_id(), batch->base_offset());
      record::RecordReader reader(*batch);
      record::Record marker;
      if (reader.next(marker).value() && !record::parse_end_transaction_marker(marker).value().commit)
        aborting.erase(batch->producer_id());
      continue;
    }
    producers_[{scan.name.index, batch->base_offset()}] = batch->producer_id();
    const bool is_aborted = aborting.contains(batch->producer_id());
    if (is_aborted_.try_emplace({scan.name.index, batch->base_offset()}, is_aborted).first->second == is_aborted)
      continue;
    environment_.report.violate("only committed records",
                                "broker {} serves offset {} of {} as {}, unlike an earlier response", scan.broker,
                                batch->base_offset(), scan.name.text(), is_aborted ? "aborted" : "committed");
  }
}

void TierReader::lose_markers_from(int32_t index, int64_t offset) {
  std::erase_if(is_aborted_, [&](const auto& entry) {
    if (entry.first.first != index || entry.second) return false;
    const int64_t producer = producers_.at(entry.first);
    const auto marker = markers_.lower_bound({index, producer, entry.first.second});
    return marker == markers_.end() || *marker >= std::tuple(index, producer, offset);
  });
}

// A search for the batch's timestamp must not end behind the batch.
void TierReader::check_time_search(Scan& scan, const record::BatchView& batch) {
  if (batch.records_count() == 0 || scan.name.topic == unclean_topic || environment_.plan.damages_records()) return;
  wire::ListOffsetsRequest request{.replica_id = -1};
  request.topics.push_back({.name = scan.name.topic,
                            .partitions = {{.partition_index = scan.name.index, .timestamp = batch.max_timestamp()}}});
  const int leader = workloads_.clients.leader_of(scan.name.topic, scan.name.index);
  if (leader != scan.broker) return;
  const auto on_response = [this, &scan, asked = replica_of(scan).first, first = batch.base_offset(),
                            last = batch.last_offset()](const wire::ListOffsetsResponse* response) {
    const auto* found = response ? &response->topics.at(0).partitions.at(0) : nullptr;
    if (error_of(found) != ErrorCode::NONE || (found->offset >= 0 && found->offset <= last)) return;
    environment_.at_top_level({}, [this, &scan, asked, first, offset = found->offset] {
      const auto [now, log] = replica_of(scan);
      if (!log || now != asked || log->log_start_offset() > first) return;
      environment_.report.violate("no skipped offset", "broker {} finds offset {} for the timestamp of offset {} of {}",
                                  scan.broker, offset, first, scan.name.text());
    });
  };
  workloads_.clients.send<wire::ListOffsetsResponse>(scan.connection, leader, request, 7, on_response);
}

}  // namespace castellan::sim::cluster
