// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/salvage.h"

#include "log/repair.h"

namespace castellan::log {

namespace {

// The topic's settings are in the metadata. No producer expires by these.
LogConfig salvage_config() {
  LogConfig config{.producer_id_expiration_ms = INT64_MAX};
  config.is_partition = true;  // or the open would remove the evidence of lost segments without recording their loss
  return config;
}

Result<void> keep_bytes(io::FileSystem& files, const DamagedRange& range) {
  TRY(const auto segment, files.open(range.file, io::OpenMode::read_only));
  Bytes bytes(range.length);
  TRY_VOID(segment->read_at(range.position, bytes));
  return files.replace_file(salvaged_bytes_path(range), bytes);
}

Result<std::unique_ptr<Log>> open_and_verify(io::FileSystem& files, const std::string& folder,
                                             const OpenOptions& options) {
  TRY(auto log, Log::open(files, folder, salvage_config(), options));
  while (auto task = log->begin_verify(uint64_t{64} << 20)) {
    task->run();
    TRY_VOID(log->finish_verify(*task));
  }
  return log;
}

Result<void> give_up(RepairTask& task) {
  TRY_VOID(task.scan(false));
  while (task.wanted()) TRY_VOID(task.drop());
  TRY_VOID(task.finish());
  return task.install();
}

// Nothing if the salvage of an earlier segment has restored its commit marker.
Result<std::optional<UnknownOutcome>> as_it_is_now(Log& log, UnknownOutcome outcome) {
  if (outcome.offset < log.log_start_offset()) return std::nullopt;
  if (outcome.assumed == UnknownOutcome::Assumed::committed) return outcome;
  const ProducerState* producer = log.producers().find(outcome.producer_id);
  const int64_t open_from = producer ? producer->current_transaction_first_offset : -1;
  outcome.assumed = UnknownOutcome::Assumed::open;
  if (open_from >= 0 && open_from <= outcome.offset) return outcome;
  TRY(const FetchData data, log.read(outcome.offset, 1, log.log_end_offset(), true));
  TRY(const auto aborted, log.aborted_transactions(outcome.offset, data));
  outcome.assumed = UnknownOutcome::Assumed::aborted;
  for (const AbortedTransaction& entry : aborted) {
    if (entry.producer_id == outcome.producer_id && entry.first_offset <= outcome.offset) return outcome;
  }
  return std::nullopt;
}

}  // namespace

std::string salvaged_bytes_path(const DamagedRange& range) {
  return io::join(io::parent(range.file), fmt::format("damaged-offset-{}-byte-{}", range.first_offset, range.position));
}

Result<SalvageReport> salvage(io::FileSystem& files, const std::string& folder, OpenOptions options, bool apply) {
  TRY(auto log, open_and_verify(files, folder, options));
  if (apply) log->report_unconfirmed_gaps();
  std::vector<DamagedRange> damage = log->damaged_ranges();
  for (const auto& [end, next_base, last_batch_crc] : log->unconfirmed_boundaries()) {
    // A gap inside the last segment is nothing that a salvage could give up.
    if (last_batch_crc) continue;
    if (end < next_base && std::ranges::find(damage, next_base, &DamagedRange::end_offset) == damage.end())
      damage.push_back({end, next_base, folder, 0, 0, "the segment before them ends early"});
  }
  std::vector<std::unique_ptr<RepairTask>> tasks;
  // The last segment first: a transaction whose marker may lie in either of two gets one in the later.
  for (auto at = damage.rbegin(); apply && at != damage.rend(); ++at) {
    const DamagedRange& range = *at;
    TRY_VOID(keep_bytes(files, range));
    if (!tasks.empty() && tasks.back()->file() == range.file) continue;
    TRY(tasks.emplace_back(), log->begin_repair(range, options.now));
  }
  // The directory may say that it was shut down cleanly, which must stay true.
  TRY_VOID(log->close());
  SalvageReport report{.damage = std::move(damage)};
  if (tasks.empty()) return report;
  options.clean_shutdown = true;
  options.recovery_point = log->log_end_offset();
  log.reset();
  for (const auto& task : tasks) TRY_VOID(give_up(*task));
  TRY(log, Log::open(files, folder, salvage_config(), options));
  for (const auto& task : tasks) {
    for (const UnknownOutcome& suspected : task->unknown_outcomes()) {
      TRY(const auto outcome, as_it_is_now(*log, suspected));
      auto& known = report.unknown_outcomes;
      if (outcome && std::ranges::find(known, *outcome) == known.end()) known.push_back(*outcome);
    }
  }
  TRY_VOID(log->close());
  TRY_VOID(files.sync_directory(folder));
  return report;
}

}  // namespace castellan::log
