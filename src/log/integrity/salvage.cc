// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/integrity/salvage.h"

#include <ranges>

#include "protocol/record/builder.h"
#include "protocol/record/control.h"

namespace castellan::log {

namespace {

// A transaction's last batch before a damaged range, and its producer's next batch.
struct Interrupted {
  int64_t producer_id = -1;
  int16_t producer_epoch = -1;
  int64_t last_offset = 0;
  int64_t next_batch = INT64_MAX;
  bool next_has_new_epoch = false;
};

// The batches that take the place of damaged ones. Without its marker a transaction would share the outcome of its
// producer's next one. It is aborted if a transaction index says so. It is committed if the log knows that it has
// ended, and no index has it. A replay that passed over the damage may have made a transaction seem longer, but never
// shorter, so only evidence that a transaction has ended is used.
struct StandIns {
  const Log& log;
  std::span<const DamagedRange> damage;
  WallTime now;
  std::map<int64_t, Bytes> batches;  // by offset
  std::vector<UnknownOutcome> unknown;
  std::vector<AbortedTransaction> aborted;

  Result<void> make() {
    TRY(std::vector<Interrupted> transactions, scan());
    for (const AbortedTransaction& entry : aborted) {
      const auto has_marker = [&](const auto& one) { return one.overlaps(entry.last_offset, entry.last_offset + 1); };
      if (std::ranges::any_of(damage, has_marker)) put_marker(entry.last_offset, entry.producer_id, {}, false);
    }
    // In this order each can take its highest free offset, and no other one is left without.
    std::ranges::sort(transactions, std::greater{}, &Interrupted::last_offset);
    for (const Interrupted& transaction : transactions) decide(transaction);
    // A batch at the last offset tells readers and replicas that nothing is lost.
    for (const DamagedRange& range : damage) {
      const int64_t last = range.end_offset - 1;
      if (!batches.contains(last)) put(last, record::BatchBuilder({.base_offset = last}).finish(last));
    }
    return {};
  }

  static bool interrupts(const DamagedRange& range, const Interrupted& transaction) {
    return transaction.last_offset < range.first_offset && range.first_offset < transaction.next_batch;
  }

  // The result is by producer id. The snapshot of a compacted log may have transactions whose markers are removed.
  std::map<int64_t, Interrupted> open_in_remote_tier() const {
    std::map<int64_t, Interrupted> open;
    const int64_t first = log.segments().first_offset();
    if (log.log_start_offset() >= first || log.integrity().was_compacted()) return open;
    const LogFolder& folder = log.folder();
    const std::string path = folder.path(segment_file_name(first, snapshot_suffix));
    const auto snapshot = folder.files().read_file(path, max_snapshot_bytes);
    ProducerStates producers;
    if (!snapshot || !producers.decode_snapshot(*snapshot, 0, INT64_MAX)) return open;
    for (const auto& [id, state] : producers.all()) {
      if (state.current_transaction_first_offset >= 0) open[id] = {id, state.epoch, state.last_offset()};
    }
    return open;
  }

  Result<std::vector<Interrupted>> scan() {
    std::vector<Interrupted> found;
    const auto note = [&](const Interrupted& one) {
      if (std::ranges::any_of(damage, [&](const auto& range) { return interrupts(range, one); })) found.push_back(one);
    };
    auto open = open_in_remote_tier();
    for (const auto& [base, segment] : log.segments()) {
      TRY(const auto* entries, segment->aborted());
      aborted.insert(aborted.end(), entries->begin(), entries->end());
      TRY(const auto file, segment->file());
      TRY_VOID(segment->scan(*file, 0, ScanDepth::transactions).for_each([&](const record::BatchView& batch) {
        // The cleaner keeps a producer's last marker as a batch without records, which ends no transaction.
        if (!batch.is_transactional() || (batch.is_control() && batch.records_count() == 0)) return;
        const int64_t id = batch.producer_id();
        if (auto earlier = open.extract(id)) {
          const int16_t epoch = earlier.mapped().producer_epoch;
          const bool has_new_epoch = !batch.is_control() && batch.producer_epoch() > epoch;
          note({id, epoch, earlier.mapped().last_offset, batch.base_offset(), has_new_epoch});
        }
        if (!batch.is_control()) open[id] = {id, batch.producer_epoch(), batch.last_offset()};
      }));
      segment->let_go();
    }
    std::ranges::for_each(open | std::views::values, note);
    return found;
  }

