// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/verification.h"

#include <spdlog/spdlog.h>

#include "replica/manager/context.h"
#include "replica/manager/replica_manager.h"

namespace castellan::store {

namespace {

constexpr uint64_t checked_at_once = 4 << 20;
// So many times as long as a piece took is waited before the next one.
constexpr int pause_factor = 4;
constexpr std::chrono::milliseconds max_pause{1000};

}  // namespace

void Verification::start() {
  for (const auto& [id, partition] : partitions_.all()) {
    if (!partition->offline()) waiting_.insert(id);
  }
  running_ = true;
  next();
}

void Verification::add(const TopicIdPartition& id) {
  waiting_.insert(id);
  if (!busy_) next();
}

void Verification::next() {
  busy_ = false;
  while (running_ && !waiting_.empty()) {
    const TopicIdPartition id = *waiting_.begin();
    auto* partition = partitions_.hosted(id);
    auto begun =
        partition && !partition->offline() ? partition->log()->integrity().begin_verify(checked_at_once) : std::nullopt;
    if (!begun) {
      if (partition && !partition->offline()) partitions_.flusher().flush_manifest(*partition);
      waiting_.erase(id);
      continue;
    }
    auto task = std::make_shared<log::VerifyTask>(std::move(*begun));
    busy_ = true;
    context_.recovery_workers().run(
        [this, &loop = context_.loop, &clock = context_.clock, task, log = partition->log_id()] {
          const MonotonicTime start = clock.monotonic();
          task->run();
          loop.post([this, log, task, took = clock.monotonic() - start] { finish(log, *task, took); });
        });
    return;
  }
}

void Verification::finish(const LogId& log, log::VerifyTask& task, Duration took) {
  if (!running_) return;
  if (auto* partition = partitions_.still_with(log)) {
    if (auto finished = partition->log()->integrity().finish_verify(task); !finished)
      context_.lines.complain(fmt::format("{}: {}", partition->name(), finished.error().message));
    partitions_.note_damage(*partition);
  }
  context_.deadlines.add(context_.now().monotonic + std::min<Duration>(pause_factor * took, max_pause),
                         [this] { next(); });
}

}  // namespace castellan::store
