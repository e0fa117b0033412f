// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Passes over the partitions, for periodic work.

#include "replica/manager/context.h"
#include "replica/manager/replica_manager.h"

namespace castellan::store {

namespace {

// The partitions of a slice stay locked until its end.
constexpr std::chrono::milliseconds max_slice_time{5};

TopicIdPartition successor_of(const Partition& partition) { return {partition.id().topic, partition.index() + 1}; }

}  // namespace

void ReplicaManager::visit_in_slices(std::function<Partition*(const TopicIdPartition&)> next,
                                     std::function<void(Partition&)> visit, std::function<void()> done,
                                     TopicIdPartition from) {
  const MonotonicTime until = context_.clock.monotonic() + max_slice_time;
  while (Partition* partition = next(from)) {
    visit(*partition);
    from = successor_of(*partition);
    if (context_.clock.monotonic() < until) continue;
    return context_.loop.post([this, next = std::move(next), visit = std::move(visit), done = std::move(done), from] {
      visit_in_slices(next, visit, done, from);
    });
  }
  done();
}

void ReplicaManager::for_each_in_slices(std::function<void(Partition&)> visit, std::function<void()> done) {
  visit_in_slices([this](const TopicIdPartition& from) { return unstalled_from(from); }, std::move(visit),
                  std::move(done));
}

void ReplicaManager::for_each_due(Periodic task, std::function<bool(Partition&)> visit, std::function<void()> done) {
  check_reactor_0();
  due_.collect_changes();
  visit_in_slices([this, task](const TopicIdPartition& from) { return due_.next(task, from); },
                  [this, task, visit = std::move(visit)](Partition& partition) {
                    if (!visit(partition)) due_.finish(task, partition.id());
                  },
                  std::move(done));
}

std::vector<Partition*> ReplicaManager::unstalled(Periodic task) {
  check_reactor_0();
  due_.collect_changes();
  std::vector<Partition*> due;
  for (auto* next = due_.next(task, {}); next; next = due_.next(task, successor_of(*next))) due.push_back(next);
  return due;
}

}  // namespace castellan::store
