// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/fetcher/repairs.h"

#include <spdlog/spdlog.h>

#include "log/confirmed_batches.h"
#include "log/integrity/repair.h"
#include "metadata/image/image.h"
#include "replica/manager/context.h"
#include "replica/manager/replica_manager.h"

namespace castellan::replication {

namespace {

constexpr std::chrono::milliseconds repair_request_backoff{200};
constexpr int max_failed_repair_requests = 25;
constexpr int max_postponement_doublings = 6;
constexpr std::chrono::minutes space_retry_interval{30};

Error no_space_error(const store::Partition& partition, uint64_t budget) {
  return {ErrorCode::OPERATION_NOT_ATTEMPTED,
          fmt::format("its copy needs more than the {} bytes that it may use in {}. Free more space, or reassign the "
                      "replica away and back",
                      budget, partition.directory())};
}

Result<BytesView> records_in(const Result<LeaderClient::PartitionData>& data) {
  if (!data) return unexpected(data.error());
  if (data->records.view.empty()) return fail(ErrorCode::REQUEST_TIMED_OUT, "the leader sends no records");
  return data->records.view;
}

}  // namespace

bool Repairs::start(store::Partition& partition) {
  return repairs_.contains(partition.id()) || begin(partition, false);
}

// A copy that fills the disk would have the producers of other partitions refused, so a tenth of the room stays free.
uint64_t Repairs::space_budget(const store::Partition& partition) const {
  auto& directories = partitions_.directories();
  return directories.room(*directories.by_path(partition.directory())).value_or(UINT64_MAX) / 10 * 9;
}

// Each attempt may roll the log and copy as much as fits, so the same budget is tried only rarely.
bool Repairs::waits_for_space(const store::Partition& partition) {
  std::erase_if(shortages_, [this](const auto& one) { return one.second.retry_at <= context_.now().monotonic; });
  const auto shortage = shortages_.find(partition.id());
  return shortage != shortages_.end() && space_budget(partition) <= shortage->second.budget;
}

void Repairs::postpone_for_space(store::Partition& partition, uint64_t budget) {
  shortages_[partition.id()] = {budget, context_.now().monotonic + space_retry_interval};
  postpone(partition, no_space_error(partition, budget));
}

void Repairs::widen(store::Partition& partition) {
  cancel(partition.id());
  if (!begin(partition, true) && !partition.offline()) on_ended(partition);
}

bool Repairs::begin(store::Partition& partition, bool copies_log) {
  const auto* range = partition.repairs().repairable_from(partition.leader(), partition.damage());
  if (stopped_ || !range || context_.now().monotonic < partition.repairs().next_repair_at) return false;
  if (waits_for_space(partition)) {
    postpone(partition, no_space_error(partition, space_budget(partition)));
    return false;
  }
  const std::string text = range->text();
  log::Log& log = *partition.log();
  auto task = log.has_unsynced_change()
                  ? fail(ErrorCode::OPERATION_NOT_ATTEMPTED, "a compaction or a truncation is not synced yet")
                  : log::RepairTask::begin(log, *range, context_.now().wall,
                                           copies_log ? std::optional(log::RepairTask::Scope::log) : std::nullopt);
  if (!task) {
    postpone(partition, task.error());
    return false;
  }
  const uint64_t budget = space_budget(partition);
  if ((*task)->known_size() > budget) {
    // The leader's compacted log may be smaller than this one segment.
    if ((*task)->may_widen()) return begin(partition, true);
    postpone_for_space(partition, budget);
    return false;
  }
  spdlog::warn("{}; it is repaired from broker {}{}", text, partition.leader(),
               copies_log ? ", by a copy of the whole log" : "");
  const auto repair =
      std::make_shared<Repair>(Repair{partition.log_id(), partition.leader(), std::move(*task), budget});
  partition.set_repair(repair->task);
  repairs_[partition.id()] = repair;
  on_worker(repair, [](log::RepairTask& same) { return same.scan(); }, &Repairs::go_on);
  return true;
}

void Repairs::cancel(const TopicIdPartition& id) {
  const auto repair = repairs_.extract(id);
  if (repair.empty()) return;
  context_.recovery_workers().run([task = std::move(repair.mapped()->task)] { task->discard(); });
}

void Repairs::stop() {
  stopped_ = true;
  while (!repairs_.empty()) cancel(repairs_.begin()->first);
}

store::Partition* Repairs::running(const RepairPtr& repair) {
  return repair->task ? partitions_.still_with(repair->log) : nullptr;
}

void Repairs::on_worker(const RepairPtr& repair, std::function<Result<void>(log::RepairTask&)> step, Next next) {
  context_.recovery_workers().run(
      [this, &loop = context_.loop, repair, task = repair->task, step = std::move(step), next] {
        loop.post([this, repair, next, result = step(*task)] { after_step(repair, next, result); });
      });
}

void Repairs::after_step(const RepairPtr& repair, Next next, const Result<void>& result) {
  auto* partition = running(repair);
  if (!partition) return;
  if (result) return (this->*next)(repair, *partition);
  if (result.error().code == ErrorCode::INVALID_RECORD && repair->task->may_widen()) return widen(*partition);
  postpone(*partition, result.error());
  if (!partition->offline()) on_ended(*partition);
}

void Repairs::go_on(const RepairPtr& repair, store::Partition& partition) {
  if (repair->task->wanted()) return fetch(repair, partition);
  on_worker(repair, [](auto& same) { return same.finish(); }, &Repairs::on_finished);
}

void Repairs::on_finished(const RepairPtr& repair, store::Partition& partition) {
  const log::RepairTask& task = *repair->task;
  if (task.improved()) {
    // The leader may not have compacted what it sent. Below the checkpoint those records would outlive their
    // tombstones.
    const auto stored = std::bind_front(&Repairs::after_step, this, repair, &Repairs::install);
    if (!partitions_.logs().lower_cleaner_checkpoint(partition, task.base_offset(), stored)) install(repair, partition);
    return;
  }
  if (task.may_widen()) return widen(partition);
  context_.lines.complain(fmt::format("{} cannot be repaired from broker {}, which is damaged in the same place",
                                      task.file(), repair->leader));
  note_tried(partition, repair->leader, task.end_offset());
  cancel(partition.id());
  partitions_.update_resignation(partition);
  on_ended(partition);
}

void Repairs::fetch(const RepairPtr& repair, store::Partition& partition) {
  // The leader takes the offset for this replica's log end, so it must be able to compare the logs up to there.
  leaders_.fetch_at(partition, *repair->task->wanted(), repair->task->last_epoch(),
                    [this, weak = std::weak_ptr(repair)](const Result<LeaderClient::PartitionData>& data) {
                      const auto same = weak.lock();
                      if (auto* damaged = same ? running(same) : nullptr) on_response(same, *damaged, data);
                    });
}

void Repairs::on_response(const RepairPtr& repair, store::Partition& partition,
                          const Result<LeaderClient::PartitionData>& data) {
  const auto records = records_in(data);
  if (records) {
    repair->failed_requests = 0;
    // Once the leader has compared the logs, their batches are the same. The epochs of damaged ones may be unknown.
    const bool compare_epochs = !partition.replica().matches_leader_in(partition.leader_epoch());
    const BytesView confirmed = log::confirmed_batches_of_one_epoch(*records);
    if (repair->task->copied_bytes() + confirmed.size() > repair->budget) {
      postpone_for_space(partition, repair->budget);
      return on_ended(partition);
    }
    const auto add = [batches = to_bytes(confirmed), compare_epochs, committed_end = data->high_watermark](
                         log::RepairTask& task) { return task.add(batches, compare_epochs, committed_end); };
    return on_worker(repair, add, &Repairs::go_on);
  }
  const ErrorCode error = records.error().code;
  if (error == ErrorCode::CORRUPT_MESSAGE)
    return on_worker(repair, [](auto& task) { return task.keep(); }, &Repairs::go_on);
  // The ordinary fetch truncates this log, or moves its start.
  if (error == ErrorCode::OFFSET_OUT_OF_RANGE || ++repair->failed_requests >= max_failed_repair_requests) {
    postpone(partition, {ErrorCode::OPERATION_NOT_ATTEMPTED, records.error().message});
    return on_ended(partition);
  }
  context_.deadlines.add(context_.now().monotonic + repair_request_backoff, [this, repair] {
    if (auto* damaged = running(repair)) fetch(repair, *damaged);
  });
}

void Repairs::install(const RepairPtr& repair, store::Partition& partition) {
  if (!repair->task->is_current(*partition.log())) {
    cancel(partition.id());
    return on_ended(partition);
  }
  auto task = std::move(repair->task);
  repairs_.erase(partition.id());
  const bool is_partial = !task->remaining().empty();
  if (task->accepted_gap())
    spdlog::warn("the gap behind {} is accepted, because the log of broker {} has it too", task->file(),
                 repair->leader);
  spdlog::info("{} is repaired from broker {}{}", task->file(), repair->leader,
               is_partial ? ", except where that broker is damaged too" : "");
  context_.metrics.segments_repaired.add();
  if (is_partial) note_tried(partition, repair->leader, task->end_offset());
  partition.repairs().repairs_postponed = 0;
  partitions_.install_repair(partition, std::move(task));
}

void Repairs::note_tried(store::Partition& partition, NodeId source, int64_t below) {
  const auto* broker = context_.image().cluster.broker(source);
  partition.repairs().repair_tried[source] = {below, broker ? broker->epoch.value : -1};
}

void Repairs::postpone(store::Partition& partition, const Error& error) {
  cancel(partition.id());
  auto& progress = partition.repairs();
  const auto delay = std::chrono::seconds(1 << std::min(progress.repairs_postponed++, max_postponement_doublings));
  progress.next_repair_at = context_.now().monotonic + delay;
  context_.lines.warn(
      fmt::format("the repair of {} is tried again in {} s: {}", partition.name(), delay.count(), error.message));
  context_.deadlines.add(progress.next_repair_at, [this, id = partition.id()] {
    if (auto* damaged = stopped_ ? nullptr : partitions_.hosted(id); damaged && !damaged->offline()) on_ended(*damaged);
  });
  if (error.code == ErrorCode::KAFKA_STORAGE_ERROR) partitions_.on_storage_error(partition, error);
  partitions_.update_resignation(partition);
}

}  // namespace castellan::replication
