// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/maintenance/scrub.h"

#include "replica/manager/context.h"
#include "replica/manager/lifecycle/resignations.h"
#include "replica/manager/replica_manager.h"

namespace castellan::store {

namespace {

constexpr uint64_t verified_piece_bytes = 4 << 20;
// The pause after a verified piece is this many times as long as the piece took.
constexpr int verification_pause_factor = 4;
constexpr Duration max_verification_pause = std::chrono::seconds(1);
constexpr uint64_t scrub_piece_bytes = 2 << 20;
// A small segment counts as this much: it costs a seek and a wake-up all the same.
constexpr uint64_t min_charged_bytes = 256 << 10;
constexpr std::chrono::seconds pause_between_passes{15};
// So many partitions without work are passed over in one turn of the loop.
constexpr size_t max_skipped_partitions = 1000;

// No client has asked for these bytes, and each start finds them again. So a read error does not fail the directory.
void on_checked(ReplicaManager& partitions, Partition& partition, const log::VerifyTask& task,
                const Result<void>& result) {
  if (result) {
    if (task.bad && task.reading.position >= task.size)
      partitions.resignations().on_segment_read(partition, task.from.base_offset);
  } else if (io::is_not_found(result.error())) {
    partitions.on_storage_error(partition, result.error());
  } else if (result.error().code == ErrorCode::KAFKA_STORAGE_ERROR && !io::is_shortage(result.error())) {
    partitions.resignations().on_segment_unreadable(partition, task.from.base_offset);
  }
}

}  // namespace

void Scrub::start() {
  for (const auto& [id, partition] : partitions_.all()) unverified_.insert(id);
  is_running_ = true;
  verify_next();
  bytes_per_second_ = context_.static_server().values.integer("castellan.log.scrub.bytes.per.second");
  if (bytes_per_second_ > 0)
    context_.deadlines.add(context_.now().monotonic + pause_between_passes, [this] { scrub_next(); });
}

void Scrub::verify(const TopicIdPartition& id) {
  unverified_.insert(id);
  if (!is_verifying_) verify_next();
}

void Scrub::verify_next() {
  is_verifying_ = false;
  for (size_t skipped = 0; is_running_ && !unverified_.empty(); unverified_.erase(unverified_.begin())) {
    is_verifying_ = ++skipped > max_skipped_partitions;
    if (is_verifying_) return context_.loop.post([this] { verify_next(); });
    auto* partition = partitions_.hosted(*unverified_.begin());
    if (!partition || partition->offline()) continue;
    auto task = partition->log()->integrity().begin_verify(verified_piece_bytes);
    is_verifying_ = task.has_value();
    if (task) return run(*partition, std::move(*task));
    partitions_.flusher().flush_manifest(*partition);
  }
}

void Scrub::scrub_next() {
  if (!is_running_) return;
  size_t skipped = 0;
  for (; Partition* next = partitions_.unstalled_from(at_); at_ = {next->id().topic, next->index() + 1}) {
    at_ = next->id();
    if (++skipped > max_skipped_partitions) return context_.loop.post([this] { scrub_next(); });
    if (next->offline()) continue;
    if (auto task = next->log()->integrity().begin_scrub(scrub_piece_bytes)) return run(*next, std::move(*task));
  }
  at_ = {};
  context_.deadlines.add(context_.now().monotonic + pause_between_passes, [this] { scrub_next(); });
}

void Scrub::run(Partition& partition, log::VerifyTask task) {
  context_.recovery_workers().run(
      [this, &loop = context_.loop, &clock = context_.clock, log = partition.log_id(), task = std::move(task)] mutable {
        const MonotonicTime start = clock.monotonic();
        task.run();
        loop.post(
            [this, log, task = std::move(task), took = clock.monotonic() - start] mutable { finish(log, task, took); });
      });
}

void Scrub::finish(const LogId& log, log::VerifyTask& task, Duration took) {
  if (!is_running_) return;
  if (auto* partition = partitions_.find_by_log_id(log)) {
    const auto finished = partition->log()->integrity().finish_verify(task);
    if (!finished && !(task.is_scrub && io::is_shortage(finished.error())))
      context_.lines.complain(fmt::format("{}: {}", partition->name(), finished.error().message));
    on_checked(partitions_, *partition, task, finished);
    partitions_.note_damage(*partition);
  }
  const MonotonicTime now = context_.now().monotonic;
  if (task.is_scrub) {
    context_.metrics.scrubbed_bytes.add(task.bytes());
    const Duration pause =
        Duration(std::chrono::seconds(std::max(task.bytes(), min_charged_bytes))) / bytes_per_second_;
    context_.deadlines.add(now + pause, [this] { scrub_next(); });
  } else {
    const bool is_repeated = !task.bad && io::is_shortage(task.bad.error());
    const Duration pause =
        is_repeated ? max_verification_pause : std::min(verification_pause_factor * took, max_verification_pause);
    context_.deadlines.add(now + pause, [this] { verify_next(); });
  }
}

}  // namespace castellan::store
