// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/maintenance/write_group.h"

#include "log/journal/journal.h"
#include "replica/manager/maintenance/flusher.h"
#include "system/io/write_behind_files.h"

namespace castellan::store {

bool WriteGroup::accepts(const Partition& partition) const {
  return partitions_.context().write_behind != nullptr && flusher_.can_group_writes(partition);
}

void WriteGroup::add(Partition& partition, int64_t first_offset, uint64_t number) {
  flusher_.await_write(partition, first_offset, number);
  members_.push_back(partition.id());
  if (std::exchange(is_finish_posted_, true)) return;
  // The requests that have arrived by now run first and join the group, so a busier reactor has larger groups.
  partitions_.context().loop.post([this] {
    is_finish_posted_ = false;
    finish();
  });
}

void WriteGroup::add_to_journal(Partition& partition, BytesView batches, const log::AppendResult& appended) {
  log::Journal* journal = flusher_.add_to_journal(partition, batches, appended);
  if (journal == nullptr || std::ranges::contains(journals_, journal)) return;
  journals_.push_back(journal);
  if (journals_.size() == 1) partitions_.context().loop.defer_behind_input([this] { start_journals(); });
}

void WriteGroup::start_journals() {
  for (log::Journal* journal : std::exchange(journals_, {})) journal->start_writing();
}

void WriteGroup::finish() {
  start_journals();
  if (members_.empty()) return;
  partitions_.context().write_behind->finish_groups();
  for (const TopicIdPartition& id : std::exchange(members_, {})) {
    if (const SharedPartition found = partitions_.hosted(id)) flusher_.finish_write(*partitions_.lock(found));
  }
}

}  // namespace castellan::store
