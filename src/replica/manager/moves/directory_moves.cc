// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/moves/directory_moves.h"

#include "common/logging/logger.h"
#include "log/directory/partition_metadata.h"
#include "replica/manager/context.h"
#include "replica/manager/directories/mount_check.h"
#include "replica/manager/partitions/cold_reads.h"
#include "replica/manager/replica_manager.h"
#include "system/io/change_queue.h"

namespace castellan::store {

namespace {

constexpr uint32_t slice_bytes = 1 << 20;
constexpr std::chrono::milliseconds pace{100};

}  // namespace

DirectoryMoves::DirectoryMoves(Context& context, ReplicaManager& partitions)
    : context_(context),
      partitions_(partitions),
      rate_(static_cast<int>(context.static_server().values.integer("alter.log.dirs.replication.quota.window.num")),
            std::chrono::seconds(
                context.static_server().values.integer("alter.log.dirs.replication.quota.window.size.seconds"))),
      completions_(context.loop, context.workers) {}

DirectoryMoves::Move* DirectoryMoves::find(const TopicIdPartition& id) {
  const auto found = moves_.find(id);
  return found == moves_.end() ? nullptr : found->second.get();
}

ErrorCode DirectoryMoves::begin(Partition& partition, const std::string& directory) {
  auto* to = partitions_.directories().by_path(directory);
  if (!to) return ErrorCode::LOG_DIR_NOT_FOUND;
  if (!to->online() || partition.offline()) return ErrorCode::KAFKA_STORAGE_ERROR;
  if (partition.directory() != directory && partitions_.directories().is_cordoned(*to))
    return ErrorCode::INVALID_REPLICA_ASSIGNMENT;
  const TopicIdPartition id = partition.id();
  if (const auto* running = find(id); running && running->directory == directory) return ErrorCode::NONE;
  end(id);  // a move elsewhere ends
  if (partition.directory() == directory) return ErrorCode::NONE;
  if (const auto mounted = check_still_mounted(context_.files, *to); !mounted) {
    partitions_.fail_directory(*to, mounted.error());
    return mounted.error().code;
  }
  auto made = make(partition, directory);
  if (!made) {
    context_.lines.complain(
        fmt::format("{} cannot be moved to {}: {}", partition.name(), directory, made.error().message));
    return made.error().code;
  }
  logging::server.info("{} moves from {} to {}", partition.name(), partition.directory(), directory);
  moves_[id] = *made;
  partition.step(Replica::MoveStarted{});
  context_.loop.post([next = then(**made, &DirectoryMoves::copy)] { next({}); });
  return ErrorCode::NONE;
}

Result<std::shared_ptr<DirectoryMoves::Move>> DirectoryMoves::make(Partition& partition, const std::string& directory) {
  const auto folder =
      io::join(directory, log::folder_name(partition.topic_partition(), log::FolderKind::future, context_.prng.uuid()));
  auto move = std::make_shared<Move>(
      Move{.id = partition.id(), .name = partition.topic_partition(), .directory = directory, .future_folder = folder});
  const auto made = [&]() -> Result<void> {
    TRY_VOID(log::prepare_partition_folder(context_.files, folder, partition.id().topic));
    TRY(move->log, log::Log::open(context_.files, folder, partition.log()->config(),
                                  {.clean_shutdown = true, .now = context_.now().wall}));
    auto started = restart_copy(*move->log, *partition.log());
    return started || io::is_delayed(started.error()) ? Result<void>{} : started;  // copy_slice repeats it
  }();
  if (made) return move;
  partitions_.logs().file_remover().remove_later(directory, {folder}, {});
  return unexpected(made.error());
}

Result<void> DirectoryMoves::restart_copy(log::Log& copy, log::Log& original) {
  TRY(const auto prefix, original.local().remote_prefix());
  TRY_VOID(copy.truncate_fully_and_start_at(original.local().start_offset()));
  return prefix ? copy.local().adopt(*prefix, context_.now().wall) : Result<void>{};
}

DirectoryMoves::Continuation DirectoryMoves::then(const Move& move, Step step) {
  return completions_.bind([this, weak = std::weak_ptr(moves_.at(move.id)), step](const Result<void>& before) {
    const auto same = weak.lock();
    if (!same || find(same->id) != same.get()) return;
    if (!before) return fail_move(same->id, before.error());
    const auto done = [&]() -> Result<void> {
      auto* partition = partitions_.hosted(same->id);
      if (!partition || partition->offline()) return fail(ErrorCode::KAFKA_STORAGE_ERROR, "it is offline");
      if (!partitions_.directories().by_path(same->directory)->online())
        return fail(ErrorCode::KAFKA_STORAGE_ERROR, "log directory {} is offline", same->directory);
      return (this->*step)(*partition, *same);
    }();
    if (!done) on_step_failed(*same, step, done.error());
  });
}

void DirectoryMoves::on_step_failed(const Move& move, Step step, const Error& error) {
  if (!io::is_delayed(error) || find(move.id) != &move) return fail_move(move.id, error);
  if (move.log->failed()) return restart(move, error);
  context_.deadlines.add(context_.now().monotonic + pace, [again = then(move, step)] { again({}); });
}

void DirectoryMoves::restart(const Move& move, const Error& error) {
  Partition& partition = *partitions_.hosted(move.id);
  const std::string directory = move.directory;
  logging::server.info("{}: its move restarts: {}", partition.name(), error.message);
  end(partition.id());
  if (const ErrorCode code = begin(partition, directory); code != ErrorCode::NONE)
    fail_move(partition.id(), {code, fmt::format("{} takes no new copy ({})", directory, error_name(code))});
}

// The last steps are not throttled: until they end, the partition has two folders with its name.
bool DirectoryMoves::is_throttled(const Move& move) {
  const auto configured = context_.server().values.integer("replica.alter.log.dirs.io.max.bytes.per.second");
  const int64_t limit = configured == INT64_MAX ? default_rate_ : configured;
  return move.stage == Move::Stage::future && rate_.per_second(context_.now().monotonic) > static_cast<double>(limit);
}

Result<void> DirectoryMoves::copy(Partition& partition, Move& move) {
  const auto again = [next = then(move, &DirectoryMoves::copy)] { next({}); };
  if (partition.may_have_gap()) {
    if (!partition.repairs().repair_tried.empty()) {
      return fail(ErrorCode::OPERATION_NOT_ATTEMPTED,
                  "offsets are missing that no replica has supplied; run castellan salvage on it first");
    }
    if (!std::exchange(move.waits_for_repair, true))
      logging::server.warn("{} moves when it has been repaired from another replica", partition.name());
  }
  if (partition.may_have_gap() || is_throttled(move)) {
    context_.deadlines.add(context_.now().monotonic + pace, again);
    return {};
  }
  const auto result = std::make_shared<Result<bool>>(false);
  const std::weak_ptr weak = moves_.at(move.id);
  // Old records may lie on disk only.
  look_up_without_waiting(
      context_,
      [this, weak, result] {
        const auto same = weak.lock();
        auto* partition = same && find(same->id) == same.get() ? partitions_.hosted(same->id) : nullptr;
        if (partition && !partition->offline()) *result = copy_slice(*partition, *same);
      },
      completions_.bind([this, weak, result, again] {
        const auto same = weak.lock();
        if (!same || find(same->id) != same.get()) return;
        if (!*result) return on_step_failed(*same, &DirectoryMoves::copy, result->error());
        // The copy keeps to the pace of a slow disk, and leaves that directory's queue to its producers.
        if (**result && partitions_.directories().is_behind(same->directory))
          return run_flush(*same, same->log->begin_flush(), then(*same, &DirectoryMoves::copy));
        if (**result || is_throttled(*same)) return context_.loop.post(again);
        if (same->stage == Move::Stage::renamed) return then(*same, &DirectoryMoves::swap_when_ready)({});
        run_flush(*same, same->log->begin_flush(), then(*same, &DirectoryMoves::close_copy));
      }));
  return {};
}

Result<bool> DirectoryMoves::copy_slice(Partition& partition, Move& move) {
  log::Log& from = *partition.log();
  if (partition.may_have_gap()) return true;
  // What has been deleted meanwhile is not copied.
  if (move.log->log_end_offset() < from.local().start_offset()) TRY_VOID(restart_copy(*move.log, from));
  if (move.log->log_end_offset() >= from.log_end_offset()) return false;
  TRY(const auto data, from.read(move.log->log_end_offset(), slice_bytes, from.log_end_offset(), true));
  TRY(const Bytes bytes, load_confirmed(from, data));
  if (const record::BatchView first(bytes);
      bytes.size() >= record::batch_header_size && first.base_offset() < move.log->log_end_offset()) {
    // The log may start in the middle of a batch. Any other overlap is a damaged base offset.
    if (move.log->log_end_offset() > from.log_start_offset())
      return fail(ErrorCode::CORRUPT_MESSAGE, "the batch of offset {} has base offset {}", move.log->log_end_offset(),
                  first.base_offset());
    TRY_VOID(move.log->truncate_fully_and_start_at(first.base_offset()));
  }
  TRY(const auto appended, move.log->append_as_follower(bytes, context_.now().wall));
  move.log->epoch_file().copy_from(from.leader_epochs(), move.log->log_end_offset());
  partitions_.logs().write_back().after_append(*move.log);
  rate_.add(context_.now().monotonic, appended.bytes);
  if (appended.bytes == 0)
    return fail(ErrorCode::CORRUPT_MESSAGE, "offset {} cannot be read", move.log->log_end_offset());
  return move.log->log_end_offset() < from.log_end_offset();
}

void DirectoryMoves::fail_move(TopicIdPartition id, const Error& error) {
  auto* partition = partitions_.hosted(id);
  if (partition && !partition->offline() && error.code == ErrorCode::CORRUPT_MESSAGE)
    partitions_.suspect_damage(*partition);
  context_.lines.complain(
      fmt::format("{} is not moved: {}", partition ? partition->name() : "a partition", error.message));
  end(id);
}

// A truncation that removes segments would wait for the disk, so the copy begins again.
Result<void> DirectoryMoves::truncate_copy(log::Log& copy, int64_t offset) {
  if (copy.truncation_cost(offset) == log::TruncationCost::sync)
    return copy.truncate_fully_and_start_at(std::min(offset, copy.log_start_offset()));
  TRY_VOID(copy.truncate_to(offset));
  return {};
}

void DirectoryMoves::on_truncated(Partition& partition) {
  auto* move = find(partition.id());
  if (!move) return;
  const int64_t end = partition.log()->log_end_offset();
  if (move->stage == Move::Stage::closed || move->stage == Move::Stage::opening) {
    move->truncated_to = std::min(move->truncated_to, end);
  } else if (const auto truncated = truncate_copy(*move->log, end); !truncated) {
    if (io::is_delayed(truncated.error())) restart(*move, truncated.error());
    else fail_move(partition.id(), truncated.error());
  }
}

void DirectoryMoves::on_removed(const TopicIdPartition& id) {
  if (!partitions_.hosted(id)) interrupted_.erase(id);
  else if (const auto* move = find(id)) interrupted_[id] = move->directory;
  end(id);
}

void DirectoryMoves::on_reopened(Partition& partition) {
  if (const auto move = interrupted_.extract(partition.id()); move && !completions_.is_stopped())
    begin(partition, move.mapped());
}

void DirectoryMoves::end(const TopicIdPartition& id) {
  if (auto* partition = partitions_.hosted(id)) partition->step(Replica::MoveEnded{});
  const auto ended = moves_.extract(id);
  if (!ended) return;
  Move& move = *ended.mapped();
  undo_rename(move);
  partitions_.logs().file_remover().remove_later(move.directory, {move.future_folder}, {});
  auto* to = partitions_.directories().by_path(move.directory);
  if (!to->online()) return;
  to->state->forget(move.name);
  // After a crash, a folder that an operator moves there would get the copy's high watermark.
  if (to->state->needs_purge(move.name)) partitions_.logs().checkpoints().store(to->path, Checkpoints::purge);
}

// The next process begins them again. Apache Kafka would not start with two folders of one name.
void DirectoryMoves::stop() {
  completions_.stop();
  for (const auto& [id, move] : std::map(moves_)) undo_rename(*move);  // a directory that fails ends other moves
}

}  // namespace castellan::store
