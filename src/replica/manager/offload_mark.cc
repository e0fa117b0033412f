// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/offload_mark.h"

#include "common/logging/logger.h"
#include "replica/manager/context.h"
#include "replica/manager/partitions/partition.h"

namespace castellan::store {

namespace {

std::string offload_mark_path(const Partition& partition) {
  return partition.log()->folder().path("castellan.offloaded");
}

}  // namespace

void write_offload_mark(Context& context, Partition& partition) {
  partition.log()->folder().note_changed_names();
  if (const auto created = context.files.open(offload_mark_path(partition), io::OpenMode::create); !created)
    logging::server.warn("{}", created.error().message);
}

void read_offload_mark(Context& context, Partition& partition) {
  partition.set_missing_prefix(std::nullopt);
  if (partition.log()->segments().first_offset() == 0) return;
  const bool is_marked = context.files.exists(offload_mark_path(partition));
  // Retention may have moved the start of a tiered log, and an unclean leader may not know that yet.
  if (is_marked && !partition.log()->config().is_tiered) note_missing_prefix(partition);
  if (!is_marked && partition.log()->local().has_remote_prefix()) write_offload_mark(context, partition);
}

void note_missing_prefix(Partition& partition) {
  const int64_t start = partition.log()->log_start_offset();
  if (start > 0 && start == partition.log()->segments().first_offset())
    partition.set_missing_prefix(MissingPrefix{start, start});
}

void forget_missing_prefix(Context& context, Partition& partition) {
  partition.set_missing_prefix(std::nullopt);
  if (partition.log()->local().has_remote_prefix() || !context.files.exists(offload_mark_path(partition))) return;
  if (const auto removed = context.files.remove(offload_mark_path(partition)); !removed)
    logging::server.warn("{}", removed.error().message);
}

}  // namespace castellan::store
