// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/directory_moves.h"

#include <spdlog/spdlog.h>

#include "log/partition_metadata.h"
#include "replica/manager/cold_reads.h"
#include "replica/manager/context.h"
#include "replica/manager/partitions.h"

namespace castellan::store {

namespace {

constexpr uint32_t slice_bytes = 1 << 20;
constexpr std::chrono::milliseconds pace{100};

}  // namespace

DirectoryMoves::DirectoryMoves(Context& context, Partitions& partitions)
    : context_(context),
      partitions_(partitions),
      rate_(static_cast<int>(context.static_server().values.integer("alter.log.dirs.replication.quota.window.num")),
            std::chrono::seconds(
                context.static_server().values.integer("alter.log.dirs.replication.quota.window.size.seconds"))) {}

DirectoryMoves::Move* DirectoryMoves::find(const PartitionId& id) {
  const auto found = moves_.find(id);
  return found == moves_.end() ? nullptr : found->second.get();
}

ErrorCode DirectoryMoves::begin(Partition& partition, const std::string& directory) {
  auto* to = partitions_.directories().by_path(directory);
  if (!to) return ErrorCode::LOG_DIR_NOT_FOUND;
  if (!to->online() || partition.offline()) return ErrorCode::KAFKA_STORAGE_ERROR;
  if (partition.directory() != directory && partitions_.directories().is_cordoned(*to))
    return ErrorCode::INVALID_REPLICA_ASSIGNMENT;
  const PartitionId id = partition.id();
  if (const auto* under_way = find(id); under_way && under_way->directory == directory) return ErrorCode::NONE;
  end(id);  // a move elsewhere ends
  if (partition.directory() == directory) return ErrorCode::NONE;
  auto made = make(partition, directory);
  if (!made) {
    context_.lines.complain(
        fmt::format("{} cannot be moved to {}: {}", partition.name(), directory, made.error().message));
    return made.error().code;
  }
  spdlog::info("{} moves from {} to {}", partition.name(), partition.directory(), directory);
  moves_[id] = std::move(*made);
  partition.moving = true;
  context_.loop.post([this, id] { copy(id); });
  return ErrorCode::NONE;
}

Result<std::unique_ptr<DirectoryMoves::Move>> DirectoryMoves::make(Partition& partition, const std::string& directory) {
  const auto folder =
      io::join(directory, log::folder_name(partition.topic_partition(), log::FolderKind::future, context_.prng.uuid()));
  auto move = std::make_unique<Move>();
  move->directory = directory;
  const auto made = [&]() -> Result<void> {
    TRY_VOID(log::prepare_partition_folder(context_.files, folder, partition.id().topic));
    TRY(move->log, log::Log::open(context_.files, folder, partition.log()->config(),
                                  {.clean_shutdown = true, .now = context_.now().wall}));
    return move->log->truncate_fully_and_start_at(partition.log()->log_start_offset());
  }();
  if (made) return move;
  partitions_.file_remover().remove_later(directory, {folder}, {});
  return unexpected(made.error());
}

void DirectoryMoves::copy(PartitionId id) {
  if (stopped_ || !find(id)) return;
  const auto limit = context_.server().values.integer("replica.alter.log.dirs.io.max.bytes.per.second");
  if (rate_.per_second(context_.now().monotonic) > static_cast<double>(limit)) {
    context_.deadlines.add(context_.now().monotonic + pace, [this, id] { copy(id); });
    return;
  }
  const auto result = std::make_shared<Result<bool>>(false);
  // Old records may lie on disk only.
  look_up_without_waiting(
      context_,
      [this, id, result] {
        auto* partition = partitions_.hosted(id);
        auto* move = find(id);
        if (!partition || partition->offline() || !move) return;
        *result = copy_slice(*partition, *move);
      },
      [this, id, result] {
        if (!find(id)) return;
        if (!*result) return fail_move(id, result->error());
        if (**result) context_.loop.post([this, id] { copy(id); });
        else settle(id);
      });
}

Result<bool> DirectoryMoves::copy_slice(Partition& partition, Move& move) {
  log::Log& from = *partition.log();
  // What has been deleted meanwhile is not copied.
  if (move.log->log_end_offset() < from.log_start_offset())
    TRY_VOID(move.log->truncate_fully_and_start_at(from.log_start_offset()));
  if (move.log->log_end_offset() >= from.log_end_offset()) return false;
  TRY(const auto data, from.read(move.log->log_end_offset(), slice_bytes, from.log_end_offset(), true));
  TRY(const Bytes bytes, data.load());
  record::BatchView first{BytesView(bytes)};
  // The log may start in the middle of a batch.
  if (bytes.size() >= record::batch_header_size && first.base_offset() < move.log->log_end_offset())
    TRY_VOID(move.log->truncate_fully_and_start_at(first.base_offset()));
  TRY(const auto appended, move.log->append_as_follower(bytes, context_.now().wall));
  partitions_.write_back().after_append(*move.log);
  rate_.add(context_.now().monotonic, appended.bytes);
  if (appended.bytes == 0)
    return fail(ErrorCode::CORRUPT_MESSAGE, "offset {} cannot be read", move.log->log_end_offset());
  return true;
}

// Both end at the same offset: what was copied goes to disk, and if little has come meanwhile the new folder takes
// over.
void DirectoryMoves::settle(PartitionId id) {
  auto task = std::make_shared<log::FlushTask>(find(id)->log->begin_flush());
  context_.workers.run(
      [this, id, task, folder = find(id)->log->directory(), &loop = context_.loop, &files = context_.files] {
        auto flushed = task->run();
        if (flushed) flushed = log::sync_partition_folder(files, folder);
        loop.post([this, id, task, folder, result = std::move(flushed)] {
          auto* move = find(id);
          auto* partition = partitions_.hosted(id);
          if (stopped_ || !move || !partition) return;
          if (move->log->directory() != folder) return;  // another move has taken its place
          if (!result) return fail_move(id, result.error());
          move->log->finish_flush(*task);
          for (int slices = 0; slices < 8 && !partition->offline(); ++slices) {
            const auto more = copy_slice(*partition, *move);
            if (!more) return fail_move(id, more.error());
            if (*more) continue;
            if (auto done = swap(*partition, *move); !done) return fail_move(id, done.error());
            return end(id);
          }
          copy(id);
        });
      });
}

Result<void> DirectoryMoves::swap(Partition& partition, Move& move) {
  auto* to = partitions_.directories().by_path(move.directory);
  if (!to || !to->online()) return fail(ErrorCode::KAFKA_STORAGE_ERROR, "log directory {} is offline", move.directory);
  auto& old = *partition.log();
  TRY_VOID(move.log->close());
  const auto name = partition.topic_partition();
  const std::string folder = to->state->folder_path(name);
  // What DeleteRecords has taken meanwhile is still in the copy's files.
  to->state->forget(name);
  TRY_VOID(to->state->purge_for(name));
  if (old.log_start_offset() > move.log->first_segment_offset()) {
    to->state->log_starts[name] = old.log_start_offset();
    TRY_VOID(to->state->write_log_starts());
  }
  const std::string future = move.log->directory();
  TRY_VOID(context_.files.rename(future, folder));
  auto replaced = [&]() -> Result<void> {
    TRY_VOID(context_.files.sync_directory(to->path));
    TRY(auto log, log::Log::open(context_.files, folder, old.config(),
                                 {.clean_shutdown = true,
                                  .recovery_point = old.log_end_offset(),
                                  .log_start_offset = old.log_start_offset(),
                                  .high_watermark = old.high_watermark(),
                                  .now = context_.now().wall}));
    return partitions_.replace_log(partition, std::move(log), *to);
  }();
  if (!replaced) {
    // Two folders of one partition must not stay: the next start could choose the one that is behind.
    auto undone = context_.files.rename(folder, future);
    if (!undone) undone = context_.files.remove_all(folder);
    if (!undone) partitions_.give_directory_up(*to, undone.error());
    return replaced;
  }
  spdlog::info("{} is in {} now", partition.name(), to->path);
  if (auto* finished = find(partition.id())) finished->log.reset();
  if (!to->online()) return {};
  to->state->note_made({{partition.id().topic, partition.index()}});
  partitions_.checkpoints().store(to->path, Checkpoints::folders);
  return {};
}

void DirectoryMoves::fail_move(PartitionId id, const Error& error) {
  auto* partition = partitions_.hosted(id);
  if (partition && !partition->offline() && error.code == ErrorCode::CORRUPT_MESSAGE)
    partitions_.suspect_damage(*partition);
  context_.lines.complain(
      fmt::format("{} stays where it is: {}", partition ? partition->name() : "a partition", error.message));
  end(id);
}

void DirectoryMoves::on_truncated(Partition& partition) {
  auto* move = find(partition.id());
  if (!move || !move->log || move->log->log_end_offset() <= partition.log()->log_end_offset()) return;
  if (auto cut = move->log->truncate_to(partition.log()->log_end_offset()); !cut)
    fail_move(partition.id(), cut.error());
}

void DirectoryMoves::on_removed(const PartitionId& id) {
  if (!partitions_.hosted(id)) interrupted_.erase(id);
  else if (const auto* move = find(id)) interrupted_[id] = move->directory;
  end(id);
}

void DirectoryMoves::on_reopened(Partition& partition) {
  if (const auto move = interrupted_.extract(partition.id()); move && !stopped_) begin(partition, move.mapped());
}

void DirectoryMoves::end(const PartitionId& id) {
  auto move = moves_.extract(id);
  if (!move.empty()) drop(std::move(move.mapped()));
  if (auto* partition = partitions_.hosted(id)) partition->moving = false;
}

void DirectoryMoves::drop(std::unique_ptr<Move> move) {
  if (!move->log) return;
  partitions_.file_remover().remove_later(move->directory, {move->log->directory()}, {});
}

void DirectoryMoves::stop() { stopped_ = true; }

}  // namespace castellan::store
