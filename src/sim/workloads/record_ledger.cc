// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/workloads/record_ledger.h"

namespace castellan::sim::cluster {

StoredRecord StoredRecord::of(const record::Record& record) {
  StoredRecord stored{.key = std::string(as_text(record.key.value_or(BytesView{}))), .timestamp = record.timestamp};
  if (record.value) stored.value = as_text(*record.value);
  return stored;
}

void RecordLedger::committed(int64_t offset, const StoredRecord& record) {
  check_gap(offset);
  const auto [known, is_new] = committed_.try_emplace(offset, record);
  if (is_new || known->second == record) return;
  environment_.report.violate("acknowledged records", "offset {} of {}-{} was {:.20}, and is {:.20} now", offset, topic,
                              index, known->second.value.value_or("null"), record.value.value_or("null"));
}

void RecordLedger::delivered(int64_t min_offset, int64_t end_offset, const StoredRecord& record) {
  delivered_.push_back({min_offset, end_offset, record});
  uncertain_keys_.insert(record.key);
}

void RecordLedger::passed_gap(int64_t from, int64_t end) {
  gaps_.emplace(from, end);
  if (const auto next = committed_.lower_bound(from); next != committed_.end()) check_gap(next->first);
}

bool RecordLedger::is_in_gap(int64_t offset) const {
  return std::ranges::any_of(gaps_, [offset](const auto& gap) { return gap.first <= offset && offset < gap.second; });
}

void RecordLedger::check_gap(int64_t offset) {
  if (is_in_gap(offset))
    environment_.report.violate("acknowledged records", "a consumer has passed offset {} of {}-{} without its record",
                                offset, topic, index);
}

void RecordLedger::check_delivered(const std::map<int64_t, StoredRecord>& records) {
  for (const Delivered& each : delivered_) {
    // An offset that was removed before anybody read it may have held the record.
    const auto may_hold = [&](int64_t offset) {
      const auto& source = committed_.contains(offset) ? committed_ : records;
      return source.contains(offset) ? source.at(offset) == each.record : !is_in_gap(offset);
    };
    int64_t offset = each.min_offset;
    while (offset < each.end_offset && !may_hold(offset)) ++offset;
    if (offset < each.end_offset) continue;
    environment_.report.violate("acknowledged records", "{:.20} was reported as delivered, and {}-{} never had it",
                                each.record.value.value_or("null"), topic, index);
  }
}

void RecordLedger::check_log_start(int broker, int64_t start_offset) {
  const Plan& plan = environment_.plan;
  if (!compacted() && plan.retention_bytes >= 0) return;
  for (auto at = committed_.lower_bound(deletable_); at != committed_.end() && at->first < start_offset; ++at) {
    if (!compacted() && plan.retention_ms >= 0 && at->second.timestamp + plan.retention_ms < environment_.wall_ms())
      continue;
    return environment_.report.violate("acknowledged records",
                                       "{}-{} starts at {} on broker {}, and offset {} was not due for deletion", topic,
                                       index, start_offset, broker, at->first);
  }
}

void RecordLedger::compare(int broker, int64_t start_offset, const std::map<int64_t, StoredRecord>& records) {
  check_log_start(broker, start_offset);
  check_delivered(records);
  std::map<std::string, int64_t> last_of_key;
  for (const auto& [offset, record] : committed_) last_of_key[record.key] = offset;
  for (const auto& [offset, record] : committed_) {
    if (const auto found = records.find(offset); found != records.end()) {
      committed(offset, found->second);
      continue;
    }
    const bool may_be_compacted = last_of_key[record.key] > offset || uncertain_keys_.contains(record.key) ||
                                  (!record.value && !environment_.plan.keeps_tombstones);
    if (offset >= start_offset && !(compacted() && may_be_compacted))
      environment_.report.violate("acknowledged records", "broker {} lacks offset {} of {}-{}", broker, offset, topic,
                                  index);
  }
  std::map<std::string, int64_t> offset_of_value;
  for (const auto& [offset, record] : records) {
    if (!record.value) continue;
    if (const auto [first, is_new] = offset_of_value.try_emplace(*record.value, offset); !is_new)
      environment_.report.violate("once and in order", "broker {} has one record at the offsets {} and {} of {}-{}",
                                  broker, first->second, offset, topic, index);
  }
}

}  // namespace castellan::sim::cluster
