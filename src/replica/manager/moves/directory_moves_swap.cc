// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The last steps of a move: the copy becomes durable, gets the partition's name, and takes over.

#include "common/base/planted_fault.h"
#include "common/logging/logger.h"
#include "log/directory/partition_metadata.h"
#include "replica/manager/context.h"
#include "replica/manager/directories/folder_marks.h"
#include "replica/manager/moves/directory_moves.h"
#include "replica/manager/replica_manager.h"

namespace castellan::store {

namespace {

constexpr int max_slices_per_turn = 8;

}  // namespace

void DirectoryMoves::run_flush(Move& move, log::FlushTask task, Continuation done) {
  // After the rename, the partition's own flushes may be held for this one.
  io::Workers& workers = context_.workers_for(
      move.directory, move.stage == Move::Stage::renamed ? DiskWork::required_sync : DiskWork::background_sync);
  workers.run([&loop = context_.loop, &files = context_.files, weak = std::weak_ptr(moves_.at(move.id)),
               task = std::move(task), folder = move.log->folder().directory(), done = std::move(done)]() mutable {
    auto flushed = task.run();
    if (flushed) flushed = log::sync_partition_folder(files, folder);
    loop.post([weak, task = std::move(task), flushed, done = std::move(done)] {
      if (const auto same = weak.lock(); same && flushed) same->log->finish_flush(task);
      done(flushed);
    });
  });
}

Result<bool> DirectoryMoves::catch_up(Partition& partition, Move& move) {
  for (int slices = 0; slices < max_slices_per_turn; ++slices) {
    TRY(const bool more, copy_slice(partition, move));
    if (!more) return true;
  }
  return false;
}

Result<void> DirectoryMoves::close_copy(Partition& partition, Move& move) {
  TRY(const bool caught_up, catch_up(partition, move));
  if (!caught_up) return copy(partition, move);
  TRY_VOID(store_folder_state(context_.files, move.future_folder, FolderState::whole,
                              *next(FolderState::whole, FolderEvent::copy_closed)));
  TRY(auto task, move.log->begin_close());
  move.stage = Move::Stage::closed;
  // What the checkpoints say under this name is of an earlier folder.
  partitions_.directories().by_path(move.directory)->state->forget(move.name);
  run_flush(move, std::move(task), then(move, &DirectoryMoves::store_checkpoints));
  return {};
}

// Stores the log start, because what DeleteRecords has taken is still in the copy's files. Stores the high watermark,
// because a truncation after a crash would otherwise take all records for uncommitted ones. If the original loses
// committed records meanwhile, the move ends, and removes both entries.
Result<void> DirectoryMoves::store_checkpoints(Partition& partition, Move& move) {
  move.stored_log_start = partition.log()->log_start_offset();
  log::LogDirectory& state = *partitions_.directories().by_path(move.directory)->state;
  state.log_starts[move.name] = move.stored_log_start;
  state.high_watermarks[move.name] = partition.log()->high_watermark();
  const Step next = move.stage == Move::Stage::closed ? &DirectoryMoves::rename_copy : &DirectoryMoves::swap_when_ready;
  partitions_.logs().checkpoints().store(
      move.directory, Checkpoints::log_starts | Checkpoints::high_watermarks | Checkpoints::purge, then(move, next));
  return {};
}

Result<void> DirectoryMoves::rename_copy(Partition& /*partition*/, Move& move) {
  const std::string folder = partitions_.directories().by_path(move.directory)->state->folder_path(move.name);
  TRY_VOID(context_.files.rename(move.future_folder, folder));
  move.stage = Move::Stage::opening;
  then(move, &DirectoryMoves::open_copy)({});
  return {};
}

Result<void> DirectoryMoves::open_copy(Partition& partition, Move& move) {
  const std::string folder = partitions_.directories().by_path(move.directory)->state->folder_path(move.name);
  const WallTime now = context_.now().wall;
  log::OpenOptions options = move.log->recovery_options(now);
  options.clean_shutdown = true;
  options.was_compacted = partition.log()->integrity().was_compacted();
  TRY(move.log, log::Log::open(context_.files, folder, partition.log()->config(), options));
  TRY_VOID(truncate_copy(*move.log, move.truncated_to));
  move.stage = Move::Stage::renamed;
  partitions_.logs().checkpoints().store(move.directory, Checkpoints::folders, then(move, &DirectoryMoves::copy));
  return {};
}

// A power loss must take nothing from the copy that it would have left in the original.
Result<void> DirectoryMoves::swap_when_ready(Partition& partition, Move& move) {
  TRY(const bool caught_up, catch_up(partition, move));
  if (!caught_up) return copy(partition, move);
  const log::Log& original = *partition.log();
  if (move.stored_log_start != original.log_start_offset()) return store_checkpoints(partition, move);
  // Deferred writes of the copy would not even survive the end of this process.
  const bool is_written =
      move.log->recovery_point() >= move.log->log_end_offset() || !partitions_.directories().is_behind(move.directory);
  const int64_t on_disk =
      planted(Fault::move_compares_recovery_points) ? original.recovery_point() : partition.durable_end();
  if (is_written && move.log->recovery_point() >= std::max(on_disk, original.recovery_point()))
    return swap(partition, move);
  // An original that syncs would be ahead again after each flush of the copy.
  Flusher::hold(partition);
  run_flush(move, move.log->begin_flush(),
            [this, id = move.id, next = then(move, &DirectoryMoves::swap_when_ready)](const Result<void>& flushed) {
              next(flushed);
              partitions_.flusher().release(id);
            });
  return {};
}

Result<void> DirectoryMoves::swap(Partition& partition, Move& move) {
  auto& to = *partitions_.directories().by_path(move.directory);
  const std::string from = partition.directory();
  const std::string folder = move.log->folder().directory();
  move.log->set_config(partition.log()->config());
  move.log->take_commit_state(*partition.log());
  TRY_VOID(move.log->advance_log_start(partition.log()->log_start_offset()));
  // From here on the move cannot be ended by what the partition's listeners do.
  auto finished = moves_.extract(move.id);
  partition.step(Replica::MoveEnded{});
  // Until the old folder's new name is on disk, a power loss brings that folder back into use.
  Flusher::hold(partition);
  if (auto replaced = partitions_.replace_log(partition, move.log, to); !replaced) {
    moves_.insert(std::move(finished));
    partitions_.flusher().release(move.id);
    return replaced;
  }
  logging::server.info("{} is in {} now", partition.name(), to.path);
  if (to.online()) {
    to.state->note_made({{move.id.topic, move.id.index}});
    partitions_.logs().checkpoints().store(to.path, Checkpoints::folders);
  }
  io::Workers& workers = context_.workers_for(from, DiskWork::required_sync);
  workers.run([this, &loop = context_.loop, &files = context_.files, id = move.id, from, folder,
               state = partition.replica().folder(), lost_end = partition.lost_end(),
               ticket = partitions_.last_checkpoint_ticket()] {
    // If that disk has failed, the next start does without it.
    if (const auto synced = files.sync_directory(from); !synced) logging::server.warn("{}", synced.error().message);
    auto unmarked = store_folder_state(files, folder, FolderState::incomplete_copy, state, lost_end);
    if (unmarked) unmarked = files.sync_directory(folder);
    if (!unmarked && files.is_directory(folder)) logging::server.warn("{}", unmarked.error().message);
    loop.post([this, id, ticket] {
      // The checkpoints of the old directory, which may be full, no longer matter.
      if (auto* moved = partitions_.hosted(id)) moved->step(Replica::CheckpointsStored{ticket});
      partitions_.flusher().release(id);
    });
  });
  return {};
}

void DirectoryMoves::undo_rename(Move& move) {
  auto& to = *partitions_.directories().by_path(move.directory);
  const Move::Stage stage = std::exchange(move.stage, Move::Stage::closed);
  if ((stage != Move::Stage::opening && stage != Move::Stage::renamed) || !to.online()) return;
  // The next topic of that name may need the folder's name at once.
  const std::string folder = to.state->folder_path(move.name);
  auto undone = context_.files.rename(folder, move.future_folder);
  if (!undone) undone = context_.files.remove_all(folder);
  if (!undone) partitions_.give_directory_up(to, undone.error());
}

}  // namespace castellan::store
