// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/tiered/discarded_records.h"

#include <algorithm>

namespace castellan::sim::cluster {

namespace {

// Its local records, as offsets and leader epochs.
std::vector<std::pair<int64_t, int32_t>> records_of(const DiscardedRecords::LocalLog& log) {
  std::vector<std::pair<int64_t, int32_t>> records;
  for (int64_t offset = log.start_offset; offset < log.end_offset; ++offset) {
    if (const auto epoch = log.epochs.epoch_for_offset(offset)) records.emplace_back(offset, *epoch);
  }
  return records;
}

}  // namespace

void DiscardedRecords::update(const Replicas& replicas, int leader) {
  std::erase_if(logs_, [&](const auto& entry) { return !replicas.contains(entry.first); });
  const std::map<int, LocalLog> before = logs_;
  for (const auto& [broker, log] : replicas) {
    if (log) logs_[broker] = *log;
  }
  if (leader >= 0) leader_ = leader;
  for (const auto& [broker, log] : before) {
    if (log.disk_replacements != logs_.at(broker).disk_replacements) continue;
    for (const auto& [offset, epoch] : records_of(log)) {
      if (!is_truncated(broker, offset, epoch)) discarded_[broker].emplace(offset, epoch);
    }
  }
  for (const auto& [broker, log] : logs_) {
    for (const auto& record : records_of(log)) {
      seen_.insert(record);
      discarded_[broker].erase(record);
    }
  }
}

bool DiscardedRecords::may_contain(int64_t offset, int32_t epoch) const {
  if (!seen_.contains({offset, epoch})) return true;
  return std::ranges::any_of(discarded_, [&](const auto& entry) { return entry.second.contains({offset, epoch}); });
}

// A leader that waits for its archive has begun an epoch too, so only a written record proves a later history.
bool DiscardedRecords::is_truncated(int broker, int64_t offset, int32_t epoch) const {
  if (broker == leader_ || !logs_.contains(leader_)) return false;
  const LocalLog& leader = logs_.at(leader_);
  if (leader.epochs.epoch_for_offset(std::min(offset, leader.end_offset - 1)) <= epoch) return false;
  const LocalLog& follower = logs_.at(broker);
  return offset >= follower.end_offset || follower.epochs.epoch_for_offset(offset) > epoch;
}

}  // namespace castellan::sim::cluster