  void decide(const Interrupted& transaction) {
    const auto [id, epoch, last_offset, next_batch, next_has_new_epoch] = transaction;
    const auto entry = std::ranges::find_if(
        aborted, [&](const auto& one) { return one.producer_id == id && one.last_offset > last_offset; });
    const bool is_aborted = entry != aborted.end() && entry->first_offset <= last_offset;
    if (is_aborted && entry->last_offset < next_batch) return;  // Its marker is damaged too, and restored.
    const ProducerState* state = log.producers().find(id);
    const bool has_open = state && state->current_transaction_first_offset >= 0;
    const int64_t open_from = has_open ? state->current_transaction_first_offset : log.log_end_offset();
    // No transaction of the producer spans these offsets.
    int64_t ended_before = next_has_new_epoch ? next_batch : INT64_MAX;
    for (const int64_t offset : {entry != aborted.end() ? entry->first_offset : -1, open_from}) {
      if (last_offset < offset && offset <= next_batch) ended_before = std::min(ended_before, offset);
    }
    // The transaction index may have been lost with the end of its segment.
    const auto may_lack_abort = [&](const DamagedRange& range) {
      const Segment& segment = *log.segments().holding(range.first_offset)->second;
      return interrupts(range, transaction) && std::ranges::any_of(damage, [&](const DamagedRange& one) {
               return one.file == segment.path() && one.position + one.length == segment.size();
             });
    };
    if (ended_before == INT64_MAX ? is_aborted || open_from <= last_offset : !commit(transaction, ended_before)) {
      unknown.emplace_back(
          id, last_offset,
          is_aborted ? "It counts as aborted, by a later marker" : "It is open until the producer's next marker");
    } else if (std::ranges::any_of(damage, may_lack_abort)) {
      unknown.emplace_back(id, last_offset, "It counts as committed");
    }
  }

  bool commit(const Interrupted& transaction, int64_t ended_before) {
    for (const DamagedRange& range : damage | std::views::reverse) {
      int64_t offset = std::min(range.end_offset, ended_before) - 1;
      while (batches.contains(offset)) --offset;
      if (offset < range.first_offset || offset <= transaction.last_offset) continue;
      put_marker(offset, transaction.producer_id, transaction.producer_epoch, true);
      return true;
    }
    return false;
  }

  void put_marker(int64_t offset, int64_t producer_id, std::optional<int16_t> epoch, bool commits) {
    const ProducerState* state = log.producers().find(producer_id);
    epoch = epoch.value_or(state ? std::max<int16_t>(state->epoch, 0) : int16_t{0});
    const int32_t coordinator_epoch = state ? std::max(state->coordinator_epoch, 0) : 0;
    put(offset, record::end_transaction_batch(now.milliseconds, producer_id, *epoch, {commits, coordinator_epoch}));
  }

  void put(int64_t offset, Bytes batch) {
    record::set_base_offset(batch, offset);
    record::set_leader_epoch(batch, log.leader_epochs().epoch_for_offset(offset).value_or(record::no_leader_epoch));
    batches[offset] = std::move(batch);
  }
};

}  // namespace

std::string UnknownOutcome::text() const {
  return fmt::format("The marker of producer {}'s transaction at offset {} may be lost. {}.", producer_id, offset,
                     consequence);
}

Result<SalvageReport> salvage(io::FileSystem& files, const std::string& folder, OpenOptions options, bool apply) {
  // The topic's settings are in the metadata. With these no producer, valid batch or leader epoch is dropped.
  const LogConfig config{.producer_id_expiration_ms = INT64_MAX, .is_partition = true, .is_tiered = true};
  options.is_reopened = true;
  TRY(auto log, Log::open(files, folder, config, options));
  for (auto at = log->segments().begin(); at != log->segments().end(); ++at) {
    if (at->second->needs_verification()) TRY_VOID(log->integrity().verify_now(at));
  }
  SalvageReport report{.damage = log->integrity().damaged_ranges()};
  for (Notice& notice : log->folder().take_notices()) {
    if (notice.level == Notice::Level::warning) report.warnings.push_back(std::move(notice.text));
  }
  std::vector<std::unique_ptr<RepairTask>> tasks;
  std::vector<DamagedRange> damage;
  for (const DamagedRange& range : apply ? std::span(report.damage) : std::span<DamagedRange>()) {
    TRY_VOID(keep_damaged_bytes(files, range));
    if (!tasks.empty() && tasks.back()->replaces(range)) continue;
    TRY(tasks.emplace_back(), RepairTask::begin(*log, range, options.now, RepairTask::Purpose::salvage));
    TRY_VOID(tasks.back()->scan());
    std::ranges::copy(tasks.back()->damage(), std::back_inserter(damage));
  }
  StandIns stand_ins{*log, damage, options.now};
  if (!damage.empty()) TRY_VOID(stand_ins.make());
  report.unknown_outcomes = stand_ins.unknown;
  // The directory may say that it was shut down cleanly, which must stay true.
  TRY_VOID(log->close());
  if (tasks.empty()) return report;
  options.clean_shutdown = true;
  options.recovery_point = log->log_end_offset();
  log.reset();
  for (const auto& task : tasks) {
    while (const auto offset = task->wanted())
      TRY_VOID(task->add(stand_ins.batches.lower_bound(*offset)->second, false));
    TRY_VOID(task->finish());
    TRY_VOID(task->install());
  }
  TRY(log, Log::open(files, folder, config, options));
  log->segments().rebuild_missing_indexes(config.index_interval_bytes, false);
  TRY_VOID(log->close());
  TRY_VOID(files.sync_directory(folder));
  return report;
}

}  // namespace castellan::log
