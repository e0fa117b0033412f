// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/tiered/abandoned_records.h"

#include <algorithm>

namespace castellan::sim::cluster {

void AbandonedRecords::update(const Replicas& replicas, int leader) {
  std::erase_if(logs_, [&](const auto& entry) { return !replicas.contains(entry.first); });
  const std::map<int, LocalLog> before = logs_;
  for (const auto& [broker, log] : replicas) {
    if (log) logs_[broker] = *log;
  }
  if (leader >= 0) leader_ = leader;
  if (const auto leader_log = logs_.find(leader_); leader_log != logs_.end()) {
    for (const auto& [broker, log] : before) {
      if (broker != leader_) note_truncation(log, logs_.at(broker), leader_log->second.epochs);
    }
  }
  std::erase_if(records_, [this](const std::pair<int64_t, int32_t>& record) {
    return std::ranges::any_of(logs_, [&record](const auto& entry) {
      const LocalLog& log = entry.second;
      return log.start_offset <= record.first && record.first < log.end_offset &&
             log.epochs.epoch_for_offset(record.first) == record.second;
    });
  });
}

void AbandonedRecords::note_truncation(const LocalLog& before, const LocalLog& now,
                                       const log::LeaderEpochCache& leader_epochs) {
  for (int64_t offset = before.start_offset; offset < before.end_offset; ++offset) {
    const std::optional<int32_t> epoch = before.epochs.epoch_for_offset(offset);
    if (!epoch || leader_epochs.epoch_for_offset(offset) <= epoch) continue;
    if (offset >= now.end_offset || now.epochs.epoch_for_offset(offset) > epoch) records_.emplace(offset, *epoch);
  }
}

}  // namespace castellan::sim::cluster
