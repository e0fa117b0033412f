// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/scrub.h"

#include "replica/manager/context.h"
#include "replica/manager/replica_manager.h"

namespace castellan::store {

namespace {

constexpr uint64_t scrub_piece_bytes = 2 << 20;
// A small segment counts as this much: it costs a seek and a wake-up all the same.
constexpr uint64_t min_charged_bytes = 256 << 10;
constexpr std::chrono::seconds pause_between_passes{15};

}  // namespace

void Scrub::start() {
  bytes_per_second_ = context_.static_server().values.integer("castellan.log.scrub.bytes.per.second");
  if (bytes_per_second_ > 0) next_in(pause_between_passes);
}

void Scrub::next_in(Duration delay) {
  context_.deadlines.add(context_.now().monotonic + delay, [this] { next(); });
}

void Scrub::next() {
  if (stopped_) return;
  for (; Partition* next = partitions_.unstalled_from(at_); at_ = {next->id().topic, next->index() + 1}) {
    Partition& partition = *next;
    auto begun = partition.offline() ? std::nullopt : partition.log()->integrity().begin_scrub(scrub_piece_bytes);
    if (!begun) continue;
    at_ = partition.id();
    auto task = std::make_shared<log::VerifyTask>(std::move(*begun));
    context_.recovery_workers().run([this, &loop = context_.loop, task, log = partition.log_id()]() mutable {
      task->run();
      loop.post([this, log, task = std::move(task)] { finish(log, *task); });
    });
    return;
  }
  at_ = {};
  next_in(pause_between_passes);
}

void Scrub::finish(const LogId& log, log::VerifyTask& task) {
  if (stopped_) return;
  context_.metrics.scrubbed_bytes.add(task.bytes());
  if (auto* partition = partitions_.still_with(log)) {
    const auto finished = partition->log()->integrity().finish_verify(task);
    if (!finished && !io::is_shortage(finished.error()))
      context_.lines.complain(fmt::format("{}: {}", partition->name(), finished.error().message));
    partitions_.note_damage(*partition);
  }
  const auto charged = static_cast<double>(std::max(task.bytes(), min_charged_bytes));
  const std::chrono::duration<double> pause(charged / static_cast<double>(bytes_per_second_));
  next_in(std::chrono::duration_cast<Duration>(pause));
}

}  // namespace castellan::store
