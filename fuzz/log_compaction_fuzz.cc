// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Compaction against a map. Each two bytes of the input are a write, a transaction, a pass of the cleaner, or a pass
// that a power failure interrupts. A read_committed consumer must end with the map after each pass.

#include <cerrno>

#include "common/base/check.h"
#include "log/compaction/cleaner.h"
#include "protocol/record/builder.h"
#include "protocol/record/control.h"
#include "protocol/record/reader.h"
#include "system/io/memory/memory_file_system.h"

namespace castellan::log {
namespace {

using Values = std::map<std::string, std::string>;

class CompactedLog {
 public:
  explicit CompactedLog(uint8_t choice) : map_bytes_((choice & 1) != 0 ? 500 : 5000) {
    config_.segment_bytes = 150 + (2 * choice);
    config_.is_partition = config_.cleanup_compact = true;
    config_.cleanup_delete = false;
    config_.delete_retention_ms = 20;
    open(0);
    CHECK(files_.sync_directory("/") && files_.sync_directory("/d"));
  }

  void step(uint8_t action, uint8_t argument) {
    ++now_.milliseconds;
    const std::string key = std::to_string(argument % 32);
    const auto value = argument < 192 ? std::optional(std::to_string(now_.milliseconds)) : std::nullopt;
    switch (action % 8) {
      case 0: return clean(std::nullopt);
      case 1: return clean(argument + (action / 8 % 2 * 256));
      case 2:
      case 3: return transact(action / 8 % 3, key, value, action % 8 == 2);
      default: return put(key, value, {}, true);
    }
  }

 private:
  void open(int64_t end) {
    log_ = Log::open(files_, "/d/t-0", config_, {.recovery_point = end, .high_watermark = end, .now = now_}).value();
    CHECK(log_->log_end_offset() == end && log_->integrity().damaged_ranges().empty());
  }

  void append(Bytes batch, AppendOrigin origin) {
    CHECK(log_->append_as_leader(batch, 0, now_, origin).has_value());
    log_->set_high_watermark(log_->log_end_offset());
  }

  void put(const std::string& key, const std::optional<std::string>& value, const record::BatchOptions& options,
           bool counts) {
    record::BatchBuilder builder(options);
    builder.append(now_.milliseconds, as_bytes(key), value ? std::optional(as_bytes(*value)) : std::nullopt);
    append(builder.finish(), AppendOrigin::client);
    if (counts && value) expected_[key] = *value;
    else if (counts) expected_.erase(key);
  }

  void transact(int64_t producer, const std::string& key, const std::optional<std::string>& value, bool commits) {
    const int32_t sequence = sequences_[producer]++;
    put(key, value, {.producer_id = producer, .producer_epoch = 0, .base_sequence = sequence, .transactional = true},
        commits);
    append(record::end_transaction_batch(now_.milliseconds, producer, 0, {.commit = commits, .coordinator_epoch = 1}),
           AppendOrigin::coordinator);
  }

  Result<void> run_cleaner() {
    TRY(const auto candidate, log_->cleaner().candidate(checkpoint_, now_));
    TRY(const auto task, log_->cleaner().begin(candidate, now_));
    OffsetMap map(map_bytes_);
    TRY_VOID(task->run(map));
    TRY(const CleanStats stats, log_->cleaner().finish(*task, now_));
    TRY_VOID(files_.sync_directory("/d/t-0"));
    checkpoint_ = stats.end_offset;
    return {};
  }

  // The power fails after so many calls to the disk, or at the end of the pass.
  void clean(std::optional<int> calls) {
    CHECK(log_->flush().has_value());
    int left = calls.value_or(INT32_MAX);
    files_.fail_when(
        [&left](auto /*operation*/, const auto& /*path*/) { return --left < 0 ? std::optional(EIO) : std::nullopt; });
    CHECK(run_cleaner() || left < 0);
    files_.fail_when(nullptr);
    if (calls) {
      const int64_t end = log_->log_end_offset();
      log_.reset();
      Prng random(static_cast<uint64_t>(*calls + end));
      files_.crash(&random);
      open(end);
    }
    CHECK(read_committed() == expected_);
  }

  Values read_committed() {
    Values values;
    for (int64_t offset = log_->log_start_offset(); offset < log_->log_end_offset();) {
      const FetchData part = log_->read(offset, 1, log_->log_end_offset(), true).value();
      const Bytes bytes = part.load().value();
      const record::BatchView batch(bytes);
      const auto covers = [&batch](const AbortedTransaction& aborted) {
        return aborted.producer_id == batch.producer_id() && aborted.first_offset <= batch.base_offset() &&
               batch.base_offset() < aborted.last_offset;
      };
      const bool is_aborted = std::ranges::any_of(log_->aborted_transactions(offset, part).value(), covers);
      offset = batch.next_offset();
      record::RecordReader reader(batch);
      for (record::Record record; !batch.is_control() && !is_aborted && reader.next(record).value();) {
        const std::string key(as_text(record.key.value_or(BytesView())));
        if (record.value) values[key] = as_text(*record.value);
        else values.erase(key);
      }
    }
    return values;
  }

  io::MemoryFileSystem files_;
  LogConfig config_;
  size_t map_bytes_;
  WallTime now_{1000};
  std::unique_ptr<Log> log_;
  std::optional<int64_t> checkpoint_;
  std::map<int64_t, int32_t> sequences_;
  Values expected_;
};

}  // namespace
}  // namespace castellan::log

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size == 0) return 0;
  castellan::log::CompactedLog log(data[0]);
  for (size_t at = 1; at + 1 < std::min<size_t>(size, 400); at += 2) log.step(data[at], data[at + 1]);
  return 0;
}
