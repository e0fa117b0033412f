// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/integrity/salvage.h"

namespace castellan::log {

namespace {

// The topic's settings are in the metadata. With these no producer expires, and no valid batch behind damage is
// truncated.
LogConfig salvage_config() {
  return {.flush_messages = 1, .producer_id_expiration_ms = INT64_MAX, .is_partition = true};
}

Result<std::unique_ptr<Log>> open_and_verify(io::FileSystem& files, const std::string& folder,
                                             const OpenOptions& options) {
  TRY(auto log, Log::open(files, folder, salvage_config(), options));
  while (auto task = log->integrity().begin_verify(uint64_t{64} << 20)) {
    task->run();
    TRY_VOID(log->integrity().finish_verify(*task));
  }
  return log;
}

Result<void> give_up(RepairTask& task, const StandIns& stand_ins) {
  while (const auto offset = task.wanted()) TRY_VOID(task.add(stand_ins.batches.lower_bound(*offset)->second, false));
  TRY_VOID(task.finish());
  return task.install();
}

}  // namespace

Result<SalvageReport> salvage(io::FileSystem& files, const std::string& folder, OpenOptions options, bool apply) {
  TRY(auto log, open_and_verify(files, folder, options));
  SalvageReport report{.damage = log->integrity().damaged_ranges()};
  for (Notice& notice : log->folder().take_notices()) {
    if (notice.level == Notice::Level::warning) report.warnings.push_back(std::move(notice.text));
  }
  std::vector<std::unique_ptr<RepairTask>> tasks;
  std::vector<DamagedRange> damage;
  for (const DamagedRange& range : apply ? std::span(report.damage) : std::span<DamagedRange>()) {
    TRY_VOID(keep_damaged_bytes(files, range));
    if (!tasks.empty() && tasks.back()->replaces(range)) continue;
    TRY(tasks.emplace_back(), RepairTask::begin(*log, range, options.now, RepairTask::Scope::damage));
    TRY_VOID(tasks.back()->scan());
    std::ranges::copy(tasks.back()->damage(), std::back_inserter(damage));
  }
  TRY(const StandIns stand_ins, damage.empty() ? StandIns{} : make_stand_ins(*log, damage, options.now));
  report.unknown_outcomes = stand_ins.unknown;
  // The directory may say that it was shut down cleanly, which must stay true.
  TRY_VOID(log->close());
  if (tasks.empty()) return report;
  options.clean_shutdown = true;
  options.recovery_point = log->log_end_offset();
  log.reset();
  for (const auto& task : tasks) TRY_VOID(give_up(*task, stand_ins));
  TRY(log, Log::open(files, folder, salvage_config(), options));
  TRY_VOID(log->close());
  TRY_VOID(files.sync_directory(folder));
  return report;
}

}  // namespace castellan::log
